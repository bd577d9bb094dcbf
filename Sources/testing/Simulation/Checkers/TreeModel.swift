import Base
import Wire

/// The directory tree as it should be, from proto/tree.proto and what etcd's directories do: all nodes
/// in one list, kept as it was at every index.
struct TreeModel {
    struct Node: Equatable {
        var path: [UInt8]
        var isDirectory = false
        var value: [UInt8] = []
        var created: UInt64
        var modified: UInt64
        /// By cluster time; nil for never.
        var end: UInt64?
        var expiration: Int64 = 0
    }

    struct Event: Equatable {
        var action: TreeAction
        var node: TreeNode
        var previous: TreeNode?
        var isRefresh = false
    }

    /// What stood at one index, and the newest cluster time of then.
    struct State {
        /// Each directory before what is in it.
        var nodes: [Node] = []
        var time: UInt64 = 0
    }

    static let first: UInt64 = 3
    /// After index 3, 4, …
    private var states = [State()]
    /// Of index 4, 5, …
    private var events: [Event] = []
    private(set) var statistics = TreeStatisticsResponse()

    var index: UInt64 { TreeModel.first + UInt64(events.count) }

    /// Nil for an index that was never reached.
    func state(at index: UInt64) -> State? {
        guard index >= TreeModel.first, index <= self.index else { return nil }
        return states[Int(index - TreeModel.first)]
    }

    func event(at index: UInt64) -> Event? {
        guard index > TreeModel.first, index <= self.index else { return nil }
        return events[Int(index - TreeModel.first) - 1]
    }

    // MARK: Changing

    mutating func carryOut(_ request: TreeRequest, at time: UInt64) -> TreeResponse {
        if let failure = request.formFailure {
            count(request.action, succeeded: false)
            return TreeResponse(index: index, failure: failure)
        }
        var draft = TreeDraft(state: states.last!, time: time, index: index + 1)
        let event: Event
        do throws(TreeFailure.Thrown) {
            event = try draft.carryOut(request)
        } catch {
            count(request.action, succeeded: false)
            return refusal(error)
        }
        count(request.action, succeeded: true)
        keep(draft, event)
        return TreeResponse(
            index: index, action: event.action, node: event.node, previous: event.previous)
    }

    private mutating func keep(_ draft: TreeDraft, _ event: Event) {
        var state = draft.state
        state.time = draft.time
        states.append(state)
        events.append(event)
    }

    func refusal(_ failure: TreeFailure.Thrown) -> TreeResponse {
        TreeResponse(index: index, failure: TreeFailure(failure, index: index))
    }

    /// The nodes whose time is over go, the first to end first; then the higher ones, with all below.
    mutating func expire(at time: UInt64) {
        let due = states.last!.nodes.filter { ($0.end ?? .max) <= time }.sorted { left, right in
            if left.end != right.end { return left.end! < right.end! }
            if left.depth != right.depth { return left.depth < right.depth }
            return left.path.isBelow(right.path)
        }
        for node in due {
            var draft = TreeDraft(state: states.last!, time: time, index: index + 1)
            guard draft.node(node.path) != nil else { continue }
            let event = draft.remove(node, as: .expire)
            keep(draft, event)
            statistics.expireCount += 1
        }
    }

    private mutating func count(_ action: TreeAction, succeeded: Bool) {
        let more: UInt64 = succeeded ? 1 : 0
        switch action {
        case .set:
            statistics.setsSuccess += more
            statistics.setsFail += 1 - more
        case .create, .createInOrder:
            statistics.createSuccess += more
            statistics.createFail += 1 - more
        case .update:
            statistics.updateSuccess += more
            statistics.updateFail += 1 - more
        case .delete:
            statistics.deleteSuccess += more
            statistics.deleteFail += 1 - more
        case .compareAndSwap:
            statistics.compareAndSwapSuccess += more
            statistics.compareAndSwapFail += 1 - more
        case .compareAndDelete:
            statistics.compareAndDeleteSuccess += more
            statistics.compareAndDeleteFail += 1 - more
        case .get, .expire, .unrecognized: break
        }
    }

