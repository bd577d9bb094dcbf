// Made by proto/generate from proto/volume.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

public enum VolumeOperationKind: RawRepresentable, Hashable, Sendable {
    case move
    /// Makes a standby copy.
    case replicate
    /// Makes a VolumeCopy the current one.
    case promote
    /// The same for archives that the client has unpacked on the target.
    case restore
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .move
        case 1: self = .replicate
        case 2: self = .promote
        case 3: self = .restore
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .move: 0
        case .replicate: 1
        case .promote: 2
        case .restore: 3
        case .unrecognized(let number): number
        }
    }
}

public enum VolumePhase: RawRepresentable, Hashable, Sendable {
    case requested
    /// The target gets its directories and the units' images ready.
    case preparing
    /// The units run.
    case copying
    /// In these three the units are held.
    case stopping
    case finishing
    case installing
    /// The target has the current copy, and the units are not healthy yet.
    case starting
    case done
    case failed
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .requested
        case 1: self = .preparing
        case 2: self = .copying
        case 3: self = .stopping
        case 4: self = .finishing
        case 5: self = .installing
        case 6: self = .starting
        case 7: self = .done
        case 8: self = .failed
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .requested: 0
        case .preparing: 1
        case .copying: 2
        case .stopping: 3
        case .finishing: 4
        case .installing: 5
        case .starting: 6
        case .done: 7
        case .failed: 8
        case .unrecognized(let number): number
        }
    }
}

public enum VolumeRole: RawRepresentable, Hashable, Sendable {
    /// It is kept until an operator deletes it.
    case diverged
    case standby
    /// What a move has left behind, until the units are healthy.
    case previous
    case discarded
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .diverged
        case 1: self = .standby
        case 2: self = .previous
        case 3: self = .discarded
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .diverged: 0
        case .standby: 1
        case .previous: 2
        case .discarded: 3
        case .unrecognized(let number): number
        }
    }
}

public enum VolumeCopyPlace: RawRepresentable, Hashable, Sendable {
    case aside
    /// Its machine has yet to take it from where a unit would find it.
    case inPlace
    /// The same, if the INSTALL of a failed operation has put it there.
    case maybeInstalled
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .aside
        case 1: self = .inPlace
        case 2: self = .maybeInstalled
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .aside: 0
        case .inPlace: 1
        case .maybeInstalled: 2
        case .unrecognized(let number): number
        }
    }
}

public enum VolumeLossKind: RawRepresentable, Hashable, Sendable {
    /// An older copy has taken over.
    case lostWrites
    /// None of the volume's files was left.
    case beganAgain
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .lostWrites
        case 1: self = .beganAgain
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .lostWrites: 0
        case .beganAgain: 1
        case .unrecognized(let number): number
        }
    }
}

public enum VolumeAction: RawRepresentable, Hashable, Sendable {
    /// Accept passes for as long as the task exists.
    case receive
    /// Send while the units run.
    case send
    /// Send, the last pass with the units frozen, and have the target seal the copy.
    case sendFrozen
    /// The same after the units have left this machine.
    case sendStopped
    /// Put the copy in the volumes' place, and set aside what is there.
    case install
    /// Undo that.
    case uninstall
    /// Set the volumes aside as the copy.
    case retire
    case discard
    /// Say whether the copy has data. If a later standby copy has replaced it, that takes its ID.
    case find
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .receive
        case 1: self = .send
        case 2: self = .sendFrozen
        case 3: self = .sendStopped
        case 4: self = .install
        case 5: self = .uninstall
        case 6: self = .retire
        case 7: self = .discard
        case 8: self = .find
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .receive: 0
        case .send: 1
        case .sendFrozen: 2
        case .sendStopped: 3
        case .install: 4
        case .uninstall: 5
        case .retire: 6
        case .discard: 7
        case .find: 8
        case .unrecognized(let number): number
        }
    }
}

package struct VolumeName: WireMessage {
    package var name: String
    /// Otherwise it is a podman volume.
    package var isStateDirectory: Bool

    package init() { self.init(name: "") }

    package init(name: String = "", isStateDirectory: Bool = false) {
        self.name = name
        self.isStateDirectory = isStateDirectory
    }
}

extension VolumeName {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeName: @unsafe Packed {
    package static var name: StaticString { "VolumeName" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeName>) {
        unsafe martlet__volume__volume_name__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeName) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        isStateDirectory = unsafe raw.is_state_directory != 0
    }

    package func pack(into raw: inout Martlet__Volume__VolumeName, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.is_state_directory = isStateDirectory ? 1 : 0
    }
}

/// Volumes that can only move together, and the units that have records of them. Both are sorted.
package struct VolumeSet: WireMessage {
    package var namespace: String
    package var volumes: [VolumeName]
    package var units: [String]

    package init() { self.init(namespace: "") }

    package init(namespace: String = "", volumes: [VolumeName] = [], units: [String] = []) {
        self.namespace = namespace
        self.volumes = volumes
        self.units = units
    }
}

