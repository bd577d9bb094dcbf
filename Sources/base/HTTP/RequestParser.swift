internal import Base
internal import CHTTP

/// Parses requests with llhttp, and holds the parts of the current one.
@safe final class RequestParser {
    enum Outcome {
        case incomplete
        case complete
        case refused(ParseError)
    }

    /// A parse error, after which the connection cannot be used.
    struct ParseError {
        var status: Int
        var message: String
    }

    private enum Section { case target, headers, body }

    private(set) var head = RequestHead()
    private(set) var body: [UInt8] = []
    /// Body bytes that were discarded because they exceed the limit.
    private(set) var excess = 0
    /// The client sent `Expect: 100-continue` and waits before sending the body.
    private(set) var expectsContinue = false
    /// Whether the client wants to keep the connection open.
    private(set) var keepsAlive = true
    /// No byte of the next request has been read yet.
    private(set) var isFresh = true
    private var place = Section.target
    private var isInName = false
    private var refusal: ParseError?
    private let parser = UnsafeMutablePointer<llhttp_t>.allocate(capacity: 1)
    /// The offset from the masked copy that llhttp sees to the original bytes.
    private var shift = 0
    private let limits: RequestLimits

    init(_ limits: RequestLimits) {
        self.limits = limits
        unsafe llhttp_init(parser, HTTP_REQUEST, RequestParser.settings)
        unsafe parser.pointee.data = Unmanaged.passUnretained(self).toOpaque()
    }

    deinit { unsafe parser.deallocate() }

    var method: String {
        unsafe String(cString: llhttp_method_name(llhttp_method_t(UInt32(parser.pointee.method))))
    }

    var isHTTP11: Bool { unsafe parser.pointee.http_minor > 0 }

    // MARK: Reading

    /// Parses up to the end of one request, and returns the number of bytes used.
    func read(_ bytes: Bytes) -> (used: Int, verdict: Outcome) {
        expectsContinue = false
        isFresh = false
        guard place == .target, let veiled = RequestParser.maskNonASCII(bytes) else {
            return unsafe bytes.withUnsafeBytes { unsafe execute($0) }
        }
        return unsafe bytes.withUnsafeBytes { sent in
            unsafe veiled.withUnsafeBytes { shown in
                shift = unsafe sent.baseAddress! - shown.baseAddress!
                defer { shift = 0 }
                return unsafe execute(shown)
            }
        }
    }

    /// llhttp rejects non-ASCII targets, which etcd accepts. Returns a copy with such bytes
    /// replaced by letters, or nil if there are none.
    private static func maskNonASCII(_ bytes: Bytes) -> [UInt8]? {
        var end = 0
        var isPlain = true
        while end < bytes.count, bytes[end] != UInt8(ascii: "\n") {
            isPlain = isPlain && bytes[end] < 0x80
            end += 1
        }
        guard !isPlain else { return nil }
        var veiled = bytes.array
        for place in 0..<end where veiled[place] >= 0x80 { veiled[place] = UInt8(ascii: "x") }
        return veiled
    }

    private func execute(_ bytes: UnsafeRawBufferPointer) -> (used: Int, verdict: Outcome) {
        let start = unsafe bytes.baseAddress!.assumingMemoryBound(to: CChar.self)
        switch unsafe llhttp_execute(parser, start, bytes.count) {
        case HPE_OK: return (bytes.count, .incomplete)
        case HPE_PAUSED:
            let used = unsafe llhttp_get_error_pos(parser)! - start
            unsafe llhttp_resume(parser)
            isFresh = true
            return (used, .complete)
        case HPE_INVALID_METHOD where unsafe RequestParser.startsWithMethod(bytes):
            return (bytes.count, .refused(ParseError(status: 501, message: "unknown method")))
        default:
            let reason = unsafe llhttp_get_error_reason(parser).map { unsafe String(cString: $0) }
            return (
                bytes.count,
                .refused(
                    refusal ?? ParseError(status: 400, message: reason ?? "malformed HTTP request"))
            )
        }
    }

    /// Tells a method that llhttp does not know from bytes that are not HTTP.
    private static func startsWithMethod(_ bytes: UnsafeRawBufferPointer) -> Bool {
        let line = unsafe Array(bytes.prefix(Limits.method))
        let name = line.prefix { (0x41...0x5A).contains($0) || $0 == UInt8(ascii: "-") }
        return !name.isEmpty && line.dropFirst(name.count).first == UInt8(ascii: " ")
    }

