package import Base
internal import CCurl

/// Streams responses from servers outside the cluster. It verifies TLS, follows redirects, and uses
/// proxies. Its calls block, so it belongs on a worker thread.
@safe package final class Downloader {
    package struct Settings: Sendable {
        package var agent: String
        /// How long connecting may take, and how long the server may be silent.
        package var timeout: Instant.Span
        /// A PEM file of the only CAs to trust; nil for the system's.
        package var caFile: String?
        /// Nil for that of `ProxySettings`.
        package var proxy: String?

        package init(agent: String, timeout: Instant.Span, caFile: String?, proxy: String?) {
            self.agent = agent
            self.timeout = timeout
            self.caFile = caFile
            self.proxy = proxy
        }
    }

    package enum Failure: Error, Equatable, Sendable, CustomStringConvertible {
        /// The receiver returned false.
        case stopped
        /// The server cannot continue at the offset; it may answer from offset 0.
        case rangeRefused
        case status(Int)
        case failed(String)

        package var description: String {
            switch self {
            case .stopped: "the transfer was stopped"
            case .rangeRefused: "the server does not support ranges"
            case .status(let status): "HTTP status \(status)"
            case .failed(let reason): reason
            }
        }
    }

    private let settings: Settings
    private var receiver: (([UInt8]) -> Bool)?

    package init(_ settings: Settings) { self.settings = settings }

    /// Passes the body to `receive` from `offset` on. `url` is http, https or file.
    package func get(
        _ url: String, from offset: Int = 0, receive: ([UInt8]) -> Bool
    ) throws(Failure) {
        try withoutActuallyEscaping(receive) { perform(url, xml: "", from: offset, $0) }.get()
    }

    /// Posts an XML document, and returns a response of at most `limit` bytes.
    package func post(_ url: String, xml: String, limit: Int) throws(Failure) -> [UInt8] {
        var body: [UInt8] = []
        let result = perform(url, xml: xml, from: 0) { bytes in
            body += bytes
            return body.count <= limit
        }
        guard body.count <= limit else { throw .failed("the response is over \(limit) bytes") }
        try result.get()
        return body
    }

    private func perform(
        _ url: String, xml: String, from offset: Int, _ receive: @escaping ([UInt8]) -> Bool
    ) -> Result<Void, Failure> {
        let seconds = max(1, Int(settings.timeout.nanoseconds / 1_000_000_000))
        guard let easy = unsafe ccurl_session(settings.agent, seconds) else {
            return .failure(.failed("cannot load libcurl; check that 'libcurl4' is installed"))
        }
        receiver = receive
        defer {
            receiver = nil
            unsafe ccurl_session_close(easy)
        }
        unsafe ccurl_session_download(
            easy, settings.caFile ?? "", url.hasPrefix("https:"), offset,
            xml.isEmpty ? 0 : 2 * seconds)
        unsafe ProxySettings.configure(easy, for: url, proxy: settings.proxy)
        var status = 0
        var error = [UInt8](repeating: 0, count: Int(CURL_ERROR_SIZE))
        let code = unsafe ccurl_session_perform(
            easy, url, xml, xml.isEmpty ? "" : "Content-Type: text/xml",
            { bytes, size, count, downloader in
                let piece = unsafe Array(UnsafeRawBufferPointer(start: bytes, count: size * count))
                let owner = unsafe Unmanaged<Downloader>.fromOpaque(downloader!)
                    .takeUnretainedValue()
                return owner.receiver!(piece) ? piece.count : 0
            }, Unmanaged.passUnretained(self).toOpaque(), &status, &error)
        return Self.result(code, status: status, message: code.message(error), timeout: seconds)
    }

    private static func result(
        _ code: CURLcode, status: Int, message: String, timeout: Int
    ) -> Result<Void, Failure> {
        if status == 416 { return .failure(.rangeRefused) }
        switch code {
        case CURLE_OK: return .success(())
        case CURLE_WRITE_ERROR: return .failure(.stopped)
        case CURLE_RANGE_ERROR, CURLE_BAD_DOWNLOAD_RESUME: return .failure(.rangeRefused)
        // The server has given no status, so the answer was the proxy's, to CONNECT.
        case CURLE_HTTP_RETURNED_ERROR where status == 0:
            return .failure(.failed("the proxy has refused the connection: \(message)"))
        case CURLE_HTTP_RETURNED_ERROR: return .failure(.status(status))
        case CURLE_OPERATION_TIMEDOUT:
            return .failure(.failed("timed out: the server stalled for \(timeout) s"))
        default: return .failure(.failed(message))
        }
    }
}
