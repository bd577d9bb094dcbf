internal import Base
internal import MVCC
internal import Raft
internal import WAL
internal import Wire

/// The directory tree at the counter: who looks, who waits. What it holds is in `MVCC`.
struct Directory {
    /// A command that ends nodes is on its way.
    var isExpiring = false
    /// Of this member since its start.
    var looks = Tree.Statistics.Tally()
    var watches = DirectoryWatches()
    /// Listings that may have something to send.
    var listings: [(ClientConnectionID, UInt32)] = []
    /// Bytes of listings that are not sent yet.
    var listingBytes = 0

    var wantsTurn: Bool { !listings.isEmpty || !watches.waking.isEmpty }
}

extension Tree.Path {
    init(request bytes: [UInt8]) throws(RequestError) {
        do throws(PathError) {
            try self.init(bytes)
        } catch {
            if case .tooLong = error { throw RequestError(.keyTooLong, "\(error)") }
            throw .invalid("\(error)")
        }
    }
}

extension Tree.Command {
    init(_ request: TreeRequest, at version: ClusterVersion) throws(RequestError) {
        guard let action = Tree.Action(request.action) else {
            throw .invalid("action \(request.action.rawValue) is not one that changes the tree")
        }
        let limit = version > .second ? MVCC::Limits.treeValue : MVCC::Limits.treeValueOfVersion2
        guard request.value.count <= limit else {
            throw RequestError(MVCC::Failure.valueTooLarge(limit: limit))
        }
        self.init(action, try Tree.Path(request: request.path), value: request.value)
        isDirectory = request.directory
        ttl = request.expires ? request.ttl : nil
        expiration = request.expiration
        recursive = request.recursive
        refresh = request.refresh
        previousValue = request.previousValue
        previousIndex = request.previousIndex
    }
}

extension Tree.Action {
    init?(_ action: TreeAction) {
        switch action {
        case .set: self = .set
        case .create: self = .create
        case .createInOrder: self = .createInOrder
        case .update: self = .update
        case .compareAndSwap: self = .compareAndSwap
        case .compareAndDelete: self = .compareAndDelete
        case .delete: self = .delete
        case .get, .expire, .unrecognized: return nil
        }
    }

    var message: TreeAction { TreeAction(rawValue: Int32(rawValue)) }
}

extension TreeNode {
    init(_ node: Tree.Node) {
        self.init(
            key: node.key, value: node.value ?? [], hasValue: node.value != nil,
            directory: node.isDirectory, expires: node.expires, ttl: node.ttl,
            expiration: node.expiration, modifiedIndex: node.modified, createdIndex: node.created)
    }
}

extension TreeResponse {
    mutating func fail(_ failure: Tree.Failure) {
        precondition(self.failure == nil, "an answer tells of one failure")
        self.failure = TreeFailure(
            code: failure.code.rawValue, message: failure.code.message, cause: failure.cause,
            index: failure.index)
    }

    mutating func tell(_ event: Tree.Event) {
        precondition(failure == nil, "what has failed is no event")
        action = event.action.message
        node = TreeNode(event.node)
        previous = event.previous.map(TreeNode.init)
        let size = (event.node.value?.count ?? 0) + (event.previous?.value?.count ?? 0)
        if size > MVCC::Limits.treeEventValues {
            previous?.value = []
            previous?.hasValue = false
        }
    }
}

/// Commands.
extension Store {
    var treeResponse: TreeResponse {
        let header = header
        let index = applying.isKept ? mvcc.mark.index + 1 : raft.commitIndex.rawValue
        return TreeResponse(
            clusterID: header.clusterID, memberID: header.memberID, raftTerm: header.raftTerm,
            raftIndex: index, index: mvcc.treeIndex)
    }

    mutating func tree(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try TreeRequest(request: body)
        guard request.action != .get else {
            _ = try Tree.Path(request: request.path)
            return try read(call, body, serializable: request.serializable)
        }
        let command = try Tree.Command(request, at: versions.cluster)
        do throws(Tree.Failure) {
            try command.check()
        } catch {
            return answerTree(call, failure: error)
        }
        propose(call, body)
    }

