internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// The watches on this member and their delivery progress.
///
/// A watch is a key range and a position in history. While it keeps up it is live: each turn's
/// events are matched once and buffered in `WatchEventBuffer`. Every connection receives a bounded share of
/// them per turn (`DeliveryQueue`), which keeps turns short however many watches exist; a watch that had to
/// wait receives several events in one frame. When a watch runs out of credit it keeps only its
/// position, and reads history when credit returns. Nothing is buffered for it and no event is
/// lost.
struct Watches {
    var registry = Watchers()
    /// By the places of their names.
    private var table: [Watch] = []
    private(set) var count = 0
    /// Of the connections, by their places.
    private var deliveryQueues: [DeliveryQueue] = []
    /// Where somebody is to be told of something, in the order in which they are served.
    var scheduledQueues: [Int] = []
    /// Live watches that were not told yet of all that is pinned up for them.
    private(set) var pendingCount = 0
    /// Events up to here were offered to live watches.
    var delivered: Int64 = 0
    /// Watches that are not live and may be able to go on now.
    var waking: [WatcherID] = []
    /// All, in the order in which they came, and some that are gone.
    private(set) var order: [WatcherID] = []
    /// Watches that asked for progress marks, in the order in which they came, and some that are gone.
    private(set) var progressing: [WatcherID] = []
    /// How many of them are there.
    private(set) var progressCount = 0
    /// When the next of them is due, at the earliest.
    var nextProgress = Instant.never
    /// Watches that want the pairs that were replaced.
    var previousCount = 0
    /// Watches that keep up.
    var liveCount = 0
    /// What live watches are still to be told.
    var eventBuffer = WatchEventBuffer()

    /// Watches that are only a place in history for now.
    var cursorCount: Int { count - liveCount }
    var deadline: Instant { progressCount == 0 ? .never : nextProgress }

    mutating func remember(_ id: WatcherID) {
        checkInvariants()
        if order.count > 64, order.count > 2 * count { order = order.filter(contains) }
        order.append(id)
        precondition(order.count > count, "a watch has its place before it is there")
        precondition(order.last == id, "the youngest is the last")
    }

    mutating func wantProgress(_ id: WatcherID, by due: Instant) {
        if progressing.count > 64, progressing.count > 2 * progressCount {
            progressing = progressing.filter(contains)
        }
        progressing.append(id)
        progressCount += 1
        nextProgress = min(nextProgress, due)
        precondition(
            progressCount > 0 && progressing.count >= progressCount, "who wants marks has a place")
        precondition(nextProgress <= due, "nobody's mark is slept through")
        checkInvariants()
    }

    mutating func wantNoProgress() { progressCount -= 1 }

    mutating func add(_ watch: Watch) {
        checkInvariants()
        while table.count <= watch.id.place { table.append(.gone) }
        while deliveryQueues.count <= watch.connectionSlot {
            deliveryQueues.append(DeliveryQueue())
        }
        precondition(table[watch.id.place].id == Watch.gone.id, "a place is one watch's")
        table[watch.id.place] = watch
        count += 1
        checkInvariants()
    }

    mutating func remove(_ id: WatcherID) {
        precondition(contains(id), "who is gone does not go again")
        precondition(count > 0, "whoever goes was counted")
        forgetPending(id)
        table[id.place] = .gone
        count -= 1
    }

    func contains(_ id: WatcherID) -> Bool {
        id.place < table.count && table[id.place].id == id
    }

    /// It keeps up, and was not told yet of all that is pinned up for it.
    func hasPendingEvents(_ id: WatcherID) -> Bool {
        contains(id) && table[id.place].pending != WatchEventBuffer.noEvents
    }

    func isBehind(_ id: WatcherID) -> Bool { contains(id) && !table[id.place].isLive }

    /// Only of one who is there is anything changed.
    subscript(id: WatcherID) -> Watch? {
        get { contains(id) ? table[id.place] : nil }
        _modify {
            precondition(contains(id), "who is gone is not changed")
            var watch: Watch? = table[id.place]
            defer { table[id.place] = watch! }
            yield &watch
        }
    }
}

/// What is pinned up for live watches.
extension Watches {
    /// The watches of one connection that have pending events, longest waiting first.
    private struct DeliveryQueue {
        var queue: [WatcherID] = []
        var served = 0
        var isScheduled = false

