// Made by proto/generate from proto/omaha.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

public enum OmahaState: RawRepresentable, Hashable, Sendable {
    case idle
    case offered
    case downloading
    case downloaded
    case installed
    case updated
    case failed
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .idle
        case 1: self = .offered
        case 2: self = .downloading
        case 3: self = .downloaded
        case 4: self = .installed
        case 5: self = .updated
        case 6: self = .failed
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .idle: 0
        case .offered: 1
        case .downloading: 2
        case .downloaded: 3
        case .installed: 4
        case .updated: 5
        case .failed: 6
        case .unrecognized(let number): number
        }
    }
}

/// One file of a release.
package struct OmahaPackage: WireMessage {
    package var version: String
    /// The version that a delta applies to; empty for a full payload.
    package var baseVersion: String
    /// The `board` that clients send; empty for any.
    package var board: String
    /// The file's name, and the URL of its directory. Without a URL, the server serves the file.
    package var name: String
    package var url: String
    package var size: UInt64
    /// Hexadecimal.
    package var sha256: String

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        baseVersion: String = "",
        board: String = "",
        name: String = "",
        url: String = "",
        size: UInt64 = 0,
        sha256: String = ""
    ) {
        self.version = version
        self.baseVersion = baseVersion
        self.board = board
        self.name = name
        self.url = url
        self.size = size
        self.sha256 = sha256
    }
}

extension OmahaPackage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OmahaPackage: @unsafe Packed {
    package static var name: StaticString { "OmahaPackage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Omaha__OmahaPackage>) {
        unsafe martlet__omaha__omaha_package__init(raw)
    }

    package init(unpacking raw: Martlet__Omaha__OmahaPackage) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        baseVersion = unsafe String(unpacking: raw.base_version)
        board = unsafe String(unpacking: raw.board)
        name = unsafe String(unpacking: raw.name)
        url = unsafe String(unpacking: raw.url)
        size = unsafe raw.size
        sha256 = unsafe String(unpacking: raw.sha256)
    }

    package func pack(into raw: inout Martlet__Omaha__OmahaPackage, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.base_version = arena.copy(baseVersion)
        unsafe raw.board = arena.copy(board)
        unsafe raw.name = arena.copy(name)
        unsafe raw.url = arena.copy(url)
        unsafe raw.size = size
        unsafe raw.sha256 = arena.copy(sha256)
    }
}

package struct OmahaChannel: WireMessage {
    package var name: String
    package var version: String

    package init() { self.init(name: "") }

    package init(name: String = "", version: String = "") {
        self.name = name
        self.version = version
    }
}

extension OmahaChannel {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OmahaChannel: @unsafe Packed {
    package static var name: StaticString { "OmahaChannel" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Omaha__OmahaChannel>) {
        unsafe martlet__omaha__omaha_channel__init(raw)
    }

    package init(unpacking raw: Martlet__Omaha__OmahaChannel) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        version = unsafe String(unpacking: raw.version)
    }

    package func pack(into raw: inout Martlet__Omaha__OmahaChannel, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.version = arena.copy(version)
    }
}

package struct OmahaStage: WireMessage {
    /// The share of the group that is offered the release.
    package var percent: UInt32
    /// The shortest time before the next stage.
    package var soakSeconds: UInt32

    package init() { self.init(percent: 0) }

    package init(percent: UInt32 = 0, soakSeconds: UInt32 = 0) {
        self.percent = percent
        self.soakSeconds = soakSeconds
    }
}

extension OmahaStage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OmahaStage: @unsafe Packed {
    package static var name: StaticString { "OmahaStage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Omaha__OmahaStage>) {
        unsafe martlet__omaha__omaha_stage__init(raw)
    }

    package init(unpacking raw: Martlet__Omaha__OmahaStage) {
        self.init()
        percent = unsafe raw.percent
        soakSeconds = unsafe raw.soak_seconds
    }

    package func pack(into raw: inout Martlet__Omaha__OmahaStage, _ arena: MessageArena) {
        unsafe raw.percent = percent
        unsafe raw.soak_seconds = soakSeconds
    }
}

