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

    package init() { self.init(machine: "") }

    package init(
        machine: String = "",
        boot: String = "",
        slots: [SlotStatus] = [],
        activity: String = "",
        detail: String = "",
        failedVersion: String = "",
        failure: String = ""
    ) {
        self.machine = machine
        self.boot = boot
        self.slots = slots
        self.activity = activity
        self.detail = detail
        self.failedVersion = failedVersion
        self.failure = failure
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
    }
}

/// One part of a release bundle. The parts are sent in order on one connection, from offset 0. The
/// response to the last part is sent when the slot is bootable. If the connection closes earlier,
/// the
/// installation is abandoned.
package struct UpdateInstallRequest: WireMessage {
    package var offset: UInt64
    package var bytes: [UInt8]
    /// The size of the whole bundle.
    package var size: UInt64

    package init() { self.init(offset: 0) }

    package init(offset: UInt64 = 0, bytes: [UInt8] = [], size: UInt64 = 0) {
        self.offset = offset
        self.bytes = bytes
        self.size = size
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
    }

    func pack(into raw: inout Martlet__Update__UpdateInstallRequest, _ arena: Arena) {
        unsafe raw.offset = offset
        unsafe raw.bytes = arena.copy(bytes)
        unsafe raw.size = size
    }
}

package struct UpdateRebootRequest: WireMessage {

    package init() {}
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
    }

    func pack(into raw: inout Martlet__Update__UpdateRebootRequest, _ arena: Arena) {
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
