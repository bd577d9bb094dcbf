// Made by proto/generate from proto/update.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

public enum SlotState: RawRepresentable, Hashable, Sendable {
    /// no boot entry
    case slotEmpty
    /// bootable, not yet confirmed by a healthy boot
    case slotTrial
    /// confirmed
    case slotGood
    /// no tries left
    case slotBad
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .slotEmpty
        case 1: self = .slotTrial
        case 2: self = .slotGood
        case 3: self = .slotBad
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .slotEmpty: 0
        case .slotTrial: 1
        case .slotGood: 2
        case .slotBad: 3
        case .unrecognized(let number): number
        }
    }
}

public enum ReleasePhase: RawRepresentable, Hashable, Sendable {
    case running
    case paused
    /// Something failed that an operator must repair, before resuming or aborting.
    case halted
    /// Every machine runs the version or, with `rolling_back`, its previous one.
    case finished
    case aborted
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .running
        case 1: self = .paused
        case 2: self = .halted
        case 3: self = .finished
        case 4: self = .aborted
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .running: 0
        case .paused: 1
        case .halted: 2
        case .finished: 3
        case .aborted: 4
        case .unrecognized(let number): number
        }
    }
}

/// A machine is in the present wave from ROLLOUT_STAGE_CHANGING to ROLLOUT_STAGE_VERIFYING.
public enum RolloutStage: RawRepresentable, Hashable, Sendable {
    /// It is as it was before the rollout. It may download the release.
    case pending
    /// Its turn is near, and it installs the release.
    case preparing
    /// It takes the reboot lock. For a release it is then drained, and reboots.
    case changing
    /// It tries the cloud-config.
    case trying
    /// It has been told to keep the cloud-config.
    case confirmed
    /// It has reverted the cloud-config, and its peers must reach it again.
    case reverted
    /// They did not, and it has been told to reboot.
    case rebooting
    /// It has changed, and the applications are being watched.
    case verifying
    case done
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .pending
        case 1: self = .preparing
        case 2: self = .changing
        case 3: self = .trying
        case 4: self = .confirmed
        case 5: self = .reverted
        case 6: self = .rebooting
        case 7: self = .verifying
        case 8: self = .done
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .pending: 0
        case .preparing: 1
        case .changing: 2
        case .trying: 3
        case .confirmed: 4
        case .reverted: 5
        case .rebooting: 6
        case .verifying: 7
        case .done: 8
        case .unrecognized(let number): number
        }
    }
}

public enum UpdateOrigin: RawRepresentable, Hashable, Sendable {
    case manual
    case source
    case rollout
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .manual
        case 1: self = .source
        case 2: self = .rollout
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .manual: 0
        case .source: 1
        case .rollout: 2
        case .unrecognized(let number): number
        }
    }
}

package struct SlotStatus: WireMessage {
    /// "a" or "b".
    package var name: String
    /// The release in the slot; empty if the slot is empty.
    package var version: String
    package var state: SlotState
    /// For SLOT_TRIAL: how many more times the boot loader will try it.
    package var triesLeft: UInt32
    /// The machine is running from this slot.
    package var running: Bool
    /// The boot loader will choose this slot at the next boot.
    package var next: Bool

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        version: String = "",
        state: SlotState = SlotState(rawValue: 0),
        triesLeft: UInt32 = 0,
        running: Bool = false,
        next: Bool = false
    ) {
        self.name = name
        self.version = version
        self.state = state
        self.triesLeft = triesLeft
        self.running = running
        self.next = next
    }
}

extension SlotStatus {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension SlotStatus: @unsafe Packed {
    package static var name: StaticString { "SlotStatus" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__SlotStatus>) {
        unsafe martlet__update__slot_status__init(raw)
    }

    package init(unpacking raw: Martlet__Update__SlotStatus) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        version = unsafe String(unpacking: raw.version)
        state = unsafe SlotState(rawValue: Int32(bitPattern: raw.state.rawValue))
        triesLeft = unsafe raw.tries_left
        running = unsafe raw.running != 0
        next = unsafe raw.next != 0
    }

    package func pack(into raw: inout Martlet__Update__SlotStatus, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.version = arena.copy(version)
        unsafe raw.state = .init(rawValue: UInt32(bitPattern: state.rawValue))
        unsafe raw.tries_left = triesLeft
        unsafe raw.running = running ? 1 : 0
        unsafe raw.next = next ? 1 : 0
    }
}

package struct UpdateStatusRequest: WireMessage {

    package init() {}
}

extension UpdateStatusRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateStatusRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateStatusRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateStatusRequest>) {
        unsafe martlet__update__update_status_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateStatusRequest) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Update__UpdateStatusRequest, _ arena: MessageArena) {
    }
}

/// Also the response to every request that changes the slots.
package struct UpdateStatusResponse: WireMessage {
    package var machine: String
    /// The kernel's boot id; it changes with every boot.
    package var boot: String
    /// Empty on a machine that was not booted from the image.
    package var slots: [SlotStatus]
    /// What the daemon is doing: "idle", "verifying-boot", "installing" or "rebooting".
    package var activity: String
    /// Details of the activity; human-readable.
    package var detail: String
    /// The last release whose trial boot failed, and why; empty if there is none.
    package var failedVersion: String
    package var failure: String
    /// The rest is set only in the response to UPDATE_STATUS and UPDATE_CHECK.
    /// The last log lines of the failed boot.
    package var failureLog: [String]
    package var record: UpdateRecord?
    /// Oldest first.
    package var history: [UpdateEvent]
    /// The configured source, and the result of its last check; human-readable.
    package var source: String
    package var lastCheck: String
    /// Why the coordinated reboot that an operator last asked for was called off; human-readable.
    package var rebootCalledOff: String
    /// The state of the cluster's patches, a line each; human-readable. Empty without the store.
    package var patches: [String]

    package init() { self.init(machine: "") }

    package init(
        machine: String = "",
        boot: String = "",
        slots: [SlotStatus] = [],
        activity: String = "",
        detail: String = "",
        failedVersion: String = "",
        failure: String = "",
        failureLog: [String] = [],
        record: UpdateRecord? = nil,
        history: [UpdateEvent] = [],
        source: String = "",
        lastCheck: String = "",
        rebootCalledOff: String = "",
        patches: [String] = []
    ) {
        self.machine = machine
        self.boot = boot
        self.slots = slots
        self.activity = activity
        self.detail = detail
        self.failedVersion = failedVersion
        self.failure = failure
        self.failureLog = failureLog
        self.record = record
        self.history = history
        self.source = source
        self.lastCheck = lastCheck
        self.rebootCalledOff = rebootCalledOff
        self.patches = patches
    }
}