    // MARK: Looking

    /// What a look answers that saw this index; times to live are those at the newest time of then.
    func look(_ request: TreeRequest, at index: UInt64) -> TreeResponse? {
        guard let state = state(at: index) else { return nil }
        let draft = TreeDraft(state: state, time: state.time, index: index)
        do throws(TreeFailure.Thrown) {
            let node = try draft.existing(request.path)
            let below = node.isDirectory ? draft.listing(request.path, request.recursive) : []
            return TreeResponse(
                index: index, node: draft.show(node), nodes: below.map(draft.show))
        } catch {
            return TreeResponse(index: index, failure: TreeFailure(error, index: index))
        }
    }

    /// Whole seconds that may have passed by cluster time since an index was reached; it runs hardly
    /// faster than true time.
    func since(_ index: UInt64, _ now: Moment) -> Int64 {
        let time = state(at: index)?.time ?? 0
        let passed = now.since(Moment(nanoseconds: time))
        // It may have run ahead all the time before.
        let ahead = LocalClock.error(in: now.since(.zero))
        let most = passed.nanoseconds + ahead.nanoseconds
        return Int64(most / 1_000_000_000) + 1
    }

    /// Whether who watches a path is told of an event.
    static func concerns(_ event: Event, _ path: [UInt8], recursive: Bool) -> Bool {
        guard !event.isRefresh else { return false }
        let place = event.node.key
        if place == path { return true }
        if place.isUnder(path) {
            let rest = place.dropFirst(path == [0x2F] ? 0 : path.count)
            return recursive && !rest.split(separator: 0x2F).contains { $0.first == 0x5F }
        }
        let isEnd = event.action == .delete || event.action == .expire
        return isEnd && event.node.directory && path.isUnder(place)
    }
}

/// One command under way.
struct TreeDraft {
    var state: TreeModel.State
    let time: UInt64
    /// That it will have.
    let index: UInt64

    private static let root = TreeModel.Node(
        path: [0x2F], isDirectory: true, created: 0, modified: 0)

    func node(_ path: [UInt8]) -> TreeModel.Node? {
        if path == [0x2F] { return TreeDraft.root }
        return state.nodes.first { $0.path == path }
    }

    /// The node, or the first on the way that is missing or no directory.
    func existing(_ path: [UInt8]) throws(TreeFailure.Thrown) -> TreeModel.Node {
        for step in path.steps {
            guard let node = node(step) else { throw .init(100, step) }
            if step == path { return node }
            guard node.isDirectory else { throw .init(104, step) }
        }
        return TreeDraft.root
    }

    /// What is in a directory, without what is hidden.
    func listing(_ path: [UInt8], _ recursive: Bool) -> [TreeModel.Node] {
        state.nodes.filter { node in
            guard node.path.isUnder(path) else { return false }
            let names = node.path.dropFirst(path == [0x2F] ? 0 : path.count).split(separator: 0x2F)
            return (recursive || names.count == 1) && !names.contains { $0.first == 0x5F }
        }
    }

    func show(_ node: TreeModel.Node) -> TreeNode {
        let left = node.end.map { $0 > time ? $0 - time : 0 } ?? 0
        return TreeNode(
            key: node.path == [0x2F] ? [] : node.path, value: node.value,
            hasValue: !node.isDirectory, directory: node.isDirectory, expires: node.end != nil,
            ttl: Int64((left + 999_999_999) / 1_000_000_000), expiration: node.expiration,
            modifiedIndex: node.modified, createdIndex: node.created)
    }

    // MARK: Commands

