internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Client connections, their open streams and their flow-control credit.
struct ClientConnections {
    private var slots: [ClientConnectionID: Int] = [:]
    private var table: [Connection?] = []
    /// Free slots in `table`.
    private var free: [Int] = []
    /// Connection IDs in the order they were opened; may include closed ones.
    private(set) var order: [ClientConnectionID] = []
    /// The number of range streams on all connections, and the bytes they hold for sorting.
    private(set) var rangeCount = 0
    private(set) var sortedBytes = 0

    var isEmpty: Bool { slots.isEmpty }

    struct Connection {
        let id: ClientConnectionID
        /// The initial credit of each new stream, in bytes.
        var streamCredit: Int
        /// The initial credit of the connection.
        var connectionCredit: Int
        /// The remaining credit of the connection.
        var credit: Int
        var streams: [UInt32: Stream] = [:]
        /// The IDs of the open streams, ascending.
        fileprivate(set) var order: [UInt32] = []
        /// The remaining credit of each stream, in the same order.
        fileprivate var credits: [Int] = []
        /// The index of the stream charged last. The next one to be charged usually follows it.
        fileprivate var lastCharged = 0
        /// The send buffer is full.
        var isBackpressured = false
        /// The identity from the transport: a UID or a certificate.
        var caller = Caller.anonymous
        /// The identity from a password login, which takes precedence.
        var login: Login?

        /// The bytes of watch events to send per turn. It scales with the window, so that small
        /// windows also take several turns to fill.
        var bytesPerTurn: Int { min(max(connectionCredit, credit) / 64, Limits.turn) }

        /// Whether only the connection's credit is too low and will recover: a client that keeps
        /// reading returns at least half of the window.
        func mayWait(for bytes: Int) -> Bool { bytes > credit && bytes <= connectionCredit / 2 }

        /// The index of the stream in `order`, or its insertion point.
        func index(of stream: UInt32) -> Int {
            var low = 0
            var high = order.count
            while low < high {
                let middle = (low + high) / 2
                if order[middle] < stream { low = middle + 1 } else { high = middle }
            }
            precondition(low == order.count || order[low] >= stream, "numbers rise")
            precondition(low == 0 || order[low - 1] < stream, "numbers rise")
            precondition(low == high && low <= order.count, "the search has closed in")
            return low
        }

        mutating func add(_ number: UInt32, _ stream: Stream) {
            streams[number] = stream
            let place = index(of: number)
            precondition(place <= order.count, "the place is in the list")
            order.insert(number, at: place)
            credits.insert(streamCredit, at: place)
            precondition(order.count == streams.count, "a call has one stream")
        }

        mutating func remove(_ number: UInt32) -> Stream? {
            guard let gone = streams.removeValue(forKey: number) else { return nil }
            let place = index(of: number)
            precondition(order[place] == number, "an open stream has its place")
            order.remove(at: place)
            credits.remove(at: place)
            precondition(order.count == streams.count, "a call has one stream")
            return gone
        }

        /// The bytes that may be sent on this stream now.
        func allowance(_ stream: UInt32) -> Int {
            precondition(order.count == credits.count, "every stream has its account")
            let place = index(of: stream)
            guard !isBackpressured, place < order.count, order[place] == stream else { return 0 }
            return min(credit, credits[place])
        }

        mutating func add(credit bytes: Int, to stream: UInt32) {
            precondition(order.count == credits.count, "every stream has its account")
            precondition(bytes >= 0, "credit is given, not taken")
            let place = index(of: stream)
            if place < order.count, order[place] == stream { credits[place] += bytes }
        }

        /// Sets `lastCharged` to the stream's index; returns false if the stream is not open.
        private mutating func find(_ stream: UInt32) -> Bool {
            precondition(order.count == credits.count, "every stream has its account")
            lastCharged += 1
            if lastCharged >= order.count || order[lastCharged] != stream {
                lastCharged = index(of: stream)
            }
            return lastCharged < order.count && order[lastCharged] == stream
        }

        mutating func spend(_ bytes: Int, _ stream: UInt32) {
            precondition(bytes >= 0, "sending costs")
            credit -= bytes
            if find(stream) { credits[lastCharged] -= bytes }
            precondition(lastCharged <= order.count, "the place is in the list")
        }

        /// Like `spend`, but returns false without charging if there is not enough credit.
        mutating func trySpend(_ bytes: Int, _ stream: UInt32) -> Bool {
            precondition(bytes >= 0, "sending costs")
            guard find(stream), bytes <= credit, bytes <= credits[lastCharged] else { return false }
            credit -= bytes
            credits[lastCharged] -= bytes
            precondition(
                credit >= 0 && credits[lastCharged] >= 0, "nobody is sent more than they take")
            return true
        }
    }