package struct OmahaGroup: WireMessage {
    /// The `track` that clients send.
    package var name: String
    package var channel: String
    /// A version that is offered instead of the channel's; empty for none.
    package var pin: String
    package var paused: Bool
    /// The stages before the last, which is always 100 %.
    package var stages: [OmahaStage]
    /// The group halts when more than this share of the machines that were offered a release fail.
    package var maxFailurePercent: UInt32
    /// Incremented to end a halt.
    package var resumes: UInt64
    /// How long a machine may be silent after it has installed a release; 0 for the default.
    package var timeoutSeconds: UInt32

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        channel: String = "",
        pin: String = "",
        paused: Bool = false,
        stages: [OmahaStage] = [],
        maxFailurePercent: UInt32 = 0,
        resumes: UInt64 = 0,
        timeoutSeconds: UInt32 = 0
    ) {
        self.name = name
        self.channel = channel
        self.pin = pin
        self.paused = paused
        self.stages = stages
        self.maxFailurePercent = maxFailurePercent
        self.resumes = resumes
        self.timeoutSeconds = timeoutSeconds
    }
}

extension OmahaGroup {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OmahaGroup: @unsafe Packed {
    package static var name: StaticString { "OmahaGroup" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Omaha__OmahaGroup>) {
        unsafe martlet__omaha__omaha_group__init(raw)
    }

    package init(unpacking raw: Martlet__Omaha__OmahaGroup) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        channel = unsafe String(unpacking: raw.channel)
        pin = unsafe String(unpacking: raw.pin)
        paused = unsafe raw.paused != 0
        stages = unsafe Array(unpacking: raw.stages, raw.n_stages)
        maxFailurePercent = unsafe raw.max_failure_percent
        resumes = unsafe raw.resumes
        timeoutSeconds = unsafe raw.timeout_seconds
    }

    package func pack(into raw: inout Martlet__Omaha__OmahaGroup, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.channel = arena.copy(channel)
        unsafe raw.pin = arena.copy(pin)
        unsafe raw.paused = paused ? 1 : 0
        unsafe raw.n_stages = stages.count
        unsafe raw.stages = arena.copy(stages)
        unsafe raw.max_failure_percent = maxFailurePercent
        unsafe raw.resumes = resumes
        unsafe raw.timeout_seconds = timeoutSeconds
    }
}

package struct OmahaApplication: WireMessage {
    package var id: String
    package var name: String
    package var packages: [OmahaPackage]
    package var channels: [OmahaChannel]
    package var groups: [OmahaGroup]
    /// Further files of a version, which are offered after its payload.
    package var extraFiles: [OmahaPackage]

    package init() { self.init(id: "") }

    package init(
        id: String = "",
        name: String = "",
        packages: [OmahaPackage] = [],
        channels: [OmahaChannel] = [],
        groups: [OmahaGroup] = [],
        extraFiles: [OmahaPackage] = []
    ) {
        self.id = id
        self.name = name
        self.packages = packages
        self.channels = channels
        self.groups = groups
        self.extraFiles = extraFiles
    }
}

extension OmahaApplication {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OmahaApplication: @unsafe Packed {
    package static var name: StaticString { "OmahaApplication" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Omaha__OmahaApplication>) {
        unsafe martlet__omaha__omaha_application__init(raw)
    }

    package init(unpacking raw: Martlet__Omaha__OmahaApplication) {
        self.init()
        id = unsafe String(unpacking: raw.id)
        name = unsafe String(unpacking: raw.name)
        packages = unsafe Array(unpacking: raw.packages, raw.n_packages)
        channels = unsafe Array(unpacking: raw.channels, raw.n_channels)
        groups = unsafe Array(unpacking: raw.groups, raw.n_groups)
        extraFiles = unsafe Array(unpacking: raw.extra_files, raw.n_extra_files)
    }

    package func pack(into raw: inout Martlet__Omaha__OmahaApplication, _ arena: MessageArena) {
        unsafe raw.id = arena.copy(id)
        unsafe raw.name = arena.copy(name)
        unsafe raw.n_packages = packages.count
        unsafe raw.packages = arena.copy(packages)
        unsafe raw.n_channels = channels.count
        unsafe raw.channels = arena.copy(channels)
        unsafe raw.n_groups = groups.count
        unsafe raw.groups = arena.copy(groups)
        unsafe raw.n_extra_files = extraFiles.count
        unsafe raw.extra_files = arena.copy(extraFiles)
    }
}

/// How far a group's rollout of one version has come.
package struct OmahaStageRecord: WireMessage {
    package var version: String
    /// An index into the group's stages.
    package var stage: UInt32
    /// When the stage began, in seconds since 1970, and how many machines had updated by then.
    package var since: UInt64
    package var updated: UInt32
    /// Why the rollout has halted; empty if it has not.
    package var halt: String
    /// The group's `resumes` that was last applied, and the number of failures at that time.
    package var resumes: UInt64
    package var acceptedFailures: UInt32

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        stage: UInt32 = 0,
        since: UInt64 = 0,
        updated: UInt32 = 0,
        halt: String = "",
        resumes: UInt64 = 0,
        acceptedFailures: UInt32 = 0
    ) {
        self.version = version
        self.stage = stage
        self.since = since
        self.updated = updated
        self.halt = halt
        self.resumes = resumes
        self.acceptedFailures = acceptedFailures
    }
}

