internal import Base

/// Builds the `[X-Service]` section for a service that is registered from the command line.
package enum ManualRegistration {
    package struct Fault: Error, Equatable, Sendable {
        package var message: String
    }

    /// Each setting is "Option=value". It becomes one line, and its value is taken literally.
    package static func section(_ settings: [String]) throws(Fault) -> [UInt8] {
        Array((["[X-Service]"] + (try settings.map(line))).joined(separator: "\n").utf8)
    }

    private static func line(_ setting: String) throws(Fault) -> String {
        let shown = TerminalText.escape(setting)
        guard !setting.unicodeScalars.contains(where: { TerminalText.isControl($0) && $0 != "\t" })
        else {
            throw Fault(
                message: "'\(shown)' contains a line break or another control character; remove "
                    + "it, and give each option its own --set")
        }
        let bytes = Array(setting.utf8)
        guard setting.first?.isLetter == true, let equals = bytes.firstIndex(of: UInt8(ascii: "="))
        else { throw Fault(message: "invalid setting '\(shown)'; expected 'Option=value'") }
        let value = bytes[equals...].flatMap { $0 == UInt8(ascii: "%") ? [$0, $0] : [$0] }
        // A blank after a final backslash keeps the next line from being joined to this one.
        let end = bytes.last == UInt8(ascii: "\\") ? " " : ""
        return String(decoding: bytes[..<equals] + value, as: UTF8.self) + end
    }
}
