// Made by proto/generate from proto/wire.proto. Do not edit.

package import Base
package import CProtobuf

public enum FrameType: UInt8, CaseIterable, Hashable, Sendable {
    /// body: Hello
    case hello = 1
    /// body: the method's request message
    case request = 2
    /// body: the method's response message; ends the call
    case response = 3
    /// body: the method's response message; more may follow
    case stream = 4
    /// body: Credit
    case credit = 5
    /// no body
    case cancel = 6
    /// body: up to 64 bytes, returned as they are
    case ping = 7
    /// body: Goaway
    case goaway = 8
    /// body: Error; ends the call, or the connection on stream 0
    case error = 9
}

public struct FrameFlags: OptionSet, Hashable, Sendable {
    public var rawValue: UInt8

    @inlinable public init(rawValue: UInt8) { self.rawValue = rawValue }

    /// REQUEST: no response is wanted
    @inlinable public static var oneWay: FrameFlags { FrameFlags(rawValue: 1) }
    /// PING: this is the echo
    @inlinable public static var ack: FrameFlags { FrameFlags(rawValue: 2) }
}

/// The RPC methods. Each comment gives request → response; "stream" means that STREAM frames come
/// first.
public enum Method: RawRepresentable, Hashable, Sendable {
    case none
    /// Keys (store.proto)
    case put
    /// RangeRequest → RangeResponse; with `chunked`: a stream of RangeResponse
    case range
    /// DeleteRangeRequest → DeleteRangeResponse
    case deleteRange
    /// TxnRequest → TxnResponse
    case txn
    /// CompactRequest → CompactResponse
    case compact
    /// WatchRequest → stream of WatchResponse
    case watch
    /// WatchProgressRequest → WatchProgressResponse
    case watchProgress
    /// Leases (store.proto)
    case leaseGrant
    /// LeaseRevokeRequest → LeaseRevokeResponse
    case leaseRevoke
    /// LeaseKeepAliveRequest → LeaseKeepAliveResponse
    case leaseKeepAlive
    /// LeaseTimeToLiveRequest → LeaseTimeToLiveResponse
    case leaseTimeToLive
    /// LeaseListRequest → LeaseListResponse
    case leaseList
    /// LeaseKeepAliveManyRequest → LeaseKeepAliveManyResponse
    case leaseKeepAliveMany
    /// Coordination (coordination.proto)
    case sessionOpen
    /// SessionCloseRequest → SessionCloseResponse
    case sessionClose
    /// OnceRequest → OnceResponse
    case once
    /// LockRequest → LockResponse
    case lock
    /// UnlockRequest → UnlockResponse
    case unlock
    /// CampaignRequest → CampaignResponse
    case campaign
    /// ProclaimRequest → ProclaimResponse
    case proclaim
    /// ResignRequest → ResignResponse
    case resign
    /// Cluster (store.proto)
    case status
    /// MemberListRequest → MemberListResponse
    case memberList
    /// MemberAddRequest → MemberListResponse
    case memberAdd
    /// MemberRemoveRequest → MemberListResponse
    case memberRemove
    /// MemberPromoteRequest → MemberListResponse
    case memberPromote
    /// MoveLeaderRequest → MoveLeaderResponse
    case moveLeader
    /// MemberUpdateRequest → MemberListResponse
    case memberUpdate
    /// MemberReplaceRequest → MemberListResponse
    case memberReplace
    /// ElectionLeaderRequest → ElectionLeaderResponse (coordination.proto)
    case electionLeader
    /// ElectionObserveRequest → stream of ElectionLeaderResponse (the same)
    case electionObserve
    /// MemberWatchRequest → stream of MemberListResponse
    case memberWatch
    /// Between members (raft.proto)
    case peer
    /// SecretsKeyExchange, always ONE_WAY
    case peerSecretsKeys
    /// Directory tree (tree.proto)
    case tree
    /// TreeWatchRequest → stream of TreeResponse
    case treeWatch
    /// TreeStatisticsRequest → TreeStatisticsResponse
    case treeStatistics
    /// Authentication and access control (access.proto)
    case authenticate
    /// AuthEnableRequest → AuthStatusResponse
    case authEnable
    /// AuthDisableRequest → AuthStatusResponse
    case authDisable
    /// AuthStatusRequest → AuthStatusResponse
    case authStatus
    /// UserAddRequest → UserResponse
    case userAdd
    /// UserGetRequest → UserResponse
    case userGet
    /// UserListRequest → UserListResponse
    case userList
    /// UserDeleteRequest → UserListResponse
    case userDelete
    /// UserPasswordRequest → UserResponse
    case userPassword
    /// UserGrantRoleRequest → UserResponse
    case userGrantRole
    /// UserRevokeRoleRequest → UserResponse
    case userRevokeRole
    /// RoleAddRequest → RoleResponse
    case roleAdd
    /// RoleGetRequest → RoleResponse
    case roleGet
    /// RoleListRequest → RoleListResponse
    case roleList
    /// RoleDeleteRequest → RoleListResponse
    case roleDelete
    /// RoleGrantRequest → RoleResponse
    case roleGrant
    /// RoleRevokeRequest → RoleResponse
    case roleRevoke
    /// QuotaSetRequest → QuotaListResponse
    case quotaSet
    /// QuotaListRequest → QuotaListResponse
    case quotaList
    /// Maintenance (upkeep.proto)
    case alarms
    /// DigestRequest → DigestResponse
    case digest
    /// MetricsRequest → MetricsResponse
    case metrics
    /// SlowOperationsRequest → SlowOperationsResponse
    case slowOperations
    /// RecordingRequest → stream of RecordingResponse
    case recording
    /// BackupRequest → stream of BackupResponse
    case backup
    /// ClusterVersionRequest → ClusterVersionResponse
    case clusterVersion
    /// ScrubRequest → ScrubResponse
    case scrub
    /// SecretsKeysRequest → SecretsKeysResponse
    case secretsKeysGet
    /// SecretsKeysRequest → SecretsKeysResponse
    case secretsKeysAdd
    /// SecretsKeysStatusRequest → SecretsKeysStatusResponse
    case secretsKeysStatus
    /// Served by martlet-scheduler (machine.proto)
    case machineStatus
    /// MachineReachRequest → MachineReachResponse
    case machineReach
    /// MachineCallRequest → stream of MachineOutput, then MachineCallResponse
    case machineCall
    /// MachineInputRequest → MachineInputResponse
    case machineInput
    /// MachineDiagnosticsRequest → MachineDiagnosticsResponse
    case machineDiagnostics
    /// MachineTunnelRequest → stream of MachineOutput, then MachineCallResponse
    case machineTunnel
    /// Served by martlet-scheduler (image.proto)
    case imageUpload
    /// ImageFetchRequest → ImageFetchResponse
    case imageFetch
    /// Served by martlet-update (update.proto)
    case updateStatus
    /// UpdateInstallRequest → UpdateStatusResponse
    case updateInstall
    /// UpdateRebootRequest → UpdateStatusResponse
    case updateReboot
    /// UpdateRollbackRequest → UpdateStatusResponse
    case updateRollback
    /// UpdateCheckRequest → UpdateStatusResponse
    case updateCheck
    /// UpdateHoldRequest → UpdateStatusResponse
    case updateHold
    /// UpdateInstallRequest → UpdateStatusResponse
    case updateUpload
    /// UpdateFetchRequest → UpdateFetchResponse
    case updateFetch
    /// UpdateProbeRequest → UpdateProbeResponse
    case updateProbe
    /// Served by martlet-provision (join.proto)
    case joinStatus
    /// JoinRequest → JoinResponse
    case join
    /// RecoveryStatusRequest → RecoveryStatusResponse
    case recoveryStatus
    /// RecoverRequest → RecoverResponse
    case recover
    /// JoinNewCaRequest → JoinNewCaResponse
    case joinNewCa
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .none
        case 1: self = .put
        case 2: self = .range
        case 3: self = .deleteRange
        case 4: self = .txn
        case 5: self = .compact
        case 6: self = .watch
        case 7: self = .watchProgress
        case 16: self = .leaseGrant
        case 17: self = .leaseRevoke
        case 18: self = .leaseKeepAlive
        case 19: self = .leaseTimeToLive
        case 20: self = .leaseList
        case 21: self = .leaseKeepAliveMany
        case 24: self = .sessionOpen
        case 25: self = .sessionClose
        case 26: self = .once
        case 27: self = .lock
        case 28: self = .unlock
        case 29: self = .campaign
        case 30: self = .proclaim
        case 31: self = .resign
        case 32: self = .status
        case 33: self = .memberList
        case 34: self = .memberAdd
        case 35: self = .memberRemove
        case 36: self = .memberPromote
        case 37: self = .moveLeader
        case 38: self = .memberUpdate
        case 39: self = .memberReplace
        case 40: self = .electionLeader
        case 41: self = .electionObserve
        case 42: self = .memberWatch
        case 64: self = .peer
        case 65: self = .peerSecretsKeys
        case 80: self = .tree
        case 81: self = .treeWatch
        case 82: self = .treeStatistics
        case 96: self = .authenticate
        case 97: self = .authEnable
        case 98: self = .authDisable
        case 99: self = .authStatus
        case 100: self = .userAdd
        case 101: self = .userGet
        case 102: self = .userList
        case 103: self = .userDelete
        case 104: self = .userPassword
        case 105: self = .userGrantRole
        case 106: self = .userRevokeRole
        case 107: self = .roleAdd
        case 108: self = .roleGet
        case 109: self = .roleList
        case 110: self = .roleDelete
        case 111: self = .roleGrant
        case 112: self = .roleRevoke
        case 113: self = .quotaSet
        case 114: self = .quotaList
        case 128: self = .alarms
        case 129: self = .digest
        case 130: self = .metrics
        case 131: self = .slowOperations
        case 132: self = .recording
        case 133: self = .backup
        case 134: self = .clusterVersion
        case 135: self = .scrub
        case 136: self = .secretsKeysGet
        case 137: self = .secretsKeysAdd
        case 138: self = .secretsKeysStatus
        case 144: self = .machineStatus
        case 145: self = .machineReach
        case 146: self = .machineCall
        case 147: self = .machineInput
        case 148: self = .machineDiagnostics
        case 149: self = .machineTunnel
        case 156: self = .imageUpload
        case 157: self = .imageFetch
        case 160: self = .updateStatus
        case 161: self = .updateInstall
        case 162: self = .updateReboot
        case 163: self = .updateRollback
        case 164: self = .updateCheck
        case 165: self = .updateHold
        case 166: self = .updateUpload
        case 167: self = .updateFetch
        case 168: self = .updateProbe
        case 176: self = .joinStatus
        case 177: self = .join
        case 178: self = .recoveryStatus
        case 179: self = .recover
        case 180: self = .joinNewCa
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .none: 0
        case .put: 1
        case .range: 2
        case .deleteRange: 3
        case .txn: 4
        case .compact: 5
        case .watch: 6
        case .watchProgress: 7
        case .leaseGrant: 16
        case .leaseRevoke: 17
        case .leaseKeepAlive: 18
        case .leaseTimeToLive: 19
        case .leaseList: 20
        case .leaseKeepAliveMany: 21
        case .sessionOpen: 24
        case .sessionClose: 25
        case .once: 26
        case .lock: 27
        case .unlock: 28
        case .campaign: 29
        case .proclaim: 30
        case .resign: 31
        case .status: 32
        case .memberList: 33
        case .memberAdd: 34
        case .memberRemove: 35
        case .memberPromote: 36
        case .moveLeader: 37
        case .memberUpdate: 38
        case .memberReplace: 39
        case .electionLeader: 40
        case .electionObserve: 41
        case .memberWatch: 42
        case .peer: 64
        case .peerSecretsKeys: 65
        case .tree: 80
        case .treeWatch: 81
        case .treeStatistics: 82
        case .authenticate: 96
        case .authEnable: 97
        case .authDisable: 98
        case .authStatus: 99
        case .userAdd: 100
        case .userGet: 101
        case .userList: 102
        case .userDelete: 103
        case .userPassword: 104
        case .userGrantRole: 105
        case .userRevokeRole: 106
        case .roleAdd: 107
        case .roleGet: 108
        case .roleList: 109
        case .roleDelete: 110
        case .roleGrant: 111
        case .roleRevoke: 112
        case .quotaSet: 113
        case .quotaList: 114
        case .alarms: 128
        case .digest: 129
        case .metrics: 130
        case .slowOperations: 131
        case .recording: 132
        case .backup: 133
        case .clusterVersion: 134
        case .scrub: 135
        case .secretsKeysGet: 136
        case .secretsKeysAdd: 137
        case .secretsKeysStatus: 138
        case .machineStatus: 144
        case .machineReach: 145
        case .machineCall: 146
        case .machineInput: 147
        case .machineDiagnostics: 148
        case .machineTunnel: 149
        case .imageUpload: 156
        case .imageFetch: 157
        case .updateStatus: 160
        case .updateInstall: 161
        case .updateReboot: 162
        case .updateRollback: 163
        case .updateCheck: 164
        case .updateHold: 165
        case .updateUpload: 166
        case .updateFetch: 167
        case .updateProbe: 168
        case .joinStatus: 176
        case .join: 177
        case .recoveryStatus: 178
        case .recover: 179
        case .joinNewCa: 180
        case .unrecognized(let number): number
        }
    }
}