extension VolumeSet {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeSet: @unsafe Packed {
    package static var name: StaticString { "VolumeSet" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeSet>) {
        unsafe martlet__volume__volume_set__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeSet) {
        self.init()
        namespace = unsafe String(unpacking: raw.namespace_)
        volumes = unsafe Array(unpacking: raw.volumes, raw.n_volumes)
        units = unsafe Array(unpacking: raw.units, raw.n_units)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeSet, _ arena: MessageArena) {
        unsafe raw.namespace_ = arena.copy(namespace)
        unsafe raw.n_volumes = volumes.count
        unsafe raw.volumes = arena.copy(volumes)
        unsafe raw.n_units = units.count
        unsafe raw.units = arena.copy(units)
    }
}

package struct VolumeProgress: WireMessage {
    package var totalBytes: UInt64
    /// Of files that this pass has compared or sent.
    package var doneBytes: UInt64
    /// In both directions, of all passes.
    package var networkBytes: UInt64
    /// When the units were frozen, in nanoseconds since 1970, and for how long.
    package var frozenAt: UInt64
    package var pauseMs: UInt32
    /// The names of the volumes that did not exist then.
    package var absent: [String]

    package init() { self.init(totalBytes: 0) }

    package init(
        totalBytes: UInt64 = 0,
        doneBytes: UInt64 = 0,
        networkBytes: UInt64 = 0,
        frozenAt: UInt64 = 0,
        pauseMs: UInt32 = 0,
        absent: [String] = []
    ) {
        self.totalBytes = totalBytes
        self.doneBytes = doneBytes
        self.networkBytes = networkBytes
        self.frozenAt = frozenAt
        self.pauseMs = pauseMs
        self.absent = absent
    }
}

extension VolumeProgress {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeProgress: @unsafe Packed {
    package static var name: StaticString { "VolumeProgress" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeProgress>) {
        unsafe martlet__volume__volume_progress__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeProgress) {
        self.init()
        totalBytes = unsafe raw.total_bytes
        doneBytes = unsafe raw.done_bytes
        networkBytes = unsafe raw.network_bytes
        frozenAt = unsafe raw.frozen_at
        pauseMs = unsafe raw.pause_ms
        absent = unsafe Array(unpacking: raw.absent, raw.n_absent)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeProgress, _ arena: MessageArena) {
        unsafe raw.total_bytes = totalBytes
        unsafe raw.done_bytes = doneBytes
        unsafe raw.network_bytes = networkBytes
        unsafe raw.frozen_at = frozenAt
        unsafe raw.pause_ms = pauseMs
        unsafe raw.n_absent = absent.count
        unsafe raw.absent = arena.copy(absent)
    }
}

/// A move to the standby copy, ahead of a reboot.
package struct PlannedSwitch: WireMessage {
    /// Those of the RebootRecord.
    package var asked: UInt64
    package var wave: UInt64
    /// The units have failed on the source, and return to the machine that wanted to reboot.
    package var goesBack: Bool
    /// With `goes_back`, the unit that ran there and did not become healthy; empty if none is
    /// known.
    package var unit: String
    /// With `goes_back`, what was wrong; human-readable.
    package var fault: String

    package init() { self.init(asked: 0) }

    package init(
        asked: UInt64 = 0,
        wave: UInt64 = 0,
        goesBack: Bool = false,
        unit: String = "",
        fault: String = ""
    ) {
        self.asked = asked
        self.wave = wave
        self.goesBack = goesBack
        self.unit = unit
        self.fault = fault
    }
}

extension PlannedSwitch {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension PlannedSwitch: @unsafe Packed {
    package static var name: StaticString { "PlannedSwitch" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__PlannedSwitch>) {
        unsafe martlet__volume__planned_switch__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__PlannedSwitch) {
        self.init()
        asked = unsafe raw.asked
        wave = unsafe raw.wave
        goesBack = unsafe raw.goes_back != 0
        unit = unsafe String(unpacking: raw.unit)
        fault = unsafe String(unpacking: raw.fault)
    }

