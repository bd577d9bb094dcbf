internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// Client connections, their open streams and their flow-control credit.
struct Sessions {
    private var places: [SessionID: Int] = [:]
    private var table: [Session?] = []
    /// Free slots in `table`.
    private var free: [Int] = []
    /// Connection IDs in the order they were opened; may include closed ones.
    private(set) var order: [SessionID] = []
    /// The number of range streams on all connections, and the bytes they hold for sorting.
    private(set) var rangeCount = 0
    private(set) var sortedBytes = 0

    var isEmpty: Bool { places.isEmpty }

    struct Session {
        let id: SessionID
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
        fileprivate var paid = 0
        /// The send buffer is full.
        var isHeldUp = false
        /// The identity from the transport: a UID or a certificate.
        var caller = Caller.anonymous
        /// The identity from a password login, which takes precedence.
        var login: Login?

        /// The bytes of watch events to send per turn. It scales with the window, so that small
        /// windows also take several turns to fill.
        var share: Int { min(max(connectionCredit, credit) / 64, Limits.turn) }

        /// Whether only the connection's credit is too low and will recover: a client that keeps
        /// reading returns at least half of the window.
        func mayWait(for bytes: Int) -> Bool { bytes > credit && bytes <= connectionCredit / 2 }

        /// The index of the stream in `order`, or its insertion point.
        func place(of stream: UInt32) -> Int {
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
            let place = place(of: number)
            precondition(place <= order.count, "the place is in the list")
            order.insert(number, at: place)
            credits.insert(streamCredit, at: place)
            precondition(order.count == streams.count, "a call has one stream")
        }

        mutating func remove(_ number: UInt32) -> Stream? {
            guard let gone = streams.removeValue(forKey: number) else { return nil }
            let place = place(of: number)
            precondition(order[place] == number, "an open stream has its place")
            order.remove(at: place)
            credits.remove(at: place)
            precondition(order.count == streams.count, "a call has one stream")
            return gone
        }

        /// The bytes that may be sent on this stream now.
        func allowance(_ stream: UInt32) -> Int {
            precondition(order.count == credits.count, "every stream has its account")
            let place = place(of: stream)
            guard !isHeldUp, place < order.count, order[place] == stream else { return 0 }
            return min(credit, credits[place])
        }

        mutating func add(credit bytes: Int, to stream: UInt32) {
            precondition(order.count == credits.count, "every stream has its account")
            precondition(bytes >= 0, "credit is given, not taken")
            let place = place(of: stream)
            if place < order.count, order[place] == stream { credits[place] += bytes }
        }

        /// Sets `paid` to the stream's index; returns false if the stream is not open.
        private mutating func find(_ stream: UInt32) -> Bool {
            precondition(order.count == credits.count, "every stream has its account")
            paid += 1
            if paid >= order.count || order[paid] != stream { paid = place(of: stream) }
            return paid < order.count && order[paid] == stream
        }

        mutating func spend(_ bytes: Int, _ stream: UInt32) {
            precondition(bytes >= 0, "sending costs")
            credit -= bytes
            if find(stream) { credits[paid] -= bytes }
            precondition(paid <= order.count, "the place is in the list")
        }

        /// Like `spend`, but returns false without charging if there is not enough credit.
        mutating func pay(_ bytes: Int, _ stream: UInt32) -> Bool {
            precondition(bytes >= 0, "sending costs")
            guard find(stream), bytes <= credit, bytes <= credits[paid] else { return false }
            credit -= bytes
            credits[paid] -= bytes
            precondition(credit >= 0 && credits[paid] >= 0, "nobody is sent more than they take")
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
            case standing
            /// Observes an election.
            case observer
            case treeWatch(WatcherID)
            case treeListing(TreeListing)
            /// Watches the membership.
            case members
        }
    }

    mutating func open(_ id: SessionID, streamCredit: Int, connectionCredit: Int) {
        checkInvariants()
        precondition(streamCredit >= 0 && connectionCredit >= 0, "nobody begins in debt")
        if order.count > 64, order.count > 2 * places.count {
            order.removeAll { places[$0] == nil }
        }
        order.append(id)
        let place = places[id] ?? free.popLast() ?? table.count
        if place == table.count { table.append(nil) }
        places[id] = place
        table[place] = Session(
            id: id, streamCredit: streamCredit, connectionCredit: connectionCredit,
            credit: connectionCredit)
        checkInvariants()
    }