/// Error codes, grouped by how a caller should react.
public enum ErrorCode: RawRepresentable, Hashable, Sendable {
    case none
    /// Framing errors: the connection ends.
    case badMagic
    /// another major version of the framing
    case badVersion
    /// corrupted in transit: reconnect
    case badChecksum
    /// a body over the receiver's maximum_frame
    case frameTooLarge
    /// a violation of "FRAME RULES"
    case badFrame
    /// more STREAM bytes than there was credit for
    case creditOverrun
    /// a required feature bit that the receiver does not support
    case unknownFeature
    /// the receiver belongs to another cluster
    case clusterMismatch
    /// the receiver is another member
    case memberMismatch
    /// Between members, in a GOAWAY: do not reconnect.
    case memberRemoved
    /// the caller no longer has the data that this member had
    case identityLost
    /// another running process claims to be this member
    case identityTaken
    /// Invalid requests: do not retry.
    case unknownMethod
    /// the body does not parse as the frame's message: see "MESSAGES"
    case badMessage
    /// a value is out of range; the message names it
    case invalidArgument
    case keyEmpty
    /// over 4,096 bytes
    case keyTooLong
    /// over 1 MiB
    case valueTooLarge
    case leaseNotFound
    /// the requested id is taken
    case leaseExists
    /// the requested revision is older than compacted_revision
    case compacted
    /// the requested revision does not exist yet
    case futureRevision
    /// ignore_value or ignore_lease on a key that does not exist
    case keyNotFound
    case tooManyOperations
    /// a transaction that writes one key twice
    case duplicateKey
    case memberNotFound
    case memberExists
    /// a membership change that could lose quorum
    case quorumAtRisk
    /// permission denied
    case notPermitted
    /// missing or invalid credentials
    case unauthenticated
    /// the session has expired or was closed; its earlier writes stand
    case sessionNotFound
    /// the client has already acknowledged the response to this sequence
    case sequencePassed
    /// the caller does not hold the lock or the leadership
    case notHeld
    case userNotFound
    case userExists
    case roleNotFound
    case roleExists
    /// the quota of a user or of a prefix
    case quotaExceeded
    /// reserved: tree failures are responses, see tree.proto
    case treeFailed
    /// not available until every member runs a version that supports it
    case versionTooLow
    /// Transient errors: retry, at this or another member.
    case notLeader
    case noLeader
    /// outcome unknown for writes
    case deadlineExceeded
    /// retry after retry_after_ms
    case overloaded
    /// the disk is full: reads, deletes and compaction still work
    case noSpace
    /// this member is stopping: try another
    case shuttingDown
    /// another membership change is in progress
    case membershipBusy
    /// The caller cancelled the call.
    case cancelled
    /// The write may or may not have been executed: the leader changed while it was in flight.
    case outcomeUnknown
    /// An internal server error, described in the message.
    case `internal`
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .none
        case 1: self = .badMagic
        case 2: self = .badVersion
        case 3: self = .badChecksum
        case 4: self = .frameTooLarge
        case 5: self = .badFrame
        case 6: self = .creditOverrun
        case 7: self = .unknownFeature
        case 8: self = .clusterMismatch
        case 9: self = .memberMismatch
        case 10: self = .memberRemoved
        case 11: self = .identityLost
        case 12: self = .identityTaken
        case 16: self = .unknownMethod
        case 17: self = .badMessage
        case 18: self = .invalidArgument
        case 19: self = .keyEmpty
        case 20: self = .keyTooLong
        case 21: self = .valueTooLarge
        case 22: self = .leaseNotFound
        case 23: self = .leaseExists
        case 24: self = .compacted
        case 25: self = .futureRevision
        case 26: self = .keyNotFound
        case 27: self = .tooManyOperations
        case 28: self = .duplicateKey
        case 29: self = .memberNotFound
        case 30: self = .memberExists
        case 31: self = .quorumAtRisk
        case 32: self = .notPermitted
        case 33: self = .unauthenticated
        case 34: self = .sessionNotFound
        case 35: self = .sequencePassed
        case 36: self = .notHeld
        case 37: self = .userNotFound
        case 38: self = .userExists
        case 39: self = .roleNotFound
        case 40: self = .roleExists
        case 41: self = .quotaExceeded
        case 42: self = .treeFailed
        case 43: self = .versionTooLow
        case 48: self = .notLeader
        case 49: self = .noLeader
        case 50: self = .deadlineExceeded
        case 51: self = .overloaded
        case 52: self = .noSpace
        case 53: self = .shuttingDown
        case 54: self = .membershipBusy
        case 64: self = .cancelled
        case 65: self = .outcomeUnknown
        case 66: self = .`internal`
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .none: 0
        case .badMagic: 1
        case .badVersion: 2
        case .badChecksum: 3
        case .frameTooLarge: 4
        case .badFrame: 5
        case .creditOverrun: 6
        case .unknownFeature: 7
        case .clusterMismatch: 8
        case .memberMismatch: 9
        case .memberRemoved: 10
        case .identityLost: 11
        case .identityTaken: 12
        case .unknownMethod: 16
        case .badMessage: 17
        case .invalidArgument: 18
        case .keyEmpty: 19
        case .keyTooLong: 20
        case .valueTooLarge: 21
        case .leaseNotFound: 22
        case .leaseExists: 23
        case .compacted: 24
        case .futureRevision: 25
        case .keyNotFound: 26
        case .tooManyOperations: 27
        case .duplicateKey: 28
        case .memberNotFound: 29
        case .memberExists: 30
        case .quorumAtRisk: 31
        case .notPermitted: 32
        case .unauthenticated: 33
        case .sessionNotFound: 34
        case .sequencePassed: 35
        case .notHeld: 36
        case .userNotFound: 37
        case .userExists: 38
        case .roleNotFound: 39
        case .roleExists: 40
        case .quotaExceeded: 41
        case .treeFailed: 42
        case .versionTooLow: 43
        case .notLeader: 48
        case .noLeader: 49
        case .deadlineExceeded: 50
        case .overloaded: 51
        case .noSpace: 52
        case .shuttingDown: 53
        case .membershipBusy: 54
        case .cancelled: 64
        case .outcomeUnknown: 65
        case .`internal`: 66
        case .unrecognized(let number): number
        }
    }
}