    package func pack(into raw: inout Martlet__Volume__PlannedSwitch, _ arena: MessageArena) {
        unsafe raw.asked = asked
        unsafe raw.wave = wave
        unsafe raw.goes_back = goesBack ? 1 : 0
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.fault = arena.copy(fault)
    }
}

package struct VolumeOperation: WireMessage {
    /// It also names the copy that the source is left with. The next number names what the target
    /// had.
    package var id: UInt64
    package var kind: VolumeOperationKind
    package var phase: VolumePhase
    package var data: VolumeSet?
    package var source: String
    package var target: String
    /// The ID of the copy on the target.
    package var copy: UInt64
    /// It counts the changes of phase.
    package var step: UInt32
    package var failures: UInt32
    /// Why it waits, or why the last attempt failed; human-readable.
    package var reason: String
    /// When the phase began, in nanoseconds since 1970.
    package var since: UInt64
    /// Bytes a second while the units run; 0 for no limit.
    package var rate: UInt64
    package var cancel: Bool
    package var progress: VolumeProgress?
    /// The election token of the leader that saw the units stop.
    package var term: Int64
    /// The store's cluster ID. A restored store does not continue the operation.
    package var cluster: UInt64
    /// It is given up if the source returns.
    package var needsLostSource: Bool
    /// The leader has started it.
    package var automatic: Bool
    /// The machines' IDs.
    package var sourceID: String
    package var targetID: String
    /// Present in a move that goes back if its units fail on the target, and in the move back.
    package var plannedSwitch: PlannedSwitch?

    package init() { self.init(id: 0) }

    package init(
        id: UInt64 = 0,
        kind: VolumeOperationKind = VolumeOperationKind(rawValue: 0),
        phase: VolumePhase = VolumePhase(rawValue: 0),
        data: VolumeSet? = nil,
        source: String = "",
        target: String = "",
        copy: UInt64 = 0,
        step: UInt32 = 0,
        failures: UInt32 = 0,
        reason: String = "",
        since: UInt64 = 0,
        rate: UInt64 = 0,
        cancel: Bool = false,
        progress: VolumeProgress? = nil,
        term: Int64 = 0,
        cluster: UInt64 = 0,
        needsLostSource: Bool = false,
        automatic: Bool = false,
        sourceID: String = "",
        targetID: String = "",
        plannedSwitch: PlannedSwitch? = nil
    ) {
        self.id = id
        self.kind = kind
        self.phase = phase
        self.data = data
        self.source = source
        self.target = target
        self.copy = copy
        self.step = step
        self.failures = failures
        self.reason = reason
        self.since = since
        self.rate = rate
        self.cancel = cancel
        self.progress = progress
        self.term = term
        self.cluster = cluster
        self.needsLostSource = needsLostSource
        self.automatic = automatic
        self.sourceID = sourceID
        self.targetID = targetID
        self.plannedSwitch = plannedSwitch
    }
}

extension VolumeOperation {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeOperation: @unsafe Packed {
    package static var name: StaticString { "VolumeOperation" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeOperation>) {
        unsafe martlet__volume__volume_operation__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeOperation) {
        self.init()
        id = unsafe raw.id
        kind = unsafe VolumeOperationKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        phase = unsafe VolumePhase(rawValue: Int32(bitPattern: raw.phase.rawValue))
        data = unsafe VolumeSet?(unpacking: raw.data)
        source = unsafe String(unpacking: raw.source)
        target = unsafe String(unpacking: raw.target)
        copy = unsafe raw.copy
        step = unsafe raw.step
        failures = unsafe raw.failures
        reason = unsafe String(unpacking: raw.reason)
        since = unsafe raw.since
        rate = unsafe raw.rate
        cancel = unsafe raw.cancel != 0
        progress = unsafe VolumeProgress?(unpacking: raw.progress)
        term = unsafe raw.term
        cluster = unsafe raw.cluster
        needsLostSource = unsafe raw.needs_lost_source != 0
        automatic = unsafe raw.automatic != 0
        sourceID = unsafe String(unpacking: raw.source_id)
        targetID = unsafe String(unpacking: raw.target_id)
        plannedSwitch = unsafe PlannedSwitch?(unpacking: raw.planned_switch)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeOperation, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.phase = .init(rawValue: UInt32(bitPattern: phase.rawValue))
        unsafe raw.data = arena.copy(data)
        unsafe raw.source = arena.copy(source)
        unsafe raw.target = arena.copy(target)
        unsafe raw.copy = copy
        unsafe raw.step = step
        unsafe raw.failures = failures
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.since = since
        unsafe raw.rate = rate
        unsafe raw.cancel = cancel ? 1 : 0
        unsafe raw.progress = arena.copy(progress)
        unsafe raw.term = term
        unsafe raw.cluster = cluster
        unsafe raw.needs_lost_source = needsLostSource ? 1 : 0
        unsafe raw.automatic = automatic ? 1 : 0
        unsafe raw.source_id = arena.copy(sourceID)
        unsafe raw.target_id = arena.copy(targetID)
        unsafe raw.planned_switch = arena.copy(plannedSwitch)
    }
}

package struct VolumeCopy: WireMessage {
    package var id: UInt64
    package var role: VolumeRole
    package var place: VolumeCopyPlace
    package var data: VolumeSet?
    package var machine: String
    package var machineID: String
    /// The machine of the current copy that this one follows.
    package var source: String
    /// It has the writes up to this time, in nanoseconds since 1970.
    package var time: UInt64
    package var progress: VolumeProgress?
    /// RebootRecord.asked of the source's reboot for which a switch was tried.
    package var reboot: UInt64
    /// All units ran under Exclusive= when it was made.
    package var fenced: Bool
    /// Why it cannot be set aside or deleted; human-readable.
    package var failure: String
    package var cluster: UInt64
    /// For a standby copy, why its machine lacks an image of the units; human-readable.
    package var imageFailure: String

    package init() { self.init(id: 0) }

    package init(
        id: UInt64 = 0,
        role: VolumeRole = VolumeRole(rawValue: 0),
        place: VolumeCopyPlace = VolumeCopyPlace(rawValue: 0),
        data: VolumeSet? = nil,
        machine: String = "",
        machineID: String = "",
        source: String = "",
        time: UInt64 = 0,
        progress: VolumeProgress? = nil,
        reboot: UInt64 = 0,
        fenced: Bool = false,
        failure: String = "",
        cluster: UInt64 = 0,
        imageFailure: String = ""
    ) {
        self.id = id
        self.role = role
        self.place = place
        self.data = data
        self.machine = machine
        self.machineID = machineID
        self.source = source
        self.time = time
        self.progress = progress
        self.reboot = reboot
        self.fenced = fenced
        self.failure = failure
        self.cluster = cluster
        self.imageFailure = imageFailure
    }
}

extension VolumeCopy {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeCopy: @unsafe Packed {
    package static var name: StaticString { "VolumeCopy" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeCopy>) {
        unsafe martlet__volume__volume_copy__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeCopy) {
        self.init()
        id = unsafe raw.id
        role = unsafe VolumeRole(rawValue: Int32(bitPattern: raw.role.rawValue))
        place = unsafe VolumeCopyPlace(rawValue: Int32(bitPattern: raw.place.rawValue))
        data = unsafe VolumeSet?(unpacking: raw.data)
        machine = unsafe String(unpacking: raw.machine)
        machineID = unsafe String(unpacking: raw.machine_id)
        source = unsafe String(unpacking: raw.source)
        time = unsafe raw.time
        progress = unsafe VolumeProgress?(unpacking: raw.progress)
        reboot = unsafe raw.reboot
        fenced = unsafe raw.fenced != 0
        failure = unsafe String(unpacking: raw.failure)
        cluster = unsafe raw.cluster
        imageFailure = unsafe String(unpacking: raw.image_failure)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeCopy, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.role = .init(rawValue: UInt32(bitPattern: role.rawValue))
        unsafe raw.place = .init(rawValue: UInt32(bitPattern: place.rawValue))
        unsafe raw.data = arena.copy(data)
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.machine_id = arena.copy(machineID)
        unsafe raw.source = arena.copy(source)
        unsafe raw.time = time
        unsafe raw.progress = arena.copy(progress)
        unsafe raw.reboot = reboot
        unsafe raw.fenced = fenced ? 1 : 0
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.cluster = cluster
        unsafe raw.image_failure = arena.copy(imageFailure)
    }
}

/// Without volumes, it is about the pushed images and the repository.
package struct VolumeBackup: WireMessage {
    package var data: VolumeSet?
    /// Of the newest backup in the target, in seconds since 1970; 0 if there is none.
    package var time: UInt64
    /// Why the last attempt failed; human-readable.
    package var failure: String
    package var intervalSeconds: UInt64
    package var attempted: UInt64
    /// Only in the record without volumes.
    package var upkeep: BackupUpkeep?

    package init() { self.init(data: nil) }

    package init(
        data: VolumeSet? = nil,
        time: UInt64 = 0,
        failure: String = "",
        intervalSeconds: UInt64 = 0,
        attempted: UInt64 = 0,
        upkeep: BackupUpkeep? = nil
    ) {
        self.data = data
        self.time = time
        self.failure = failure
        self.intervalSeconds = intervalSeconds
        self.attempted = attempted
        self.upkeep = upkeep
    }
}

extension VolumeBackup {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeBackup: @unsafe Packed {
    package static var name: StaticString { "VolumeBackup" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeBackup>) {
        unsafe martlet__volume__volume_backup__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeBackup) {
        self.init()
        data = unsafe VolumeSet?(unpacking: raw.data)
        time = unsafe raw.time
        failure = unsafe String(unpacking: raw.failure)
        intervalSeconds = unsafe raw.interval_seconds
        attempted = unsafe raw.attempted
        upkeep = unsafe BackupUpkeep?(unpacking: raw.upkeep)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeBackup, _ arena: MessageArena) {
        unsafe raw.data = arena.copy(data)
        unsafe raw.time = time
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.interval_seconds = intervalSeconds
        unsafe raw.attempted = attempted
        unsafe raw.upkeep = arena.copy(upkeep)
    }
}

/// The state of the restic repository in the target. Times are in seconds since 1970, and failures
/// are
/// human-readable.
package struct BackupUpkeep: WireMessage {
    /// When the last check began, and why it failed.
    package var checked: UInt64
    package var checkFailure: String
    /// The check reads this one of so many parts of the data, counted from 1. One that failed is
    /// read again.
    package var part: UInt32
    package var parts: UInt32
    /// When old backups were last to be deleted, and why that failed.
    package var pruned: UInt64
    package var pruneFailure: String

    package init() { self.init(checked: 0) }

    package init(
        checked: UInt64 = 0,
        checkFailure: String = "",
        part: UInt32 = 0,
        parts: UInt32 = 0,
        pruned: UInt64 = 0,
        pruneFailure: String = ""
    ) {
        self.checked = checked
        self.checkFailure = checkFailure
        self.part = part
        self.parts = parts
        self.pruned = pruned
        self.pruneFailure = pruneFailure
    }
}

extension BackupUpkeep {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension BackupUpkeep: @unsafe Packed {
    package static var name: StaticString { "BackupUpkeep" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__BackupUpkeep>) {
        unsafe martlet__volume__backup_upkeep__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__BackupUpkeep) {
        self.init()
        checked = unsafe raw.checked
        checkFailure = unsafe String(unpacking: raw.check_failure)
        part = unsafe raw.part
        parts = unsafe raw.parts
        pruned = unsafe raw.pruned
        pruneFailure = unsafe String(unpacking: raw.prune_failure)
    }