extension UpdateStatusResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateStatusResponse: @unsafe Packed {
    package static var name: StaticString { "UpdateStatusResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateStatusResponse>) {
        unsafe martlet__update__update_status_response__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateStatusResponse) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        boot = unsafe String(unpacking: raw.boot)
        slots = unsafe Array(unpacking: raw.slots, raw.n_slots)
        activity = unsafe String(unpacking: raw.activity)
        detail = unsafe String(unpacking: raw.detail)
        failedVersion = unsafe String(unpacking: raw.failed_version)
        failure = unsafe String(unpacking: raw.failure)
        failureLog = unsafe Array(unpacking: raw.failure_log, raw.n_failure_log)
        record = unsafe UpdateRecord?(unpacking: raw.record)
        history = unsafe Array(unpacking: raw.history, raw.n_history)
        source = unsafe String(unpacking: raw.source)
        lastCheck = unsafe String(unpacking: raw.last_check)
        rebootCalledOff = unsafe String(unpacking: raw.reboot_called_off)
        patches = unsafe Array(unpacking: raw.patches, raw.n_patches)
    }

    package func pack(
        into raw: inout Martlet__Update__UpdateStatusResponse, _ arena: MessageArena
    ) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.boot = arena.copy(boot)
        unsafe raw.n_slots = slots.count
        unsafe raw.slots = arena.copy(slots)
        unsafe raw.activity = arena.copy(activity)
        unsafe raw.detail = arena.copy(detail)
        unsafe raw.failed_version = arena.copy(failedVersion)
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.n_failure_log = failureLog.count
        unsafe raw.failure_log = arena.copy(failureLog)
        unsafe raw.record = arena.copy(record)
        unsafe raw.n_history = history.count
        unsafe raw.history = arena.copy(history)
        unsafe raw.source = arena.copy(source)
        unsafe raw.last_check = arena.copy(lastCheck)
        unsafe raw.reboot_called_off = arena.copy(rebootCalledOff)
        unsafe raw.n_patches = patches.count
        unsafe raw.patches = arena.copy(patches)
    }
}

/// One part of a release bundle. The parts are sent in order on one connection, from offset 0. The
/// response to the last part is sent when the slot is bootable. If the connection closes earlier,
/// the
/// installation is abandoned. UPDATE_UPLOAD takes the same parts, and only keeps the file for a
/// rollout.
package struct UpdateInstallRequest: WireMessage {
    package var offset: UInt64
    package var bytes: [UInt8]
    /// The size of the whole bundle.
    package var size: UInt64
    /// Accept a version below the machine's floor.
    package var allowDowngrade: Bool

    package init() { self.init(offset: 0) }

    package init(
        offset: UInt64 = 0, bytes: [UInt8] = [], size: UInt64 = 0, allowDowngrade: Bool = false
    ) {
        self.offset = offset
        self.bytes = bytes
        self.size = size
        self.allowDowngrade = allowDowngrade
    }
}

extension UpdateInstallRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateInstallRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateInstallRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateInstallRequest>) {
        unsafe martlet__update__update_install_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateInstallRequest) {
        self.init()
        offset = unsafe raw.offset
        bytes = unsafe [UInt8](unpacking: raw.bytes)
        size = unsafe raw.size
        allowDowngrade = unsafe raw.allow_downgrade != 0
    }

    package func pack(
        into raw: inout Martlet__Update__UpdateInstallRequest, _ arena: MessageArena
    ) {
        unsafe raw.offset = offset
        unsafe raw.bytes = arena.copy(bytes)
        unsafe raw.size = size
        unsafe raw.allow_downgrade = allowDowngrade ? 1 : 0
    }
}

package struct UpdateRebootRequest: WireMessage {
    /// Take the reboot lock first. The response does not wait for it.
    package var coordinated: Bool

    package init() { self.init(coordinated: false) }

    package init(coordinated: Bool = false) {
        self.coordinated = coordinated
    }
}

extension UpdateRebootRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateRebootRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateRebootRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateRebootRequest>) {
        unsafe martlet__update__update_reboot_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateRebootRequest) {
        self.init()
        coordinated = unsafe raw.coordinated != 0
    }

    package func pack(into raw: inout Martlet__Update__UpdateRebootRequest, _ arena: MessageArena) {
        unsafe raw.coordinated = coordinated ? 1 : 0
    }
}

/// Makes the other slot the one that boots next.
package struct UpdateRollbackRequest: WireMessage {

    package init() {}
}

extension UpdateRollbackRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateRollbackRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateRollbackRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateRollbackRequest>) {
        unsafe martlet__update__update_rollback_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateRollbackRequest) {
        self.init()
    }

    package func pack(
        into raw: inout Martlet__Update__UpdateRollbackRequest, _ arena: MessageArena
    ) {
    }
}

/// Asks the configured source now. The response waits for its answer, but not for a download.
package struct UpdateCheckRequest: WireMessage {

    package init() {}
}

extension UpdateCheckRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateCheckRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateCheckRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateCheckRequest>) {
        unsafe martlet__update__update_check_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateCheckRequest) {
        self.init()
    }

    package func pack(into raw: inout Martlet__Update__UpdateCheckRequest, _ arena: MessageArena) {
    }
}

/// Keeps automatic updates and rollouts off the machine.
package struct UpdateHoldRequest: WireMessage {
    /// Empty to release the hold.
    package var reason: String

    package init() { self.init(reason: "") }

    package init(reason: String = "") {
        self.reason = reason
    }
}

extension UpdateHoldRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateHoldRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateHoldRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateHoldRequest>) {
        unsafe martlet__update__update_hold_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateHoldRequest) {
        self.init()
        reason = unsafe String(unpacking: raw.reason)
    }

    package func pack(into raw: inout Martlet__Update__UpdateHoldRequest, _ arena: MessageArena) {
        unsafe raw.reason = arena.copy(reason)
    }
}

/// Reads up to 1 MiB of a cached bundle. No bytes mean the end of the file.
package struct UpdateFetchRequest: WireMessage {
    /// Of a CachedBundle.
    package var version: String
    package var baseVersion: String
    package var offset: UInt64

    package init() { self.init(version: "") }

    package init(version: String = "", baseVersion: String = "", offset: UInt64 = 0) {
        self.version = version
        self.baseVersion = baseVersion
        self.offset = offset
    }
}

extension UpdateFetchRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateFetchRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateFetchRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateFetchRequest>) {
        unsafe martlet__update__update_fetch_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateFetchRequest) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        baseVersion = unsafe String(unpacking: raw.base_version)
        offset = unsafe raw.offset
    }

    package func pack(into raw: inout Martlet__Update__UpdateFetchRequest, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.base_version = arena.copy(baseVersion)
        unsafe raw.offset = offset
    }
}

package struct UpdateFetchResponse: WireMessage {
    package var bytes: [UInt8]

    package init() { self.init(bytes: []) }

    package init(bytes: [UInt8] = []) {
        self.bytes = bytes
    }
}

extension UpdateFetchResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateFetchResponse: @unsafe Packed {
    package static var name: StaticString { "UpdateFetchResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateFetchResponse>) {
        unsafe martlet__update__update_fetch_response__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateFetchResponse) {
        self.init()
        bytes = unsafe [UInt8](unpacking: raw.bytes)
    }

    package func pack(into raw: inout Martlet__Update__UpdateFetchResponse, _ arena: MessageArena) {
        unsafe raw.bytes = arena.copy(bytes)
    }
}

/// Asks this machine whether it can reach another machine and the services that it registers.
package struct UpdateProbeRequest: WireMessage {
    package var machine: String

    package init() { self.init(machine: "") }

    package init(machine: String = "") {
        self.machine = machine
    }
}

extension UpdateProbeRequest {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateProbeRequest: @unsafe Packed {
    package static var name: StaticString { "UpdateProbeRequest" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateProbeRequest>) {
        unsafe martlet__update__update_probe_request__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateProbeRequest) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
    }