/// The sender's identity and capabilities. Sent once by each side.
package struct Hello: WireMessage {
    /// Features that the peer must support, or else close the connection. Bit 0: the caller is a
    /// member of a cluster at version 2 or later (raft.proto).
    package var requiredFeatures: UInt64
    /// Features that may be used if both sides set the bit.
    package var optionalFeatures: UInt64
    /// The largest body that this side accepts, in bytes. More than 2 MiB means 2 MiB. Less than
    /// 1,024, including 0, ends the connection with ERROR INVALID_ARGUMENT.
    package var maximumFrame: UInt32
    /// The initial window of each call, in bytes of STREAM body. If either window is 0, nothing is
    /// streamed until a CREDIT frame.
    package var streamCredit: UInt32
    /// The initial window of the connection, shared by all calls.
    package var connectionCredit: UInt32
    /// The cluster that this side belongs to or expects; 0 for any. Two different non-zero values
    /// fail with CLUSTER_MISMATCH.
    package var clusterID: UInt64
    /// The sender's member id; 0 for clients.
    package var memberID: UInt64
    /// The member that the caller expects to reach; 0 for any. Another member rejects the
    /// connection with MEMBER_MISMATCH.
    package var targetID: UInt64
    /// Program and version, for logs: "martlet/0.2.0".
    package var software: String
    /// A random id that a member chooses at each start. It distinguishes two running processes with
    /// the same member_id.
    package var incarnation: UInt64

    package init() { self.init(requiredFeatures: 0) }

    package init(
        requiredFeatures: UInt64 = 0,
        optionalFeatures: UInt64 = 0,
        maximumFrame: UInt32 = 0,
        streamCredit: UInt32 = 0,
        connectionCredit: UInt32 = 0,
        clusterID: UInt64 = 0,
        memberID: UInt64 = 0,
        targetID: UInt64 = 0,
        software: String = "",
        incarnation: UInt64 = 0
    ) {
        self.requiredFeatures = requiredFeatures
        self.optionalFeatures = optionalFeatures
        self.maximumFrame = maximumFrame
        self.streamCredit = streamCredit
        self.connectionCredit = connectionCredit
        self.clusterID = clusterID
        self.memberID = memberID
        self.targetID = targetID
        self.software = software
        self.incarnation = incarnation
    }
}

