internal import Base
internal import EventLoop
internal import TLS
package import Wire

extension SystemKeys {
    /// Which machine holds each name; see proto/join.proto.
    package static let identities = key("identities/")
    /// What workers ask to have access to; see proto/join.proto.
    package static let requests = key("requests/")

    /// The key by which `worker` asks for access to `key`.
    package static func request(by worker: String, for key: [UInt8]) -> [UInt8] {
        requests + Array("\(worker)/".utf8) + key
    }
}

/// A worker's permissions follow its assignments and requests with a delay. For all other clients these
/// calls are the plain ones.
extension Client {
    /// The machine's name, if this client has the certificate of a worker.
    package var workerName: String? { keyring?.context.certifiedKey?.certificate.workerName }

    /// Reads a key for which a worker's permission may still be on its way.
    package func rangeOncePermitted(_ request: RangeRequest, then: @escaping Then<RangeResponse>) {
        guard workerName != nil else {
            _ = range(request, then: then)
            return
        }
        retryRange(request, until: loop.now + Limits.grantWait, then)
    }

    /// Reads a key that a worker has to ask for first. It may read and write the key for a few seconds.
    package func rangeOnRequest(_ request: RangeRequest, then: @escaping Then<RangeResponse>) {
        guard let workerName else {
            _ = range(request, then: then)
            return
        }
        grant(LeaseGrantRequest(ttl: Limits.requestLife)) { [self] outcome in
            switch outcome {
            case .failure(let failure): then(.failure(failure))
            case .success(let lease):
                let key = SystemKeys.request(by: workerName, for: request.key)
                put(PutRequest(key: key, lease: lease.id), CallPolicy(mayRepeat: true)) { [self] in
                    if case .failure(let failure) = $0 { return then(.failure(failure)) }
                    rangeOncePermitted(request, then: then)
                }
            }
        }
    }

    private func retryRange(
        _ request: RangeRequest, until deadline: Instant, _ then: @escaping Then<RangeResponse>
    ) {
        range(request) { [self] outcome in
            guard case .failure(let failure) = outcome, failure.code == .notPermitted,
                loop.now < deadline
            else { return then(outcome) }
            let timer = Timer(on: loop) { [self] timer in
                timer.close()
                retryRange(request, until: deadline, then)
            }
            timer.start(after: Limits.grantPoll)
        }
    }
}