        mutating func enqueue(_ id: WatcherID) {
            trim()
            queue.append(id)
            precondition(served < queue.count, "somebody waits")
        }

        /// Removes served entries in bulk, so that dequeuing takes amortized constant time.
        private mutating func trim() {
            precondition(served <= queue.count, "only who waited is served")
            guard served > 64, served * 2 > queue.count else { return }
            queue.removeFirst(served)
            served = 0
            precondition(served == 0, "who is left was not served")
        }
    }

    @inline(__always)
    mutating func offer(_ event: borrowing EventView, to id: WatcherID) {
        precondition(table[id.place].id == id, "who is offered something is there")
        guard table[id.place].buffer(event, on: &eventBuffer) else { return }
        pendingCount += 1
        precondition(pendingCount <= count, "nobody waits twice")
        enqueue(id.place)
    }

    private mutating func enqueue(_ place: Int) {
        guard !table[place].isQueued else { return }
        table[place].isQueued = true
        let slot = table[place].connectionSlot
        deliveryQueues[slot].enqueue(table[place].id)
        schedule(slot)
        precondition(deliveryQueues[slot].isScheduled, "where somebody waits is served")
        precondition(pendingCount > 0, "who waits is counted")
    }

    /// Schedules a connection's queue for the next round.
    mutating func schedule(_ slot: Int) {
        guard !deliveryQueues[slot].isScheduled else { return }
        deliveryQueues[slot].isScheduled = true
        scheduledQueues.append(slot)
        precondition(scheduledQueues.count <= deliveryQueues.count, "every queue is scheduled once")
        checkInvariants()
    }

    /// Its connection takes more again.
    mutating func resume(_ slot: Int) {
        if slot < deliveryQueues.count, !deliveryQueues[slot].queue.isEmpty { schedule(slot) }
    }

    mutating func beginServing(_ slot: Int) {
        precondition(deliveryQueues[slot].isScheduled, "who is served was listed")
        deliveryQueues[slot].isScheduled = false
        checkInvariants()
    }

    /// The next of a connection's watches that is to be told of something; nil when there is none.
    mutating func next(at slot: Int) -> WatcherID? {
        precondition(!deliveryQueues[slot].isScheduled, "who is served is not listed for it")
        while deliveryQueues[slot].served < deliveryQueues[slot].queue.count {
            let id = deliveryQueues[slot].queue[deliveryQueues[slot].served]
            deliveryQueues[slot].served += 1
            guard contains(id) else { continue }
            table[id.place].isQueued = false
            if table[id.place].pending != WatchEventBuffer.noEvents { return id }
        }
        deliveryQueues[slot].queue.removeAll(
            keepingCapacity: deliveryQueues[slot].queue.count < 4_096)
        deliveryQueues[slot].served = 0
        checkInvariants()
        return nil
    }

    /// Whom `next` gave is to be the next again.
    mutating func putBack(_ id: WatcherID, at slot: Int) {
        precondition(deliveryQueues[slot].served > 0, "somebody was served")
        precondition(hasPendingEvents(id), "who is put back has something to hear")
        table[id.place].isQueued = true
        deliveryQueues[slot].served -= 1
        precondition(
            deliveryQueues[slot].queue[deliveryQueues[slot].served] == id, "it has the place it had"
        )
    }

    /// Where a live watch is to be told what. A copy of the whole watch would cost more than telling it.
    func address(of id: WatcherID) -> (
        session: ClientConnectionID, connectionSlot: Int, stream: UInt32, method: UInt32,
        pending: WatchEventBuffer.Position
    ) {
        let place = id.place
        precondition(table[place].id == id, "who is told something is there")
        return (
            table[place].connection, table[place].connectionSlot, table[place].stream,
            table[place].method,
            table[place].pending
        )
    }

    mutating func markSent(_ id: WatcherID, at now: Instant) {
        precondition(hasPendingEvents(id), "nobody is told twice")
        forgetPending(id)
        table[id.place].lastSent = now
        checkInvariants()
    }

    /// It was told of all, or is to read it in history.
    mutating func forgetPending(_ id: WatcherID) {
        guard table[id.place].pending != WatchEventBuffer.noEvents else { return }
        table[id.place].pending = WatchEventBuffer.noEvents
        precondition(pendingCount > 0, "who waited was counted")
        pendingCount -= 1
        checkInvariants()
    }
}