extension Hello {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Hello: @unsafe Packed {
    package static var name: StaticString { "Hello" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Wire__Hello>) {
        unsafe martlet__wire__hello__init(raw)
    }

    package init(unpacking raw: Martlet__Wire__Hello) {
        self.init()
        requiredFeatures = unsafe raw.required_features
        optionalFeatures = unsafe raw.optional_features
        maximumFrame = unsafe raw.maximum_frame
        streamCredit = unsafe raw.stream_credit
        connectionCredit = unsafe raw.connection_credit
        clusterID = unsafe raw.cluster_id
        memberID = unsafe raw.member_id
        targetID = unsafe raw.target_id
        software = unsafe String(unpacking: raw.software)
        incarnation = unsafe raw.incarnation
    }

    package func pack(into raw: inout Martlet__Wire__Hello, _ arena: MessageArena) {
        unsafe raw.required_features = requiredFeatures
        unsafe raw.optional_features = optionalFeatures
        unsafe raw.maximum_frame = maximumFrame
        unsafe raw.stream_credit = streamCredit
        unsafe raw.connection_credit = connectionCredit
        unsafe raw.cluster_id = clusterID
        unsafe raw.member_id = memberID
        unsafe raw.target_id = targetID
        unsafe raw.software = arena.copy(software)
        unsafe raw.incarnation = incarnation
    }
}

/// Allows the peer to send more bytes of STREAM body.
package struct Credit: WireMessage {
    package var bytes: UInt32

    package init() { self.init(bytes: 0) }

    package init(bytes: UInt32 = 0) {
        self.bytes = bytes
    }
}

extension Credit {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Credit: @unsafe Packed {
    package static var name: StaticString { "Credit" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Wire__Credit>) {
        unsafe martlet__wire__credit__init(raw)
    }