    package func pack(into raw: inout Martlet__Update__UpdateProbeRequest, _ arena: MessageArena) {
        unsafe raw.machine = arena.copy(machine)
    }
}

package struct ProbedService: WireMessage {
    package var service: String
    /// Empty for the machine's martlet-update itself.
    package var unit: String
    /// Empty if the instance passes its checks and accepts a connection.
    package var failure: String
    /// In the journal: the scheduler had assigned the unit, so it may move away.
    package var scheduled: Bool

    package init() { self.init(service: "") }

    package init(
        service: String = "", unit: String = "", failure: String = "", scheduled: Bool = false
    ) {
        self.service = service
        self.unit = unit
        self.failure = failure
        self.scheduled = scheduled
    }
}

extension ProbedService {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ProbedService: @unsafe Packed {
    package static var name: StaticString { "ProbedService" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ProbedService>) {
        unsafe martlet__update__probed_service__init(raw)
    }

    package init(unpacking raw: Martlet__Update__ProbedService) {
        self.init()
        service = unsafe String(unpacking: raw.service)
        unit = unsafe String(unpacking: raw.unit)
        failure = unsafe String(unpacking: raw.failure)
        scheduled = unsafe raw.scheduled != 0
    }

    package func pack(into raw: inout Martlet__Update__ProbedService, _ arena: MessageArena) {
        unsafe raw.service = arena.copy(service)
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.scheduled = scheduled ? 1 : 0
    }
}

package struct UpdateProbeResponse: WireMessage {
    package var services: [ProbedService]

    package init() { self.init(services: []) }

    package init(services: [ProbedService] = []) {
        self.services = services
    }
}

extension UpdateProbeResponse {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateProbeResponse: @unsafe Packed {
    package static var name: StaticString { "UpdateProbeResponse" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateProbeResponse>) {
        unsafe martlet__update__update_probe_response__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateProbeResponse) {
        self.init()
        services = unsafe Array(unpacking: raw.services, raw.n_services)
    }

    package func pack(into raw: inout Martlet__Update__UpdateProbeResponse, _ arena: MessageArena) {
        unsafe raw.n_services = services.count
        unsafe raw.services = arena.copy(services)
    }
}

/// The store's cluster versions (raft.proto) at which a release can run.
package struct ClusterVersionRange: WireMessage {
    package var lowest: UInt32
    package var highest: UInt32

    package init() { self.init(lowest: 0) }

    package init(lowest: UInt32 = 0, highest: UInt32 = 0) {
        self.lowest = lowest
        self.highest = highest
    }
}

extension ClusterVersionRange {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ClusterVersionRange: @unsafe Packed {
    package static var name: StaticString { "ClusterVersionRange" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ClusterVersionRange>) {
        unsafe martlet__update__cluster_version_range__init(raw)
    }

    package init(unpacking raw: Martlet__Update__ClusterVersionRange) {
        self.init()
        lowest = unsafe raw.lowest
        highest = unsafe raw.highest
    }

    package func pack(into raw: inout Martlet__Update__ClusterVersionRange, _ arena: MessageArena) {
        unsafe raw.lowest = lowest
        unsafe raw.highest = highest
    }
}

/// What a machine knows of a release that it has run or installed.
package struct KnownRelease: WireMessage {
    package var version: String
    package var clusterVersions: ClusterVersionRange?

    package init() { self.init(version: "") }

    package init(version: String = "", clusterVersions: ClusterVersionRange? = nil) {
        self.version = version
        self.clusterVersions = clusterVersions
    }
}

extension KnownRelease {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension KnownRelease: @unsafe Packed {
    package static var name: StaticString { "KnownRelease" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__KnownRelease>) {
        unsafe martlet__update__known_release__init(raw)
    }

    package init(unpacking raw: Martlet__Update__KnownRelease) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        clusterVersions = unsafe ClusterVersionRange?(unpacking: raw.cluster_versions)
    }

    package func pack(into raw: inout Martlet__Update__KnownRelease, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.cluster_versions = arena.copy(clusterVersions)
    }
}

/// A complete and verified bundle that a machine offers to the others.
package struct CachedBundle: WireMessage {
    package var version: String
    /// The version that a delta applies to; empty for a full bundle.
    package var baseVersion: String
    /// Identifies the release's root and kernel image. A delta has that of its full bundle.
    package var content: String
    package var size: UInt64
    /// Absent if its manifest does not say.
    package var clusterVersions: ClusterVersionRange?
    /// The fingerprints of the keys that have signed it. Older daemons leave them out.
    package var signers: [String]

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        baseVersion: String = "",
        content: String = "",
        size: UInt64 = 0,
        clusterVersions: ClusterVersionRange? = nil,
        signers: [String] = []
    ) {
        self.version = version
        self.baseVersion = baseVersion
        self.content = content
        self.size = size
        self.clusterVersions = clusterVersions
        self.signers = signers
    }
}

extension CachedBundle {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension CachedBundle: @unsafe Packed {
    package static var name: StaticString { "CachedBundle" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__CachedBundle>) {
        unsafe martlet__update__cached_bundle__init(raw)
    }

    package init(unpacking raw: Martlet__Update__CachedBundle) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        baseVersion = unsafe String(unpacking: raw.base_version)
        content = unsafe String(unpacking: raw.content)
        size = unsafe raw.size
        clusterVersions = unsafe ClusterVersionRange?(unpacking: raw.cluster_versions)
        signers = unsafe Array(unpacking: raw.signers, raw.n_signers)
    }

    package func pack(into raw: inout Martlet__Update__CachedBundle, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.base_version = arena.copy(baseVersion)
        unsafe raw.content = arena.copy(content)
        unsafe raw.size = size
        unsafe raw.cluster_versions = arena.copy(clusterVersions)
        unsafe raw.n_signers = signers.count
        unsafe raw.signers = arena.copy(signers)
    }
}

/// Why a machine did not reach the version that it was told to.
package struct UpdateFailure: WireMessage {
    package var version: String
    /// Of the ReleaseRollout; 0 outside a rollout.
    package var attempt: UInt64
    /// The release was booted, and the machine fell back.
    package var booted: Bool
    package var reason: String
    /// After the fallback the previous version failed the same check, so the release is not to
    /// blame.
    package var machineFault: Bool

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        attempt: UInt64 = 0,
        booted: Bool = false,
        reason: String = "",
        machineFault: Bool = false
    ) {
        self.version = version
        self.attempt = attempt
        self.booted = booted
        self.reason = reason
        self.machineFault = machineFault
    }
}

extension UpdateFailure {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateFailure: @unsafe Packed {
    package static var name: StaticString { "UpdateFailure" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateFailure>) {
        unsafe martlet__update__update_failure__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateFailure) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        attempt = unsafe raw.attempt
        booted = unsafe raw.booted != 0
        reason = unsafe String(unpacking: raw.reason)
        machineFault = unsafe raw.machine_fault != 0
    }