    package func pack(into raw: inout Martlet__Volume__BackupUpkeep, _ arena: MessageArena) {
        unsafe raw.checked = checked
        unsafe raw.check_failure = arena.copy(checkFailure)
        unsafe raw.part = part
        unsafe raw.parts = parts
        unsafe raw.pruned = pruned
        unsafe raw.prune_failure = arena.copy(pruneFailure)
    }
}

/// Data that the current copy lacks. It is a problem until an operator accepts it.
package struct VolumeLoss: WireMessage {
    package var id: UInt64
    package var kind: VolumeLossKind
    package var data: VolumeSet?
    /// The machine that had the data.
    package var machine: String
    /// In nanoseconds since 1970. The writes between these are missing, or the files vanished
    /// between them.
    package var since: UInt64
    package var until: UInt64
    /// The ID of the VolumeCopy that has the data; 0 if there is none.
    package var copy: UInt64
    /// For LOST_WRITES, the machine whose copy has taken over.
    package var successor: String
    package var accepted: Bool

    package init() { self.init(id: 0) }

    package init(
        id: UInt64 = 0,
        kind: VolumeLossKind = VolumeLossKind(rawValue: 0),
        data: VolumeSet? = nil,
        machine: String = "",
        since: UInt64 = 0,
        until: UInt64 = 0,
        copy: UInt64 = 0,
        successor: String = "",
        accepted: Bool = false
    ) {
        self.id = id
        self.kind = kind
        self.data = data
        self.machine = machine
        self.since = since
        self.until = until
        self.copy = copy
        self.successor = successor
        self.accepted = accepted
    }
}

extension VolumeLoss {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeLoss: @unsafe Packed {
    package static var name: StaticString { "VolumeLoss" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeLoss>) {
        unsafe martlet__volume__volume_loss__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeLoss) {
        self.init()
        id = unsafe raw.id
        kind = unsafe VolumeLossKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        data = unsafe VolumeSet?(unpacking: raw.data)
        machine = unsafe String(unpacking: raw.machine)
        since = unsafe raw.since
        until = unsafe raw.until
        copy = unsafe raw.copy
        successor = unsafe String(unpacking: raw.successor)
        accepted = unsafe raw.accepted != 0
    }

