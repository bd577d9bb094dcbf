// Made by proto/generate from proto/tree.proto. Do not edit.

package import Base
package import CProtobuf

public enum TreeAction: RawRepresentable, Hashable, Sendable {
    case get
    /// Writes a file or an empty directory, replacing any file at the path. Failures: 102 if a
    /// directory is there, 104, 107.
    case set
    /// Creates a node that must not exist yet. Failures: 104, 105, 107.
    case create
    /// Creates a child of `path`, named by the new index in twenty digits. Failures: 104, 105.
    case createInOrder
    /// Updates an existing node: the value and ttl of a file, or the ttl of a directory (102 if a
    /// value is given). The event for a directory shows the new index, but the directory keeps its
    /// old one. Failures: 100, 104, 107.
    case update
    /// Updates a file if the comparison holds. Failures: 100, 101, 102, 104, 107.
    case compareAndSwap
    /// Deletes a file if the comparison holds. Failures: 100, 101, 102, 104.
    case compareAndDelete
    /// Failures: 100, 102 (a directory, without `directory` or `recursive`), 104, 107, 108.
    case delete
    /// Only in events: the node expired.
    case expire
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .get
        case 1: self = .set
        case 2: self = .create
        case 3: self = .createInOrder
        case 4: self = .update
        case 5: self = .compareAndSwap
        case 6: self = .compareAndDelete
        case 7: self = .delete
        case 8: self = .expire
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .get: 0
        case .set: 1
        case .create: 2
        case .createInOrder: 3
        case .update: 4
        case .compareAndSwap: 5
        case .compareAndDelete: 6
        case .delete: 7
        case .expire: 8
        case .unrecognized(let number): number
        }
    }
}

/// One read or change. GET is linearizable unless `serializable` is set; all other actions go
/// through the log.
package struct TreeRequest: WireMessage {
    package var action: TreeAction
    package var path: [UInt8]
    package var value: [UInt8]
    /// SET, CREATE, CREATE_IN_ORDER: create a directory, and ignore the value. DELETE: also allow
    /// an empty directory.
    package var directory: Bool
    /// GET: all descendants, not only the children. DELETE: a directory with its contents.
    package var recursive: Bool
    /// The node expires after `ttl` seconds; 0 is immediately. If false, any existing ttl is
    /// removed.
    package var expires: Bool
    package var ttl: UInt64
    /// The expiration time on the caller's clock, in nanoseconds since 1970; informational.
    package var expiration: Int64
    /// SET, UPDATE, COMPARE_AND_SWAP: keep the value, which must not be given, and do not notify
    /// watches.
    package var refresh: Bool
    /// COMPARE_AND_…: the required value, unless empty, and the required modified index, unless 0.
    /// With neither, any file matches.
    package var previousValue: [UInt8]
    package var previousIndex: UInt64
    /// GET: read this member's local state, which may be stale.
    package var serializable: Bool
    /// GET: respond with a stream of `nodes` and a final response with `node`, all at one index. A
    /// single response over 2 MiB, or a stream over 64 MiB, fails with FRAME_TOO_LARGE.
    package var chunked: Bool

    package init() { self.init(action: TreeAction(rawValue: 0)) }

    package init(
        action: TreeAction = TreeAction(rawValue: 0),
        path: [UInt8] = [],
        value: [UInt8] = [],
        directory: Bool = false,
        recursive: Bool = false,
        expires: Bool = false,
        ttl: UInt64 = 0,
        expiration: Int64 = 0,
        refresh: Bool = false,
        previousValue: [UInt8] = [],
        previousIndex: UInt64 = 0,
        serializable: Bool = false,
        chunked: Bool = false
    ) {
        self.action = action
        self.path = path
        self.value = value
        self.directory = directory
        self.recursive = recursive
        self.expires = expires
        self.ttl = ttl
        self.expiration = expiration
        self.refresh = refresh
        self.previousValue = previousValue
        self.previousIndex = previousIndex
        self.serializable = serializable
        self.chunked = chunked
    }
}

