internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Who watches which path of the tree, and how far each has been told.
///
/// As with `Watches`: a watch is a path and a place in the history. Who keeps up is `live`, and gets
/// each event as it happens, written once for all; whose credit runs out becomes a place again, and
/// reads history when credit returns. The tree's history ends, so who falls behind it is told so.
struct DirectoryWatches {
    private(set) var registry = Tree.Watchers()
    private var table: [WatcherID: DirectoryWatch] = [:]
    /// Events up to here were offered to live watches.
    var delivered: UInt64 = 0
    /// What this turn's commands have just done: told from here, without a look at history.
    private var fresh: [Tree.Event] = []
    /// Watches that are not live and may be able to go on now.
    var waking: [WatcherID] = []
    /// All, in the order in which they came, and some that are gone.
    private(set) var order: [WatcherID] = []

    var count: Int { table.count }

    subscript(id: WatcherID) -> DirectoryWatch? {
        get { table[id] }
        _modify { yield &table[id] }
    }

    mutating func add(_ path: Tree.Path, recursive: Bool) -> WatcherID {
        checkInvariants()
        if order.count > 64, order.count > 2 * table.count { order.removeAll { table[$0] == nil } }
        let id = registry.add(path, recursive: recursive)
        order.append(id)
        checkInvariants()
        return id
    }

    mutating func remove(_ id: WatcherID) {
        checkInvariants()
        registry.remove(id)
        table[id] = nil
        checkInvariants()
    }

    mutating func wake(_ id: WatcherID) {
        if table[id]?.isLive == false { waking.append(id) }
        checkInvariants()
    }

    mutating func happened(_ event: Tree.Event) {
        precondition(event.index > delivered, "what was told does not happen again")
        precondition((fresh.last?.index ?? 0) < event.index, "events happen one after the other")
        if count > 0 { fresh.append(event) }
        checkInvariants()
    }

    /// History alone can tell from here on.
    mutating func forgetFresh() { fresh.removeAll(keepingCapacity: true) }

    /// All that happened from `first` through `last`, if nothing of it is missing here.
    mutating func takeFresh(from first: UInt64, through last: UInt64) -> [Tree.Event]? {
        defer { forgetFresh() }
        precondition(first > 0 && first <= last, "there is something to tell")
        checkInvariants()
        precondition(last == delivered, "what is told now is told for good")
        let isWhole = fresh.first?.index == first && UInt64(fresh.count) == last - first + 1
        return isWhole ? fresh : nil
    }

    /// It reads history from `next` on.
    mutating func fallBack(_ id: WatcherID, to next: UInt64) {
        precondition(next > 0, "history begins at index 1")
        table[id]!.isLive = false
        table[id]!.next = next
        waking.append(id)
        checkInvariants()
    }

    /// What holds between any two changes.
    func checkInvariants() {
        precondition(table.count <= order.count, "every watch has its place in the order")
        precondition(table.count <= Limits.watches, "watches keep to their limit")
    }
}

struct DirectoryWatch {
    let connection: ClientConnectionID
    let stream: UInt32
    let method: UInt32
    let path: Tree.Path
    let recursive: Bool
    /// The first event ends it.
    let once: Bool
    /// It asked for events from now on.
    let fromNow: Bool
    /// The next index to tell of; of a live watch the first it was to be told.
    var next: UInt64
    var isLive = false
    /// The first answer, which says that the watch is there, was sent.
    var isCreated = false
}

extension Store {
    mutating func watchTree(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try TreeWatchRequest(request: body)
        let path = try Tree.Path(request: request.path)
        guard directory.watches.count < Limits.watches else {
            throw RequestError(
                .overloaded, "too many watches on this member: the limit is \(Limits.watches)")
        }
        let id = directory.watches.add(path, recursive: request.recursive)
        guard connections.add(call.stream, to: call.connection, .treeWatch(id)) else {
            return directory.watches.remove(id)
        }
        let next = request.waitIndex == 0 ? mvcc.treeIndex + 1 : request.waitIndex
        directory.watches[id] = DirectoryWatch(
            connection: call.connection, stream: call.stream, method: call.method, path: path,
            recursive: request.recursive, once: request.once, fromNow: request.waitIndex == 0,
            next: next)
        directory.watches.waking.append(id)
        precondition(next > 0, "history begins at index 1")
        precondition(directory.watches.count <= Limits.watches, "watches keep to their limit")
    }

