package import Base
internal import CCurl

/// An HTTP(S) client that gets, puts and deletes files.
///
/// Its calls block. It verifies TLS, keeps its connection, follows no redirects and uses `ProxySettings`.
@safe package final class TransferClient {
    package enum Method: Sendable {
        case get, delete
        /// Sends the next `size` bytes of an open file.
        case put(file: Int32, size: Int)

        package var name: String {
            switch self {
            case .get: "GET"
            case .delete: "DELETE"
            case .put: "PUT"
            }
        }
    }

    package enum Failure: Error, Equatable, Sendable {
        /// The receiver returned false.
        case stopped
        /// The status is not 2xx. `body` has at most `Limits.body` bytes.
        case refused(status: Int, body: [UInt8])
        case failed(String)
    }

    private let easy: UnsafeMutableRawPointer?
    private var receiver: (([UInt8]) -> Bool)?
    private var refusal: [UInt8] = []

    /// `timeout` is how long connecting may take, and how long a transfer may stall. Without
    /// `authorityPEM`, the system's CAs are trusted.
    package init(timeout: Instant.Span, authorityPEM: [UInt8]?) {
        let seconds = max(1, Int(timeout.nanoseconds / 1_000_000_000))
        unsafe easy = ccurl_session("martlet", seconds)
        guard unsafe easy != nil, let pem = authorityPEM else { return }
        unsafe ccurl_session_pem(easy, CURLOPT_CAINFO_BLOB, pem, pem.count)
    }

    deinit { unsafe ccurl_session_close(easy) }

    /// Passes the body of a 2xx response to `receive`. Each header is `Name: value`.
    package func send(
        _ method: Method, _ url: String, headers: [String], receive: ([UInt8]) -> Bool
    ) throws(Failure) {
        guard unsafe easy != nil else {
            throw .failed("cannot load libcurl; check that 'libcurl4' is installed")
        }
        try withoutActuallyEscaping(receive) {
            perform(method, url, headers.joined(separator: "\n"), $0)
        }.get()
    }

    private func perform(
        _ method: Method, _ url: String, _ headers: String, _ receive: @escaping ([UInt8]) -> Bool
    ) -> Result<Void, Failure> {
        (receiver, refusal) = (receive, [])
        defer { receiver = nil }
        var status = 0
        var error = [UInt8](repeating: 0, count: Int(CURL_ERROR_SIZE))
        let context = unsafe Unmanaged.passUnretained(self).toOpaque()
        let isDelete = if case .delete = method { true } else { false }
        unsafe ccurl_session_method(easy, isDelete ? "DELETE" : "")
        unsafe ProxySettings.configure(easy, for: url)
        let code =
            switch method {
            case .get, .delete:
                unsafe ccurl_session_perform(
                    easy, url, "", headers, receiveBody, context, &status, &error)
            case .put(let file, let size):
                unsafe ccurl_session_upload(
                    easy, url, file, size, headers, receiveBody, context, &status, &error)
            }
        // A server that refuses an upload may also close the connection.
        if status >= 300 { return .failure(.refused(status: status, body: refusal)) }
        if code == CURLE_OK { return .success(()) }
        if code == CURLE_WRITE_ERROR { return .failure(.stopped) }
        return .failure(.failed(code.message(error)))
    }

    fileprivate func take(_ bytes: [UInt8]) -> Bool {
        guard unsafe ccurl_session_status(easy) >= 300 else { return receiver!(bytes) }
        refusal += bytes.prefix(Limits.body - refusal.count)
        return refusal.count < Limits.body
    }
}

private func receiveBody(
    _ bytes: UnsafeMutablePointer<CChar>?, _ size: Int, _ count: Int,
    _ client: UnsafeMutableRawPointer?
) -> Int {
    let piece = unsafe Array(UnsafeRawBufferPointer(start: bytes, count: size * count))
    let owner = unsafe Unmanaged<TransferClient>.fromOpaque(client!).takeUnretainedValue()
    return owner.take(piece) ? piece.count : 0
}
