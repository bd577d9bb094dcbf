internal import CPCRE2

/// A regular expression as `journalctl --grep` takes it: PCRE2's, and blind to case unless it has a
/// capital.
@safe package final class LinePattern {
    package struct Fault: Error, CustomStringConvertible { package let description: String }

    private let code: OpaquePointer
    private let match: OpaquePointer?
    private let context: OpaquePointer?

    package init(_ text: String) throws(Fault) {
        let bytes = Array(text.utf8)
        guard bytes.count <= Limits.pattern else {
            throw Fault(description: "it is longer than \(Limits.pattern) bytes")
        }
        let options =
            PCRE2_UTF | PCRE2_MATCH_INVALID_UTF
            | (text.contains(where: \.isUppercase) ? 0 : PCRE2_CASELESS)
        var (error, offset) = (Int32(0), 0)
        guard let code = unsafe pcre2_compile_8(bytes, bytes.count, options, &error, &offset, nil)
        else { throw Fault(description: "\(LinePattern.message(error)) at offset \(offset)") }
        unsafe self.code = code
        unsafe match = pcre2_match_data_create_8(1, nil)
        unsafe context = pcre2_match_context_create_8(nil)
        _ = unsafe pcre2_set_match_limit_8(context, Limits.patternSteps)
    }

    deinit {
        unsafe pcre2_match_context_free_8(context)
        unsafe pcre2_match_data_free_8(match)
        unsafe pcre2_code_free_8(code)
    }

    /// It throws instead of passing over a line that it could not decide.
    package func matches(_ line: [UInt8]) throws(Fault) -> Bool {
        let result = unsafe pcre2_match_8(code, line, line.count, 0, 0, match, context)
        guard result >= 0 || result == PCRE2_ERROR_NOMATCH else {
            throw Fault(
                description: "cannot search with this pattern: \(LinePattern.message(result))")
        }
        return result >= 0
    }

    private static func message(_ code: Int32) -> String {
        var buffer = [UInt8](repeating: 0, count: 256)
        _ = unsafe pcre2_get_error_message_8(code, &buffer, 256)
        return String(decoding: buffer.prefix { $0 != 0 }, as: UTF8.self)
    }
}
