import Base
import Client
import EventLoop
import HTTP
import KeysAPI
import Wire

/// One watch of the store for all who wait for the same part of the tree from now on.
final class SharedWatch {
    struct Place: Hashable {
        var path: [UInt8]
        var isRecursive: Bool
    }

    /// Who waits: the first index that is wanted, and whether more are.
    private struct Waiter {
        var exchange: Exchange
        var from: UInt64
        var streams: Bool
    }

    /// An event, encoded once for all waiters.
    private struct EncodedEvent {
        let index: UInt64
        /// The encodings for a one-shot watch and for a streaming watch.
        let only: BodyChunk
        let next: BodyChunk

        init(_ event: TreeResponse) {
            let line = KeysAnswer.event(event)
            index = event.node?.modifiedIndex ?? 0
            only = BodyChunk(line, isLast: true)
            next = BodyChunk(line)
        }

        /// Sends the event if the waiter wants it. Returns whether the waiter keeps waiting.
        func send(_ waiter: Waiter) -> Bool {
            if index >= waiter.from { waiter.exchange.send(waiter.streams ? next : only) }
            return !waiter.exchange.isOver
        }
    }

    /// How long it goes on when nobody waits: most come back at once for the next event.
    private static let linger = Instant.Span.seconds(5)

    private var watch: TreeWatch?
    private var timer: Timer?
    /// In the order in which they came.
    private var waiters: [Waiter] = []
    /// Among them, those who have left.
    private var gone = 0
    /// What was told at the beginning; the index moves on with every event.
    private var created: TreeResponse?
    private var last: EncodedEvent?
    private let onOver: () -> Void

    init(_ client: Client, _ place: Place, onOver: @escaping () -> Void) {
        self.onOver = onOver
        timer = Timer(on: client.loop) { [weak self] _ in self?.over() }
        watch = client.watchTree(
            TreeWatchRequest(path: place.path, recursive: place.isRecursive),
            onCreated: { [weak self] in self?.began($0) },
            onAnswer: { [weak self] in self?.heard($0) },
            then: { [weak self] in self?.ended($0) })
    }

    /// Whether it can tell of everything from `index` on. 0 is from now on.
    func reaches(_ index: UInt64) -> Bool {
        guard let created else { return index == 0 }
        return index == 0 || index > created.index || index == last?.index
    }

    /// - Parameter acknowledged: changes up to this index are no news to anybody here.
    func join(_ exchange: Exchange, from index: UInt64, streams: Bool, after acknowledged: UInt64) {
        timer?.stop()
        let from = index > 0 ? index : max(created?.index ?? 0, acknowledged) + 1
        let waiter = Waiter(exchange: exchange, from: from, streams: streams)
        exchange.onDisconnect { [weak self] in self?.left() }
        if var head = created {
            head.index = max(head.index, acknowledged)
            exchange.begin(200, KeysAnswer.headers(head))
        }
        if index > 0, last?.send(waiter) == false { return rest() }
        waiters.append(waiter)
    }

    private func began(_ response: TreeResponse) {
        guard created == nil else { return }
        created = response
        for waiter in waiters { waiter.exchange.begin(200, KeysAnswer.headers(response)) }
    }

    private func heard(_ event: TreeResponse) {
        created?.index = event.node?.modifiedIndex ?? 0
        let news = EncodedEvent(event)
        last = news
        let all = waiters
        waiters = []
        waiters = all.filter(news.send)
        gone = 0
        rest()
    }

    /// He is crossed off with others, so that a crowd that leaves costs no more than one that stays.
    private func left() {
        gone += 1
        guard 2 * gone > waiters.count else { return }
        waiters.removeAll(where: \.exchange.isOver)
        gone = 0
        rest()
    }

    private func rest() {
        if waiters.isEmpty { timer?.start(after: SharedWatch.linger) }
    }

    /// The store will never go on with it: who waits looks again, and watches from there.
    private func ended(_ outcome: Result<TreeResponse, ClientFailure>) {
        let all = waiters
        waiters = []
        for waiter in all {
            guard created == nil else {
                waiter.exchange.end()
                continue
            }
            switch outcome {
            case .success(let answer): waiter.exchange.answer(KeysAnswer(answer))
            case .failure(let failure):
                waiter.exchange.answer(KeysAnswer(failure, cluster: 0))
            }
        }
        over()
    }

    private func over() {
        watch?.cancel()
        watch = nil
        timer?.close()
        timer = nil
        onOver()
    }
}