    package func pack(into raw: inout Martlet__Update__UpdateFailure, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.attempt = attempt
        unsafe raw.booted = booted ? 1 : 0
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.machine_fault = machineFault ? 1 : 0
    }
}

/// A release that a machine has downloaded from its source, and takes in an automatic rollout.
package struct UpdateOffer: WireMessage {
    package var version: String
    /// As in CachedBundle.
    package var content: String

    package init() { self.init(version: "") }

    package init(version: String = "", content: String = "") {
        self.version = version
        self.content = content
    }
}

extension UpdateOffer {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateOffer: @unsafe Packed {
    package static var name: StaticString { "UpdateOffer" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateOffer>) {
        unsafe martlet__update__update_offer__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateOffer) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        content = unsafe String(unpacking: raw.content)
    }

    package func pack(into raw: inout Martlet__Update__UpdateOffer, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.content = arena.copy(content)
    }
}

package struct UpdateRecord: WireMessage {
    /// The running version, and whether its boot is confirmed.
    package var version: String
    package var confirmed: Bool
    /// The version that the other slot boots next; empty if the running slot is next.
    package var staged: String
    /// Lower versions are downgrades.
    package var floor: String
    /// Where this daemon listens, such as "10.0.0.1:2387".
    package var address: String
    package var bundles: [CachedBundle]
    /// What the machine does or waits for; human-readable.
    package var progress: String
    /// The reason of a hold; empty if there is none.
    package var hold: String
    package var failure: UpdateFailure?
    /// Expired metadata or a wrong clock; human-readable.
    package var alarms: [String]
    /// The fingerprints of the trusted release keys.
    package var keys: [String]
    /// The maintenance windows, as configured.
    package var windows: [String]
    /// The daemon acts on the `stage` of a RolloutMachine. Older ones act only on `current`.
    package var followsStages: Bool
    /// It has maintenance windows, and none is open. Set only with an `offer`, or while a rollout
    /// honours them.
    package var outsideWindow: Bool
    /// The attempt of a rollout that is rolling back, once the machine has nothing of it left to
    /// boot.
    package var withdrawn: UInt64
    package var releases: [KnownRelease]
    /// It has a source or takes patches, and has the strategy "cluster". Older daemons reboot
    /// without a
    /// rollout instead.
    package var followsSource: Bool
    package var offer: UpdateOffer?
    /// Its own `drain-timeout`, as in RebootRecord.
    package var drainSeconds: UInt32
    /// When it first booted `version`, in seconds since 1970; 0 if that is unknown, or if the other
    /// slot
    /// has no release to go back to.
    package var updated: UInt64
    /// It takes the cluster's own releases (patch.proto) while patches are on: it has no source,
    /// and
    /// the strategy "cluster".
    package var takesPatches: Bool
    /// It is a member, and can run the job that builds them.
    package var buildsPatches: Bool
    /// It has a source or a server, with any strategy.
    package var hasSource: Bool
    /// The time of its release's files, and the date of the newest Debian package in it, in seconds
    /// since 1970; 0 if unknown.
    package var built: UInt64
    package var newestPackage: UInt64
    /// Its release has Debian's kernel for real hardware, and not the one for virtual machines.
    package var genericKernel: Bool
    /// Its disk has come with the builder of its release.
    package var hasBuilder: Bool

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        confirmed: Bool = false,
        staged: String = "",
        floor: String = "",
        address: String = "",
        bundles: [CachedBundle] = [],
        progress: String = "",
        hold: String = "",
        failure: UpdateFailure? = nil,
        alarms: [String] = [],
        keys: [String] = [],
        windows: [String] = [],
        followsStages: Bool = false,
        outsideWindow: Bool = false,
        withdrawn: UInt64 = 0,
        releases: [KnownRelease] = [],
        followsSource: Bool = false,
        offer: UpdateOffer? = nil,
        drainSeconds: UInt32 = 0,
        updated: UInt64 = 0,
        takesPatches: Bool = false,
        buildsPatches: Bool = false,
        hasSource: Bool = false,
        built: UInt64 = 0,
        newestPackage: UInt64 = 0,
        genericKernel: Bool = false,
        hasBuilder: Bool = false
    ) {
        self.version = version
        self.confirmed = confirmed
        self.staged = staged
        self.floor = floor
        self.address = address
        self.bundles = bundles
        self.progress = progress
        self.hold = hold
        self.failure = failure
        self.alarms = alarms
        self.keys = keys
        self.windows = windows
        self.followsStages = followsStages
        self.outsideWindow = outsideWindow
        self.withdrawn = withdrawn
        self.releases = releases
        self.followsSource = followsSource
        self.offer = offer
        self.drainSeconds = drainSeconds
        self.updated = updated
        self.takesPatches = takesPatches
        self.buildsPatches = buildsPatches
        self.hasSource = hasSource
        self.built = built
        self.newestPackage = newestPackage
        self.genericKernel = genericKernel
        self.hasBuilder = hasBuilder
    }
}

extension UpdateRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateRecord: @unsafe Packed {
    package static var name: StaticString { "UpdateRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateRecord>) {
        unsafe martlet__update__update_record__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateRecord) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        confirmed = unsafe raw.confirmed != 0
        staged = unsafe String(unpacking: raw.staged)
        floor = unsafe String(unpacking: raw.floor)
        address = unsafe String(unpacking: raw.address)
        bundles = unsafe Array(unpacking: raw.bundles, raw.n_bundles)
        progress = unsafe String(unpacking: raw.progress)
        hold = unsafe String(unpacking: raw.hold)
        failure = unsafe UpdateFailure?(unpacking: raw.failure)
        alarms = unsafe Array(unpacking: raw.alarms, raw.n_alarms)
        keys = unsafe Array(unpacking: raw.keys, raw.n_keys)
        windows = unsafe Array(unpacking: raw.windows, raw.n_windows)
        followsStages = unsafe raw.follows_stages != 0
        outsideWindow = unsafe raw.outside_window != 0
        withdrawn = unsafe raw.withdrawn
        releases = unsafe Array(unpacking: raw.releases, raw.n_releases)
        followsSource = unsafe raw.follows_source != 0
        offer = unsafe UpdateOffer?(unpacking: raw.offer)
        drainSeconds = unsafe raw.drain_seconds
        updated = unsafe raw.updated
        takesPatches = unsafe raw.takes_patches != 0
        buildsPatches = unsafe raw.builds_patches != 0
        hasSource = unsafe raw.has_source != 0
        built = unsafe raw.built
        newestPackage = unsafe raw.newest_package
        genericKernel = unsafe raw.generic_kernel != 0
        hasBuilder = unsafe raw.has_builder != 0
    }

    package func pack(into raw: inout Martlet__Update__UpdateRecord, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.confirmed = confirmed ? 1 : 0
        unsafe raw.staged = arena.copy(staged)
        unsafe raw.floor = arena.copy(floor)
        unsafe raw.address = arena.copy(address)
        unsafe raw.n_bundles = bundles.count
        unsafe raw.bundles = arena.copy(bundles)
        unsafe raw.progress = arena.copy(progress)
        unsafe raw.hold = arena.copy(hold)
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.n_alarms = alarms.count
        unsafe raw.alarms = arena.copy(alarms)
        unsafe raw.n_keys = keys.count
        unsafe raw.keys = arena.copy(keys)
        unsafe raw.n_windows = windows.count
        unsafe raw.windows = arena.copy(windows)
        unsafe raw.follows_stages = followsStages ? 1 : 0
        unsafe raw.outside_window = outsideWindow ? 1 : 0
        unsafe raw.withdrawn = withdrawn
        unsafe raw.n_releases = releases.count
        unsafe raw.releases = arena.copy(releases)
        unsafe raw.follows_source = followsSource ? 1 : 0
        unsafe raw.offer = arena.copy(offer)
        unsafe raw.drain_seconds = drainSeconds
        unsafe raw.updated = updated
        unsafe raw.takes_patches = takesPatches ? 1 : 0
        unsafe raw.builds_patches = buildsPatches ? 1 : 0
        unsafe raw.has_source = hasSource ? 1 : 0
        unsafe raw.built = built
        unsafe raw.newest_package = newestPackage
        unsafe raw.generic_kernel = genericKernel ? 1 : 0
        unsafe raw.has_builder = hasBuilder ? 1 : 0
    }
}