extension TreeRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TreeRequest: @unsafe Packed {
    package static var name: StaticString { "TreeRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Tree__TreeRequest>) {
        unsafe martlet__tree__tree_request__init(raw)
    }

    package init(unpacking raw: Martlet__Tree__TreeRequest) {
        self.init()
        action = unsafe TreeAction(rawValue: Int32(bitPattern: raw.action.rawValue))
        path = unsafe [UInt8](unpacking: raw.path)
        value = unsafe [UInt8](unpacking: raw.value)
        directory = unsafe raw.directory != 0
        recursive = unsafe raw.recursive != 0
        expires = unsafe raw.expires != 0
        ttl = unsafe raw.ttl
        expiration = unsafe raw.expiration
        refresh = unsafe raw.refresh != 0
        previousValue = unsafe [UInt8](unpacking: raw.previous_value)
        previousIndex = unsafe raw.previous_index
        serializable = unsafe raw.serializable != 0
        chunked = unsafe raw.chunked != 0
    }

    package func pack(into raw: inout Martlet__Tree__TreeRequest, _ arena: MessageArena) {
        unsafe raw.action = .init(rawValue: UInt32(bitPattern: action.rawValue))
        unsafe raw.path = arena.copy(path)
        unsafe raw.value = arena.copy(value)
        unsafe raw.directory = directory ? 1 : 0
        unsafe raw.recursive = recursive ? 1 : 0
        unsafe raw.expires = expires ? 1 : 0
        unsafe raw.ttl = ttl
        unsafe raw.expiration = expiration
        unsafe raw.refresh = refresh ? 1 : 0
        unsafe raw.previous_value = arena.copy(previousValue)
        unsafe raw.previous_index = previousIndex
        unsafe raw.serializable = serializable ? 1 : 0
        unsafe raw.chunked = chunked ? 1 : 0
    }
}

package struct TreeNode: WireMessage {
    /// Empty for the root.
    package var key: [UInt8]
    package var value: [UInt8]
    /// False for directories and deleted nodes.
    package var hasValue: Bool
    package var directory: Bool
    /// The node expires after `ttl` seconds; 0 is immediately.
    package var expires: Bool
    package var ttl: Int64
    package var expiration: Int64
    /// The indexes of the last change and of the creation. SET counts as a creation. 0 for the
    /// root.
    package var modifiedIndex: UInt64
    package var createdIndex: UInt64

    package init() { self.init(key: []) }

    package init(
        key: [UInt8] = [],
        value: [UInt8] = [],
        hasValue: Bool = false,
        directory: Bool = false,
        expires: Bool = false,
        ttl: Int64 = 0,
        expiration: Int64 = 0,
        modifiedIndex: UInt64 = 0,
        createdIndex: UInt64 = 0
    ) {
        self.key = key
        self.value = value
        self.hasValue = hasValue
        self.directory = directory
        self.expires = expires
        self.ttl = ttl
        self.expiration = expiration
        self.modifiedIndex = modifiedIndex
        self.createdIndex = createdIndex
    }
}

extension TreeNode {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TreeNode: @unsafe Packed {
    package static var name: StaticString { "TreeNode" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Tree__TreeNode>) {
        unsafe martlet__tree__tree_node__init(raw)
    }

    package init(unpacking raw: Martlet__Tree__TreeNode) {
        self.init()
        key = unsafe [UInt8](unpacking: raw.key)
        value = unsafe [UInt8](unpacking: raw.value)
        hasValue = unsafe raw.has_value != 0
        directory = unsafe raw.directory != 0
        expires = unsafe raw.expires != 0
        ttl = unsafe raw.ttl
        expiration = unsafe raw.expiration
        modifiedIndex = unsafe raw.modified_index
        createdIndex = unsafe raw.created_index
    }

