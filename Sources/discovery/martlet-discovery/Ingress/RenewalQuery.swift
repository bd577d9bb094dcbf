import Base
import EventLoop
import Fetch
import IngressModel
import NetworkModel
import Wire

/// Asks the CA when it wants one certificate to be renewed.
struct RenewalQuery {
    typealias Outcome = Result<RenewalWindow?, Uacme.Failure>

    private let http: HTTPClient
    private let directory: String

    /// No order begins meanwhile.
    private static let timeout = Instant.Span.seconds(10)
    private static let answerBytes = 64 << 10

    init(on loop: Loop, _ records: IngressRecords) {
        var settings = HTTPClient.Settings(
            agent: "martlet", timeout: RenewalQuery.timeout, usesProxy: true)
        let authorities = records.settings.directoryCa
        settings.authorityPEM = authorities.isEmpty ? nil : Array(authorities.utf8)
        (http, directory) = (HTTPClient(on: loop, settings), records.directory.url)
    }

    /// `then` gets no window from a CA that has no such service. A query runs only once.
    func run(
        _ certificate: DomainCertificate, identifier: String, then: @escaping (Outcome) -> Void
    ) {
        let finish = { (outcome: Outcome) in
            http.close()
            then(outcome)
        }
        get(directory, orElse: finish) { body in
            guard let url = RenewalWindow.url(of: identifier, inDirectory: body) else {
                return finish(.success(nil))
            }
            get(url, orElse: finish) { body in
                guard let window = RenewalWindow(of: certificate, answer: body) else {
                    return finish(.failure(.init(reason: "its answer has no valid window")))
                }
                finish(.success(window))
            }
        }
    }

    private func get(
        _ url: String, orElse fail: @escaping (Outcome) -> Void, then: @escaping ([UInt8]) -> Void
    ) {
        let request = HTTPClient.Request(
            url: url, body: nil, authorization: nil, limit: RenewalQuery.answerBytes)
        http.send(request) { outcome in
            let reason: String
            switch outcome {
            case .success(let response):
                guard response.status != 200 else { return then(response.body) }
                reason = "HTTP status \(response.status)"
            case .failure(.tooLarge): reason = "the answer is too large"
            case .failure(.untrustedServer(let text)), .failure(.failed(let text)): reason = text
            }
            fail(.failure(.init(reason: "\(URLText.redacted(url)): \(reason)")))
        }
    }
}
