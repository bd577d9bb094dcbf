import Client
import GatewayAPI
import HTTP
import Wire

/// The watches of one caller: all of them tell on the lines of one answer.
///
/// Orders are carried out one after the other, so that what is told of them comes in their order.
final class GatewayWatches {
    private let client: Client
    private let exchange: Exchange
    private var open: [Int64: Watch] = [:]
    private var orders: ArraySlice<GatewayPlan.WatchCommand> = []
    /// As the store had it last.
    private var header: ResponseHeader?

    init(_ client: Client, _ exchange: Exchange) {
        self.client = client
        self.exchange = exchange
    }

    func take(_ orders: [GatewayPlan.WatchCommand]) {
        self.orders = orders[...]
        exchange.begin(200, [("Content-Type", "application/json")])
        exchange.onDisconnect { self.close() }
        goOn()
    }

    private func close() {
        for id in open.keys.sorted() { open[id]?.cancel() }
        open = [:]
    }

    private func goOn() {
        switch orders.popFirst() {
        case .create(let request, let id): create(request, id)
        case .cancel(let id):
            open.removeValue(forKey: id)?.cancel()
            var news = GatewayWatchResponse(header, watch: id)
            news.isCancelled = true
            tell(news)
            goOn()
        case .progress:
            // Everything below was told on every watch.
            var seen = header
            seen?.revision = (open.values.map(\.next).min() ?? 1) - 1
            tell(GatewayWatchResponse(seen, watch: -1))
            goOn()
        case nil: if open.isEmpty { exchange.end() }
        }
    }

    private func tell(_ news: GatewayWatchResponse) { exchange.send(GatewayAnswer.line(news.json)) }

    private func create(_ request: WatchRequest, _ wanted: Int64) {
        let id = wanted != 0 ? wanted : (0...).first { open[$0] == nil }!
        guard open[id] == nil else {
            var news = GatewayWatchResponse(header, watch: -1)
            news.isCreated = true
            news.isCancelled = true
            news.reason = "etcdserver: mvcc: duplicate watch ID provided on the WatchStream"
            tell(news)
            return goOn()
        }
        var hasBegun = false
        open[id] = client.watch(
            request,
            onCreated: { answer in
                self.header = answer.header
                guard !hasBegun else { return }
                hasBegun = true
                self.created(id)
                self.goOn()
            },
            onAnswer: { self.heard($0, id) },
            then: { failure in
                if !hasBegun { self.created(id) }
                self.ended(failure, id)
                if !hasBegun || self.orders.isEmpty { self.goOn() }
            })
    }

    private func created(_ id: Int64) {
        var news = GatewayWatchResponse(header, watch: id)
        news.isCreated = true
        tell(news)
    }

    private func heard(_ answer: WatchResponse, _ id: Int64) {
        header = answer.header
        var news = GatewayWatchResponse(answer.header, watch: id)
        news.events = answer.events
        news.isFragment = answer.fragment
        tell(news)
    }

    private func ended(_ failure: ClientFailure, _ id: Int64) {
        open[id] = nil
        var news = GatewayWatchResponse(header, watch: id)
        news.isCancelled = true
        if case .refused(let error, _) = failure, error.code == .compacted {
            news.compactRevision = error.revision
        } else {
            news.reason = GatewayFault(failure).words
        }
        tell(news)
    }
}