    package func pack(into raw: inout Martlet__Tree__TreeNode, _ arena: MessageArena) {
        unsafe raw.key = arena.copy(key)
        unsafe raw.value = arena.copy(value)
        unsafe raw.has_value = hasValue ? 1 : 0
        unsafe raw.directory = directory ? 1 : 0
        unsafe raw.expires = expires ? 1 : 0
        unsafe raw.ttl = ttl
        unsafe raw.expiration = expiration
        unsafe raw.modified_index = modifiedIndex
        unsafe raw.created_index = createdIndex
    }
}

package struct TreeFailure: WireMessage {
    /// 100 to 401, as above.
    package var code: UInt32
    package var message: String
    /// Bytes, like paths and values.
    package var cause: [UInt8]
    package var index: UInt64

    package init() { self.init(code: 0) }

    package init(code: UInt32 = 0, message: String = "", cause: [UInt8] = [], index: UInt64 = 0) {
        self.code = code
        self.message = message
        self.cause = cause
        self.index = index
    }
}

extension TreeFailure {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TreeFailure: @unsafe Packed {
    package static var name: StaticString { "TreeFailure" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Tree__TreeFailure>) {
        unsafe martlet__tree__tree_failure__init(raw)
    }

    package init(unpacking raw: Martlet__Tree__TreeFailure) {
        self.init()
        code = unsafe raw.code
        message = unsafe String(unpacking: raw.message)
        cause = unsafe [UInt8](unpacking: raw.cause)
        index = unsafe raw.index
    }

    package func pack(into raw: inout Martlet__Tree__TreeFailure, _ arena: MessageArena) {
        unsafe raw.code = code
        unsafe raw.message = arena.copy(message)
        unsafe raw.cause = arena.copy(cause)
        unsafe raw.index = index
    }
}

package struct TreeResponse: WireMessage {
    package var clusterID: UInt64
    /// The member that responded.
    package var memberID: UInt64
    package var raftTerm: UInt64
    package var raftIndex: UInt64
    /// The tree's index at the time of the response; for a change, the index of that change.
    package var index: UInt64
    package var action: TreeAction
    package var node: TreeNode?
    /// The node before the change.
    package var previous: TreeNode?
    /// For a listing: sorted by name, each directory before its contents.
    package var nodes: [TreeNode]
    /// The first response of a watch, which confirms it. It has no event.
    package var created: Bool
    /// Why the request failed. If set, there are no nodes.
    package var failure: TreeFailure?
    /// For GET: the member knows no leader, so the response may be stale.
    package var leaderless: Bool

    package init() { self.init(clusterID: 0) }

    package init(
        clusterID: UInt64 = 0,
        memberID: UInt64 = 0,
        raftTerm: UInt64 = 0,
        raftIndex: UInt64 = 0,
        index: UInt64 = 0,
        action: TreeAction = TreeAction(rawValue: 0),
        node: TreeNode? = nil,
        previous: TreeNode? = nil,
        nodes: [TreeNode] = [],
        created: Bool = false,
        failure: TreeFailure? = nil,
        leaderless: Bool = false
    ) {
        self.clusterID = clusterID
        self.memberID = memberID
        self.raftTerm = raftTerm
        self.raftIndex = raftIndex
        self.index = index
        self.action = action
        self.node = node
        self.previous = previous
        self.nodes = nodes
        self.created = created
        self.failure = failure
        self.leaderless = leaderless
    }
}

extension TreeResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TreeResponse: @unsafe Packed {
    package static var name: StaticString { "TreeResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Tree__TreeResponse>) {
        unsafe martlet__tree__tree_response__init(raw)
    }

    package init(unpacking raw: Martlet__Tree__TreeResponse) {
        self.init()
        clusterID = unsafe raw.cluster_id
        memberID = unsafe raw.member_id
        raftTerm = unsafe raw.raft_term
        raftIndex = unsafe raw.raft_index
        index = unsafe raw.index
        action = unsafe TreeAction(rawValue: Int32(bitPattern: raw.action.rawValue))
        node = unsafe TreeNode?(unpacking: raw.node)
        previous = unsafe TreeNode?(unpacking: raw.previous)
        nodes = unsafe Array(unpacking: raw.nodes, raw.n_nodes)
        created = unsafe raw.created != 0
        failure = unsafe TreeFailure?(unpacking: raw.failure)
        leaderless = unsafe raw.leaderless != 0
    }