struct Watch {
    /// Stands where nobody is.
    static let gone = Watch(
        id: WatcherID(rawValue: .max), connection: ClientConnectionID(rawValue: 0),
        connectionSlot: 0, stream: 0,
        method: 0, range: .single([]), style: .init(previous: false, keysOnly: false),
        noPut: false, noDelete: false, glob: nil, isFiltered: false, progress: nil, fromNow: false,
        next: 0,
        lastSent: .zero)

    let id: WatcherID
    let connection: ClientConnectionID
    /// The place of its session.
    let connectionSlot: Int
    let stream: UInt32
    let method: UInt32
    let range: KeyRange
    let style: WatchEventBuffer.Style
    let noPut: Bool
    let noDelete: Bool
    let glob: Glob?
    /// It does not want every event of its range.
    let isFiltered: Bool
    /// Between progress marks, if they are wanted.
    let progress: Instant.Span?
    /// It asked for events from now on.
    let fromNow: Bool
    /// The next revision to tell of. Of a live watch that is told of all: that or an earlier one.
    var next: Int64
    /// Events of that revision that were told already.
    var skip = 0
    var isLive = false
    /// The first answer, which says that the watch is there, was sent.
    var isCreated = false
    var lastSent: Instant
    /// A progress mark was asked for and not sent yet.
    var wantsMark = false
    /// Events that it is still to be told of.
    var pending = WatchEventBuffer.noEvents
    /// It is in its connection's delivery queue.
    var isQueued = false

    var isUpToDate: Bool { isLive && pending == WatchEventBuffer.noEvents }

    /// It is to be told of this, if it wants to be. True when it had nothing to hear before.
    @inline(__always)
    fileprivate mutating func buffer(
        _ event: borrowing EventView, on bulletin: inout WatchEventBuffer
    ) -> Bool {
        guard isLive, next <= event.facts.mod.rawValue,
            !isFiltered || wants(event.kind, event.key)
        else { return false }
        let before = pending
        if before == WatchEventBuffer.noEvents { next = event.facts.mod.rawValue }
        pending = bulletin.add(event, style, after: before)
        precondition(pending > before, "what is new lies on top")
        precondition(next <= event.facts.mod.rawValue, "who is told of it has not passed it")
        return before == WatchEventBuffer.noEvents
    }

    func wants(_ type: EventKind, _ key: Bytes) -> Bool {
        guard type == .put ? !noPut : !noDelete else { return false }
        return glob?.matches(key) ?? true
    }
}

extension Store {
    mutating func watch(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        watches.checkInvariants()
        let request = try WatchRequest(request: body)
        let range = try KeyRange(request.key, request.rangeEnd)
        guard request.startRevision >= 0 else {
            throw .invalid("start revision \(request.startRevision) is negative")
        }
        guard watches.count < Limits.watches else {
            throw RequestError(
                .overloaded, "too many watches on this member: the limit is \(watches.count)")
        }
        let start = request.startRevision
        if start > mvcc.revision.rawValue + 1 { CoverageMark.watchOfFuture.mark() }
        if start > 0, start <= mvcc.compacted.rawValue {
            CoverageMark.watchOfCompacted.mark()
            throw RequestError(MVCC::Failure.compacted(below: mvcc.compacted))
        }
        let glob = try Self.glob(request.glob)
        let progress = try progressInterval(request)
        let id: WatcherID
        do throws(MVCC::Failure) {
            id = try watches.registry.add(range)
        } catch {
            throw RequestError(error)
        }
        watches.remember(id)
        guard connections.add(call.stream, to: call.connection, .watch(id)),
            let slot = connections.slot(of: call.connection)
        else { return watches.registry.remove(id) }
        watches.add(
            Watch(
                id: id, connection: call.connection, connectionSlot: slot, stream: call.stream,
                method: call.method,
                range: range,
                style: .init(previous: request.previous, keysOnly: request.keysOnly),
                noPut: request.noPut, noDelete: request.noDelete, glob: glob,
                isFiltered: request.noPut || request.noDelete || glob != nil, progress: progress,
                fromNow: start == 0, next: start == 0 ? mvcc.revision.rawValue + 1 : start,
                lastSent: now))
        if request.previous { watches.previousCount += 1 }
        if let progress { watches.wantProgress(id, by: now + progress) }
        watches.waking.append(id)
        precondition(watches.count > watches.liveCount, "a watch begins with history")
        watches.checkInvariants()
    }