    mutating func endTreeWatch(_ id: WatcherID, _ refusal: RequestError) {
        guard let watch = forgetTreeWatch(id) else { return }
        refuse(watch.connection, watch.stream, watch.method, refusal)
        effects.checkInvariants()
        directory.watches.checkInvariants()
    }

    private mutating func forgetTreeWatch(_ id: WatcherID) -> DirectoryWatch? {
        guard let watch = directory.watches[id] else { return nil }
        directory.watches.remove(id)
        connections.remove(watch.stream, from: watch.connection)
        precondition(directory.watches[id] == nil, "a watch ends once")
        return watch
    }

    /// The state was replaced: every watch reads on from its place in the new history.
    mutating func restartTreeWatches() {
        for id in directory.watches.order {
            guard let watch = directory.watches[id] else { continue }
            let told = watch.isLive ? directory.watches.delivered + 1 : 0
            directory.watches.fallBack(id, to: max(watch.next, told))
        }
        directory.watches.delivered = mvcc.treeIndex
        directory.watches.forgetFresh()
        directory.watches.checkInvariants()
        precondition(
            directory.watches.delivered == mvcc.treeIndex, "watches go on from the new state")
    }
}

/// Live delivery.
extension Store {
    mutating func deliverTreeEvents() {
        let newest = mvcc.treeIndex
        precondition(
            directory.watches.delivered <= newest, "watches are told only what has happened")
        let from = directory.watches.delivered + 1
        guard from <= newest else { return }
        directory.watches.delivered = newest
        guard directory.watches.count > 0 else { return directory.watches.forgetFresh() }
        for (event, ids) in matches(from: from, through: newest) { tell(event, ids) }
        precondition(directory.watches.delivered == newest, "all that has happened is told")
        checkStateInvariants()
    }

    private mutating func matches(
        from: UInt64, through newest: UInt64
    ) -> [(event: Tree.Event, ids: [WatcherID])] {
        precondition(from > 0 && from <= newest, "there is something to tell")
        let fresh = directory.watches.takeFresh(from: from, through: newest)
        let registry = directory.watches.registry
        var found: [(event: Tree.Event, ids: [WatcherID])] = []
        func look(at event: Tree.Event) -> Bool {
            let ids = registry.match(event)
            if !ids.isEmpty { found.append((event, ids)) }
            return true
        }
        if let fresh {
            for event in fresh { _ = look(at: event) }
        } else {
            mvcc.treeEvents(from: from, through: newest, look)
        }
        precondition(UInt64(found.count) <= newest - from + 1, "every event is told once")
        return found
    }

    private mutating func tell(_ event: Tree.Event, _ ids: [WatcherID]) {
        precondition(!ids.isEmpty, "an event is written for somebody")
        precondition(
            event.index <= directory.watches.delivered, "what is told now is not told again")
        let body = write(event)
        for id in ids {
            guard let watch = directory.watches[id], watch.isLive, watch.next <= event.index else {
                continue
            }
            guard !tell(body, id, watch) else { continue }
            CoverageMark.treeWatchFallsBehind.mark()
            directory.watches.fallBack(id, to: event.index)
        }
    }

    /// Where in the turn's bytes the event stands.
    private mutating func write(_ event: Tree.Event) -> Range<Int> {
        let start = effects.bytes.count
        var response = treeResponse
        response.tell(event)
        response.encode(into: &effects.bytes)
        precondition(effects.bytes.count > start, "an event says something")
        effects.checkInvariants()
        return start..<effects.bytes.count
    }

    /// False when there is no credit for it.
    private mutating func tell(_ body: Range<Int>, _ id: WatcherID, _ watch: DirectoryWatch) -> Bool
    {
        precondition(
            body.upperBound <= effects.bytes.count, "what is told lies in the turn's bytes")
        precondition(!body.isEmpty, "an event says something")
        if watch.once {
            _ = forgetTreeWatch(id)
        } else {
            guard body.count <= connections.allowance(watch.connection, watch.stream) else {
                return false
            }
            connections.spend(body.count, watch.connection, watch.stream)
            precondition(
                connections.allowance(watch.connection, watch.stream) >= 0,
                "nobody is sent more than they take")
        }
        effects.frames.append(
            OutgoingFrame(
                connection: watch.connection, type: watch.once ? .response : .stream,
                stream: watch.stream, method: watch.method, body: body))
        effects.checkInvariants()
        return true
    }
}

