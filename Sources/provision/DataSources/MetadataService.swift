internal import Base
internal import CloudConfig
internal import EventLoop
internal import Fetch

/// Requests to one metadata service. They use no proxy and follow no redirect.
struct MetadataService {
    static let linkLocalURL = "http://169.254.169.254"

    let sources: DataSources
    let client: HTTPClient
    var baseURL: String
    /// Each is `Name: value`.
    var headers: [String] = []

    /// Nil for 404, and for the statuses in `absent`.
    func request(
        _ path: String, method: String? = nil, body: String? = nil, absent: [Int] = []
    ) throws(Diagnostic) -> [UInt8]? {
        var request = HTTPClient.Request(
            url: baseURL + path, body: body, authorization: nil, limit: CloudConfig::Limits.text)
        (request.method, request.headers) = (method, headers)
        return try sources.retrying("cannot fetch '\(URLText.redacted(request.url))'") {
            var result: Result<HTTPClient.Response, HTTPClient.Failure>?
            client.send(request) { result = $0 }
            _ = sources.loop.run(for: .seconds(60)) { result != nil }
            switch result {
            case .success(let response)?:
                if (200..<300).contains(response.status) { return .done(response.body) }
                if response.status == 404 || absent.contains(response.status) { return .done(nil) }
                // Azure answers 410 while its service is being updated.
                let isTransient = response.status >= 500 || [410, 429].contains(response.status)
                return isTransient
                    ? .again("HTTP status \(response.status)")
                    : .failed("HTTP status \(response.status)")
            case .failure(.failed(let reason))?, .failure(.untrustedServer(let reason))?:
                return .again(reason)
            case .failure(.tooLarge)?: return .failed("the response is too large")
            case nil: return .failed("the response did not end")
            }
        }
    }

    /// Nil when the value is absent or empty.
    func text(_ path: String) throws(Diagnostic) -> String? {
        try request(path).map(DataSources.line).flatMap { $0.isEmpty ? nil : $0 }
    }

    /// A document that every machine of the platform has.
    func document(_ path: String) throws(Diagnostic) -> [UInt8] {
        guard let bytes = try request(path) else {
            throw Diagnostic(
                .error, "cannot fetch '\(URLText.redacted(baseURL + path))': HTTP status 404")
        }
        return bytes
    }

    func json(_ path: String) throws(Diagnostic) -> JSON {
        try DataSources.json(document(path), path)
    }
}
