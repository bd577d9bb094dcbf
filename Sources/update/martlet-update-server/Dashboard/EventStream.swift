import Base
import HTTP

/// A response of server-sent events.
final class EventStream {
    let token: String
    /// Whether it carries the changes of the cluster, and not a log.
    let isOfChanges: Bool
    var onClose: (() -> Void)?
    private let exchange: Exchange

    init(_ exchange: Exchange, token: String, isOfChanges: Bool, headers: [(String, String)]) {
        (self.exchange, self.token, self.isOfChanges) = (exchange, token, isOfChanges)
        exchange.begin(200, [("Content-Type", "text/event-stream")] + headers)
        exchange.onDisconnect { [weak self] in self?.onClose.take()?() }
    }

    var isOver: Bool { exchange.isOver }

    func send(_ json: JSON) { if !isOver { exchange.send(Array("data: \(json.line)\n\n".utf8)) } }

    func close() {
        if !isOver { exchange.end() }
        onClose.take()?()
    }
}