    private static func glob(_ pattern: [UInt8]) throws(RequestError) -> Glob? {
        guard !pattern.isEmpty else { return nil }
        do throws(Glob.Fault) {
            return try Glob(pattern)
        } catch {
            throw .invalid(error.description)
        }
    }

    private func progressInterval(_ request: WatchRequest) throws(RequestError) -> Instant.Span? {
        guard request.progress else { return nil }
        guard request.progressIntervalMs > 0 else { return settings.progressInterval }
        let interval = Instant.Span.milliseconds(UInt64(request.progressIntervalMs))
        guard interval >= Limits.progressInterval else {
            throw .invalid(
                "progress interval of \(request.progressIntervalMs) ms is too short: the minimum "
                    + "is 100 ms")
        }
        return interval
    }

    /// False while there is no credit for it.
    private mutating func sendCreated(_ id: WatcherID, _ watch: Watch) -> Bool {
        precondition(!watch.isLive, "a watch begins with history")
        precondition(
            watch.connection == watches[id]?.connection, "the watch is the one of this number")
        guard !watch.isCreated else { return true }
        let start = effects.bytes.count
        var header = header
        if watch.fromNow { header.revision = watch.next - 1 }
        FastPath.appendHeader(field: 1, header, to: &effects.bytes)
        FastPath.appendVarintField(field: 2, UInt64(1), to: &effects.bytes)
        let size = effects.bytes.count - start
        precondition(size > 0, "a first answer has bytes")
        guard size <= connections.allowance(watch.connection, watch.stream) else {
            effects.bytes.removeLast(size)
            return false
        }
        watches[id]!.isCreated = true
        emitWatch(id, start..<effects.bytes.count)
        return true
    }

    private mutating func emitWatch(_ id: WatcherID, _ body: Range<Int>) {
        precondition(body.count <= Wire::Limits.maximumFrame, "what is sent fits into a frame")
        precondition(!performing, "answers are given between steps")
        precondition(
            !body.isEmpty && body.upperBound <= effects.bytes.count, "what is sent is there")
        guard let watch = watches[id] else { return }
        connections.spend(body.count, watch.connection, watch.stream)
        watches[id]!.lastSent = now
        effects.frames.append(
            OutgoingFrame(
                connection: watch.connection, type: .stream, stream: watch.stream,
                method: watch.method, body: body))
    }

    mutating func endWatch(_ id: WatcherID, _ refusal: RequestError) {
        watches.checkInvariants()
        guard let watch = watches[id] else { return }
        forgetWatch(id)
        connections.remove(watch.stream, from: watch.connection)
        precondition(
            connections.stream(watch.connection, watch.stream) == nil, "who left watches no more")
        refuse(watch.connection, watch.stream, watch.method, refusal)
        precondition(watches[id] == nil, "what has ended is forgotten")
        watches.checkInvariants()
    }

    mutating func forgetWatch(_ id: WatcherID) {
        watches.checkInvariants()
        guard let watch = watches[id] else { return }
        watches.registry.remove(id)
        watches.remove(id)
        if watch.isLive { watches.liveCount -= 1 }
        if watch.style.previous { watches.previousCount -= 1 }
        if watch.progress != nil { watches.wantNoProgress() }
        watches.checkInvariants()
    }

    /// The state was replaced: every watch reads on from its place in the new history.
    mutating func restartWatches() {
        precondition(!performing, "states are replaced between steps")
        watches.checkInvariants()
        for id in watches.order where watches[id] != nil {
            CoverageMark.watchSurvivesSnapshot.mark()
            pause(id)
            watches.waking.append(id)
        }
        watches.delivered = mvcc.revision.rawValue
        precondition(watches.liveCount == 0, "every watch reads on from its place")
        precondition(watches.waking.count >= watches.count, "every watch is woken")
        watches.checkInvariants()
    }

    mutating func wakeWatch(_ id: WatcherID) {
        if watches.isBehind(id) { watches.waking.append(id) }
    }
}

/// Live delivery: each event is matched and encoded once, and every connection told its share.
extension Store {
    mutating func deliverEvents() {
        watches.checkInvariants()
        precondition(
            watches.delivered <= mvcc.revision.rawValue, "nobody is told of what is to come")
        let newest = mvcc.revision.rawValue
        if watches.delivered < newest, watches.count > 0 { collectEvents(through: newest) }
        watches.delivered = newest
        if !watches.scheduledQueues.isEmpty { tellEvents() }
        if !watches.eventBuffer.isEmpty { trimEventBuffer() }
        watches.checkInvariants()
    }