    private mutating func answerTree(_ call: Call, failure: Tree.Failure) {
        var response = treeResponse
        response.fail(failure)
        answer(call, response)
        effects.checkInvariants()
    }

    mutating func changeTree(_ body: Bytes, _ answer: Bool) throws(RequestError) {
        precondition(
            directory.watches.delivered <= mvcc.treeIndex, "watches are told only what has happened"
        )
        let command = try Tree.Command(TreeRequest(request: body), at: versions.cluster)
        if mvcc.treeIndex - directory.watches.delivered >= Limits.treeUntold {
            deliverTreeEvents()
            // What watches were told is no part of the answer.
            applying.start = effects.bytes.count
        }
        let outcome: Result<Tree.Event, Tree.Failure>
        do throws(Tree.Failure) {
            let event = try mvcc.tree(command)
            precondition(event.index == mvcc.treeIndex, "an event is the newest when it happens")
            directory.watches.happened(event)
            outcome = .success(event)
        } catch {
            outcome = .failure(error)
        }
        guard answer else { return }
        precondition(effects.bytes.count == applying.start, "an answer begins at its place")
        var response = treeResponse
        switch outcome {
        case .success(let event): response.tell(event)
        case .failure(let failure): response.fail(failure)
        }
        response.encode(into: &effects.bytes)
        effects.checkInvariants()
    }

    mutating func treeStatistics(_ call: Call, _ body: Bytes) throws(RequestError) {
        _ = try TreeStatisticsRequest(request: body)
        let counts = mvcc.treeStatistics
        answer(
            call,
            TreeStatisticsResponse(
                index: mvcc.treeIndex,
                getsSuccess: directory.looks.success, getsFail: directory.looks.fail,
                setsSuccess: counts.sets.success, setsFail: counts.sets.fail,
                updateSuccess: counts.updates.success, updateFail: counts.updates.fail,
                createSuccess: counts.creates.success, createFail: counts.creates.fail,
                deleteSuccess: counts.deletes.success, deleteFail: counts.deletes.fail,
                compareAndSwapSuccess: counts.compareAndSwaps.success,
                compareAndSwapFail: counts.compareAndSwaps.fail,
                compareAndDeleteSuccess: counts.compareAndDeletes.success,
                compareAndDeleteFail: counts.compareAndDeletes.fail, expireCount: counts.expired,
                watchers: UInt64(directory.watches.count)
            ))
        effects.checkInvariants()
    }
}

/// Expiry: the leader says when, the log says it to all.
extension Store {
    /// When this member is to look at the calendar.
    @inline(__always)
    var treeDeadline: Instant {
        guard raft.role == .leader, !directory.isExpiring, let end = mvcc.nextTreeExpiry else {
            return .never
        }
        return clusterClock.local(for: end, at: now)
    }

    mutating func expireTree() {
        checkLeaderInvariants()
        guard raft.role == .leader, !directory.isExpiring, let end = mvcc.nextTreeExpiry,
            end <= clusterTime
        else { return }
        directory.isExpiring = true
        proposeInternally(InternalMethod.expireTree, [])
        checkQueueInvariants()
    }

    /// Ends what is over by the time of this very batch: what was refreshed by an earlier entry lives
    /// on, on every member alike.
    mutating func endTreeNodes() {
        checkStateInvariants()
        precondition(
            directory.watches.delivered <= mvcc.treeIndex, "watches are told only what has happened"
        )
        directory.isExpiring = false
        for _ in 0..<Limits.treeExpiringRounds {
            deliverTreeEvents()
            precondition(
                directory.watches.delivered == mvcc.treeIndex,
                "watches were told before history goes")
            guard mvcc.expireTree() == MVCC::Limits.treeExpiring else { return }
        }
    }
}