extension OmahaStageRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OmahaStageRecord: @unsafe Packed {
    package static var name: StaticString { "OmahaStageRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Omaha__OmahaStageRecord>) {
        unsafe martlet__omaha__omaha_stage_record__init(raw)
    }

    package init(unpacking raw: Martlet__Omaha__OmahaStageRecord) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        stage = unsafe raw.stage
        since = unsafe raw.since
        updated = unsafe raw.updated
        halt = unsafe String(unpacking: raw.halt)
        resumes = unsafe raw.resumes
        acceptedFailures = unsafe raw.accepted_failures
    }

    package func pack(into raw: inout Martlet__Omaha__OmahaStageRecord, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.stage = stage
        unsafe raw.since = since
        unsafe raw.updated = updated
        unsafe raw.halt = arena.copy(halt)
        unsafe raw.resumes = resumes
        unsafe raw.accepted_failures = acceptedFailures
    }
}

/// One client. All its text comes from that client.
package struct OmahaInstance: WireMessage {
    package var alias: String
    package var group: String
    package var version: String
    /// The version that it was last offered, and what became of it.
    package var target: String
    package var state: OmahaState
    package var errorCode: Int64
    /// Seconds since 1970; updated at most once an hour.
    package var seen: UInt64
    /// Whether it booted `target` and fell back, and the group's `resumes` at that time.
    package var fellBack: Bool
    package var resumes: UInt64
    /// Whether it counts as failed only because it has not been heard since it installed `target`.
    package var silent: Bool

    package init() { self.init(alias: "") }

    package init(
        alias: String = "",
        group: String = "",
        version: String = "",
        target: String = "",
        state: OmahaState = OmahaState(rawValue: 0),
        errorCode: Int64 = 0,
        seen: UInt64 = 0,
        fellBack: Bool = false,
        resumes: UInt64 = 0,
        silent: Bool = false
    ) {
        self.alias = alias
        self.group = group
        self.version = version
        self.target = target
        self.state = state
        self.errorCode = errorCode
        self.seen = seen
        self.fellBack = fellBack
        self.resumes = resumes
        self.silent = silent
    }
}

extension OmahaInstance {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension OmahaInstance: @unsafe Packed {
    package static var name: StaticString { "OmahaInstance" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Omaha__OmahaInstance>) {
        unsafe martlet__omaha__omaha_instance__init(raw)
    }

    package init(unpacking raw: Martlet__Omaha__OmahaInstance) {
        self.init()
        alias = unsafe String(unpacking: raw.alias)
        group = unsafe String(unpacking: raw.group)
        version = unsafe String(unpacking: raw.version)
        target = unsafe String(unpacking: raw.target)
        state = unsafe OmahaState(rawValue: Int32(bitPattern: raw.state.rawValue))
        errorCode = unsafe raw.error_code
        seen = unsafe raw.seen
        fellBack = unsafe raw.fell_back != 0
        resumes = unsafe raw.resumes
        silent = unsafe raw.silent != 0
    }

    package func pack(into raw: inout Martlet__Omaha__OmahaInstance, _ arena: MessageArena) {
        unsafe raw.alias = arena.copy(alias)
        unsafe raw.group = arena.copy(group)
        unsafe raw.version = arena.copy(version)
        unsafe raw.target = arena.copy(target)
        unsafe raw.state = .init(rawValue: UInt32(bitPattern: state.rawValue))
        unsafe raw.error_code = errorCode
        unsafe raw.seen = seen
        unsafe raw.fell_back = fellBack ? 1 : 0
        unsafe raw.resumes = resumes
        unsafe raw.silent = silent ? 1 : 0
    }
}
