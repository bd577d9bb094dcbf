import Client
import HTTP
import KeysAPI
import Wire

/// A request to `/v2/members` or `/v2/auth`, whose responses carry the cluster ID.
struct V2Exchange {
    let http: Exchange
    let cluster: UInt64

    func answer(_ answer: KeysAnswer) { http.answer(answer.identifying(cluster: cluster)) }

    /// Responds with `refusal` if the store refused, and with 503 if it did not answer.
    func fail(_ failure: ClientFailure, _ refusal: (WireError) -> KeysAnswer) {
        guard case .refused(let error, _) = failure else {
            return answer(KeysAnswer(failure, cluster: cluster))
        }
        answer(refusal(error))
    }

    /// Calls `then` on success; otherwise responds as `fail` does.
    func onSuccess<Answer>(
        else refusal: @escaping (WireError) -> KeysAnswer, _ then: @escaping (Answer) -> Void
    ) -> Client.Then<Answer> {
        { outcome in
            switch outcome {
            case .success(let answer): then(answer)
            case .failure(let failure): fail(failure, refusal)
            }
        }
    }
}

extension KeysAnswer {
    /// 4xx for a request that cannot succeed as it is, and 503 for one that may be repeated.
    init(_ failure: ClientFailure, cluster: UInt64) {
        if case .refused(let error, _) = failure, let answer = Self(keys: error, cluster: cluster) {
            self = answer
        } else if case .tooLong = failure {
            self.init(invalid: failure.message, cluster: cluster)
        } else {
            self.init(unavailable: failure.message, cluster: cluster)
        }
    }
}