package struct RolloutMachine: WireMessage {
    package var name: String
    /// Its version before the rollout, or the generation of its cloud-config.
    package var previous: String
    package var stage: RolloutStage
    /// Its floor before the rollout.
    package var floor: String
    /// The rest is for a cloud-config. The machine has kept a change, which a rollback must undo.
    package var changed: Bool
    /// The ID of its request (join.proto), and when its stage began, in seconds since 1970.
    package var request: String
    package var since: UInt64
    /// Its addresses that no peer could connect to before the change.
    package var closed: [String]
    /// Why its trial is not confirmed; human-readable.
    package var objection: String

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        previous: String = "",
        stage: RolloutStage = RolloutStage(rawValue: 0),
        floor: String = "",
        changed: Bool = false,
        request: String = "",
        since: UInt64 = 0,
        closed: [String] = [],
        objection: String = ""
    ) {
        self.name = name
        self.previous = previous
        self.stage = stage
        self.floor = floor
        self.changed = changed
        self.request = request
        self.since = since
        self.closed = closed
        self.objection = objection
    }
}

extension RolloutMachine {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RolloutMachine: @unsafe Packed {
    package static var name: StaticString { "RolloutMachine" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__RolloutMachine>) {
        unsafe martlet__update__rollout_machine__init(raw)
    }

    package init(unpacking raw: Martlet__Update__RolloutMachine) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        previous = unsafe String(unpacking: raw.previous)
        stage = unsafe RolloutStage(rawValue: Int32(bitPattern: raw.stage.rawValue))
        floor = unsafe String(unpacking: raw.floor)
        changed = unsafe raw.changed != 0
        request = unsafe String(unpacking: raw.request)
        since = unsafe raw.since
        closed = unsafe Array(unpacking: raw.closed, raw.n_closed)
        objection = unsafe String(unpacking: raw.objection)
    }

    package func pack(into raw: inout Martlet__Update__RolloutMachine, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.previous = arena.copy(previous)
        unsafe raw.stage = .init(rawValue: UInt32(bitPattern: stage.rawValue))
        unsafe raw.floor = arena.copy(floor)
        unsafe raw.changed = changed ? 1 : 0
        unsafe raw.request = arena.copy(request)
        unsafe raw.since = since
        unsafe raw.n_closed = closed.count
        unsafe raw.closed = arena.copy(closed)
        unsafe raw.objection = arena.copy(objection)
    }
}

/// An instance of an application that is moved onto a changed machine, to prove it.
package struct RolloutTrial: WireMessage {
    package var unit: String
    package var machine: String

    package init() { self.init(unit: "") }

    package init(unit: String = "", machine: String = "") {
        self.unit = unit
        self.machine = machine
    }
}

extension RolloutTrial {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RolloutTrial: @unsafe Packed {
    package static var name: StaticString { "RolloutTrial" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__RolloutTrial>) {
        unsafe martlet__update__rollout_trial__init(raw)
    }

    package init(unpacking raw: Martlet__Update__RolloutTrial) {
        self.init()
        unit = unsafe String(unpacking: raw.unit)
        machine = unsafe String(unpacking: raw.machine)
    }

    package func pack(into raw: inout Martlet__Update__RolloutTrial, _ arena: MessageArena) {
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.machine = arena.copy(machine)
    }
}

/// What has made a rollout turn back. The machine is rolled back first, and is then tried again.
package struct RolloutSuspect: WireMessage {
    package var machine: String
    /// Empty if the problem was of the machine's daemons.
    package var unit: String

    package init() { self.init(machine: "") }

    package init(machine: String = "", unit: String = "") {
        self.machine = machine
        self.unit = unit
    }
}

extension RolloutSuspect {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RolloutSuspect: @unsafe Packed {
    package static var name: StaticString { "RolloutSuspect" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__RolloutSuspect>) {
        unsafe martlet__update__rollout_suspect__init(raw)
    }

    package init(unpacking raw: Martlet__Update__RolloutSuspect) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
        unit = unsafe String(unpacking: raw.unit)
    }

    package func pack(into raw: inout Martlet__Update__RolloutSuspect, _ arena: MessageArena) {
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.unit = arena.copy(unit)
    }
}

/// What a rollout of a cloud-config asks of each machine; see the requests in join.proto.
package struct ConfigChange: WireMessage {
    /// Apply an earlier generation instead of a text: `generation`, or with 0 the previous one.
    package var rollback: Bool
    package var generation: Int64
    package var source: String
    package var jobSeconds: UInt32
    package var confirmationSeconds: UInt32
    /// The value of --machines, for machines that join later.
    package var selector: String
    /// "member" or "worker" if the text is for that role only.
    package var role: String
    /// The first digits of the text's SHA-256, as in a machine's status (join.proto).
    package var digest: String
    /// Set if the selector also means the machines that come later. The text is then also in
    /// "\0secrets/.cloud-configs.TEXT_ID", in 16 hexadecimal digits.
    package var textID: UInt64

    package init() { self.init(rollback: false) }

    package init(
        rollback: Bool = false,
        generation: Int64 = 0,
        source: String = "",
        jobSeconds: UInt32 = 0,
        confirmationSeconds: UInt32 = 0,
        selector: String = "",
        role: String = "",
        digest: String = "",
        textID: UInt64 = 0
    ) {
        self.rollback = rollback
        self.generation = generation
        self.source = source
        self.jobSeconds = jobSeconds
        self.confirmationSeconds = confirmationSeconds
        self.selector = selector
        self.role = role
        self.digest = digest
        self.textID = textID
    }
}

extension ConfigChange {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ConfigChange: @unsafe Packed {
    package static var name: StaticString { "ConfigChange" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ConfigChange>) {
        unsafe martlet__update__config_change__init(raw)
    }

    package init(unpacking raw: Martlet__Update__ConfigChange) {
        self.init()
        rollback = unsafe raw.rollback != 0
        generation = unsafe raw.generation
        source = unsafe String(unpacking: raw.source)
        jobSeconds = unsafe raw.job_seconds
        confirmationSeconds = unsafe raw.confirmation_seconds
        selector = unsafe String(unpacking: raw.selector)
        role = unsafe String(unpacking: raw.role)
        digest = unsafe String(unpacking: raw.digest)
        textID = unsafe raw.text_id
    }

