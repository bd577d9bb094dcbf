import Client
import EventLoop
import HTTP
import KeysAPI
import Wire

/// Serves etcd's discovery protocol, by which the members of a new etcd cluster find each other.
final class DiscoveryTokenHandler {
    private let keys: V2KeysHandler

    init(_ keys: V2KeysHandler) { self.keys = keys }

    func serve(_ plan: RegistryPlan, _ exchange: Exchange, by line: Client) {
        switch plan {
        case .answer(let answer): exchange.answer(answer)
        case .found(let size): createToken(size, exchange, line)
        case .join(let ask, let token): join(ask, token, exchange, line)
        case .keys(let request): keys.serve(request, exchange, by: line)
        }
    }

    private func createToken(_ size: Int, _ exchange: Exchange, _ line: Client) {
        let token = Registry.token(Loop.seed(), Loop.seed())
        let host = exchange.header("Host") ?? "127.0.0.1:4001"
        line.tree(Registry.founding(token, size: size)) { [keys] outcome in
            guard case .success(let answer) = outcome, answer.failure == nil else {
                return exchange.answer(keys.httpResponse(outcome))
            }
            exchange.answer(KeysAnswer(token: token, host: host))
        }
    }

    /// Registers a member, if the token exists.
    private func join(
        _ request: TreeRequest, _ token: String, _ exchange: Exchange, _ line: Client
    ) {
        let size = TreeRequest(path: Registry.founding(token, size: 1).path)
        line.tree(size) { [self] outcome in
            guard case .success(let answer) = outcome, answer.failure == nil else {
                return exchange.answer(keys.httpResponse(outcome))
            }
            register(request, exchange, line)
        }
    }

    private static let keyExistsCode: UInt32 = 105

    /// A member that lost its data may register the same value again and keeps its position.
    private func register(_ request: TreeRequest, _ exchange: Exchange, _ line: Client) {
        line.tree(request) { [keys] outcome in
            guard case .success(let answer) = outcome,
                answer.failure?.code == DiscoveryTokenHandler.keyExistsCode
            else { return exchange.answer(keys.httpResponse(outcome)) }
            line.tree(TreeRequest(path: request.path)) { known in
                guard case .success(var again) = known, again.node?.value == request.value else {
                    return exchange.answer(keys.httpResponse(outcome))
                }
                again.action = .create
                exchange.answer(KeysAnswer(again))
            }
        }
    }
}