    package func pack(into raw: inout Martlet__Tree__TreeResponse, _ arena: MessageArena) {
        unsafe raw.cluster_id = clusterID
        unsafe raw.member_id = memberID
        unsafe raw.raft_term = raftTerm
        unsafe raw.raft_index = raftIndex
        unsafe raw.index = index
        unsafe raw.action = .init(rawValue: UInt32(bitPattern: action.rawValue))
        unsafe raw.node = arena.copy(node)
        unsafe raw.previous = arena.copy(previous)
        unsafe raw.n_nodes = nodes.count
        unsafe raw.nodes = arena.copy(nodes)
        unsafe raw.created = created ? 1 : 0
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.leaderless = leaderless ? 1 : 0
    }
}

/// Streams events from an index on, one per response: first from the history, then live. The
/// history holds the last 10,000 events, or fewer if they exceed 64 MiB, but at least 1,000. The
/// watch reports changes at `path`, changes below it if `recursive` is set, and the removal of a
/// parent directory, with that directory's event. Refreshes are not reported.
///
/// The first response has `created` and the current index. A slow reader loses nothing while its
/// unsent events are in the history. Otherwise, or if the watch starts before the history, the
/// stream ends with a response that has failure 401: read the tree again, and watch from that index
/// + 1.
package struct TreeWatchRequest: WireMessage {
    package var path: [UInt8]
    package var recursive: Bool
    /// The first index to watch; 0 for changes from now on. It may be in the future.
    package var waitIndex: UInt64
    /// End the stream with the first event as its final response.
    package var once: Bool

    package init() { self.init(path: []) }

    package init(
        path: [UInt8] = [], recursive: Bool = false, waitIndex: UInt64 = 0, once: Bool = false
    ) {
        self.path = path
        self.recursive = recursive
        self.waitIndex = waitIndex
        self.once = once
    }
}

extension TreeWatchRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TreeWatchRequest: @unsafe Packed {
    package static var name: StaticString { "TreeWatchRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Tree__TreeWatchRequest>) {
        unsafe martlet__tree__tree_watch_request__init(raw)
    }

    package init(unpacking raw: Martlet__Tree__TreeWatchRequest) {
        self.init()
        path = unsafe [UInt8](unpacking: raw.path)
        recursive = unsafe raw.recursive != 0
        waitIndex = unsafe raw.wait_index
        once = unsafe raw.once != 0
    }

    package func pack(into raw: inout Martlet__Tree__TreeWatchRequest, _ arena: MessageArena) {
        unsafe raw.path = arena.copy(path)
        unsafe raw.recursive = recursive ? 1 : 0
        unsafe raw.wait_index = waitIndex
        unsafe raw.once = once ? 1 : 0
    }
}

package struct TreeStatisticsRequest: WireMessage {

    package init() {}
}

extension TreeStatisticsRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TreeStatisticsRequest: @unsafe Packed {
    package static var name: StaticString { "TreeStatisticsRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Tree__TreeStatisticsRequest>) {
        unsafe martlet__tree__tree_statistics_request__init(raw)
    }

