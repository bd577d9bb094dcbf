import Client
import EventLoop
import HTTP
import KeysAPI
import Wire

/// The keys API for a tenant with a root or bounds. The store is asked each time: what is remembered for
/// others has their paths.
struct TenantKeys {
    let tenant: Tenant
    let line: Client

    func serve(_ request: KeysRequest, _ exchange: Exchange) {
        guard Route.keysMethods.contains(request.method) else {
            return exchange.answer(Route.refuse(allowing: Route.keysMethods))
        }
        let plan = KeysPlan(request, cluster: 0, wallClock: Loop.wallClock)
        switch tenant.bound(plan, cluster: 0) {
        case .answer(let answer): exchange.answer(answer)
        case .ask(let ask, let hidesNodes):
            let then = exchange.words { response in
                KeysAnswer(tenant.seen(response), hidesNodes: hidesNodes)
            }
            if ask.action == .get {
                line.list(ask, then: then)
            } else {
                line.tree(ask, then: then)
            }
        case .watch(let watch, _): self.watch(watch, exchange)
        }
    }

    /// The head goes out at once: it says from which index on the caller is told.
    private func watch(_ request: TreeWatchRequest, _ exchange: Exchange) {
        var hasBegun = false
        let watch = line.watchTree(
            request,
            onCreated: { response in
                guard !hasBegun else { return }
                hasBegun = true
                exchange.begin(200, KeysAnswer.headers(response))
            },
            onAnswer: { exchange.send(KeysAnswer.event(tenant.seen($0))) },
            then: { outcome in
                switch outcome {
                case .success(let last) where hasBegun:
                    if last.failure == nil {
                        exchange.send(KeysAnswer.event(tenant.seen(last)))
                    }
                    exchange.end()
                case .failure where hasBegun: exchange.disconnect()
                case .success, .failure:
                    exchange.words { KeysAnswer(tenant.seen($0)) }(outcome)
                }
            })
        exchange.onDisconnect { watch.cancel() }
    }
}