    mutating func carryOut(
        _ request: TreeRequest
    ) throws(TreeFailure.Thrown) -> TreeModel.Event {
        let path = request.path
        switch request.action {
        case .createInOrder:
            let digits = String(index)
            let name = String(repeating: "0", count: 20 - digits.count) + digits
            let child = (path == [0x2F] ? [] : path) + [0x2F] + Array(name.utf8)
            guard node(child) == nil else { throw .init(105, child) }
            return try put(request, at: child, request.value, .create)
        case .compareAndDelete:
            let old = try file(path)
            try compare(request, old)
            return remove(old, as: .compareAndDelete)
        case _ where path == [0x2F]: throw .init(107, path)
        case .set:
            let kept = request.refresh ? try existing(path).value : request.value
            if node(path)?.isDirectory == true { throw .init(102, path) }
            return try put(request, at: path, kept, .set)
        case .create:
            guard node(path) == nil else { throw .init(105, path) }
            return try put(request, at: path, request.value, .create)
        case .update:
            let old = try existing(path)
            if old.isDirectory, !request.value.isEmpty { throw .init(102, path) }
            return change(request, old)
        case .compareAndSwap:
            let old = try file(path)
            try compare(request, old)
            return change(request, old)
        default: return try delete(request)
        }
    }

    private func file(_ path: [UInt8]) throws(TreeFailure.Thrown) -> TreeModel.Node {
        let node = try existing(path)
        guard !node.isDirectory else { throw .init(102, path == [0x2F] ? [] : path) }
        return node
    }

    private func compare(
        _ request: TreeRequest, _ node: TreeModel.Node
    ) throws(TreeFailure.Thrown) {
        var causes: [[UInt8]] = []
        if !request.previousValue.isEmpty, request.previousValue != node.value {
            causes.append(difference(request.previousValue, node.value))
        }
        if request.previousIndex != 0, request.previousIndex != node.modified {
            causes.append(
                difference(
                    Array("\(request.previousIndex)".utf8), Array("\(node.modified)".utf8)))
        }
        guard causes.isEmpty else { throw .init(101, Array(causes.joined(separator: [0x20]))) }
    }

    private func difference(_ wanted: [UInt8], _ found: [UInt8]) -> [UInt8] {
        Array("[".utf8) + wanted + Array(" != ".utf8) + found + Array("]".utf8)
    }

    /// A new node, over what was there, with the directories that are missing above it.
    private mutating func put(
        _ request: TreeRequest, at path: [UInt8], _ value: [UInt8], _ action: TreeAction
    ) throws(TreeFailure.Thrown) -> TreeModel.Event {
        let old = node(path)
        for step in path.steps.dropLast() {
            guard let node = node(step) else {
                store(.init(path: step, isDirectory: true, created: index, modified: index))
                continue
            }
            guard node.isDirectory else { throw .init(104, step) }
        }
        let new = ending(
            TreeModel.Node(
                path: path, isDirectory: request.directory, value: request.directory ? [] : value,
                created: index, modified: index), request)
        store(new)
        return TreeModel.Event(
            action: action, node: show(new), previous: old.map(show), isRefresh: request.refresh)
    }

    private func ending(_ node: TreeModel.Node, _ request: TreeRequest) -> TreeModel.Node {
        var node = node
        node.end = request.expires ? time + request.ttl * 1_000_000_000 : nil
        node.expiration = request.expires ? request.expiration : 0
        return node
    }

    /// A directory keeps its index; only the event shows the new one.
    private mutating func change(
        _ request: TreeRequest, _ old: TreeModel.Node
    ) -> TreeModel.Event {
        var new = ending(old, request)
        if !old.isDirectory {
            new.modified = index
            if !request.refresh { new.value = request.value }
        }
        store(new)
        var shown = show(new)
        shown.modifiedIndex = index
        return TreeModel.Event(
            action: request.action, node: shown, previous: show(old), isRefresh: request.refresh)
    }

    private mutating func delete(
        _ request: TreeRequest
    ) throws(TreeFailure.Thrown) -> TreeModel.Event {
        let old = try existing(request.path)
        if old.isDirectory, !request.recursive {
            guard request.directory else { throw .init(102, request.path) }
            guard !state.nodes.contains(where: { $0.path.isUnder(request.path) }) else {
                throw .init(108, request.path)
            }
        }
        return remove(old, as: .delete)
    }