    package init(unpacking raw: Martlet__Tree__TreeStatisticsRequest) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Tree__TreeStatisticsRequest, _ arena: MessageArena) {
    }
}

/// Operation counts. Gets and watches are counted by this member since it started; the others cover
/// the whole cluster since it was created.
package struct TreeStatisticsResponse: WireMessage {
    package var index: UInt64
    package var getsSuccess: UInt64
    package var getsFail: UInt64
    package var setsSuccess: UInt64
    package var setsFail: UInt64
    package var updateSuccess: UInt64
    package var updateFail: UInt64
    package var createSuccess: UInt64
    package var createFail: UInt64
    package var deleteSuccess: UInt64
    package var deleteFail: UInt64
    package var compareAndSwapSuccess: UInt64
    package var compareAndSwapFail: UInt64
    package var compareAndDeleteSuccess: UInt64
    package var compareAndDeleteFail: UInt64
    package var expireCount: UInt64
    package var watchers: UInt64

    package init() { self.init(index: 0) }

    package init(
        index: UInt64 = 0,
        getsSuccess: UInt64 = 0,
        getsFail: UInt64 = 0,
        setsSuccess: UInt64 = 0,
        setsFail: UInt64 = 0,
        updateSuccess: UInt64 = 0,
        updateFail: UInt64 = 0,
        createSuccess: UInt64 = 0,
        createFail: UInt64 = 0,
        deleteSuccess: UInt64 = 0,
        deleteFail: UInt64 = 0,
        compareAndSwapSuccess: UInt64 = 0,
        compareAndSwapFail: UInt64 = 0,
        compareAndDeleteSuccess: UInt64 = 0,
        compareAndDeleteFail: UInt64 = 0,
        expireCount: UInt64 = 0,
        watchers: UInt64 = 0
    ) {
        self.index = index
        self.getsSuccess = getsSuccess
        self.getsFail = getsFail
        self.setsSuccess = setsSuccess
        self.setsFail = setsFail
        self.updateSuccess = updateSuccess
        self.updateFail = updateFail
        self.createSuccess = createSuccess
        self.createFail = createFail
        self.deleteSuccess = deleteSuccess
        self.deleteFail = deleteFail
        self.compareAndSwapSuccess = compareAndSwapSuccess
        self.compareAndSwapFail = compareAndSwapFail
        self.compareAndDeleteSuccess = compareAndDeleteSuccess
        self.compareAndDeleteFail = compareAndDeleteFail
        self.expireCount = expireCount
        self.watchers = watchers
    }
}

extension TreeStatisticsResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension TreeStatisticsResponse: @unsafe Packed {
    package static var name: StaticString { "TreeStatisticsResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Tree__TreeStatisticsResponse>) {
        unsafe martlet__tree__tree_statistics_response__init(raw)
    }

    package init(unpacking raw: Martlet__Tree__TreeStatisticsResponse) {
        self.init()
        index = unsafe raw.index
        getsSuccess = unsafe raw.gets_success
        getsFail = unsafe raw.gets_fail
        setsSuccess = unsafe raw.sets_success
        setsFail = unsafe raw.sets_fail
        updateSuccess = unsafe raw.update_success
        updateFail = unsafe raw.update_fail
        createSuccess = unsafe raw.create_success
        createFail = unsafe raw.create_fail
        deleteSuccess = unsafe raw.delete_success
        deleteFail = unsafe raw.delete_fail
        compareAndSwapSuccess = unsafe raw.compare_and_swap_success
        compareAndSwapFail = unsafe raw.compare_and_swap_fail
        compareAndDeleteSuccess = unsafe raw.compare_and_delete_success
        compareAndDeleteFail = unsafe raw.compare_and_delete_fail
        expireCount = unsafe raw.expire_count
        watchers = unsafe raw.watchers
    }

    package func pack(
        into raw: inout Martlet__Tree__TreeStatisticsResponse, _ arena: MessageArena
    ) {
        unsafe raw.index = index
        unsafe raw.gets_success = getsSuccess
        unsafe raw.gets_fail = getsFail
        unsafe raw.sets_success = setsSuccess
        unsafe raw.sets_fail = setsFail
        unsafe raw.update_success = updateSuccess
        unsafe raw.update_fail = updateFail
        unsafe raw.create_success = createSuccess
        unsafe raw.create_fail = createFail
        unsafe raw.delete_success = deleteSuccess
        unsafe raw.delete_fail = deleteFail
        unsafe raw.compare_and_swap_success = compareAndSwapSuccess
        unsafe raw.compare_and_swap_fail = compareAndSwapFail
        unsafe raw.compare_and_delete_success = compareAndDeleteSuccess
        unsafe raw.compare_and_delete_fail = compareAndDeleteFail
        unsafe raw.expire_count = expireCount
        unsafe raw.watchers = watchers
    }
}