    private mutating func collectEvents(through newest: Int64) {
        precondition(newest > watches.delivered, "there is something to tell")
        var table = Watches()
        swap(&table, &watches)
        defer { swap(&table, &watches) }
        var matches: [WatcherID] = []
        var seen: UInt64 = 0
        defer { metrics.eventsMatched += seen }
        let from = Revision(rawValue: table.delivered + 1)
        do throws(MVCC::Failure) {
            try mvcc.events(
                from: from, through: Revision(rawValue: newest), previous: table.previousCount > 0
            ) { event in
                seen += 1
                precondition(event.facts.mod >= from, "each event is offered once")
                matches.removeAll(keepingCapacity: true)
                table.registry.match(event.key, into: &matches)
                table.eventBuffer.beginEvent()
                for id in matches { table.offer(event, to: id) }
                return true
            }
        } catch {
            preconditionFailure("events of this turn cannot be compacted yet")
        }
    }

    private mutating func tellEvents() {
        var slots: [Int] = []
        swap(&slots, &watches.scheduledQueues)
        precondition(!slots.isEmpty, "somebody is told")
        let (header, start) = (header, effects.frames.count)
        var served = 0
        while served < slots.count, effects.frames.count - start < Limits.toldPerTurn {
            tellEvents(at: slots[served], header)
            served += 1
        }
        watches.scheduledQueues.insert(contentsOf: slots[served...], at: 0)
        precondition(
            watches.scheduledQueues.count <= slots.count, "nobody is served twice in a turn")
    }

    /// When too much is pinned up, those who wait read it in history.
    private mutating func trimEventBuffer() {
        watches.eventBuffer.invalidateBodies()
        if watches.eventBuffer.isFull {
            for id in watches.order where watches.hasPendingEvents(id) {
                CoverageMark.bulletinIsFull.mark()
                fallBehind(id)
            }
            precondition(watches.pendingCount == 0, "all who waited read history")
        }
        if watches.pendingCount == 0 { watches.eventBuffer.clear() }
        watches.checkInvariants()
    }

    /// As much as one connection is told in a turn.
    private mutating func tellEvents(at slot: Int, _ header: ResponseHeader) {
        precondition(!performing, "answers are given between steps")
        watches.beginServing(slot)
        if connections[slot]?.isBackpressured == true {
            return CoverageMark.connectionHeldUp.mark()
        }
        var left = connections[slot]?.bytesPerTurn ?? 0
        while let id = watches.next(at: slot) {
            guard let size = sendPending(id, header) else { return watches.putBack(id, at: slot) }
            precondition(size >= 0, "sending costs")
            left -= size
            guard left <= 0 else { continue }
            CoverageMark.watchAwaitsTurn.mark()
            return watches.schedule(slot)
        }
    }

    /// Watches that are told the same share one body. Its length; 0 when the watch is to read history, and
    /// nil when it is to wait, as all of its connection are.
    private mutating func sendPending(_ id: WatcherID, _ header: ResponseHeader) -> Int? {
        let watch = watches.address(of: id)
        precondition(watch.pending != WatchEventBuffer.noEvents, "there is something to tell")
        let body = watches.eventBuffer.body(of: watch.pending, header, in: &effects.bytes)
        precondition(!body.isEmpty, "an answer has a header")
        guard body.count <= Wire::Limits.maximumFrame,
            connections.trySpend(body.count, watch.stream, at: watch.connectionSlot)
        else {
            if connections[watch.connectionSlot]?.mayWait(for: body.count) == true { return nil }
            CoverageMark.watchFallsBehind.mark()
            fallBehind(id)
            return 0
        }
        watches.markSent(id, at: now)
        effects.frames.append(
            OutgoingFrame(
                connection: watch.session, type: .stream, stream: watch.stream,
                method: watch.method,
                body: body))
        return body.count
    }

    private mutating func fallBehind(_ id: WatcherID) {
        pause(id)
        precondition(watches.isBehind(id), "who falls behind keeps up no more")
        precondition(!watches.hasPendingEvents(id), "history tells what was pinned up")
        watches.waking.append(id)
    }
}