    /// Returns the body and clears it.
    func takeBody() -> [UInt8] {
        defer { body = [] }
        return body
    }

    // MARK: llhttp callbacks

    private func began() {
        head.clear()
        body = []
        excess = 0
        place = .target
    }

    private func reject(_ status: Int, _ words: String) -> Int32 {
        refusal = ParseError(status: status, message: words)
        return -1
    }

    private func received(
        _ part: Part, _ start: UnsafePointer<CChar>?, _ count: Int
    ) -> Int32 {
        let bytes = unsafe UnsafeRawBufferPointer(
            start: start.map { unsafe UnsafeRawPointer($0) + shift }, count: count)
        switch part {
        case .body: return unsafe keep(bytes)
        case .target: unsafe head.addToTarget(bytes)
        // Trailers are ignored.
        case .name where place == .headers, .value where place == .headers:
            unsafe appendHeader(part, bytes)
        case .name, .value: break
        }
        guard head.exceeds(limits) else { return 0 }
        return place == .target
            ? reject(414, "the request target is longer than \(limits.head) bytes")
            : reject(
                431, "the request headers exceed \(limits.head) bytes or \(limits.headers) fields")
    }

    private enum Part { case target, name, value, body }

    private func appendHeader(_ part: Part, _ bytes: UnsafeRawBufferPointer) {
        guard part == .name else { return unsafe head.addToValue(bytes) }
        if !isInName { head.beginHeader() }
        isInName = true
        unsafe head.addToName(bytes)
    }

    private func keep(_ bytes: UnsafeRawBufferPointer) -> Int32 {
        if excess == 0, body.count + bytes.count <= limits.body {
            unsafe body.append(contentsOf: bytes)
        } else {
            excess += bytes.count
        }
        return excess <= Limits.refusedBody ? 0 : reject(413, tooLong)
    }

    var tooLong: String { "the request body is larger than \(limits.body) bytes" }

    private func headEnded() -> Int32 {
        place = .body
        keepsAlive = unsafe llhttp_should_keep_alive(parser) != 0
        // Upgrade requests are answered in HTTP/1.1.
        unsafe parser.pointee.upgrade = 0
        guard unsafe parser.pointee.http_major == 1 else {
            return reject(505, "only HTTP/1.1 and HTTP/1.0 are supported")
        }
        guard head.has("Host", times: 1) || (!isHTTP11 && head["Host"] == nil) else {
            return reject(400, "a request must have exactly one 'Host' header")
        }
        head.splitAbsoluteTarget()
        expectsContinue = isHTTP11 && head["Expect"]?.lowercased() == "100-continue"
        return 0
    }

    private static func of(_ parser: UnsafeMutablePointer<llhttp_t>?) -> RequestParser {
        unsafe Unmanaged<RequestParser>.fromOpaque(parser!.pointee.data).takeUnretainedValue()
    }

    private nonisolated(unsafe) static let settings: UnsafeMutablePointer<llhttp_settings_t> = {
        let settings = UnsafeMutablePointer<llhttp_settings_t>.allocate(capacity: 1)
        unsafe llhttp_settings_init(settings)
        unsafe settings.pointee.on_message_begin = {
            unsafe RequestParser.of($0).began()
            return 0
        }
        unsafe settings.pointee.on_url = { unsafe RequestParser.of($0).received(.target, $1, $2) }
        unsafe settings.pointee.on_url_complete = {
            unsafe RequestParser.of($0).place = .headers
            return 0
        }
        unsafe settings.pointee.on_header_field = {
            unsafe RequestParser.of($0).received(.name, $1, $2)
        }
        unsafe settings.pointee.on_header_field_complete = {
            unsafe RequestParser.of($0).isInName = false
            return 0
        }
        unsafe settings.pointee.on_header_value = {
            unsafe RequestParser.of($0).received(.value, $1, $2)
        }
        unsafe settings.pointee.on_headers_complete = { unsafe RequestParser.of($0).headEnded() }
        unsafe settings.pointee.on_body = { unsafe RequestParser.of($0).received(.body, $1, $2) }
        unsafe settings.pointee.on_message_complete = { parser in
            unsafe RequestParser.of(parser).place = .target
            return Int32(HPE_PAUSED.rawValue)
        }
        return unsafe settings
    }()
}