    mutating func remove(_ node: TreeModel.Node, as action: TreeAction) -> TreeModel.Event {
        state.nodes.removeAll { $0.path == node.path || $0.path.isUnder(node.path) }
        let gone = TreeNode(
            key: node.path, directory: node.isDirectory, modifiedIndex: index,
            createdIndex: node.created)
        return TreeModel.Event(action: action, node: gone, previous: show(node))
    }

    private mutating func store(_ node: TreeModel.Node) {
        if let place = state.nodes.firstIndex(where: { $0.path == node.path }) {
            state.nodes[place] = node
            return
        }
        let place = state.nodes.firstIndex { node.path.precedes($0.path) } ?? state.nodes.count
        state.nodes.insert(node, at: place)
    }
}

extension TreeModel.Node {
    fileprivate var depth: Int { path.count { $0 == 0x2F } }
}

// Paths of the tree, as bytes.
extension [UInt8] {
    /// Somewhere below that directory.
    fileprivate func isUnder(_ other: [UInt8]) -> Bool {
        if other == [0x2F] { return count > 1 }
        return count > other.count && self[other.count] == 0x2F && starts(with: other)
    }

    /// The paths on the way from below the root to here.
    fileprivate var steps: [[UInt8]] {
        guard count > 1 else { return [] }
        return (1..<count).filter { self[$0] == 0x2F }.map { Array(self[..<$0]) } + [self]
    }

    /// In a listing: by names, each directory before what is in it.
    fileprivate func precedes(_ other: [UInt8]) -> Bool {
        split(separator: 0x2F).lexicographicallyPrecedes(other.split(separator: 0x2F)) {
            $0.lexicographicallyPrecedes($1)
        }
    }
}

extension TreeFailure {
    /// Why the tree did not do something.
    struct Thrown: Error, Equatable {
        var code: UInt32
        var cause: [UInt8]

        init(_ code: UInt32, _ cause: [UInt8]) {
            self.code = code
            self.cause = cause
        }
    }

    fileprivate static let messages: [UInt32: String] = [
        100: "Key not found", 101: "Compare failed", 102: "Not a file", 104: "Not a directory",
        105: "Key already exists", 107: "Root is read only", 108: "Directory not empty",
        202: "The given TTL in POST form is not a number", 211: "Value provided on refresh",
        212: "A TTL must be provided on refresh",
    ]

    init(_ thrown: Thrown, index: UInt64) {
        self.init(
            code: thrown.code, message: Self.messages[thrown.code] ?? "", cause: thrown.cause,
            index: index)
    }
}

extension TreeRequest {
    /// What is wrong with it whatever is in the tree; then it never comes into the log.
    var formFailure: TreeFailure? {
        if refresh, !expires { return TreeFailure(.init(212, []), index: 0) }
        if refresh, !value.isEmpty { return TreeFailure(.init(211, []), index: 0) }
        if expires, ttl > 9_000_000_000 { return TreeFailure(.init(202, []), index: 0) }
        return nil
    }
}

extension TreeResponse {
    /// Equal, but that so many seconds may have passed of all times to live.
    func isSame(as due: TreeResponse, after seconds: Int64) -> Bool {
        var aligned = self
        guard nodes.count == due.nodes.count, aligned.node.align(due.node, seconds) else {
            return false
        }
        for place in nodes.indices {
            var node: TreeNode? = nodes[place]
            guard node.align(due.nodes[place], seconds) else { return false }
            aligned.nodes[place] = node!
        }
        // Who leads is no part of the tree.
        aligned.leaderless = due.leaderless
        return aligned == due
    }
}

extension TreeNode? {
    /// Takes over the other's time to live, if this may have become of it.
    fileprivate mutating func align(_ due: TreeNode?, _ seconds: Int64) -> Bool {
        guard let due, let ttl = self?.ttl else { return self == nil && due == nil }
        guard ttl >= 0, ttl <= due.ttl, ttl >= due.ttl - seconds else { return false }
        self!.ttl = due.ttl
        return true
    }
}
