package import Base
internal import CCurl
package import EventLoop

/// An HTTP(S) client for one server whose responses must be trusted and read whole.
///
/// Unlike `Fetcher`, it verifies the server's certificate and name, resolves names and keeps its
/// connection. Requests run in order on a worker thread. It follows no redirects.
package final class HTTPClient {
    package struct Settings: Sendable {
        package var agent: String
        /// How long connecting may take, and how long the server may be silent.
        package var timeout: Instant.Span
        /// Nil for the system's CAs.
        package var authorityPEM: [UInt8]?
        package var certificatePEM: [UInt8]?
        package var keyPEM: [UInt8]?
        /// The server is outside the cluster, so `ProxySettings` apply.
        package var usesProxy: Bool

        package init(agent: String, timeout: Instant.Span, usesProxy: Bool = false) {
            self.agent = agent
            self.timeout = timeout
            self.usesProxy = usesProxy
        }
    }

    package struct Request: Sendable {
        package var url: String
        /// With a body the method is POST, and otherwise GET.
        package var body: String?
        /// The value of the Authorization header.
        package var authorization: String?
        /// The largest response body, in bytes.
        package var limit: Int
        /// Replaces GET or POST.
        package var method: String?
        /// Each is `Name: value`.
        package var headers: [String] = []

        package init(url: String, body: String?, authorization: String?, limit: Int) {
            self.url = url
            self.body = body
            self.authorization = authorization
            self.limit = limit
        }
    }

    package struct Response: Sendable {
        package var status: Int
        package var body: [UInt8]
    }

    package enum Failure: Error, Equatable, Sendable {
        /// The response body exceeds the request's limit.
        case tooLarge
        case untrustedServer(String)
        case failed(String)
    }

    private let worker: Worker<CurlSession>

    package init(on loop: Loop, _ settings: Settings) {
        worker = Worker(on: loop, name: "http") { CurlSession(settings) }
    }

    package func send(_ request: Request, then: @escaping (Result<Response, Failure>) -> Void) {
        worker.perform({ $0.perform(request) }, then: then)
    }

    package func close() { worker.close() }
}

/// One libcurl handle, used with blocking calls.
@safe private final class CurlSession {
    private let easy: UnsafeMutableRawPointer?
    private let usesProxy: Bool
    private var body: [UInt8] = []
    private var limit = 0

    init(_ settings: HTTPClient.Settings) {
        let seconds = max(1, Int(settings.timeout.nanoseconds / 1_000_000_000))
        unsafe easy = ccurl_session(settings.agent, seconds)
        usesProxy = settings.usesProxy
        set(CURLOPT_CAINFO_BLOB, settings.authorityPEM)
        set(CURLOPT_SSLCERT_BLOB, settings.certificatePEM)
        set(CURLOPT_SSLKEY_BLOB, settings.keyPEM)
    }

    deinit { unsafe ccurl_session_close(easy) }

    private func set(_ option: CURLoption, _ pem: [UInt8]?) {
        guard unsafe easy != nil, let pem else { return }
        unsafe ccurl_session_pem(easy, option, pem, pem.count)
    }

    func perform(_ request: HTTPClient.Request) -> Result<HTTPClient.Response, HTTPClient.Failure> {
        guard unsafe easy != nil else {
            return .failure(.failed("cannot load libcurl; check that 'libcurl4' is installed"))
        }
        limit = request.limit
        defer { body = [] }
        let headers =
            request.headers + (request.authorization.map { ["Authorization: \($0)"] } ?? [])
        unsafe ccurl_session_method(easy, request.method ?? "")
        if usesProxy { unsafe ProxySettings.configure(easy, for: request.url) }
        var status = 0
        var error = [UInt8](repeating: 0, count: Int(CURL_ERROR_SIZE))
        let code = unsafe ccurl_session_perform(
            easy, request.url, request.body ?? "",
            headers.joined(separator: "\n"),
            { bytes, size, count, session in
                unsafe Unmanaged<CurlSession>.fromOpaque(session!).takeUnretainedValue()
                    .append(UnsafeRawBufferPointer(start: bytes, count: size * count))
            }, Unmanaged.passUnretained(self).toOpaque(), &status, &error)
        let message = code.message(error)
        switch code {
        case CURLE_OK: return .success(HTTPClient.Response(status: status, body: body))
        case CURLE_WRITE_ERROR: return .failure(.tooLarge)
        case CURLE_PEER_FAILED_VERIFICATION: return .failure(.untrustedServer(message))
        default: return .failure(.failed(message))
        }
    }

    /// Returns the number of bytes taken; fewer than given makes libcurl stop.
    private func append(_ bytes: UnsafeRawBufferPointer) -> Int {
        guard bytes.count <= limit - body.count else { return 0 }
        unsafe body.append(contentsOf: bytes)
        return bytes.count
    }
}