/// Catching up: a watch that is not live reads history as far as its credit goes.
extension Store {
    mutating func advanceWatches() {
        watches.checkInvariants()
        var due: [WatcherID] = []
        swap(&due, &watches.waking)
        precondition(watches.waking.isEmpty, "who is woken now waits for the next turn")
        for id in due where watches[id]?.isLive == false { catchUp(id) }
        watches.checkInvariants()
    }

    private struct Page {
        var out: [UInt8]
        var start: Int
        var boundary: (size: Int, next: Int64)
        var revision: Int64
        var told = 0
        var skip: Int
        var visited = 0
        var isFull = false
    }

    private mutating func catchUp(_ id: WatcherID) {
        watches.checkInvariants()
        guard let watch = watches[id], sendCreated(id, watch) else { return }
        let newest = mvcc.revision.rawValue
        guard watch.next <= newest else { return goLive(id) }
        precondition(watch.next > 0, "revisions begin at 1")
        precondition(!watch.isLive, "who keeps up reads no history")
        let allowance = min(
            connections.allowance(watch.connection, watch.stream), Wire::Limits.maximumFrame)
        var page = page(for: watch)
        do throws(MVCC::Failure) {
            try read(&page, watch, allowance: allowance, through: newest)
        } catch {
            CoverageMark.watchCompacted.mark()
            return endWatch(id, RequestError(error))
        }
        send(page, id, watch, allowance: allowance, through: newest)
    }

    private mutating func page(for watch: Watch) -> Page {
        var out: [UInt8] = []
        FastPath.appendHeader(field: 1, header, to: &out)
        precondition(!out.isEmpty, "an answer has a header")
        precondition(watch.skip >= 0, "events are counted")
        return Page(
            out: out, start: out.count, boundary: (out.count, watch.next), revision: watch.next,
            skip: watch.skip)
    }

    private func read(
        _ page: inout Page, _ watch: Watch, allowance: Int, through newest: Int64
    ) throws(MVCC::Failure) {
        precondition(watch.next <= newest, "there is history to read")
        let limit = min(allowance, Limits.chunk)
        try mvcc.events(
            from: Revision(rawValue: watch.next), through: Revision(rawValue: newest),
            previous: watch.style.previous, of: watch.range
        ) { event in
            page.visited += 1
            precondition(event.facts.mod.rawValue >= page.revision, "history is read forwards")
            if event.facts.mod.rawValue > page.revision {
                page.boundary = (page.out.count, event.facts.mod.rawValue)
                page.revision = event.facts.mod.rawValue
                page.told = 0
                page.skip = 0
                if page.out.count >= limit || page.visited > Limits.eventsRead {
                    page.isFull = true
                    return false
                }
            }
            guard watch.range.contains(event.key), watch.wants(event.kind, event.key) else {
                return true
            }
            if page.skip > 0 {
                CoverageMark.revisionGoesOn.mark()
                page.skip -= 1
                page.told += 1
                return true
            }
            let before = page.out.count
            FastPath.append(event, watch.style, to: &page.out)
            if page.out.count + Limits.fragmentMark > allowance {
                page.out.removeLast(page.out.count - before)
                page.isFull = true
                return false
            }
            page.told += 1
            return true
        }
        if !page.isFull { page.boundary = (page.out.count, newest + 1) }
        precondition(page.out.count >= page.boundary.size, "what is whole is in the page")
    }

    private mutating func send(
        _ page: Page, _ id: WatcherID, _ watch: Watch, allowance: Int, through newest: Int64
    ) {
        precondition(page.out.count >= page.boundary.size, "what is whole is in the page")
        precondition(!watch.isLive, "who keeps up reads no history")
        precondition(page.boundary.next >= watch.next, "a watch never goes back")
        var page = page
        let whole = page.boundary.size > page.start || page.boundary.next > watch.next
        let told = page.out.count > page.start
        if whole {
            page.out.removeLast(page.out.count - page.boundary.size)
            precondition(page.boundary.size >= page.start, "a page has its header")
            watches[id]!.next = page.boundary.next
            precondition(page.boundary.next <= newest + 1, "nobody is told of what is to come")
            watches[id]!.skip = 0
        } else if told && connections.isWindowOpen(watch.connection, watch.stream) {
            FastPath.appendVarintField(field: 4, UInt64(1), to: &page.out)
            CoverageMark.revisionTorn.mark()
            watches[id]!.skip = page.told
        } else if !told && connections.isWindowOpen(watch.connection, watch.stream) {
            CoverageMark.watchTooNarrow.mark()
            return endWatch(
                id,
                .invalid(
                    "an event at revision \(page.revision) exceeds the stream's flow-control "
                        + "window; watch again with a window of at least "
                        + "\(Wire::Limits.maximumFrame) bytes"))
        } else {
            return
        }
        if page.out.count > page.start {
            let start = effects.bytes.count
            effects.bytes.append(page.out.span)
            emitWatch(id, start..<effects.bytes.count)
        }
        if watches[id]!.next > newest { goLive(id) } else { watches.waking.append(id) }
    }