    package func pack(into raw: inout Martlet__Update__ConfigChange, _ arena: MessageArena) {
        unsafe raw.rollback = rollback ? 1 : 0
        unsafe raw.generation = generation
        unsafe raw.source = arena.copy(source)
        unsafe raw.job_seconds = jobSeconds
        unsafe raw.confirmation_seconds = confirmationSeconds
        unsafe raw.selector = arena.copy(selector)
        unsafe raw.role = arena.copy(role)
        unsafe raw.digest = arena.copy(digest)
        unsafe raw.text_id = textID
    }
}

/// A cloud-config that a rollout has brought to all machines, or to those of a label or a pattern.
/// The fields are as in ConfigChange.
package struct ClusterConfig: WireMessage {
    package var selector: String
    package var role: String
    package var digest: String
    package var textID: UInt64
    package var source: String

    package init() { self.init(selector: "") }

    package init(
        selector: String = "",
        role: String = "",
        digest: String = "",
        textID: UInt64 = 0,
        source: String = ""
    ) {
        self.selector = selector
        self.role = role
        self.digest = digest
        self.textID = textID
        self.source = source
    }
}

extension ClusterConfig {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ClusterConfig: @unsafe Packed {
    package static var name: StaticString { "ClusterConfig" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ClusterConfig>) {
        unsafe martlet__update__cluster_config__init(raw)
    }

    package init(unpacking raw: Martlet__Update__ClusterConfig) {
        self.init()
        selector = unsafe String(unpacking: raw.selector)
        role = unsafe String(unpacking: raw.role)
        digest = unsafe String(unpacking: raw.digest)
        textID = unsafe raw.text_id
        source = unsafe String(unpacking: raw.source)
    }

    package func pack(into raw: inout Martlet__Update__ClusterConfig, _ arena: MessageArena) {
        unsafe raw.selector = arena.copy(selector)
        unsafe raw.role = arena.copy(role)
        unsafe raw.digest = arena.copy(digest)
        unsafe raw.text_id = textID
        unsafe raw.source = arena.copy(source)
    }
}

/// "\0updates/cloud-configs", written with the end of a rollout. A machine is to have the last one
/// that selects it.
package struct ClusterConfigs: WireMessage {
    package var configs: [ClusterConfig]

    package init() { self.init(configs: []) }

    package init(configs: [ClusterConfig] = []) {
        self.configs = configs
    }
}

extension ClusterConfigs {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ClusterConfigs: @unsafe Packed {
    package static var name: StaticString { "ClusterConfigs" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ClusterConfigs>) {
        unsafe martlet__update__cluster_configs__init(raw)
    }

    package init(unpacking raw: Martlet__Update__ClusterConfigs) {
        self.init()
        configs = unsafe Array(unpacking: raw.configs, raw.n_configs)
    }

    package func pack(into raw: inout Martlet__Update__ClusterConfigs, _ arena: MessageArena) {
        unsafe raw.n_configs = configs.count
        unsafe raw.configs = arena.copy(configs)
    }
}

/// The last log lines of a rollout's suspect.
package struct RolloutLog: WireMessage {
    /// The rollout's `id`.
    package var id: UInt64
    package var lines: [String]

    package init() { self.init(id: 0) }

    package init(id: UInt64 = 0, lines: [String] = []) {
        self.id = id
        self.lines = lines
    }
}

extension RolloutLog {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RolloutLog: @unsafe Packed {
    package static var name: StaticString { "RolloutLog" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__RolloutLog>) {
        unsafe martlet__update__rollout_log__init(raw)
    }

    package init(unpacking raw: Martlet__Update__RolloutLog) {
        self.init()
        id = unsafe raw.id
        lines = unsafe Array(unpacking: raw.lines, raw.n_lines)
    }

    package func pack(into raw: inout Martlet__Update__RolloutLog, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.n_lines = lines.count
        unsafe raw.lines = arena.copy(lines)
    }
}

/// The state of a rollout to the machines that have an UpdateOffer. All other machines are
/// `skipped`,
/// so an older scheduler or CLI, which drops this message, leaves them alone too.
package struct AutomaticRollout: WireMessage {
    /// Its plan had no blocker in a maintenance window. Until then no machine installs the release.
    package var hasBegun: Bool
    /// Since when its plan has had a blocker, in seconds since 1970; 0 if it has none.
    package var blockedSince: UInt64
    /// The machines that an operator has left out. Later rollouts of the version leave them out
    /// too.
    package var excluded: [String]

    package init() { self.init(hasBegun: false) }

    package init(hasBegun: Bool = false, blockedSince: UInt64 = 0, excluded: [String] = []) {
        self.hasBegun = hasBegun
        self.blockedSince = blockedSince
        self.excluded = excluded
    }
}

extension AutomaticRollout {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension AutomaticRollout: @unsafe Packed {
    package static var name: StaticString { "AutomaticRollout" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__AutomaticRollout>) {
        unsafe martlet__update__automatic_rollout__init(raw)
    }

    package init(unpacking raw: Martlet__Update__AutomaticRollout) {
        self.init()
        hasBegun = unsafe raw.has_begun != 0
        blockedSince = unsafe raw.blocked_since
        excluded = unsafe Array(unpacking: raw.excluded, raw.n_excluded)
    }