    mutating func close(_ id: SessionID) -> Session? {
        checkInvariants()
        guard let place = places.removeValue(forKey: id), let session = table[place].take() else {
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
    mutating func keep(_ cursor: RangeCursor, _ id: SessionID, _ stream: UInt32) {
        guard let before = self[id]?.streams[stream]?.kind else { return }
        count(before, -1)
        count(.range(cursor), 1)
        self[id]!.streams[stream]!.kind = .range(cursor)
        precondition(rangeCount > 0, "a range that goes on is counted")
        checkInvariants()
    }

    /// Must not be used to open or close a connection.
    subscript(id: SessionID) -> Session? {
        get { places[id].flatMap { table[$0] } }
        _modify {
            var none: Session?
            if let place = places[id] { yield &table[place] } else { yield &none }
        }
    }

    /// The connection's slot: below the peak number of connections, and reused after it closes.
    func place(of id: SessionID) -> Int? { places[id] }

    /// The connection in a slot.
    subscript(place: Int) -> Session? { table[place] }

    /// Calls `Session.pay` on the connection in a slot.
    mutating func pay(_ bytes: Int, _ stream: UInt32, at place: Int) -> Bool {
        precondition(stream != 0, "stream 0 is the connection")
        precondition(place < table.count, "a place was given out")
        return table[place]?.pay(bytes, stream) == true
    }

    func stream(_ id: SessionID, _ stream: UInt32) -> Stream? {
        places[id].flatMap { table[$0]?.streams[stream] }
    }

    /// Opens a stream; returns false if the connection is closed.
    mutating func add(_ stream: UInt32, to id: SessionID, _ kind: Stream.Kind) -> Bool {
        precondition(stream != 0, "stream 0 is the connection")
        guard let place = places[id] else { return false }
        table[place]!.add(stream, Stream(kind: kind))
        count(kind, 1)
        return true
    }

    mutating func remove(_ stream: UInt32, from id: SessionID) {
        guard let gone = self[id]?.remove(stream) else { return }
        count(gone.kind, -1)
        checkInvariants()
    }

    /// The bytes that may be sent on this stream now.
    func allowance(_ id: SessionID, _ stream: UInt32) -> Int {
        places[id].flatMap { table[$0]?.allowance(stream) } ?? 0
    }

    mutating func spend(_ bytes: Int, _ id: SessionID, _ stream: UInt32) {
        self[id]?.spend(bytes, stream)
    }

    /// Whether the window is fully open, so that waiting for more credit would not help.
    func isWindowOpen(_ id: SessionID, _ stream: UInt32) -> Bool {
        guard let session = self[id] else { return false }
        let widest = min(session.streamCredit, session.connectionCredit, Limits.widestWindow)
        return allowance(id, stream) >= widest
    }

    mutating func add(credit bytes: Int, _ id: SessionID, _ stream: UInt32) {
        precondition(bytes >= 0, "credit is given, not taken")
        if stream == 0 {
            self[id]?.credit += bytes
            self[id]?.isHeldUp = false
        } else {
            self[id]?.add(credit: bytes, to: stream)
        }
    }
}

extension Store {
    mutating func credit(_ session: SessionID, _ stream: UInt32, _ bytes: Int) {
        precondition(!performing, "credit comes between steps")
        sessions.add(credit: bytes, session, stream)
        guard let open = sessions[session] else { return }
        precondition(open.order.count == open.streams.count, "a call has one stream")
        if stream == 0 {
            if let place = sessions.place(of: session) { watches.resume(place) }
            for stream in open.order { wake(session, stream) }
        } else {
            wake(session, stream)
        }
    }

    mutating func cancel(_ session: SessionID, _ stream: UInt32) {
        precondition(!performing, "callers leave between steps")
        precondition(stream != 0, "stream 0 is the connection")
        guard sessions.stream(session, stream) != nil else {
            return cancelAsking(CallKey(session: session, stream: stream))
        }
        end(session, stream, Refusal(.cancelled, "cancelled by the client"))
    }

    /// Ends a stream with an error.
    mutating func end(_ session: SessionID, _ stream: UInt32, _ refusal: Refusal) {
        precondition(!performing, "calls end between steps")
        let call = CallKey(session: session, stream: stream)
        guard let open = sessions.stream(session, stream) else { return }
        precondition(stream != 0, "stream 0 is the connection")
        switch open.kind {
        case .standing: cancelStanding(call, refusal)
        case .observer: endObserver(call, refusal)
        case .members: endMemberWatch(call, refusal)
        case .range(let cursor):
            sessions.remove(stream, from: session)
            refuse(session, stream, cursor.method, refusal)
        case .watch(let number): endWatch(number, refusal)
        case .backup(let id): dropBackup(id, refusal)
        case .recording:
            sessions.remove(stream, from: session)
            refuse(session, stream, recordingMethod, refusal)
        case .treeWatch(let number): endTreeWatch(number, refusal)
        case .treeListing(let listing):
            forget(listing, session, stream)
            refuse(session, stream, listing.method, refusal)
        }
        precondition(sessions.stream(session, stream) == nil, "what has ended is forgotten")
    }

    mutating func close(_ id: SessionID) {
        precondition(!performing, "connections end between steps")
        guard let session = sessions.close(id) else { return }
        // The youngest first: of many watches of one key each is then the last of its list.
        for stream in session.order.reversed() {
            let call = CallKey(session: id, stream: stream)
            switch session.streams[stream]?.kind {
            case .watch(let number): forgetWatch(number)
            case .standing: forgetStanding(call)
            case .observer: lines.look(away: call)
            case .members: memberWatches.remove(call)
            case .treeWatch(let number): directory.watches.remove(number)
            case .treeListing(let listing): forget(listing, id, stream)
            case .backup(let id): dropBackup(id, nil)
            case .range, .recording, nil: break
            }
        }
        precondition(sessions[id] == nil, "what is closed stays so")
    }

    private mutating func wake(_ session: SessionID, _ stream: UInt32) {
        precondition(stream != 0, "stream 0 is the connection")
        guard let open = sessions.stream(session, stream) else { return }
        switch open.kind {
        case .range: ranges.append((session, stream))
        case .watch(let number): wakeWatch(number)
        case .backup(let id): backups.waking.append(id)
        case .recording: break
        case .observer: wakeObserver(CallKey(session: session, stream: stream))
        case .members: memberWatches.isAwake = true
        case .standing: break
        case .treeWatch(let number): directory.watches.wake(number)
        case .treeListing: directory.listings.append((session, stream))
        }
    }
}

extension Sessions {
    @inline(__always)
    private func checkInvariants() {
        precondition(rangeCount >= 0 && sortedBytes >= 0, "ranges are counted both ways")
        precondition(rangeCount > 0 || sortedBytes == 0, "only ranges are sorted")
        precondition(order.count >= places.count, "every connection has its place")
    }
}
