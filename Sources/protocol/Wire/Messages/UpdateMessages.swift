// Made by proto/generate from proto/update.proto. Do not edit.

package import Base
internal import CProtobuf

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
    static var name: StaticString { "SlotStatus" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__SlotStatus>) {
        unsafe martlet__update__slot_status__init(raw)
    }

    init(unpacking raw: Martlet__Update__SlotStatus) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        version = unsafe String(unpacking: raw.version)
        state = unsafe SlotState(rawValue: Int32(bitPattern: raw.state.rawValue))
        triesLeft = unsafe raw.tries_left
        running = unsafe raw.running != 0
        next = unsafe raw.next != 0
    }

    func pack(into raw: inout Martlet__Update__SlotStatus, _ arena: Arena) {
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
    static var name: StaticString { "UpdateStatusRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateStatusRequest>) {
        unsafe martlet__update__update_status_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateStatusRequest) {
        self.init()
    }

    func pack(into raw: inout Martlet__Update__UpdateStatusRequest, _ arena: Arena) {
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
        lastCheck: String = ""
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
    static var name: StaticString { "UpdateStatusResponse" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateStatusResponse>) {
        unsafe martlet__update__update_status_response__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateStatusResponse) {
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
    }

    func pack(into raw: inout Martlet__Update__UpdateStatusResponse, _ arena: Arena) {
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
    static var name: StaticString { "UpdateInstallRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateInstallRequest>) {
        unsafe martlet__update__update_install_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateInstallRequest) {
        self.init()
        offset = unsafe raw.offset
        bytes = unsafe [UInt8](unpacking: raw.bytes)
        size = unsafe raw.size
        allowDowngrade = unsafe raw.allow_downgrade != 0
    }

    func pack(into raw: inout Martlet__Update__UpdateInstallRequest, _ arena: Arena) {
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
    static var name: StaticString { "UpdateRebootRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateRebootRequest>) {
        unsafe martlet__update__update_reboot_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateRebootRequest) {
        self.init()
        coordinated = unsafe raw.coordinated != 0
    }

    func pack(into raw: inout Martlet__Update__UpdateRebootRequest, _ arena: Arena) {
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
    static var name: StaticString { "UpdateRollbackRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateRollbackRequest>) {
        unsafe martlet__update__update_rollback_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateRollbackRequest) {
        self.init()
    }

    func pack(into raw: inout Martlet__Update__UpdateRollbackRequest, _ arena: Arena) {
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
    static var name: StaticString { "UpdateCheckRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateCheckRequest>) {
        unsafe martlet__update__update_check_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateCheckRequest) {
        self.init()
    }

    func pack(into raw: inout Martlet__Update__UpdateCheckRequest, _ arena: Arena) {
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
    static var name: StaticString { "UpdateHoldRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateHoldRequest>) {
        unsafe martlet__update__update_hold_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateHoldRequest) {
        self.init()
        reason = unsafe String(unpacking: raw.reason)
    }

    func pack(into raw: inout Martlet__Update__UpdateHoldRequest, _ arena: Arena) {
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
    static var name: StaticString { "UpdateFetchRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateFetchRequest>) {
        unsafe martlet__update__update_fetch_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateFetchRequest) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        baseVersion = unsafe String(unpacking: raw.base_version)
        offset = unsafe raw.offset
    }

    func pack(into raw: inout Martlet__Update__UpdateFetchRequest, _ arena: Arena) {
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
    static var name: StaticString { "UpdateFetchResponse" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateFetchResponse>) {
        unsafe martlet__update__update_fetch_response__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateFetchResponse) {
        self.init()
        bytes = unsafe [UInt8](unpacking: raw.bytes)
    }

    func pack(into raw: inout Martlet__Update__UpdateFetchResponse, _ arena: Arena) {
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
    static var name: StaticString { "UpdateProbeRequest" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateProbeRequest>) {
        unsafe martlet__update__update_probe_request__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateProbeRequest) {
        self.init()
        machine = unsafe String(unpacking: raw.machine)
    }

    func pack(into raw: inout Martlet__Update__UpdateProbeRequest, _ arena: Arena) {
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
    static var name: StaticString { "ProbedService" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ProbedService>) {
        unsafe martlet__update__probed_service__init(raw)
    }

    init(unpacking raw: Martlet__Update__ProbedService) {
        self.init()
        service = unsafe String(unpacking: raw.service)
        unit = unsafe String(unpacking: raw.unit)
        failure = unsafe String(unpacking: raw.failure)
        scheduled = unsafe raw.scheduled != 0
    }

    func pack(into raw: inout Martlet__Update__ProbedService, _ arena: Arena) {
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
    static var name: StaticString { "UpdateProbeResponse" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateProbeResponse>) {
        unsafe martlet__update__update_probe_response__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateProbeResponse) {
        self.init()
        services = unsafe Array(unpacking: raw.services, raw.n_services)
    }

    func pack(into raw: inout Martlet__Update__UpdateProbeResponse, _ arena: Arena) {
        unsafe raw.n_services = services.count
        unsafe raw.services = arena.copy(services)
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

    package init() { self.init(version: "") }

    package init(
        version: String = "", baseVersion: String = "", content: String = "", size: UInt64 = 0
    ) {
        self.version = version
        self.baseVersion = baseVersion
        self.content = content
        self.size = size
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
    static var name: StaticString { "CachedBundle" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__CachedBundle>) {
        unsafe martlet__update__cached_bundle__init(raw)
    }

    init(unpacking raw: Martlet__Update__CachedBundle) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        baseVersion = unsafe String(unpacking: raw.base_version)
        content = unsafe String(unpacking: raw.content)
        size = unsafe raw.size
    }

    func pack(into raw: inout Martlet__Update__CachedBundle, _ arena: Arena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.base_version = arena.copy(baseVersion)
        unsafe raw.content = arena.copy(content)
        unsafe raw.size = size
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

    package init() { self.init(version: "") }

    package init(
        version: String = "", attempt: UInt64 = 0, booted: Bool = false, reason: String = ""
    ) {
        self.version = version
        self.attempt = attempt
        self.booted = booted
        self.reason = reason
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
    static var name: StaticString { "UpdateFailure" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateFailure>) {
        unsafe martlet__update__update_failure__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateFailure) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        attempt = unsafe raw.attempt
        booted = unsafe raw.booted != 0
        reason = unsafe String(unpacking: raw.reason)
    }

    func pack(into raw: inout Martlet__Update__UpdateFailure, _ arena: Arena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.attempt = attempt
        unsafe raw.booted = booted ? 1 : 0
        unsafe raw.reason = arena.copy(reason)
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
        windows: [String] = []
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
    static var name: StaticString { "UpdateRecord" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateRecord>) {
        unsafe martlet__update__update_record__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateRecord) {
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
    }

    func pack(into raw: inout Martlet__Update__UpdateRecord, _ arena: Arena) {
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
    }
}

package struct RolloutMachine: WireMessage {
    package var name: String
    /// Its version before the rollout.
    package var previous: String

    package init() { self.init(name: "") }

    package init(name: String = "", previous: String = "") {
        self.name = name
        self.previous = previous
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
    static var name: StaticString { "RolloutMachine" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__RolloutMachine>) {
        unsafe martlet__update__rollout_machine__init(raw)
    }

    init(unpacking raw: Martlet__Update__RolloutMachine) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        previous = unsafe String(unpacking: raw.previous)
    }

    func pack(into raw: inout Martlet__Update__RolloutMachine, _ arena: Arena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.previous = arena.copy(previous)
    }
}

/// The rollout of one release through the cluster, one machine at a time.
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
    /// The machine that is updating or rolling back; empty between two machines.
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
        since: UInt64 = 0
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
    static var name: StaticString { "ReleaseRollout" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__ReleaseRollout>) {
        unsafe martlet__update__release_rollout__init(raw)
    }

    init(unpacking raw: Martlet__Update__ReleaseRollout) {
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
    }

    func pack(into raw: inout Martlet__Update__ReleaseRollout, _ arena: Arena) {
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
    static var name: StaticString { "UpdateEvent" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateEvent>) {
        unsafe martlet__update__update_event__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateEvent) {
        self.init()
        time = unsafe raw.time
        text = unsafe String(unpacking: raw.text)
    }

    func pack(into raw: inout Martlet__Update__UpdateEvent, _ arena: Arena) {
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

    package init() { self.init(version: "") }

    package init(
        version: String = "",
        content: String = "",
        origin: UpdateOrigin = UpdateOrigin(rawValue: 0),
        attempt: UInt64 = 0,
        expires: UInt64 = 0
    ) {
        self.version = version
        self.content = content
        self.origin = origin
        self.attempt = attempt
        self.expires = expires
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
    static var name: StaticString { "PendingUpdate" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__PendingUpdate>) {
        unsafe martlet__update__pending_update__init(raw)
    }

    init(unpacking raw: Martlet__Update__PendingUpdate) {
        self.init()
        version = unsafe String(unpacking: raw.version)
        content = unsafe String(unpacking: raw.content)
        origin = unsafe UpdateOrigin(rawValue: Int32(bitPattern: raw.origin.rawValue))
        attempt = unsafe raw.attempt
        expires = unsafe raw.expires
    }

    func pack(into raw: inout Martlet__Update__PendingUpdate, _ arena: Arena) {
        unsafe raw.version = arena.copy(version)
        unsafe raw.content = arena.copy(content)
        unsafe raw.origin = .init(rawValue: UInt32(bitPattern: origin.rawValue))
        unsafe raw.attempt = attempt
        unsafe raw.expires = expires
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
        rebootedFrom: String = ""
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
    static var name: StaticString { "UpdateJournal" }
    static func start(_ raw: UnsafeMutablePointer<Martlet__Update__UpdateJournal>) {
        unsafe martlet__update__update_journal__init(raw)
    }

    init(unpacking raw: Martlet__Update__UpdateJournal) {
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
    }

    func pack(into raw: inout Martlet__Update__UpdateJournal, _ arena: Arena) {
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
    }
}