    package func pack(into raw: inout Martlet__Update__AutomaticRollout, _ arena: MessageArena) {
        unsafe raw.has_begun = hasBegun ? 1 : 0
        unsafe raw.blocked_since = blockedSince
        unsafe raw.n_excluded = excluded.count
        unsafe raw.excluded = arena.copy(excluded)
    }
}

/// The rollout of one release, or of one cloud-config, through the cluster.
package struct ReleaseRollout: WireMessage {
    /// Changes when a rollout is started or resumed, so that earlier failures do not count.
    package var attempt: UInt64
    package var version: String
    /// As in CachedBundle.
    package var content: String
    /// In the order of their reboots.
    package var machines: [RolloutMachine]
    package var phase: ReleasePhase
    package var rollingBack: Bool
    /// The first machine of the wave that has yet to change; empty if there is none.
    package var current: String
    /// Why it is rolling back, and why it has halted; human-readable.
    package var cause: String
    package var halt: String
    package var allowDowngrade: Bool
    package var ignoreWindows: Bool
    /// As in RebootRecord.
    package var drainSeconds: UInt32
    /// The rollout halts if a machine is not healthy this long after it was allowed to reboot.
    package var rebootSeconds: UInt32
    /// When it was last started or resumed, in seconds since 1970.
    package var since: UInt64
    /// Present in the rollout of a cloud-config, which has no `version` and no `content`.
    package var config: ConfigChange?
    /// Its first `attempt`.
    package var id: UInt64
    /// The most workers in a wave. It is 0 in the records of older releases.
    package var parallel: UInt32
    /// How long an application must stay healthy on the first changed machine that runs it.
    package var soakSeconds: UInt32
    /// The machines that were left out.
    package var skipped: [String]
    /// Of the store. A rollout that finds itself in another one was restored from a backup, and
    /// pauses.
    package var clusterID: UInt64
    /// The number of waves that have begun.
    package var wave: UInt32
    /// The IDs of the problems that the rollout has not caused, once `has_baseline` is set.
    package var knownProblems: [String]
    package var hasBaseline: Bool
    package var trials: [RolloutTrial]
    package var suspect: RolloutSuspect?
    /// The wave takes down a unit that runs nowhere else meanwhile.
    package var hasOutage: Bool
    /// In seconds since 1970, and 0 for never: when the present step began, since when all has been
    /// healthy, and since when a changed machine has had a problem.
    package var stepSince: UInt64
    package var healthySince: UInt64
    package var failingSince: UInt64
    /// The automatic restarts of the units on the wave's machines. A change begins the soak again.
    package var restarts: UInt64
    /// What it waits for, to follow "waiting for"; human-readable.
    package var waiting: String
    /// When that wait ends at the latest, in seconds since 1970; 0 if a maintenance window ends it.
    package var deadline: UInt64
    /// Present if the leading scheduler has started it.
    package var automatic: AutomaticRollout?
    /// The versions that earlier rollouts have given up, oldest first. None is rolled out
    /// automatically.
    package var rejected: [String]

    package init() { self.init(attempt: 0) }

    package init(
        attempt: UInt64 = 0,
        version: String = "",
        content: String = "",
        machines: [RolloutMachine] = [],
        phase: ReleasePhase = ReleasePhase(rawValue: 0),
        rollingBack: Bool = false,
        current: String = "",
        cause: String = "",
        halt: String = "",
        allowDowngrade: Bool = false,
        ignoreWindows: Bool = false,
        drainSeconds: UInt32 = 0,
        rebootSeconds: UInt32 = 0,
        since: UInt64 = 0,
        config: ConfigChange? = nil,
        id: UInt64 = 0,
        parallel: UInt32 = 0,
        soakSeconds: UInt32 = 0,
        skipped: [String] = [],
        clusterID: UInt64 = 0,
        wave: UInt32 = 0,
        knownProblems: [String] = [],
        hasBaseline: Bool = false,
        trials: [RolloutTrial] = [],
        suspect: RolloutSuspect? = nil,
        hasOutage: Bool = false,
        stepSince: UInt64 = 0,
        healthySince: UInt64 = 0,
        failingSince: UInt64 = 0,
        restarts: UInt64 = 0,
        waiting: String = "",
        deadline: UInt64 = 0,
        automatic: AutomaticRollout? = nil,
        rejected: [String] = []
    ) {
        self.attempt = attempt
        self.version = version
        self.content = content
        self.machines = machines
        self.phase = phase
        self.rollingBack = rollingBack
        self.current = current
        self.cause = cause
        self.halt = halt
        self.allowDowngrade = allowDowngrade
        self.ignoreWindows = ignoreWindows
        self.drainSeconds = drainSeconds
        self.rebootSeconds = rebootSeconds
        self.since = since
        self.config = config
        self.id = id
        self.parallel = parallel
        self.soakSeconds = soakSeconds
        self.skipped = skipped
        self.clusterID = clusterID
        self.wave = wave
        self.knownProblems = knownProblems
        self.hasBaseline = hasBaseline
        self.trials = trials
        self.suspect = suspect
        self.hasOutage = hasOutage
        self.stepSince = stepSince
        self.healthySince = healthySince
        self.failingSince = failingSince
        self.restarts = restarts
        self.waiting = waiting
        self.deadline = deadline
        self.automatic = automatic
        self.rejected = rejected
    }
}

extension ReleaseRollout {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ReleaseRollout: @unsafe Packed {
    package static var name: StaticString { "ReleaseRollout" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ReleaseRollout>) {
        unsafe martlet__update__release_rollout__init(raw)
    }

    package init(unpacking raw: Martlet__Update__ReleaseRollout) {
        self.init()
        attempt = unsafe raw.attempt
        version = unsafe String(unpacking: raw.version)
        content = unsafe String(unpacking: raw.content)
        machines = unsafe Array(unpacking: raw.machines, raw.n_machines)
        phase = unsafe ReleasePhase(rawValue: Int32(bitPattern: raw.phase.rawValue))
        rollingBack = unsafe raw.rolling_back != 0
        current = unsafe String(unpacking: raw.current)
        cause = unsafe String(unpacking: raw.cause)
        halt = unsafe String(unpacking: raw.halt)
        allowDowngrade = unsafe raw.allow_downgrade != 0
        ignoreWindows = unsafe raw.ignore_windows != 0
        drainSeconds = unsafe raw.drain_seconds
        rebootSeconds = unsafe raw.reboot_seconds
        since = unsafe raw.since
        config = unsafe ConfigChange?(unpacking: raw.config)
        id = unsafe raw.id
        parallel = unsafe raw.parallel
        soakSeconds = unsafe raw.soak_seconds
        skipped = unsafe Array(unpacking: raw.skipped, raw.n_skipped)
        clusterID = unsafe raw.cluster_id
        wave = unsafe raw.wave
        knownProblems = unsafe Array(unpacking: raw.known_problems, raw.n_known_problems)
        hasBaseline = unsafe raw.has_baseline != 0
        trials = unsafe Array(unpacking: raw.trials, raw.n_trials)
        suspect = unsafe RolloutSuspect?(unpacking: raw.suspect)
        hasOutage = unsafe raw.has_outage != 0
        stepSince = unsafe raw.step_since
        healthySince = unsafe raw.healthy_since
        failingSince = unsafe raw.failing_since
        restarts = unsafe raw.restarts
        waiting = unsafe String(unpacking: raw.waiting)
        deadline = unsafe raw.deadline
        automatic = unsafe AutomaticRollout?(unpacking: raw.automatic)
        rejected = unsafe Array(unpacking: raw.rejected, raw.n_rejected)
    }

    package func pack(into raw: inout Martlet__Update__ReleaseRollout, _ arena: MessageArena) {
        unsafe raw.attempt = attempt
        unsafe raw.version = arena.copy(version)
        unsafe raw.content = arena.copy(content)
        unsafe raw.n_machines = machines.count
        unsafe raw.machines = arena.copy(machines)
        unsafe raw.phase = .init(rawValue: UInt32(bitPattern: phase.rawValue))
        unsafe raw.rolling_back = rollingBack ? 1 : 0
        unsafe raw.current = arena.copy(current)
        unsafe raw.cause = arena.copy(cause)
        unsafe raw.halt = arena.copy(halt)
        unsafe raw.allow_downgrade = allowDowngrade ? 1 : 0
        unsafe raw.ignore_windows = ignoreWindows ? 1 : 0
        unsafe raw.drain_seconds = drainSeconds
        unsafe raw.reboot_seconds = rebootSeconds
        unsafe raw.since = since
        unsafe raw.config = arena.copy(config)
        unsafe raw.id = id
        unsafe raw.parallel = parallel
        unsafe raw.soak_seconds = soakSeconds
        unsafe raw.n_skipped = skipped.count
        unsafe raw.skipped = arena.copy(skipped)
        unsafe raw.cluster_id = clusterID
        unsafe raw.wave = wave
        unsafe raw.n_known_problems = knownProblems.count
        unsafe raw.known_problems = arena.copy(knownProblems)
        unsafe raw.has_baseline = hasBaseline ? 1 : 0
        unsafe raw.n_trials = trials.count
        unsafe raw.trials = arena.copy(trials)
        unsafe raw.suspect = arena.copy(suspect)
        unsafe raw.has_outage = hasOutage ? 1 : 0
        unsafe raw.step_since = stepSince
        unsafe raw.healthy_since = healthySince
        unsafe raw.failing_since = failingSince
        unsafe raw.restarts = restarts
        unsafe raw.waiting = arena.copy(waiting)
        unsafe raw.deadline = deadline
        unsafe raw.automatic = arena.copy(automatic)
        unsafe raw.n_rejected = rejected.count
        unsafe raw.rejected = arena.copy(rejected)
    }
}

package struct UpdateEvent: WireMessage {
    /// Seconds since 1970.
    package var time: UInt64
    package var text: String

    package init() { self.init(time: 0) }

    package init(time: UInt64 = 0, text: String = "") {
        self.time = time
        self.text = text
    }
}

extension UpdateEvent {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateEvent: @unsafe Packed {
    package static var name: StaticString { "UpdateEvent" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateEvent>) {
        unsafe martlet__update__update_event__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateEvent) {
        self.init()
        time = unsafe raw.time
        text = unsafe String(unpacking: raw.text)
    }