    struct Login: Equatable {
        var user: String
        /// The user's credentials revision when the password was verified.
        var credentials: Int64
    }

    struct Stream {
        var kind: Kind

        enum Kind: Equatable {
            case range(RangeCursor)
            case watch(WatcherID)
            case backup(UInt64)
            case recording
            /// Waits for a lock.
            case lockWaiter
            /// Observes an election.
            case observer
            case treeWatch(WatcherID)
            case treeListing(TreeListing)
            /// Watches the membership.
            case members
        }
    }

    mutating func open(_ id: ClientConnectionID, streamCredit: Int, connectionCredit: Int) {
        checkInvariants()
        precondition(streamCredit >= 0 && connectionCredit >= 0, "nobody begins in debt")
        if order.count > 64, order.count > 2 * slots.count {
            order.removeAll { slots[$0] == nil }
        }
        order.append(id)
        let place = slots[id] ?? free.popLast() ?? table.count
        if place == table.count { table.append(nil) }
        slots[id] = place
        table[place] = Connection(
            id: id, streamCredit: streamCredit, connectionCredit: connectionCredit,
            credit: connectionCredit)
        checkInvariants()
    }

    mutating func close(_ id: ClientConnectionID) -> Connection? {
        checkInvariants()
        guard let place = slots.removeValue(forKey: id), let session = table[place].take() else {
            return nil
        }
        free.append(place)
        precondition(session.order.count == session.streams.count, "a call has one stream")
        for stream in session.order { count(session.streams[stream]?.kind, -1) }
        checkInvariants()
        return session
    }

    private mutating func count(_ kind: Stream.Kind?, _ sign: Int) {
        precondition(sign == 1 || sign == -1, "streams come and go one by one")
        guard case .range(let cursor)? = kind else { return }
        rangeCount += sign
        sortedBytes += sign * cursor.sortedBytes
        checkInvariants()
    }

    /// Saves the progress of a range stream.
    mutating func save(_ cursor: RangeCursor, _ id: ClientConnectionID, _ stream: UInt32) {
        guard let before = self[id]?.streams[stream]?.kind else { return }
        count(before, -1)
        count(.range(cursor), 1)
        self[id]!.streams[stream]!.kind = .range(cursor)
        precondition(rangeCount > 0, "a range that goes on is counted")
        checkInvariants()
    }

    /// Must not be used to open or close a connection.
    subscript(id: ClientConnectionID) -> Connection? {
        get { slots[id].flatMap { table[$0] } }
        _modify {
            var none: Connection?
            if let place = slots[id] { yield &table[place] } else { yield &none }
        }
    }

    /// The connection's slot: below the peak number of connections, and reused after it closes.
    func slot(of id: ClientConnectionID) -> Int? { slots[id] }

    /// The connection in a slot.
    subscript(place: Int) -> Connection? { table[place] }

    /// Calls `Connection.trySpend` on the connection in a slot.
    mutating func trySpend(_ bytes: Int, _ stream: UInt32, at place: Int) -> Bool {
        precondition(stream != 0, "stream 0 is the connection")
        precondition(place < table.count, "a place was given out")
        return table[place]?.trySpend(bytes, stream) == true
    }

    func stream(_ id: ClientConnectionID, _ stream: UInt32) -> Stream? {
        slots[id].flatMap { table[$0]?.streams[stream] }
    }

    /// Opens a stream; returns false if the connection is closed.
    mutating func add(_ stream: UInt32, to id: ClientConnectionID, _ kind: Stream.Kind) -> Bool {
        precondition(stream != 0, "stream 0 is the connection")
        guard let place = slots[id] else { return false }
        table[place]!.add(stream, Stream(kind: kind))
        count(kind, 1)
        return true
    }

    mutating func remove(_ stream: UInt32, from id: ClientConnectionID) {
        guard let gone = self[id]?.remove(stream) else { return }
        count(gone.kind, -1)
        checkInvariants()
    }

    /// The bytes that may be sent on this stream now.
    func allowance(_ id: ClientConnectionID, _ stream: UInt32) -> Int {
        slots[id].flatMap { table[$0]?.allowance(stream) } ?? 0
    }

    mutating func spend(_ bytes: Int, _ id: ClientConnectionID, _ stream: UInt32) {
        self[id]?.spend(bytes, stream)
    }