    package func pack(into raw: inout Martlet__Volume__VolumeLoss, _ arena: MessageArena) {
        unsafe raw.id = id
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.data = arena.copy(data)
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.since = since
        unsafe raw.until = until
        unsafe raw.copy = copy
        unsafe raw.successor = arena.copy(successor)
        unsafe raw.accepted = accepted ? 1 : 0
    }
}

/// The records that a machine keeps on its disk, so that a restore of the store does not lose them.
package struct VolumeNotes: WireMessage {
    /// The diverged copies that it has set aside. Of the last that are gone, only the IDs.
    package var copies: [VolumeCopy]
    /// The open losses of its current copies, and those whose data it has.
    package var losses: [VolumeLoss]
    /// The cluster ID of the store that they are from.
    package var cluster: UInt64

    package init() { self.init(copies: []) }

    package init(copies: [VolumeCopy] = [], losses: [VolumeLoss] = [], cluster: UInt64 = 0) {
        self.copies = copies
        self.losses = losses
        self.cluster = cluster
    }
}

extension VolumeNotes {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeNotes: @unsafe Packed {
    package static var name: StaticString { "VolumeNotes" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeNotes>) {
        unsafe martlet__volume__volume_notes__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeNotes) {
        self.init()
        copies = unsafe Array(unpacking: raw.copies, raw.n_copies)
        losses = unsafe Array(unpacking: raw.losses, raw.n_losses)
        cluster = unsafe raw.cluster
    }

    package func pack(into raw: inout Martlet__Volume__VolumeNotes, _ arena: MessageArena) {
        unsafe raw.n_copies = copies.count
        unsafe raw.copies = arena.copy(copies)
        unsafe raw.n_losses = losses.count
        unsafe raw.losses = arena.copy(losses)
        unsafe raw.cluster = cluster
    }
}

/// A machine has found none of a volume's earlier files. The times are in nanoseconds since 1970.
package struct VolumeFreshStart: WireMessage {
    package var volume: VolumeName?
    /// When some were last seen, and when none was.
    package var lastIntact: UInt64
    package var beganAgain: UInt64

    package init() { self.init(volume: nil) }

    package init(volume: VolumeName? = nil, lastIntact: UInt64 = 0, beganAgain: UInt64 = 0) {
        self.volume = volume
        self.lastIntact = lastIntact
        self.beganAgain = beganAgain
    }
}

extension VolumeFreshStart {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeFreshStart: @unsafe Packed {
    package static var name: StaticString { "VolumeFreshStart" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeFreshStart>) {
        unsafe martlet__volume__volume_fresh_start__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeFreshStart) {
        self.init()
        volume = unsafe VolumeName?(unpacking: raw.volume)
        lastIntact = unsafe raw.last_intact
        beganAgain = unsafe raw.began_again
    }