    private mutating func goLive(_ id: WatcherID) {
        watches.checkInvariants()
        precondition(watches[id] != nil, "only who is there keeps up")
        if !watches[id]!.isLive { watches.liveCount += 1 }
        watches[id]!.isLive = true
        watches[id]!.next = max(watches[id]!.next, watches.delivered + 1)
        if watches[id]!.wantsMark { sendMark(id) }
        watches.checkInvariants()
    }
}

/// Progress marks: a watch that has been told all says so, now and then or when asked to.
extension Store {
    mutating func markProgress() {
        watches.checkInvariants()
        guard now >= watches.deadline else { return }
        watches.nextProgress = .never
        for id in watches.progressing {
            guard let watch = watches[id], let interval = watch.progress else { continue }
            if watch.isUpToDate, now.since(watch.lastSent) >= interval { sendMark(id) }
            let due = (watches[id]?.lastSent ?? now) + interval
            watches.nextProgress = min(watches.nextProgress, due > now ? due : now + interval)
        }
        precondition(watches.nextProgress >= now, "marks that were due were sent")
        watches.checkInvariants()
    }

    /// A live watch has been told all there is. Without credit, the mark waits for it.
    private mutating func sendMark(_ id: WatcherID) {
        watches.checkInvariants()
        guard let watch = watches[id] else { return }
        precondition(watch.isUpToDate, "only who was told all is told so")
        let start = effects.bytes.count
        FastPath.appendHeader(field: 1, header, to: &effects.bytes)
        let body = start..<effects.bytes.count
        precondition(!body.isEmpty, "an answer has a header")
        guard body.count <= connections.allowance(watch.connection, watch.stream) else {
            effects.bytes.removeLast(body.count)
            if watch.wantsMark { pause(id) }
            CoverageMark.markAwaitsCredit.mark()
            return
        }
        watches[id]!.wantsMark = false
        emitWatch(id, body)
    }

    /// Takes a watch out of live delivery; it goes on from its place in history.
    fileprivate mutating func pause(_ id: WatcherID) {
        watches.checkInvariants()
        guard let watch = watches[id], watch.isLive else { return }
        watches[id]!.isLive = false
        watches.liveCount -= 1
        if watch.isUpToDate { watches[id]!.next = max(watch.next, watches.delivered + 1) }
        watches.forgetPending(id)
        watches.checkInvariants()
        precondition(watches.liveCount < watches.count, "who pauses keeps up no more")
    }

    /// Asks for marks on one watch of a connection, or on all.
    mutating func requestProgress(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        watches.checkInvariants()
        let request = try WatchProgressRequest(request: body)
        var ids: [WatcherID] = []
        let streams = connections[call.connection]?.order ?? []
        for stream in request.stream == 0 ? streams : [request.stream] {
            guard case .watch(let id)? = connections.stream(call.connection, stream)?.kind else {
                guard request.stream == 0 else {
                    throw .invalid("stream \(stream) is not a watch on this connection")
                }
                continue
            }
            ids.append(id)
        }
        for id in ids {
            watches[id]!.wantsMark = true
            pause(id)
            watches.waking.append(id)
        }
        precondition(ids.count <= watches.count, "a watch is asked once")
        precondition(watches.waking.count >= ids.count, "who is asked is woken")
        answer(call, WatchProgressResponse(header: header, watches: Int64(ids.count)))
        watches.checkInvariants()
    }
}

extension Watches {
    @inline(__always)
    fileprivate func checkInvariants() {
        precondition(liveCount >= 0 && liveCount <= count, "who keeps up is there")
        precondition(
            pendingCount >= 0 && pendingCount <= liveCount, "who waits for notices keeps up")
        precondition(previousCount >= 0 && previousCount <= count, "only watches are counted")
        precondition(progressCount >= 0 && progressCount <= count, "only watches are counted")
    }
}