    /// Whether the window is fully open, so that waiting for more credit would not help.
    func isWindowOpen(_ id: ClientConnectionID, _ stream: UInt32) -> Bool {
        guard let session = self[id] else { return false }
        let widest = min(session.streamCredit, session.connectionCredit, Limits.widestWindow)
        return allowance(id, stream) >= widest
    }

    mutating func add(credit bytes: Int, _ id: ClientConnectionID, _ stream: UInt32) {
        precondition(bytes >= 0, "credit is given, not taken")
        if stream == 0 {
            self[id]?.credit += bytes
            self[id]?.isBackpressured = false
        } else {
            self[id]?.add(credit: bytes, to: stream)
        }
    }
}

extension Store {
    mutating func credit(_ session: ClientConnectionID, _ stream: UInt32, _ bytes: Int) {
        precondition(!performing, "credit comes between steps")
        connections.add(credit: bytes, session, stream)
        guard let open = connections[session] else { return }
        precondition(open.order.count == open.streams.count, "a call has one stream")
        if stream == 0 {
            if let place = connections.slot(of: session) { watches.resume(place) }
            for stream in open.order { wake(session, stream) }
        } else {
            wake(session, stream)
        }
    }

    mutating func cancel(_ session: ClientConnectionID, _ stream: UInt32) {
        precondition(!performing, "callers leave between steps")
        precondition(stream != 0, "stream 0 is the connection")
        guard connections.stream(session, stream) != nil else {
            return cancelProposedLock(CallKey(session: session, stream: stream))
        }
        end(session, stream, RequestError(.cancelled, "cancelled by the client"))
    }

    /// Ends a stream with an error.
    mutating func end(_ session: ClientConnectionID, _ stream: UInt32, _ refusal: RequestError) {
        precondition(!performing, "calls end between steps")
        let call = CallKey(session: session, stream: stream)
        guard let open = connections.stream(session, stream) else { return }
        precondition(stream != 0, "stream 0 is the connection")
        switch open.kind {
        case .lockWaiter: cancelLockWaiter(call, refusal)
        case .observer: endObserver(call, refusal)
        case .members: endMemberWatch(call, refusal)
        case .range(let cursor):
            connections.remove(stream, from: session)
            refuse(session, stream, cursor.method, refusal)
        case .watch(let number): endWatch(number, refusal)
        case .backup(let id): dropBackup(id, refusal)
        case .recording:
            connections.remove(stream, from: session)
            refuse(session, stream, recordingMethod, refusal)
        case .treeWatch(let number): endTreeWatch(number, refusal)
        case .treeListing(let listing):
            forget(listing, session, stream)
            refuse(session, stream, listing.method, refusal)
        }
        precondition(connections.stream(session, stream) == nil, "what has ended is forgotten")
    }

    mutating func close(_ id: ClientConnectionID) {
        precondition(!performing, "connections end between steps")
        guard let session = connections.close(id) else { return }
        // The youngest first: of many watches of one key each is then the last of its list.
        for stream in session.order.reversed() {
            let call = CallKey(session: id, stream: stream)
            switch session.streams[stream]?.kind {
            case .watch(let number): forgetWatch(number)
            case .lockWaiter: removeLockWaiter(call)
            case .observer: lockQueues.removeObserver(call)
            case .members: memberWatches.remove(call)
            case .treeWatch(let number): directory.watches.remove(number)
            case .treeListing(let listing): forget(listing, id, stream)
            case .backup(let id): dropBackup(id, nil)
            case .range, .recording, nil: break
            }
        }
        precondition(connections[id] == nil, "what is closed stays so")
    }

    private mutating func wake(_ session: ClientConnectionID, _ stream: UInt32) {
        precondition(stream != 0, "stream 0 is the connection")
        guard let open = connections.stream(session, stream) else { return }
        switch open.kind {
        case .range: ranges.append((session, stream))
        case .watch(let number): wakeWatch(number)
        case .backup(let id): backups.waking.append(id)
        case .recording: break
        case .observer: wakeObserver(CallKey(session: session, stream: stream))
        case .members: memberWatches.isAwake = true
        case .lockWaiter: break
        case .treeWatch(let number): directory.watches.wake(number)
        case .treeListing: directory.listings.append((session, stream))
        }
    }
}

extension ClientConnections {
    @inline(__always)
    private func checkInvariants() {
        precondition(rangeCount >= 0 && sortedBytes >= 0, "ranges are counted both ways")
        precondition(rangeCount > 0 || sortedBytes == 0, "only ranges are sorted")
        precondition(order.count >= slots.count, "every connection has its place")
    }
}