    package func pack(into raw: inout Martlet__Volume__VolumeFreshStart, _ arena: MessageArena) {
        unsafe raw.volume = arena.copy(volume)
        unsafe raw.last_intact = lastIntact
        unsafe raw.began_again = beganAgain
    }
}

/// What a machine remembers of a volume's files, in the file `census` beside the volume's copies.
package struct VolumeCensus: WireMessage {
    /// When it was taken, in nanoseconds since 1970.
    package var time: UInt64
    /// The latest birth time among the files that it has seen.
    package var newestBirth: UInt64
    /// Some file has had content.
    package var hasData: Bool
    /// The hashes of the files' paths, in hex; none if there are many. Then some "HASH@SECONDS":
    /// a file of that path which was put back has been changed at this time or later.
    package var files: [String]
    package var freshStart: VolumeFreshStart?

    package init() { self.init(time: 0) }

    package init(
        time: UInt64 = 0,
        newestBirth: UInt64 = 0,
        hasData: Bool = false,
        files: [String] = [],
        freshStart: VolumeFreshStart? = nil
    ) {
        self.time = time
        self.newestBirth = newestBirth
        self.hasData = hasData
        self.files = files
        self.freshStart = freshStart
    }
}

extension VolumeCensus {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeCensus: @unsafe Packed {
    package static var name: StaticString { "VolumeCensus" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeCensus>) {
        unsafe martlet__volume__volume_census__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeCensus) {
        self.init()
        time = unsafe raw.time
        newestBirth = unsafe raw.newest_birth
        hasData = unsafe raw.has_data != 0
        files = unsafe Array(unpacking: raw.files, raw.n_files)
        freshStart = unsafe VolumeFreshStart?(unpacking: raw.fresh_start)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeCensus, _ arena: MessageArena) {
        unsafe raw.time = time
        unsafe raw.newest_birth = newestBirth
        unsafe raw.has_data = hasData ? 1 : 0
        unsafe raw.n_files = files.count
        unsafe raw.files = arena.copy(files)
        unsafe raw.fresh_start = arena.copy(freshStart)
    }
}

package struct VolumeImage: WireMessage {
    package var unit: String
    package var image: String
    /// In a report, why it cannot be pulled; human-readable.
    package var failure: String

    package init() { self.init(unit: "") }

    package init(unit: String = "", image: String = "", failure: String = "") {
        self.unit = unit
        self.image = image
        self.failure = failure
    }
}

extension VolumeImage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeImage: @unsafe Packed {
    package static var name: StaticString { "VolumeImage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeImage>) {
        unsafe martlet__volume__volume_image__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeImage) {
        self.init()
        unit = unsafe String(unpacking: raw.unit)
        image = unsafe String(unpacking: raw.image)
        failure = unsafe String(unpacking: raw.failure)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeImage, _ arena: MessageArena) {
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.image = arena.copy(image)
        unsafe raw.failure = arena.copy(failure)
    }
}

/// Every task can be repeated.
package struct VolumeTask: WireMessage {
    package var name: String
    package var action: VolumeAction
    package var data: VolumeSet?
    package var copy: UInt64
    /// The IDs of these volumes' recorded copies on the machine. Others may be reused or deleted.
    package var keep: [String]
    /// For RECEIVE, the ID of the standby copy to start from. For an export, that of the copy to
    /// read.
    package var baseCopy: UInt64
    /// The machine that gets the volumes, the address of its scheduler, and its RECEIVE task.
    package var peer: String
    package var address: String
    package var peerTask: String
    package var secret: [UInt8]
    package var rate: UInt64
    package var maxPauseMs: UInt32
    /// To pull before the units stop.
    package var images: [VolumeImage]
    /// For RETIRE, only a DISCARD of this very copy deletes it. For an export, the copy's files are
    /// not reused.
    package var protects: Bool
    /// For RETIRE, the copy is no longer wanted. Deleting it needs no free space.
    package var deletes: Bool
    /// For DISCARD, the files that the next standby copy would reuse stay.
    package var keepsSpare: Bool
    /// For the sending actions, one of the volumes must exist.
    package var mustExist: Bool
    /// For SEND_FROZEN, `frozen_at` of the last standby copy.
    package var lastFrozenAt: UInt64
    /// For INSTALL, the ID for what is set aside.
    package var aside: UInt64
    /// For an archive that is unpacked, "UID:GID" of all its files; empty to keep their owners.
    package var owner: String
    /// For an archive that is unpacked: if the volume's owner owns none of its files, it gets them
    /// all.
    package var adaptsOwner: Bool
    /// For SEND_FROZEN, `absent` of the last standby copy.
    package var lastAbsent: [String]

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        action: VolumeAction = VolumeAction(rawValue: 0),
        data: VolumeSet? = nil,
        copy: UInt64 = 0,
        keep: [String] = [],
        baseCopy: UInt64 = 0,
        peer: String = "",
        address: String = "",
        peerTask: String = "",
        secret: [UInt8] = [],
        rate: UInt64 = 0,
        maxPauseMs: UInt32 = 0,
        images: [VolumeImage] = [],
        protects: Bool = false,
        deletes: Bool = false,
        keepsSpare: Bool = false,
        mustExist: Bool = false,
        lastFrozenAt: UInt64 = 0,
        aside: UInt64 = 0,
        owner: String = "",
        adaptsOwner: Bool = false,
        lastAbsent: [String] = []
    ) {
        self.name = name
        self.action = action
        self.data = data
        self.copy = copy
        self.keep = keep
        self.baseCopy = baseCopy
        self.peer = peer
        self.address = address
        self.peerTask = peerTask
        self.secret = secret
        self.rate = rate
        self.maxPauseMs = maxPauseMs
        self.images = images
        self.protects = protects
        self.deletes = deletes
        self.keepsSpare = keepsSpare
        self.mustExist = mustExist
        self.lastFrozenAt = lastFrozenAt
        self.aside = aside
        self.owner = owner
        self.adaptsOwner = adaptsOwner
        self.lastAbsent = lastAbsent
    }
}

extension VolumeTask {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeTask: @unsafe Packed {
    package static var name: StaticString { "VolumeTask" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeTask>) {
        unsafe martlet__volume__volume_task__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeTask) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        action = unsafe VolumeAction(rawValue: Int32(bitPattern: raw.action.rawValue))
        data = unsafe VolumeSet?(unpacking: raw.data)
        copy = unsafe raw.copy
        keep = unsafe Array(unpacking: raw.keep, raw.n_keep)
        baseCopy = unsafe raw.base_copy
        peer = unsafe String(unpacking: raw.peer)
        address = unsafe String(unpacking: raw.address)
        peerTask = unsafe String(unpacking: raw.peer_task)
        secret = unsafe [UInt8](unpacking: raw.secret)
        rate = unsafe raw.rate
        maxPauseMs = unsafe raw.max_pause_ms
        images = unsafe Array(unpacking: raw.images, raw.n_images)
        protects = unsafe raw.protects != 0
        deletes = unsafe raw.deletes != 0
        keepsSpare = unsafe raw.keeps_spare != 0
        mustExist = unsafe raw.must_exist != 0
        lastFrozenAt = unsafe raw.last_frozen_at
        aside = unsafe raw.aside
        owner = unsafe String(unpacking: raw.owner)
        adaptsOwner = unsafe raw.adapts_owner != 0
        lastAbsent = unsafe Array(unpacking: raw.last_absent, raw.n_last_absent)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeTask, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.action = .init(rawValue: UInt32(bitPattern: action.rawValue))
        unsafe raw.data = arena.copy(data)
        unsafe raw.copy = copy
        unsafe raw.n_keep = keep.count
        unsafe raw.keep = arena.copy(keep)
        unsafe raw.base_copy = baseCopy
        unsafe raw.peer = arena.copy(peer)
        unsafe raw.address = arena.copy(address)
        unsafe raw.peer_task = arena.copy(peerTask)
        unsafe raw.secret = arena.copy(secret)
        unsafe raw.rate = rate
        unsafe raw.max_pause_ms = maxPauseMs
        unsafe raw.n_images = images.count
        unsafe raw.images = arena.copy(images)
        unsafe raw.protects = protects ? 1 : 0
        unsafe raw.deletes = deletes ? 1 : 0
        unsafe raw.keeps_spare = keepsSpare ? 1 : 0
        unsafe raw.must_exist = mustExist ? 1 : 0
        unsafe raw.last_frozen_at = lastFrozenAt
        unsafe raw.aside = aside
        unsafe raw.owner = arena.copy(owner)
        unsafe raw.adapts_owner = adaptsOwner ? 1 : 0
        unsafe raw.n_last_absent = lastAbsent.count
        unsafe raw.last_absent = arena.copy(lastAbsent)
    }
}

package struct VolumeTasks: WireMessage {
    package var tasks: [VolumeTask]
    /// The tasks of another cluster ID are ignored.
    package var cluster: UInt64
    /// The images of the units whose standby copies the machine has. It pulls them ahead of time.
    package var standbyImages: [VolumeImage]
    /// They replace those in the machine's VolumeLedger (scheduler.proto). Absent if those are
    /// right.
    package var notes: VolumeNotes?

    package init() { self.init(tasks: []) }

    package init(
        tasks: [VolumeTask] = [],
        cluster: UInt64 = 0,
        standbyImages: [VolumeImage] = [],
        notes: VolumeNotes? = nil
    ) {
        self.tasks = tasks
        self.cluster = cluster
        self.standbyImages = standbyImages
        self.notes = notes
    }
}

extension VolumeTasks {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeTasks: @unsafe Packed {
    package static var name: StaticString { "VolumeTasks" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeTasks>) {
        unsafe martlet__volume__volume_tasks__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeTasks) {
        self.init()
        tasks = unsafe Array(unpacking: raw.tasks, raw.n_tasks)
        cluster = unsafe raw.cluster
        standbyImages = unsafe Array(unpacking: raw.standby_images, raw.n_standby_images)
        notes = unsafe VolumeNotes?(unpacking: raw.notes)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeTasks, _ arena: MessageArena) {
        unsafe raw.n_tasks = tasks.count
        unsafe raw.tasks = arena.copy(tasks)
        unsafe raw.cluster = cluster
        unsafe raw.n_standby_images = standbyImages.count
        unsafe raw.standby_images = arena.copy(standbyImages)
        unsafe raw.notes = arena.copy(notes)
    }
}

package struct VolumeTaskReport: WireMessage {
    package var name: String
    package var done: Bool
    /// Human-readable.
    package var failure: String
    /// Another attempt would fail too.
    package var permanent: Bool
    package var progress: VolumeProgress?
    /// INSTALL has found data in the volumes' place.
    package var setAside: Bool
    /// SEND_FROZEN has found a volume that was made after the last standby copy.
    package var recreated: Bool
    /// The sending actions look for these after their last pass.
    package var freshStarts: [VolumeFreshStart]
    /// FIND has found no data.
    package var missing: Bool

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        done: Bool = false,
        failure: String = "",
        permanent: Bool = false,
        progress: VolumeProgress? = nil,
        setAside: Bool = false,
        recreated: Bool = false,
        freshStarts: [VolumeFreshStart] = [],
        missing: Bool = false
    ) {
        self.name = name
        self.done = done
        self.failure = failure
        self.permanent = permanent
        self.progress = progress
        self.setAside = setAside
        self.recreated = recreated
        self.freshStarts = freshStarts
        self.missing = missing
    }
}

extension VolumeTaskReport {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeTaskReport: @unsafe Packed {
    package static var name: StaticString { "VolumeTaskReport" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeTaskReport>) {
        unsafe martlet__volume__volume_task_report__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeTaskReport) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        done = unsafe raw.done != 0
        failure = unsafe String(unpacking: raw.failure)
        permanent = unsafe raw.permanent != 0
        progress = unsafe VolumeProgress?(unpacking: raw.progress)
        setAside = unsafe raw.set_aside != 0
        recreated = unsafe raw.recreated != 0
        freshStarts = unsafe Array(unpacking: raw.fresh_starts, raw.n_fresh_starts)
        missing = unsafe raw.missing != 0
    }

