internal import Base
internal import CHTTP

/// Understands requests, by llhttp: what it has told of the one that is being read.
@safe final class Reader {
    enum Verdict {
        case incomplete
        case complete
        case refused(Refusal)
    }

    /// What is wrong with a request, after which nobody knows where the next one begins.
    struct Refusal {
        var status: Int
        var words: String
    }

    private enum Place { case target, headers, body }

    private(set) var head = Head()
    private(set) var body: [UInt8] = []
    /// Bytes of the body that were too many to keep.
    private(set) var excess = 0
    /// The caller holds the body back until he is told to send it.
    private(set) var isWaitedFor = false
    /// Whether the caller wants to ask again on this connection.
    private(set) var keepsAlive = true
    /// Nothing of the next request was read yet.
    private(set) var isFresh = true
    private var place = Place.target
    private var isInName = false
    private var refusal: Refusal?
    private let parser = UnsafeMutablePointer<llhttp_t>.allocate(capacity: 1)
    /// From what the parser is shown to what was sent.
    private var shift = 0
    private let limits: RequestLimits

    init(_ limits: RequestLimits) {
        self.limits = limits
        unsafe llhttp_init(parser, HTTP_REQUEST, Reader.settings)
        unsafe parser.pointee.data = Unmanaged.passUnretained(self).toOpaque()
    }

    deinit { unsafe parser.deallocate() }

    var method: String { Reader.methods[Int(unsafe parser.pointee.method)] }

    private static let methods = (0..<46).map {
        unsafe String(cString: llhttp_method_name(llhttp_method_t($0)))
    }

    var isModern: Bool { unsafe parser.pointee.http_minor > 0 }

    // MARK: Reading

    /// Reads up to the end of one request; how many bytes that took.
    func read(_ bytes: Bytes) -> (used: Int, verdict: Verdict) {
        isWaitedFor = false
        isFresh = false
        guard place == .target, let veiled = Reader.veil(bytes) else {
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

    /// llhttp wants targets in ASCII, and etcd does not: other bytes are shown to it as letters.
    private static func veil(_ bytes: Bytes) -> [UInt8]? {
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

    private func execute(_ bytes: UnsafeRawBufferPointer) -> (used: Int, verdict: Verdict) {
        let start = unsafe bytes.baseAddress!.assumingMemoryBound(to: CChar.self)
        switch unsafe llhttp_execute(parser, start, bytes.count) {
        case HPE_OK: return (bytes.count, .incomplete)
        case HPE_PAUSED:
            let used = unsafe llhttp_get_error_pos(parser)! - start
            unsafe llhttp_resume(parser)
            isFresh = true
            return (used, .complete)
        default:
            let reason = unsafe llhttp_get_error_reason(parser).map { unsafe String(cString: $0) }
            return (
                bytes.count,
                .refused(refusal ?? Refusal(status: 400, words: reason ?? "this is no HTTP"))
            )
        }
    }

    /// The body, which is forgotten here.
    func takeBody() -> [UInt8] {
        defer { body = [] }
        return body
    }

    // MARK: What llhttp tells

    private func began() {
        head.clear()
        body = []
        excess = 0
        place = .target
    }

    private func refuse(_ status: Int, _ words: String) -> Int32 {
        refusal = Refusal(status: status, words: words)
        return -1
    }

    private func heard(
        _ part: Part, _ start: UnsafePointer<CChar>?, _ count: Int
    ) -> Int32 {
        let bytes = unsafe UnsafeRawBufferPointer(
            start: start.map { unsafe UnsafeRawPointer($0) + shift }, count: count)
        switch part {
        case .body: return unsafe keep(bytes)
        case .target: unsafe head.addToTarget(bytes)
        // After the body come trailers, which nobody here wants to know.
        case .name where place == .headers, .value where place == .headers:
            unsafe hear(part, bytes)
        case .name, .value: break
        }
        guard head.exceeds(limits) else { return 0 }
        return place == .target
            ? refuse(414, "the target is longer than \(limits.head) bytes")
            : refuse(
                431, "the head is longer than \(limits.head) bytes or \(limits.headers) headers")
    }

    private enum Part { case target, name, value, body }

    private func hear(_ part: Part, _ bytes: UnsafeRawBufferPointer) {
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
        return excess <= Limits.refusedBody ? 0 : refuse(413, tooLong)
    }

    var tooLong: String { "the request body is larger than \(limits.body) bytes" }

    private func headEnded() -> Int32 {
        place = .body
        keepsAlive = unsafe llhttp_should_keep_alive(parser) != 0
        // Whoever asks for another protocol is answered in this one.
        unsafe parser.pointee.upgrade = 0
        guard unsafe parser.pointee.http_major == 1 else {
            return refuse(505, "only HTTP/1.1 and HTTP/1.0 are spoken here")
        }
        guard head.has("Host", times: 1) || (!isModern && head["Host"] == nil) else {
            return refuse(400, "a request needs one header 'Host', no more and no less")
        }
        isWaitedFor = isModern && head["Expect"]?.lowercased() == "100-continue"
        return 0
    }

    private static func of(_ parser: UnsafeMutablePointer<llhttp_t>?) -> Reader {
        unsafe Unmanaged<Reader>.fromOpaque(parser!.pointee.data).takeUnretainedValue()
    }

    private nonisolated(unsafe) static let settings: UnsafeMutablePointer<llhttp_settings_t> = {
        let settings = UnsafeMutablePointer<llhttp_settings_t>.allocate(capacity: 1)
        unsafe llhttp_settings_init(settings)
        unsafe settings.pointee.on_message_begin = {
            unsafe Reader.of($0).began()
            return 0
        }
        unsafe settings.pointee.on_url = { unsafe Reader.of($0).heard(.target, $1, $2) }
        unsafe settings.pointee.on_url_complete = {
            unsafe Reader.of($0).place = .headers
            return 0
        }
        unsafe settings.pointee.on_header_field = { unsafe Reader.of($0).heard(.name, $1, $2) }
        unsafe settings.pointee.on_header_field_complete = {
            unsafe Reader.of($0).isInName = false
            return 0
        }
        unsafe settings.pointee.on_header_value = { unsafe Reader.of($0).heard(.value, $1, $2) }
        unsafe settings.pointee.on_headers_complete = { unsafe Reader.of($0).headEnded() }
        unsafe settings.pointee.on_body = { unsafe Reader.of($0).heard(.body, $1, $2) }
        unsafe settings.pointee.on_message_complete = { parser in
            unsafe Reader.of(parser).place = .target
            return Int32(HPE_PAUSED.rawValue)
        }
        return unsafe settings
    }()
}