    package func pack(into raw: inout Martlet__Update__UpdateEvent, _ arena: MessageArena) {
        unsafe raw.time = time
        unsafe raw.text = arena.copy(text)
    }
}

/// A release on its way to a confirmed boot.
package struct PendingUpdate: WireMessage {
    package var version: String
    package var content: String
    package var origin: UpdateOrigin
    /// Of the ReleaseRollout.
    package var attempt: UInt64
    /// Of its manifest, in seconds since 1970; 0 for never.
    package var expires: UInt64
    /// The reboots after which the boot loader did not start it.
    package var missedBoots: UInt32
    /// When it first booted, in seconds since 1970; 0 until then.
    package var booted: UInt64

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        content: String = "",
        origin: UpdateOrigin = UpdateOrigin(rawValue: 0),
        attempt: UInt64 = 0,
        expires: UInt64 = 0,
        missedBoots: UInt32 = 0,
        booted: UInt64 = 0
    ) {
        self.version = version
        self.content = content
        self.origin = origin
        self.attempt = attempt
        self.expires = expires
        self.missedBoots = missedBoots
        self.booted = booted
    }
}

extension PendingUpdate {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PendingUpdate: @unsafe Packed {
    package static var name: StaticString { "PendingUpdate" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__PendingUpdate>) {
        unsafe martlet__update__pending_update__init(raw)
    }

    package init(unpacking raw: Martlet__Update__PendingUpdate) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        content = unsafe String(unpacking: raw.content)
        origin = unsafe UpdateOrigin(rawValue: Int32(bitPattern: raw.origin.rawValue))
        attempt = unsafe raw.attempt
        expires = unsafe raw.expires
        missedBoots = unsafe raw.missed_boots
        booted = unsafe raw.booted
    }

    package func pack(into raw: inout Martlet__Update__PendingUpdate, _ arena: MessageArena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.content = arena.copy(content)
        unsafe raw.origin = .init(rawValue: UInt32(bitPattern: origin.rawValue))
        unsafe raw.attempt = attempt
        unsafe raw.expires = expires
        unsafe raw.missed_boots = missedBoots
        unsafe raw.booted = booted
    }
}

/// What martlet-update keeps on the state partition; see docs/updates.md.
package struct UpdateJournal: WireMessage {
    package var pending: PendingUpdate?
    package var floor: String
    /// Versions that failed or were rolled back. The source's offer of one is ignored.
    package var rejected: [String]
    package var hold: String
    /// The boot in which an operator asked for a coordinated reboot.
    package var rebootRequest: String
    /// What a peer could reach before the last coordinated reboot.
    package var baseline: [ProbedService]
    package var failure: UpdateFailure?
    package var history: [UpdateEvent]
    /// The last release that was confirmed.
    package var confirmed: PendingUpdate?
    /// The boot that the daemon ended in order to start the other slot.
    package var rebootedFrom: String
    package var releases: [KnownRelease]
    /// Whether the other slot boots next because a rollout is rolling back.
    package var followsRollback: Bool
    /// It is kept until the source withdraws it, or its rollout has ended.
    package var offer: UpdateOffer?
    /// When the machine joined its present cluster, in seconds since 1970; 0 if that is unknown.
    package var joined: UInt64

    package init() { self.init(pending: nil) }

    package init(
        pending: PendingUpdate? = nil,
        floor: String = "",
        rejected: [String] = [],
        hold: String = "",
        rebootRequest: String = "",
        baseline: [ProbedService] = [],
        failure: UpdateFailure? = nil,
        history: [UpdateEvent] = [],
        confirmed: PendingUpdate? = nil,
        rebootedFrom: String = "",
        releases: [KnownRelease] = [],
        followsRollback: Bool = false,
        offer: UpdateOffer? = nil,
        joined: UInt64 = 0
    ) {
        self.pending = pending
        self.floor = floor
        self.rejected = rejected
        self.hold = hold
        self.rebootRequest = rebootRequest
        self.baseline = baseline
        self.failure = failure
        self.history = history
        self.confirmed = confirmed
        self.rebootedFrom = rebootedFrom
        self.releases = releases
        self.followsRollback = followsRollback
        self.offer = offer
        self.joined = joined
    }
}

extension UpdateJournal {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UpdateJournal: @unsafe Packed {
    package static var name: StaticString { "UpdateJournal" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateJournal>) {
        unsafe martlet__update__update_journal__init(raw)
    }

    package init(unpacking raw: Martlet__Update__UpdateJournal) {
        self.init()
        pending = unsafe PendingUpdate?(unpacking: raw.pending)
        floor = unsafe String(unpacking: raw.floor)
        rejected = unsafe Array(unpacking: raw.rejected, raw.n_rejected)
        hold = unsafe String(unpacking: raw.hold)
        rebootRequest = unsafe String(unpacking: raw.reboot_request)
        baseline = unsafe Array(unpacking: raw.baseline, raw.n_baseline)
        failure = unsafe UpdateFailure?(unpacking: raw.failure)
        history = unsafe Array(unpacking: raw.history, raw.n_history)
        confirmed = unsafe PendingUpdate?(unpacking: raw.confirmed)
        rebootedFrom = unsafe String(unpacking: raw.rebooted_from)
        releases = unsafe Array(unpacking: raw.releases, raw.n_releases)
        followsRollback = unsafe raw.follows_rollback != 0
        offer = unsafe UpdateOffer?(unpacking: raw.offer)
        joined = unsafe raw.joined
    }

    package func pack(into raw: inout Martlet__Update__UpdateJournal, _ arena: MessageArena) {
        unsafe raw.pending = arena.copy(pending)
        unsafe raw.floor = arena.copy(floor)
        unsafe raw.n_rejected = rejected.count
        unsafe raw.rejected = arena.copy(rejected)
        unsafe raw.hold = arena.copy(hold)
        unsafe raw.reboot_request = arena.copy(rebootRequest)
        unsafe raw.n_baseline = baseline.count
        unsafe raw.baseline = arena.copy(baseline)
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.n_history = history.count
        unsafe raw.history = arena.copy(history)
        unsafe raw.confirmed = arena.copy(confirmed)
        unsafe raw.rebooted_from = arena.copy(rebootedFrom)
        unsafe raw.n_releases = releases.count
        unsafe raw.releases = arena.copy(releases)
        unsafe raw.follows_rollback = followsRollback ? 1 : 0
        unsafe raw.offer = arena.copy(offer)
        unsafe raw.joined = joined
    }
}