    package func pack(into raw: inout Martlet__Volume__VolumeTaskReport, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.done = done ? 1 : 0
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.permanent = permanent ? 1 : 0
        unsafe raw.progress = arena.copy(progress)
        unsafe raw.set_aside = setAside ? 1 : 0
        unsafe raw.recreated = recreated ? 1 : 0
        unsafe raw.n_fresh_starts = freshStarts.count
        unsafe raw.fresh_starts = arena.copy(freshStarts)
        unsafe raw.missing = missing ? 1 : 0
    }
}

package struct VolumeTaskReports: WireMessage {
    package var reports: [VolumeTaskReport]
    /// The machine has gone down for a reboot. This record has no lease, and is deleted on its
    /// return.
    package var rebooting: Bool
    /// Those of `standby_images` whose pulls keep failing.
    package var missingImages: [VolumeImage]

    package init() { self.init(reports: []) }

    package init(
        reports: [VolumeTaskReport] = [], rebooting: Bool = false, missingImages: [VolumeImage] = []
    ) {
        self.reports = reports
        self.rebooting = rebooting
        self.missingImages = missingImages
    }
}

extension VolumeTaskReports {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeTaskReports: @unsafe Packed {
    package static var name: StaticString { "VolumeTaskReports" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Volume__VolumeTaskReports>) {
        unsafe martlet__volume__volume_task_reports__init(raw)
    }

    package init(unpacking raw: Martlet__Volume__VolumeTaskReports) {
        self.init()
        reports = unsafe Array(unpacking: raw.reports, raw.n_reports)
        rebooting = unsafe raw.rebooting != 0
        missingImages = unsafe Array(unpacking: raw.missing_images, raw.n_missing_images)
    }

    package func pack(into raw: inout Martlet__Volume__VolumeTaskReports, _ arena: MessageArena) {
        unsafe raw.n_reports = reports.count
        unsafe raw.reports = arena.copy(reports)
        unsafe raw.rebooting = rebooting ? 1 : 0
        unsafe raw.n_missing_images = missingImages.count
        unsafe raw.missing_images = arena.copy(missingImages)
    }
}