    package init(unpacking raw: Martlet__Wire__Credit) {
        self.init()
        bytes = unsafe raw.bytes
    }

    package func pack(into raw: inout Martlet__Wire__Credit, _ arena: MessageArena) {
        unsafe raw.bytes = bytes
    }
}

/// No new calls are accepted on this connection.
package struct Goaway: WireMessage {
    package var code: ErrorCode
    /// Human-readable, one line.
    package var message: String
    /// Calls above this number were not processed.
    package var lastStream: UInt32

    package init() { self.init(code: ErrorCode(rawValue: 0)) }

    package init(
        code: ErrorCode = ErrorCode(rawValue: 0), message: String = "", lastStream: UInt32 = 0
    ) {
        self.code = code
        self.message = message
        self.lastStream = lastStream
    }
}

extension Goaway {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Goaway: @unsafe Packed {
    package static var name: StaticString { "Goaway" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Wire__Goaway>) {
        unsafe martlet__wire__goaway__init(raw)
    }

    package init(unpacking raw: Martlet__Wire__Goaway) {
        self.init()
        code = unsafe ErrorCode(rawValue: Int32(bitPattern: raw.code.rawValue))
        message = unsafe String(unpacking: raw.message)
        lastStream = unsafe raw.last_stream
    }

    package func pack(into raw: inout Martlet__Wire__Goaway, _ arena: MessageArena) {
        unsafe raw.code = .init(rawValue: UInt32(bitPattern: code.rawValue))
        unsafe raw.message = arena.copy(message)
        unsafe raw.last_stream = lastStream
    }
}

/// Why a call or a connection ended.
package struct WireError: WireMessage {
    package var code: ErrorCode
    /// Human-readable, one line: what failed, on what, why, and what to do.
    package var message: String
    /// With NOT_LEADER.
    package var leaderID: UInt64
    package var leaderAddress: String
    /// With OVERLOADED and NO_LEADER.
    package var retryAfterMs: UInt32
    /// With COMPACTED: the oldest available revision. With FUTURE_REVISION: the latest.
    package var revision: Int64
    /// With INVALID_ARGUMENT, if the request is too large: the most bytes that it may have.
    package var sizeLimit: UInt32

    package init() { self.init(code: ErrorCode(rawValue: 0)) }

    package init(
        code: ErrorCode = ErrorCode(rawValue: 0),
        message: String = "",
        leaderID: UInt64 = 0,
        leaderAddress: String = "",
        retryAfterMs: UInt32 = 0,
        revision: Int64 = 0,
        sizeLimit: UInt32 = 0
    ) {
        self.code = code
        self.message = message
        self.leaderID = leaderID
        self.leaderAddress = leaderAddress
        self.retryAfterMs = retryAfterMs
        self.revision = revision
        self.sizeLimit = sizeLimit
    }
}

extension WireError {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension WireError: @unsafe Packed {
    package static var name: StaticString { "Error" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Wire__Error>) {
        unsafe martlet__wire__error__init(raw)
    }

    package init(unpacking raw: Martlet__Wire__Error) {
        self.init()
        code = unsafe ErrorCode(rawValue: Int32(bitPattern: raw.code.rawValue))
        message = unsafe String(unpacking: raw.message)
        leaderID = unsafe raw.leader_id
        leaderAddress = unsafe String(unpacking: raw.leader_address)
        retryAfterMs = unsafe raw.retry_after_ms
        revision = unsafe raw.revision
        sizeLimit = unsafe raw.size_limit
    }

    package func pack(into raw: inout Martlet__Wire__Error, _ arena: MessageArena) {
        unsafe raw.code = .init(rawValue: UInt32(bitPattern: code.rawValue))
        unsafe raw.message = arena.copy(message)
        unsafe raw.leader_id = leaderID
        unsafe raw.leader_address = arena.copy(leaderAddress)
        unsafe raw.retry_after_ms = retryAfterMs
        unsafe raw.revision = revision
        unsafe raw.size_limit = sizeLimit
    }
}
