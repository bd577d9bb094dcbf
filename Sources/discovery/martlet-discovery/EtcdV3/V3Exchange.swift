import Base
import Client
import GatewayAPI
import HTTP
import Wire

/// A request to the v3 gateway. It turns the store's results into etcd's responses and errors.
final class V3Exchange {
    let http: Exchange
    let plan: GatewayPlan
    private let isAnonymous: Bool
    private var isStreaming = false

    init(_ http: Exchange, _ plan: GatewayPlan) {
        self.http = http
        self.plan = plan
        isAnonymous = http.header("Authorization") == nil
    }

    func answer(_ answer: GatewayAnswer) { http.answer(answer.status, answer.headers, answer.body) }

    func answer(_ message: JSON) { answer(GatewayAnswer(message)) }

    /// Sends one message of a stream.
    func send(_ message: JSON) {
        begin()
        http.send(GatewayAnswer.line(message))
    }

    func begin() {
        if !isStreaming { http.begin(200, GatewayAnswer.successHeaders) }
        isStreaming = true
    }

    /// Responds with an error, or ends the stream with it.
    func refuse(_ fault: GatewayFault) {
        guard isStreaming else { return answer(GatewayAnswer(fault)) }
        http.send(GatewayAnswer.line(fault))
        http.end()
    }

    func fail(_ failure: ClientFailure) { refuse(fault(failure)) }

    func fault(_ failure: ClientFailure) -> GatewayFault {
        switch failure {
        case .refused(let error, _): plan.fault(error, isAnonymous: isAnonymous)
        case .tooLong: .tooLarge
        case .timedOut: GatewayFault(.unavailable, "etcdserver: request timed out")
        default: GatewayFault(.unavailable, "etcdserver: \(failure.message)")
        }
    }

    /// Calls `then` on success; otherwise responds with the error.
    func onSuccess<Answer>(_ then: @escaping (Answer) -> Void) -> Client.Then<Answer> {
        { outcome in
            switch outcome {
            case .success(let answer): then(answer)
            case .failure(let failure): self.fail(failure)
            }
        }
    }

    /// Responds with the call's result or error.
    func respond<Answer: GatewayMessage>() -> Client.Then<Answer> { respond(\.json) }

    func respond<Answer>(_ encode: @escaping (Answer) -> JSON) -> Client.Then<Answer> {
        onSuccess { self.answer(encode($0)) }
    }
}

extension Client {
    /// Fetches a response header, for responses that are built here and not by the store.
    func header(_ then: @escaping (ResponseHeader?) -> Void) {
        accessStatus { then((try? $0.get())?.header) }
    }
}
