import Client
import GatewayAPI
import HTTP
import Wire

/// The watches of one request, which share its response stream.
///
/// Commands run one after the other, so that their responses are in order.
final class GatewayWatches {
    private let client: Client
    private let exchange: V3Exchange
    private var open: [Int64: Watch] = [:]
    private var commands: ArraySlice<GatewayPlan.WatchCommand> = []
    /// As in etcd, the ID of a cancelled watch is not assigned again.
    private var nextID: Int64 = 0
    /// The latest header from the store.
    private var header: ResponseHeader?

    init(_ client: Client, _ exchange: V3Exchange) {
        self.client = client
        self.exchange = exchange
    }

    func run(_ commands: [GatewayPlan.WatchCommand]) {
        self.commands = commands[...]
        exchange.http.onDisconnect { self.close() }
        client.accessStatus(
            then: exchange.onSuccess { status in
                self.header = status.header
                self.exchange.begin()
                self.runCommands()
            })
    }

    private func close() {
        for id in open.keys.sorted() { open[id]?.cancel() }
        open = [:]
        commands = []
    }

    private func runCommands() {
        while let command = commands.popFirst() {
            switch command {
            case .create(_, let id) where id != 0 && open[id] != nil:
                refuse("mvcc: duplicate watch ID provided on the WatchStream")
            case .create(let request, let id): return create(request, id != 0 ? id : assignID())
            case .refuse(let reason): refuse(reason)
            case .cancel(let id): cancel(id)
            case .progress: reportProgress()
            }
        }
        if open.isEmpty { exchange.http.end() }
    }

    private func assignID() -> Int64 {
        while open[nextID] != nil { nextID += 1 }
        defer { nextID += 1 }
        return nextID
    }

    private func create(_ request: WatchRequest, _ id: Int64) {
        var hasBegun = false
        open[id] = client.watch(
            request,
            onCreated: { [self] response in
                header = response.header
                guard !hasBegun else { return }
                hasBegun = true
                send(id) { $0.isCreated = true }
                runCommands()
            },
            onAnswer: { [self] response in
                header = response.header
                send(id) { ($0.events, $0.isFragment) = (response.events, response.fragment) }
            },
            then: { [self] failure in
                open[id] = nil
                ended(failure, id, hasBegun: hasBegun)
                if !hasBegun || commands.isEmpty { runCommands() }
            })
    }

    private func cancel(_ id: Int64) {
        guard let watch = open.removeValue(forKey: id) else { return }
        watch.cancel()
        send(id) { $0.isCancelled = true }
    }

    /// Reports the revision up to which every watch has sent its events.
    private func reportProgress() {
        let next = open.values.map(\.next).min()
        send(-1) { if let next { $0.header?.revision = next - 1 } }
    }

    private func refuse(_ reason: String) {
        send(-1) { ($0.isCreated, $0.isCancelled, $0.reason) = (true, true, reason) }
    }

    private func ended(_ failure: ClientFailure, _ id: Int64, hasBegun: Bool) {
        if case .refused(let error, _) = failure, error.code == .compacted {
            if !hasBegun { send(id) { $0.isCreated = true } }
            return send(id) {
                $0.header = $0.header?.withoutRevision
                ($0.isCancelled, $0.compactRevision) = (true, error.revision)
            }
        }
        let reason = exchange.fault(failure).cancelReason
        guard hasBegun else { return refuse(reason) }
        send(id) { ($0.isCancelled, $0.reason) = (true, reason) }
    }

    private func send(_ id: Int64, _ fill: (inout GatewayWatchResponse) -> Void) {
        var response = GatewayWatchResponse(header, watch: id)
        fill(&response)
        exchange.send(response.json)
    }
}