/// Catching up.
extension Store {
    mutating func advanceTreeWatches() {
        var due: [WatcherID] = []
        swap(&due, &directory.watches.waking)
        precondition(directory.watches.waking.isEmpty, "whoever may go on is looked at once")
        for id in due where directory.watches[id]?.isLive == false { catchUpTree(id) }
        effects.checkInvariants()
    }

    private mutating func catchUpTree(_ id: WatcherID) {
        directory.watches.checkInvariants()
        guard let watch = directory.watches[id] else { return }
        precondition(!watch.isLive, "who keeps up reads no history")
        if mvcc.treeHistoryCleared(watch.next) != nil { CoverageMark.treeWatchCleared.mark() }
        if let failure = mvcc.treeHistoryCleared(watch.next) { return end(id, failure) }
        guard sendTreeCreated(id, watch) else { return }
        let page = page(for: watch)
        precondition(page.next >= watch.next, "a watch never goes back")
        for event in page.events where !tellOld(event, id) { return }
        guard directory.watches[id] != nil else { return }
        directory.watches[id]!.next = page.next
        if page.next > mvcc.treeIndex {
            directory.watches[id]!.isLive = true
        } else {
            directory.watches.waking.append(id)
        }
    }

    /// What concerns it of the next part of history, and where the part after that begins.
    private func page(for watch: DirectoryWatch) -> (events: [Tree.Event], next: UInt64) {
        var events: [Tree.Event] = []
        var visited = 0
        var bytes = 0
        var next = max(watch.next, mvcc.treeIndex + 1)
        mvcc.treeEvents(from: watch.next, through: mvcc.treeIndex) { event in
            guard visited < Limits.eventsRead, bytes < Limits.chunk else {
                next = event.index
                return false
            }
            visited += 1
            if Tree.concerns(event, watching: watch.path, recursive: watch.recursive) {
                events.append(event)
                bytes += event.node.key.count + (event.node.value?.count ?? 0)
            }
            return true
        }
        precondition(next >= watch.next, "a watch never goes back")
        precondition(events.count <= visited, "a watch is told only what it looked at")
        return (events, next)
    }

    /// False when it can hear no more, for now or at all.
    private mutating func tellOld(_ event: Tree.Event, _ id: WatcherID) -> Bool {
        directory.watches.checkInvariants()
        guard let watch = directory.watches[id] else { return false }
        let body = write(event)
        guard !tell(body, id, watch) else { return !watch.once }
        effects.bytes.removeLast(body.count)
        effects.checkInvariants()
        precondition(effects.bytes.count == body.lowerBound, "only what was not told is taken back")
        directory.watches[id]!.next = event.index
        if connections.isWindowOpen(watch.connection, watch.stream) {
            endTreeWatch(
                id,
                .invalid(
                    "the event at index \(event.index) exceeds the stream's flow-control window; "
                        + "watch again with a window of at least \(Wire::Limits.maximumFrame) "
                        + "bytes"))
        }
        return false
    }

    private mutating func end(_ id: WatcherID, _ failure: Tree.Failure) {
        guard let watch = forgetTreeWatch(id) else { return }
        let start = effects.bytes.count
        var response = treeResponse
        response.fail(failure)
        response.encode(into: &effects.bytes)
        emit(.response, watch.connection, watch.stream, watch.method, from: start)
        effects.checkInvariants()
        directory.watches.checkInvariants()
    }

    /// False while there is no credit for it.
    private mutating func sendTreeCreated(_ id: WatcherID, _ watch: DirectoryWatch) -> Bool {
        guard !watch.isCreated else { return true }
        precondition(watch.next > 0, "history begins at index 1")
        let start = effects.bytes.count
        var response = treeResponse
        response.created = true
        if watch.fromNow { response.index = watch.next - 1 }
        response.encode(into: &effects.bytes)
        let size = effects.bytes.count - start
        guard size <= connections.allowance(watch.connection, watch.stream) else {
            effects.bytes.removeLast(size)
            effects.checkInvariants()
            return false
        }
        precondition(!watch.isLive, "a watch is there before it is told events")
        connections.spend(size, watch.connection, watch.stream)
        precondition(
            connections.allowance(watch.connection, watch.stream) >= 0,
            "nobody is sent more than they take")
        directory.watches[id]!.isCreated = true
        emit(.stream, watch.connection, watch.stream, watch.method, from: start)
        return true
    }
}
