// Made by proto/generate from proto/scheduler.proto. Do not edit.

package import Base
package import CProtobuf
package import StoreWire

/// A unit's desired state; fleet's "target state".
public enum UnitTarget: RawRepresentable, Hashable, Sendable {
    /// Stored, but not assigned to a machine.
    case inactive
    /// Assigned to a machine and loaded by its systemd, but not started.
    case loaded
    case launched
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .inactive
        case 1: self = .loaded
        case 2: self = .launched
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .inactive: 0
        case .loaded: 1
        case .launched: 2
        case .unrecognized(let number): number
        }
    }
}

public enum RolloutPhase: RawRepresentable, Hashable, Sendable {
    case spreading
    /// The canaries are updated and healthy, and the rollout waits for approval.
    case asking
    case paused
    /// An instance failed, and the others are not updated.
    case stopped
    /// An instance failed, and the previous unit file was restored.
    case reverted
    case done
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .spreading
        case 1: self = .asking
        case 2: self = .paused
        case 3: self = .stopped
        case 4: self = .reverted
        case 5: self = .done
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .spreading: 0
        case .asking: 1
        case .paused: 2
        case .stopped: 3
        case .reverted: 4
        case .done: 5
        case .unrecognized(let number): number
        }
    }
}

public enum VolumeKind: RawRepresentable, Hashable, Sendable {
    case podmanVolume
    /// A directory of StateDirectory=.
    case stateDirectory
    /// Whatever a unit with Sticky=yes keeps on its machine. It has the unit's name.
    case stickyUnit
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .podmanVolume
        case 1: self = .stateDirectory
        case 2: self = .stickyUnit
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .podmanVolume: 0
        case .stateDirectory: 1
        case .stickyUnit: 2
        case .unrecognized(let number): number
        }
    }
}

public enum VolumeTenure: RawRepresentable, Hashable, Sendable {
    /// No generation is known for what is in the volume's place.
    case unstamped
    /// Units may have written to it in this generation.
    case owned
    /// An operation has put a copy in place, and no unit has been assigned to it since.
    case arrived
    case departed
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .unstamped
        case 1: self = .owned
        case 2: self = .arrived
        case 3: self = .departed
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .unstamped: 0
        case .owned: 1
        case .arrived: 2
        case .departed: 3
        case .unrecognized(let number): number
        }
    }
}

public enum AssignmentTarget: RawRepresentable, Hashable, Sendable {
    /// Stop the unit if it is running, and remove it.
    case gone
    case held
    case running
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .gone
        case 1: self = .held
        case 2: self = .running
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .gone: 0
        case .held: 1
        case .running: 2
        case .unrecognized(let number): number
        }
    }
}

/// The result of a unit's Health= check, in addition to its systemd state.
public enum UnitHealth: RawRepresentable, Hashable, Sendable {
    /// The unit has no Health=, or is not running.
    case unchecked
    /// The unit is running, but has not passed a check yet.
    case unproven
    case well
    case unwell
    /// A number that this version has no name for.
    case unrecognized(Int32)

    public init(rawValue: Int32) {
        switch rawValue {
        case 0: self = .unchecked
        case 1: self = .unproven
        case 2: self = .well
        case 3: self = .unwell
        default: self = .unrecognized(rawValue)
        }
    }

    public var rawValue: Int32 {
        switch self {
        case .unchecked: 0
        case .unproven: 1
        case .well: 2
        case .unwell: 3
        case .unrecognized(let number): number
        }
    }
}

package struct UnitWish: WireMessage {
    /// The unit file, as submitted.
    package var text: String
    package var target: UnitTarget
    /// The number of instances of a template; 0 for the number in its unit file.
    package var count: UInt32
    /// The unit is restarted once for each new value.
    package var restarts: UInt64
    /// Hashes of unit files, as in UnitReport, so that a decision about one version does not apply
    /// to the next. `approved` is the version that may roll out to all instances after the canaries
    /// are healthy, and `paused` is the version whose rollout is paused.
    package var approved: UInt64
    package var paused: UInt64
    /// A rollback returns to a file that has run before. The leader takes this record for that run,
    /// if its version fits, and so starts nothing that has ended.
    package var earlierRun: JobRecord?

    package init() { self.init(text: "") }

    package init(
        text: String = "",
        target: UnitTarget = UnitTarget(rawValue: 0),
        count: UInt32 = 0,
        restarts: UInt64 = 0,
        approved: UInt64 = 0,
        paused: UInt64 = 0,
        earlierRun: JobRecord? = nil
    ) {
        self.text = text
        self.target = target
        self.count = count
        self.restarts = restarts
        self.approved = approved
        self.paused = paused
        self.earlierRun = earlierRun
    }
}

extension UnitWish {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UnitWish: @unsafe Packed {
    package static var name: StaticString { "UnitWish" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__UnitWish>) {
        unsafe martlet__scheduler__unit_wish__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__UnitWish) {
        self.init()
        text = unsafe String(unpacking: raw.text)
        target = unsafe UnitTarget(rawValue: Int32(bitPattern: raw.target.rawValue))
        count = unsafe raw.count
        restarts = unsafe raw.restarts
        approved = unsafe raw.approved
        paused = unsafe raw.paused
        earlierRun = unsafe JobRecord?(unpacking: raw.earlier_run)
    }

    package func pack(into raw: inout Martlet__Scheduler__UnitWish, _ arena: MessageArena) {
        unsafe raw.text = arena.copy(text)
        unsafe raw.target = .init(rawValue: UInt32(bitPattern: target.rawValue))
        unsafe raw.count = count
        unsafe raw.restarts = restarts
        unsafe raw.approved = approved
        unsafe raw.paused = paused
        unsafe raw.earlier_run = arena.copy(earlierRun)
    }
}

package struct RolloutRecord: WireMessage {
    /// The previous unit file, for rollback.
    package var before: String
    /// The hash of the unit file being rolled out.
    package var hash: UInt64
    package var phase: RolloutPhase
    /// Why the rollout is not progressing; human-readable.
    package var reason: String
    /// Nanoseconds since 1970.
    package var since: UInt64

    package init() { self.init(before: "") }

    package init(
        before: String = "",
        hash: UInt64 = 0,
        phase: RolloutPhase = RolloutPhase(rawValue: 0),
        reason: String = "",
        since: UInt64 = 0
    ) {
        self.before = before
        self.hash = hash
        self.phase = phase
        self.reason = reason
        self.since = since
    }
}

extension RolloutRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RolloutRecord: @unsafe Packed {
    package static var name: StaticString { "RolloutRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__RolloutRecord>) {
        unsafe martlet__scheduler__rollout_record__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__RolloutRecord) {
        self.init()
        before = unsafe String(unpacking: raw.before)
        hash = unsafe raw.hash
        phase = unsafe RolloutPhase(rawValue: Int32(bitPattern: raw.phase.rawValue))
        reason = unsafe String(unpacking: raw.reason)
        since = unsafe raw.since
    }

    package func pack(into raw: inout Martlet__Scheduler__RolloutRecord, _ arena: MessageArena) {
        unsafe raw.before = arena.copy(before)
        unsafe raw.hash = hash
        unsafe raw.phase = .init(rawValue: UInt32(bitPattern: phase.rawValue))
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.since = since
    }
}

/// The current or most recent run of a job, or the instances of a service that have ended.
package struct JobRecord: WireMessage {
    /// When it was due, in seconds since 1970; 0 for a job without a schedule.
    package var run: UInt64
    /// A hash of the unit file and the restart counter. If it changes, the job runs again.
    package var version: UInt64
    /// Instances 1 to `through` have finished, as have those in `beyond`.
    package var through: UInt32
    package var beyond: [Int64]
    /// The finished instances that failed; only the first few are listed.
    package var failed: [Int64]
    /// Nanoseconds since 1970; 0 while the job is running.
    package var ended: UInt64
    /// For the first few instances that failed, and the latest that succeeded. Older schedulers
    /// write none.
    package var attempts: [JobAttempt]
    /// The unit is no job, but a service with Ends=.
    package var isService: Bool

    package init() { self.init(run: 0) }

    package init(
        run: UInt64 = 0,
        version: UInt64 = 0,
        through: UInt32 = 0,
        beyond: [Int64] = [],
        failed: [Int64] = [],
        ended: UInt64 = 0,
        attempts: [JobAttempt] = [],
        isService: Bool = false
    ) {
        self.run = run
        self.version = version
        self.through = through
        self.beyond = beyond
        self.failed = failed
        self.ended = ended
        self.attempts = attempts
        self.isService = isService
    }
}

extension JobRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JobRecord: @unsafe Packed {
    package static var name: StaticString { "JobRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__JobRecord>) {
        unsafe martlet__scheduler__job_record__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__JobRecord) {
        self.init()
        run = unsafe raw.run
        version = unsafe raw.version
        through = unsafe raw.through
        beyond = unsafe Array(unpacking: raw.beyond, raw.n_beyond)
        failed = unsafe Array(unpacking: raw.failed, raw.n_failed)
        ended = unsafe raw.ended
        attempts = unsafe Array(unpacking: raw.attempts, raw.n_attempts)
        isService = unsafe raw.is_service != 0
    }

    package func pack(into raw: inout Martlet__Scheduler__JobRecord, _ arena: MessageArena) {
        unsafe raw.run = run
        unsafe raw.version = version
        unsafe raw.through = through
        unsafe raw.n_beyond = beyond.count
        unsafe raw.beyond = arena.copy(beyond)
        unsafe raw.n_failed = failed.count
        unsafe raw.failed = arena.copy(failed)
        unsafe raw.ended = ended
        unsafe raw.n_attempts = attempts.count
        unsafe raw.attempts = arena.copy(attempts)
        unsafe raw.is_service = isService ? 1 : 0
    }
}

/// The last attempt of a finished instance of a job.
package struct JobAttempt: WireMessage {
    /// 1 for a job that is not a template.
    package var instance: Int64
    package var machine: String
    /// Why it failed; human-readable, and truncated if long. Empty if it succeeded.
    package var reason: String
    /// As in UnitReport.
    package var exitCode: Int32

    package init() { self.init(instance: 0) }

    package init(
        instance: Int64 = 0, machine: String = "", reason: String = "", exitCode: Int32 = 0
    ) {
        self.instance = instance
        self.machine = machine
        self.reason = reason
        self.exitCode = exitCode
    }
}

extension JobAttempt {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension JobAttempt: @unsafe Packed {
    package static var name: StaticString { "JobAttempt" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__JobAttempt>) {
        unsafe martlet__scheduler__job_attempt__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__JobAttempt) {
        self.init()
        instance = unsafe raw.instance
        machine = unsafe String(unpacking: raw.machine)
        reason = unsafe String(unpacking: raw.reason)
        exitCode = unsafe raw.exit_code
    }

    package func pack(into raw: inout Martlet__Scheduler__JobAttempt, _ arena: MessageArena) {
        unsafe raw.instance = instance
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.exit_code = exitCode
    }
}

/// The reboot lock. A machine that wants to reboot writes `asked`, waits for `granted`, and deletes
/// the record when it is back. In each zone (the machine label "zone") one machine holds the lock
/// at a time, and it is drained first.
package struct RebootRecord: WireMessage {
    /// Nanoseconds since 1970.
    package var asked: UInt64
    /// Set by the leader; 0 until granted.
    package var granted: UInt64
    /// Why it has not been granted yet; human-readable.
    package var reason: String
    /// No other machine holds a lock at the same time, in any zone. martlet-update sets it.
    package var exclusive: Bool
    /// Grant the lock after draining for this long, even if units remain; 0 to wait for all of
    /// them.
    package var drainSeconds: UInt32
    /// Identifies a wave of a rollout. Its machines hold the lock together, and exclude all others.
    package var wave: UInt64
    /// The machine is not drained. The rollout of a cloud-config writes and deletes such a record.
    package var keepsUnits: Bool
    /// Why the leader has called the reboot off; human-readable. Such a request holds no lock and
    /// is
    /// never granted, and its machine deletes it.
    package var calledOff: String
    /// The cluster has no other machine, so the drain waits only for running jobs.
    package var isAlone: Bool

    package init() { self.init(asked: 0) }

    package init(
        asked: UInt64 = 0,
        granted: UInt64 = 0,
        reason: String = "",
        exclusive: Bool = false,
        drainSeconds: UInt32 = 0,
        wave: UInt64 = 0,
        keepsUnits: Bool = false,
        calledOff: String = "",
        isAlone: Bool = false
    ) {
        self.asked = asked
        self.granted = granted
        self.reason = reason
        self.exclusive = exclusive
        self.drainSeconds = drainSeconds
        self.wave = wave
        self.keepsUnits = keepsUnits
        self.calledOff = calledOff
        self.isAlone = isAlone
    }
}

extension RebootRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension RebootRecord: @unsafe Packed {
    package static var name: StaticString { "RebootRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__RebootRecord>) {
        unsafe martlet__scheduler__reboot_record__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__RebootRecord) {
        self.init()
        asked = unsafe raw.asked
        granted = unsafe raw.granted
        reason = unsafe String(unpacking: raw.reason)
        exclusive = unsafe raw.exclusive != 0
        drainSeconds = unsafe raw.drain_seconds
        wave = unsafe raw.wave
        keepsUnits = unsafe raw.keeps_units != 0
        calledOff = unsafe String(unpacking: raw.called_off)
        isAlone = unsafe raw.is_alone != 0
    }

    package func pack(into raw: inout Martlet__Scheduler__RebootRecord, _ arena: MessageArena) {
        unsafe raw.asked = asked
        unsafe raw.granted = granted
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.exclusive = exclusive ? 1 : 0
        unsafe raw.drain_seconds = drainSeconds
        unsafe raw.wave = wave
        unsafe raw.keeps_units = keepsUnits ? 1 : 0
        unsafe raw.called_off = arena.copy(calledOff)
        unsafe raw.is_alone = isAlone ? 1 : 0
    }
}

package struct MachineLabel: WireMessage {
    package var name: String
    package var value: String

    package init() { self.init(name: "") }

    package init(name: String = "", value: String = "") {
        self.name = name
        self.value = value
    }
}

extension MachineLabel {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineLabel: @unsafe Packed {
    package static var name: StaticString { "MachineLabel" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__MachineLabel>) {
        unsafe martlet__scheduler__machine_label__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__MachineLabel) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        value = unsafe String(unpacking: raw.value)
    }

    package func pack(into raw: inout Martlet__Scheduler__MachineLabel, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.value = arena.copy(value)
    }
}

/// A machine's measured, smoothed load. It is rewritten only after a large change, so an idle
/// cluster writes nothing.
package struct MachineLoad: WireMessage {
    /// Usage by the cluster's units on this machine, in millicores and bytes.
    package var cpu: UInt32
    package var memory: UInt64
    /// The share of the last 10 seconds in which some task waited for CPU, memory or disk, in
    /// thousandths.
    package var cpuPressure: UInt32
    package var memoryPressure: UInt32
    package var diskPressure: UInt32
    /// The share in which all tasks were stalled on memory.
    package var memoryStall: UInt32

    package init() { self.init(cpu: 0) }

    package init(
        cpu: UInt32 = 0,
        memory: UInt64 = 0,
        cpuPressure: UInt32 = 0,
        memoryPressure: UInt32 = 0,
        diskPressure: UInt32 = 0,
        memoryStall: UInt32 = 0
    ) {
        self.cpu = cpu
        self.memory = memory
        self.cpuPressure = cpuPressure
        self.memoryPressure = memoryPressure
        self.diskPressure = diskPressure
        self.memoryStall = memoryStall
    }
}

extension MachineLoad {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineLoad: @unsafe Packed {
    package static var name: StaticString { "MachineLoad" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__MachineLoad>) {
        unsafe martlet__scheduler__machine_load__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__MachineLoad) {
        self.init()
        cpu = unsafe raw.cpu
        memory = unsafe raw.memory
        cpuPressure = unsafe raw.cpu_pressure
        memoryPressure = unsafe raw.memory_pressure
        diskPressure = unsafe raw.disk_pressure
        memoryStall = unsafe raw.memory_stall
    }

    package func pack(into raw: inout Martlet__Scheduler__MachineLoad, _ arena: MessageArena) {
        unsafe raw.cpu = cpu
        unsafe raw.memory = memory
        unsafe raw.cpu_pressure = cpuPressure
        unsafe raw.memory_pressure = memoryPressure
        unsafe raw.disk_pressure = diskPressure
        unsafe raw.memory_stall = memoryStall
    }
}

package struct MachineRecord: WireMessage {
    /// From /etc/machine-id. It distinguishes two machines with the same name.
    package var id: String
    /// Changes with each boot.
    package var boot: String
    package var address: String
    package var labels: [MachineLabel]
    /// Millicores.
    package var cpu: UInt32
    /// Bytes.
    package var memory: UInt64
    package var version: String
    package var load: MachineLoad?
    /// The address of its scheduler's port (machine.proto), such as "10.0.0.1:2385". Empty if it
    /// does not listen.
    package var listen: String
    /// Absent until the machine has looked at its disk, and from older schedulers.
    package var inventory: VolumeInventory?
    /// Absent until the machine has looked at itself, and from older schedulers.
    package var health: MachineHealth?
    /// Its scheduler runs rollouts when it leads, and knows MachineReachRequest.connect_only.
    package var runsRollouts: Bool
    /// It starts containers on the container network (network.proto).
    package var hasNetwork: Bool
    /// It keeps and runs pushed images (image.proto).
    package var keepsImages: Bool
    /// Its scheduler deploys projects when it leads (project.proto), and runs their units.
    package var runsProjects: Bool
    /// Its scheduler copies volumes, and runs their operations when it leads (volume.proto).
    package var copiesVolumes: Bool
    /// Absent from older schedulers.
    package var ledger: VolumeLedger?
    /// It keeps what containers write to attached files with [X-Mount], and places their units by
    /// that.
    package var keepsMounts: Bool
    /// As in an image's platform, such as "amd64". Empty from older schedulers.
    package var architecture: String
    /// It takes the tickets for pulls and the options of CallTicket for containers (machine.proto).
    package var takesContainerCalls: Bool
    /// It takes CallTicket.journal, and the tickets for a namespace's logs and to connect to a
    /// port.
    package var takesServiceCalls: Bool
    /// It checks and confines the units whose assignments have a Confinement.
    package var confinesUnits: Bool
    /// It gives containers the variables of SecretEnvironment=, and places such units when it
    /// leads.
    package var takesSecretVariables: Bool
    /// It is a member, and takes the tickets for a project's commands (machine.proto).
    package var takesProjectCalls: Bool
    /// It takes JournalRequest.requests (machine.proto).
    package var logsRequests: Bool
    /// It carries out a ConfinementChange when it leads.
    package var rollsOutConfinement: Bool
    /// When it leads, it divides a deployment into transactions that the store takes.
    package var dividesWrites: Bool
    /// It gives containers the attached files that are in a secret, and takes
    /// MachineCallRequest.command (machine.proto).
    package var takesSecretFiles: Bool

    package init() { self.init(id: "") }

    package init(
        id: String = "",
        boot: String = "",
        address: String = "",
        labels: [MachineLabel] = [],
        cpu: UInt32 = 0,
        memory: UInt64 = 0,
        version: String = "",
        load: MachineLoad? = nil,
        listen: String = "",
        inventory: VolumeInventory? = nil,
        health: MachineHealth? = nil,
        runsRollouts: Bool = false,
        hasNetwork: Bool = false,
        keepsImages: Bool = false,
        runsProjects: Bool = false,
        copiesVolumes: Bool = false,
        ledger: VolumeLedger? = nil,
        keepsMounts: Bool = false,
        architecture: String = "",
        takesContainerCalls: Bool = false,
        takesServiceCalls: Bool = false,
        confinesUnits: Bool = false,
        takesSecretVariables: Bool = false,
        takesProjectCalls: Bool = false,
        logsRequests: Bool = false,
        rollsOutConfinement: Bool = false,
        dividesWrites: Bool = false,
        takesSecretFiles: Bool = false
    ) {
        self.id = id
        self.boot = boot
        self.address = address
        self.labels = labels
        self.cpu = cpu
        self.memory = memory
        self.version = version
        self.load = load
        self.listen = listen
        self.inventory = inventory
        self.health = health
        self.runsRollouts = runsRollouts
        self.hasNetwork = hasNetwork
        self.keepsImages = keepsImages
        self.runsProjects = runsProjects
        self.copiesVolumes = copiesVolumes
        self.ledger = ledger
        self.keepsMounts = keepsMounts
        self.architecture = architecture
        self.takesContainerCalls = takesContainerCalls
        self.takesServiceCalls = takesServiceCalls
        self.confinesUnits = confinesUnits
        self.takesSecretVariables = takesSecretVariables
        self.takesProjectCalls = takesProjectCalls
        self.logsRequests = logsRequests
        self.rollsOutConfinement = rollsOutConfinement
        self.dividesWrites = dividesWrites
        self.takesSecretFiles = takesSecretFiles
    }
}

extension MachineRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineRecord: @unsafe Packed {
    package static var name: StaticString { "MachineRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__MachineRecord>) {
        unsafe martlet__scheduler__machine_record__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__MachineRecord) {
        self.init()
        id = unsafe String(unpacking: raw.id)
        boot = unsafe String(unpacking: raw.boot)
        address = unsafe String(unpacking: raw.address)
        labels = unsafe Array(unpacking: raw.labels, raw.n_labels)
        cpu = unsafe raw.cpu
        memory = unsafe raw.memory
        version = unsafe String(unpacking: raw.version)
        load = unsafe MachineLoad?(unpacking: raw.load)
        listen = unsafe String(unpacking: raw.listen)
        inventory = unsafe VolumeInventory?(unpacking: raw.inventory)
        health = unsafe MachineHealth?(unpacking: raw.health)
        runsRollouts = unsafe raw.runs_rollouts != 0
        hasNetwork = unsafe raw.has_network != 0
        keepsImages = unsafe raw.keeps_images != 0
        runsProjects = unsafe raw.runs_projects != 0
        copiesVolumes = unsafe raw.copies_volumes != 0
        ledger = unsafe VolumeLedger?(unpacking: raw.ledger)
        keepsMounts = unsafe raw.keeps_mounts != 0
        architecture = unsafe String(unpacking: raw.architecture)
        takesContainerCalls = unsafe raw.takes_container_calls != 0
        takesServiceCalls = unsafe raw.takes_service_calls != 0
        confinesUnits = unsafe raw.confines_units != 0
        takesSecretVariables = unsafe raw.takes_secret_variables != 0
        takesProjectCalls = unsafe raw.takes_project_calls != 0
        logsRequests = unsafe raw.logs_requests != 0
        rollsOutConfinement = unsafe raw.rolls_out_confinement != 0
        dividesWrites = unsafe raw.divides_writes != 0
        takesSecretFiles = unsafe raw.takes_secret_files != 0
    }

    package func pack(into raw: inout Martlet__Scheduler__MachineRecord, _ arena: MessageArena) {
        unsafe raw.id = arena.copy(id)
        unsafe raw.boot = arena.copy(boot)
        unsafe raw.address = arena.copy(address)
        unsafe raw.n_labels = labels.count
        unsafe raw.labels = arena.copy(labels)
        unsafe raw.cpu = cpu
        unsafe raw.memory = memory
        unsafe raw.version = arena.copy(version)
        unsafe raw.load = arena.copy(load)
        unsafe raw.listen = arena.copy(listen)
        unsafe raw.inventory = arena.copy(inventory)
        unsafe raw.health = arena.copy(health)
        unsafe raw.runs_rollouts = runsRollouts ? 1 : 0
        unsafe raw.has_network = hasNetwork ? 1 : 0
        unsafe raw.keeps_images = keepsImages ? 1 : 0
        unsafe raw.runs_projects = runsProjects ? 1 : 0
        unsafe raw.copies_volumes = copiesVolumes ? 1 : 0
        unsafe raw.ledger = arena.copy(ledger)
        unsafe raw.keeps_mounts = keepsMounts ? 1 : 0
        unsafe raw.architecture = arena.copy(architecture)
        unsafe raw.takes_container_calls = takesContainerCalls ? 1 : 0
        unsafe raw.takes_service_calls = takesServiceCalls ? 1 : 0
        unsafe raw.confines_units = confinesUnits ? 1 : 0
        unsafe raw.takes_secret_variables = takesSecretVariables ? 1 : 0
        unsafe raw.takes_project_calls = takesProjectCalls ? 1 : 0
        unsafe raw.logs_requests = logsRequests ? 1 : 0
        unsafe raw.rolls_out_confinement = rollsOutConfinement ? 1 : 0
        unsafe raw.divides_writes = dividesWrites ? 1 : 0
        unsafe raw.takes_secret_files = takesSecretFiles ? 1 : 0
    }
}

/// One of Martlet's daemons, as systemd sees it.
package struct DaemonState: WireMessage {
    /// Such as "martlet-update.service".
    package var unit: String
    /// Why it does not do its job; human-readable. Empty if it does.
    package var failure: String
    /// When the failure began, in nanoseconds since 1970.
    package var since: UInt64

    package init() { self.init(unit: "") }

    package init(unit: String = "", failure: String = "", since: UInt64 = 0) {
        self.unit = unit
        self.failure = failure
        self.since = since
    }
}

extension DaemonState {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DaemonState: @unsafe Packed {
    package static var name: StaticString { "DaemonState" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__DaemonState>) {
        unsafe martlet__scheduler__daemon_state__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__DaemonState) {
        self.init()
        unit = unsafe String(unpacking: raw.unit)
        failure = unsafe String(unpacking: raw.failure)
        since = unsafe raw.since
    }

    package func pack(into raw: inout Martlet__Scheduler__DaemonState, _ arena: MessageArena) {
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.since = since
    }
}

/// A local file system.
package struct DiskUsage: WireMessage {
    /// Where it is mounted.
    package var path: String
    /// As df(1) counts them: of its blocks, or of its inodes if that is more.
    package var usedPercent: UInt32
    package var freeBytes: UInt64
    /// While it is filling: the unit that has the most there, in its volumes and its container's
    /// own
    /// file system, and how much.
    package var largestUnit: String
    package var largestBytes: UInt64

    package init() { self.init(path: "") }

    package init(
        path: String = "",
        usedPercent: UInt32 = 0,
        freeBytes: UInt64 = 0,
        largestUnit: String = "",
        largestBytes: UInt64 = 0
    ) {
        self.path = path
        self.usedPercent = usedPercent
        self.freeBytes = freeBytes
        self.largestUnit = largestUnit
        self.largestBytes = largestBytes
    }
}

extension DiskUsage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension DiskUsage: @unsafe Packed {
    package static var name: StaticString { "DiskUsage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__DiskUsage>) {
        unsafe martlet__scheduler__disk_usage__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__DiskUsage) {
        self.init()
        path = unsafe String(unpacking: raw.path)
        usedPercent = unsafe raw.used_percent
        freeBytes = unsafe raw.free_bytes
        largestUnit = unsafe String(unpacking: raw.largest_unit)
        largestBytes = unsafe raw.largest_bytes
    }

    package func pack(into raw: inout Martlet__Scheduler__DiskUsage, _ arena: MessageArena) {
        unsafe raw.path = arena.copy(path)
        unsafe raw.used_percent = usedPercent
        unsafe raw.free_bytes = freeBytes
        unsafe raw.largest_unit = arena.copy(largestUnit)
        unsafe raw.largest_bytes = largestBytes
    }
}

/// A limit of a Confinement that has recently refused a namespace's units something on one machine.
package struct ReachedLimit: WireMessage {
    package var namespace: String
    /// "memory", "processes", "disk" or "files".
    package var resource: String
    /// Bytes, or a count.
    package var limit: UInt64
    /// The machine cannot enforce the limit, so it has not refused anything.
    package var unenforced: Bool

    package init() { self.init(namespace: "") }

    package init(
        namespace: String = "", resource: String = "", limit: UInt64 = 0, unenforced: Bool = false
    ) {
        self.namespace = namespace
        self.resource = resource
        self.limit = limit
        self.unenforced = unenforced
    }
}

extension ReachedLimit {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ReachedLimit: @unsafe Packed {
    package static var name: StaticString { "ReachedLimit" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__ReachedLimit>) {
        unsafe martlet__scheduler__reached_limit__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__ReachedLimit) {
        self.init()
        namespace = unsafe String(unpacking: raw.namespace_)
        resource = unsafe String(unpacking: raw.resource)
        limit = unsafe raw.limit
        unenforced = unsafe raw.unenforced != 0
    }

    package func pack(into raw: inout Martlet__Scheduler__ReachedLimit, _ arena: MessageArena) {
        unsafe raw.namespace_ = arena.copy(namespace)
        unsafe raw.resource = arena.copy(resource)
        unsafe raw.limit = limit
        unsafe raw.unenforced = unenforced ? 1 : 0
    }
}

/// When a certificate is valid, in seconds since 1970.
package struct CertificateValidity: WireMessage {
    package var notBefore: Int64
    package var notAfter: Int64

    package init() { self.init(notBefore: 0) }

    package init(notBefore: Int64 = 0, notAfter: Int64 = 0) {
        self.notBefore = notBefore
        self.notAfter = notAfter
    }
}

extension CertificateValidity {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension CertificateValidity: @unsafe Packed {
    package static var name: StaticString { "CertificateValidity" }
    package static func start(
        _ raw: UnsafeMutablePointer<Martlet__Scheduler__CertificateValidity>
    ) {
        unsafe martlet__scheduler__certificate_validity__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__CertificateValidity) {
        self.init()
        notBefore = unsafe raw.not_before
        notAfter = unsafe raw.not_after
    }

    package func pack(
        into raw: inout Martlet__Scheduler__CertificateValidity, _ arena: MessageArena
    ) {
        unsafe raw.not_before = notBefore
        unsafe raw.not_after = notAfter
    }
}

/// What a machine knows about itself. It is rewritten only after a notable change.
package struct MachineHealth: WireMessage {
    package var daemons: [DaemonState]
    package var disks: [DiskUsage]
    /// The seconds by which its clock is ahead of the median of the store members' clocks.
    package var clockOffset: Int64
    /// Both are absent without TLS. Of several CAs, this is the one that expires last.
    package var certificate: CertificateValidity?
    package var ca: CertificateValidity?
    package var limits: [ReachedLimit]

    package init() { self.init(daemons: []) }

    package init(
        daemons: [DaemonState] = [],
        disks: [DiskUsage] = [],
        clockOffset: Int64 = 0,
        certificate: CertificateValidity? = nil,
        ca: CertificateValidity? = nil,
        limits: [ReachedLimit] = []
    ) {
        self.daemons = daemons
        self.disks = disks
        self.clockOffset = clockOffset
        self.certificate = certificate
        self.ca = ca
        self.limits = limits
    }
}

extension MachineHealth {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineHealth: @unsafe Packed {
    package static var name: StaticString { "MachineHealth" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__MachineHealth>) {
        unsafe martlet__scheduler__machine_health__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__MachineHealth) {
        self.init()
        daemons = unsafe Array(unpacking: raw.daemons, raw.n_daemons)
        disks = unsafe Array(unpacking: raw.disks, raw.n_disks)
        clockOffset = unsafe raw.clock_offset
        certificate = unsafe CertificateValidity?(unpacking: raw.certificate)
        ca = unsafe CertificateValidity?(unpacking: raw.ca)
        limits = unsafe Array(unpacking: raw.limits, raw.n_limits)
    }

    package func pack(into raw: inout Martlet__Scheduler__MachineHealth, _ arena: MessageArena) {
        unsafe raw.n_daemons = daemons.count
        unsafe raw.daemons = arena.copy(daemons)
        unsafe raw.n_disks = disks.count
        unsafe raw.disks = arena.copy(disks)
        unsafe raw.clock_offset = clockOffset
        unsafe raw.certificate = arena.copy(certificate)
        unsafe raw.ca = arena.copy(ca)
        unsafe raw.n_limits = limits.count
        unsafe raw.limits = arena.copy(limits)
    }
}

package struct VolumeRecord: WireMessage {
    package var name: String
    package var kind: VolumeKind
    /// The unit's namespace, or empty.
    package var namespace: String
    package var unit: String
    package var machine: String
    /// See MachineRecord.id. A machine with the same name and another ID does not have the data.
    package var machineID: String
    /// An operator has given up this copy. The unit starts on another machine, without it.
    package var abandoned: Bool
    /// The unit is held, and runs nowhere, while this machine's copy becomes the current one.
    package var movingTo: String
    /// The hold has ended. The unit's next assignment may be to a cordoned machine.
    package var resumes: Bool
    /// It rises whenever the volume changes hands: to the time in milliseconds since 1970, or above
    /// the highest known one if that is more. Older schedulers write 0 here and in `cluster`.
    package var generation: UInt64
    /// The store's cluster ID. A record with another has been restored, and the disks outrank it.
    package var cluster: UInt64
    /// Why this may not be the newest copy; human-readable. No unit starts on it meanwhile. In an
    /// abandoned record: the copy is set aside when its machine has reported it.
    package var doubt: String
    /// With `doubt`, the online machine whose copy is probably the newest; empty if there is none.
    package var bestMachine: String
    /// An operator has chosen this copy, and the leader has yet to give it a generation.
    package var chosen: Bool
    /// The ID of the VolumeCopy (volume.proto) that this generation began with; 0 for none.
    package var copy: UInt64

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        kind: VolumeKind = VolumeKind(rawValue: 0),
        namespace: String = "",
        unit: String = "",
        machine: String = "",
        machineID: String = "",
        abandoned: Bool = false,
        movingTo: String = "",
        resumes: Bool = false,
        generation: UInt64 = 0,
        cluster: UInt64 = 0,
        doubt: String = "",
        bestMachine: String = "",
        chosen: Bool = false,
        copy: UInt64 = 0
    ) {
        self.name = name
        self.kind = kind
        self.namespace = namespace
        self.unit = unit
        self.machine = machine
        self.machineID = machineID
        self.abandoned = abandoned
        self.movingTo = movingTo
        self.resumes = resumes
        self.generation = generation
        self.cluster = cluster
        self.doubt = doubt
        self.bestMachine = bestMachine
        self.chosen = chosen
        self.copy = copy
    }
}

extension VolumeRecord {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeRecord: @unsafe Packed {
    package static var name: StaticString { "VolumeRecord" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__VolumeRecord>) {
        unsafe martlet__scheduler__volume_record__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__VolumeRecord) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        kind = unsafe VolumeKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        namespace = unsafe String(unpacking: raw.namespace_)
        unit = unsafe String(unpacking: raw.unit)
        machine = unsafe String(unpacking: raw.machine)
        machineID = unsafe String(unpacking: raw.machine_id)
        abandoned = unsafe raw.abandoned != 0
        movingTo = unsafe String(unpacking: raw.moving_to)
        resumes = unsafe raw.resumes != 0
        generation = unsafe raw.generation
        cluster = unsafe raw.cluster
        doubt = unsafe String(unpacking: raw.doubt)
        bestMachine = unsafe String(unpacking: raw.best_machine)
        chosen = unsafe raw.chosen != 0
        copy = unsafe raw.copy
    }

    package func pack(into raw: inout Martlet__Scheduler__VolumeRecord, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.namespace_ = arena.copy(namespace)
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.machine = arena.copy(machine)
        unsafe raw.machine_id = arena.copy(machineID)
        unsafe raw.abandoned = abandoned ? 1 : 0
        unsafe raw.moving_to = arena.copy(movingTo)
        unsafe raw.resumes = resumes ? 1 : 0
        unsafe raw.generation = generation
        unsafe raw.cluster = cluster
        unsafe raw.doubt = arena.copy(doubt)
        unsafe raw.best_machine = arena.copy(bestMachine)
        unsafe raw.chosen = chosen ? 1 : 0
        unsafe raw.copy = copy
    }
}

/// A volume that a machine has found on its disk.
package struct VolumeUsage: WireMessage {
    package var name: String
    package var kind: VolumeKind
    /// Bytes on the disk.
    package var size: UInt64
    /// The last change of any of its files, in seconds since 1970.
    package var modified: UInt64
    /// Those of its last VolumeFreshStart (volume.proto), or 0.
    package var beganAgain: UInt64
    /// Set with `began_again`.
    package var lastIntact: UInt64

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        kind: VolumeKind = VolumeKind(rawValue: 0),
        size: UInt64 = 0,
        modified: UInt64 = 0,
        beganAgain: UInt64 = 0,
        lastIntact: UInt64 = 0
    ) {
        self.name = name
        self.kind = kind
        self.size = size
        self.modified = modified
        self.beganAgain = beganAgain
        self.lastIntact = lastIntact
    }
}

extension VolumeUsage {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeUsage: @unsafe Packed {
    package static var name: StaticString { "VolumeUsage" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__VolumeUsage>) {
        unsafe martlet__scheduler__volume_usage__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__VolumeUsage) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        kind = unsafe VolumeKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        size = unsafe raw.size
        modified = unsafe raw.modified
        beganAgain = unsafe raw.began_again
        lastIntact = unsafe raw.last_intact
    }

    package func pack(into raw: inout Martlet__Scheduler__VolumeUsage, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.size = size
        unsafe raw.modified = modified
        unsafe raw.began_again = beganAgain
        unsafe raw.last_intact = lastIntact
    }
}

package struct VolumeInventory: WireMessage {
    package var volumes: [VolumeUsage]
    /// The machine has more volumes than are listed.
    package var truncated: Bool

    package init() { self.init(volumes: []) }

    package init(volumes: [VolumeUsage] = [], truncated: Bool = false) {
        self.volumes = volumes
        self.truncated = truncated
    }
}

extension VolumeInventory {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeInventory: @unsafe Packed {
    package static var name: StaticString { "VolumeInventory" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__VolumeInventory>) {
        unsafe martlet__scheduler__volume_inventory__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__VolumeInventory) {
        self.init()
        volumes = unsafe Array(unpacking: raw.volumes, raw.n_volumes)
        truncated = unsafe raw.truncated != 0
    }

    package func pack(into raw: inout Martlet__Scheduler__VolumeInventory, _ arena: MessageArena) {
        unsafe raw.n_volumes = volumes.count
        unsafe raw.volumes = arena.copy(volumes)
        unsafe raw.truncated = truncated ? 1 : 0
    }
}

/// What an assignment says of one of its unit's VolumeRecords on that machine.
package struct VolumeGrant: WireMessage {
    package var name: String
    package var kind: VolumeKind
    package var generation: UInt64
    /// The unit starts only if this is the store's cluster ID. It is 0 while the record is in
    /// doubt.
    package var cluster: UInt64
    /// The machines that have or are getting a copy which could take over; sorted.
    package var followers: [String]
    package var copy: UInt64

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        kind: VolumeKind = VolumeKind(rawValue: 0),
        generation: UInt64 = 0,
        cluster: UInt64 = 0,
        followers: [String] = [],
        copy: UInt64 = 0
    ) {
        self.name = name
        self.kind = kind
        self.generation = generation
        self.cluster = cluster
        self.followers = followers
        self.copy = copy
    }
}

extension VolumeGrant {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeGrant: @unsafe Packed {
    package static var name: StaticString { "VolumeGrant" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__VolumeGrant>) {
        unsafe martlet__scheduler__volume_grant__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__VolumeGrant) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        kind = unsafe VolumeKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        generation = unsafe raw.generation
        cluster = unsafe raw.cluster
        followers = unsafe Array(unpacking: raw.followers, raw.n_followers)
        copy = unsafe raw.copy
    }

    package func pack(into raw: inout Martlet__Scheduler__VolumeGrant, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.generation = generation
        unsafe raw.cluster = cluster
        unsafe raw.n_followers = followers.count
        unsafe raw.followers = arena.copy(followers)
        unsafe raw.copy = copy
    }
}

/// What a machine knows of one volume. It is on the disk before a unit starts, or files are
/// renamed.
package struct VolumeStamp: WireMessage {
    package var name: String
    package var kind: VolumeKind
    package var tenure: VolumeTenure
    /// These two are from the last valid VolumeGrant.
    package var generation: UInt64
    package var followers: [String]
    /// The cluster ID of the store that has last granted or moved it.
    package var cluster: UInt64
    /// Sorted. They tell apart the volumes of namespaces, and those of a template's instances.
    package var units: [String]
    /// The machine that it has departed to.
    package var successor: String
    /// The ID of the copy that has arrived, or of the diverged one that its departure has left
    /// here.
    package var copy: UInt64
    /// Its directory has existed in this generation, and whether it does now.
    package var wasFound: Bool
    package var exists: Bool
    /// Its last VolumeGrant was not valid.
    package var awaitsLeader: Bool

    package init() { self.init(name: "") }

    package init(
        name: String = "",
        kind: VolumeKind = VolumeKind(rawValue: 0),
        tenure: VolumeTenure = VolumeTenure(rawValue: 0),
        generation: UInt64 = 0,
        followers: [String] = [],
        cluster: UInt64 = 0,
        units: [String] = [],
        successor: String = "",
        copy: UInt64 = 0,
        wasFound: Bool = false,
        exists: Bool = false,
        awaitsLeader: Bool = false
    ) {
        self.name = name
        self.kind = kind
        self.tenure = tenure
        self.generation = generation
        self.followers = followers
        self.cluster = cluster
        self.units = units
        self.successor = successor
        self.copy = copy
        self.wasFound = wasFound
        self.exists = exists
        self.awaitsLeader = awaitsLeader
    }
}

extension VolumeStamp {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeStamp: @unsafe Packed {
    package static var name: StaticString { "VolumeStamp" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__VolumeStamp>) {
        unsafe martlet__scheduler__volume_stamp__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__VolumeStamp) {
        self.init()
        name = unsafe String(unpacking: raw.name)
        kind = unsafe VolumeKind(rawValue: Int32(bitPattern: raw.kind.rawValue))
        tenure = unsafe VolumeTenure(rawValue: Int32(bitPattern: raw.tenure.rawValue))
        generation = unsafe raw.generation
        followers = unsafe Array(unpacking: raw.followers, raw.n_followers)
        cluster = unsafe raw.cluster
        units = unsafe Array(unpacking: raw.units, raw.n_units)
        successor = unsafe String(unpacking: raw.successor)
        copy = unsafe raw.copy
        wasFound = unsafe raw.was_found != 0
        exists = unsafe raw.exists != 0
        awaitsLeader = unsafe raw.awaits_leader != 0
    }

    package func pack(into raw: inout Martlet__Scheduler__VolumeStamp, _ arena: MessageArena) {
        unsafe raw.name = arena.copy(name)
        unsafe raw.kind = .init(rawValue: UInt32(bitPattern: kind.rawValue))
        unsafe raw.tenure = .init(rawValue: UInt32(bitPattern: tenure.rawValue))
        unsafe raw.generation = generation
        unsafe raw.n_followers = followers.count
        unsafe raw.followers = arena.copy(followers)
        unsafe raw.cluster = cluster
        unsafe raw.n_units = units.count
        unsafe raw.units = arena.copy(units)
        unsafe raw.successor = arena.copy(successor)
        unsafe raw.copy = copy
        unsafe raw.was_found = wasFound ? 1 : 0
        unsafe raw.exists = exists ? 1 : 0
        unsafe raw.awaits_leader = awaitsLeader ? 1 : 0
    }
}

/// It is also the file ".volumes" in the scheduler's data directory.
package struct VolumeLedger: WireMessage {
    package var stamps: [VolumeStamp]
    /// The cluster ID of the store that it was reported to. One that a backup brings back is
    /// outdated.
    package var cluster: UInt64
    package var notes: VolumeNotes?

    package init() { self.init(stamps: []) }

    package init(stamps: [VolumeStamp] = [], cluster: UInt64 = 0, notes: VolumeNotes? = nil) {
        self.stamps = stamps
        self.cluster = cluster
        self.notes = notes
    }
}

extension VolumeLedger {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension VolumeLedger: @unsafe Packed {
    package static var name: StaticString { "VolumeLedger" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__VolumeLedger>) {
        unsafe martlet__scheduler__volume_ledger__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__VolumeLedger) {
        self.init()
        stamps = unsafe Array(unpacking: raw.stamps, raw.n_stamps)
        cluster = unsafe raw.cluster
        notes = unsafe VolumeNotes?(unpacking: raw.notes)
    }

    package func pack(into raw: inout Martlet__Scheduler__VolumeLedger, _ arena: MessageArena) {
        unsafe raw.n_stamps = stamps.count
        unsafe raw.stamps = arena.copy(stamps)
        unsafe raw.cluster = cluster
        unsafe raw.notes = arena.copy(notes)
    }
}

package struct MachineMark: WireMessage {
    package var labels: [MachineLabel]
    /// No new units are assigned to it.
    package var cordoned: Bool
    /// Its units are also moved to other machines.
    package var draining: Bool
    /// When the remaining units are stopped, in nanoseconds since 1970. With 0 they keep running
    /// until they can be placed elsewhere.
    package var deadline: UInt64
    /// While it is draining, its volumes and standby copies are moved too.
    package var movesVolumes: Bool

    package init() { self.init(labels: []) }

    package init(
        labels: [MachineLabel] = [],
        cordoned: Bool = false,
        draining: Bool = false,
        deadline: UInt64 = 0,
        movesVolumes: Bool = false
    ) {
        self.labels = labels
        self.cordoned = cordoned
        self.draining = draining
        self.deadline = deadline
        self.movesVolumes = movesVolumes
    }
}

extension MachineMark {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension MachineMark: @unsafe Packed {
    package static var name: StaticString { "MachineMark" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__MachineMark>) {
        unsafe martlet__scheduler__machine_mark__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__MachineMark) {
        self.init()
        labels = unsafe Array(unpacking: raw.labels, raw.n_labels)
        cordoned = unsafe raw.cordoned != 0
        draining = unsafe raw.draining != 0
        deadline = unsafe raw.deadline
        movesVolumes = unsafe raw.moves_volumes != 0
    }

    package func pack(into raw: inout Martlet__Scheduler__MachineMark, _ arena: MessageArena) {
        unsafe raw.n_labels = labels.count
        unsafe raw.labels = arena.copy(labels)
        unsafe raw.cordoned = cordoned ? 1 : 0
        unsafe raw.draining = draining ? 1 : 0
        unsafe raw.deadline = deadline
        unsafe raw.moves_volumes = movesVolumes ? 1 : 0
    }
}

package struct Assignment: WireMessage {
    package var text: String
    package var target: AssignmentTarget
    package var restarts: UInt64
    /// The unit was started. Used only in a machine's local state.
    package var started: Bool
    /// For a unit that keeps data: the ID of the machine that has the data. A machine with another
    /// ID
    /// does not start the unit.
    package var machineID: String
    /// The unit has ended with this code, and a reboot does not start it. Used only in a machine's
    /// local state.
    package var ended: Bool
    package var exitCode: Int32
    /// Empty from older schedulers, and in a machine's local state.
    package var volumes: [VolumeGrant]
    /// Present if the unit's namespace is confined.
    package var confinement: Confinement?

    package init() { self.init(text: "") }

    package init(
        text: String = "",
        target: AssignmentTarget = AssignmentTarget(rawValue: 0),
        restarts: UInt64 = 0,
        started: Bool = false,
        machineID: String = "",
        ended: Bool = false,
        exitCode: Int32 = 0,
        volumes: [VolumeGrant] = [],
        confinement: Confinement? = nil
    ) {
        self.text = text
        self.target = target
        self.restarts = restarts
        self.started = started
        self.machineID = machineID
        self.ended = ended
        self.exitCode = exitCode
        self.volumes = volumes
        self.confinement = confinement
    }
}

extension Assignment {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Assignment: @unsafe Packed {
    package static var name: StaticString { "Assignment" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__Assignment>) {
        unsafe martlet__scheduler__assignment__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__Assignment) {
        self.init()
        text = unsafe String(unpacking: raw.text)
        target = unsafe AssignmentTarget(rawValue: Int32(bitPattern: raw.target.rawValue))
        restarts = unsafe raw.restarts
        started = unsafe raw.started != 0
        machineID = unsafe String(unpacking: raw.machine_id)
        ended = unsafe raw.ended != 0
        exitCode = unsafe raw.exit_code
        volumes = unsafe Array(unpacking: raw.volumes, raw.n_volumes)
        confinement = unsafe Confinement?(unpacking: raw.confinement)
    }

    package func pack(into raw: inout Martlet__Scheduler__Assignment, _ arena: MessageArena) {
        unsafe raw.text = arena.copy(text)
        unsafe raw.target = .init(rawValue: UInt32(bitPattern: target.rawValue))
        unsafe raw.restarts = restarts
        unsafe raw.started = started ? 1 : 0
        unsafe raw.machine_id = arena.copy(machineID)
        unsafe raw.ended = ended ? 1 : 0
        unsafe raw.exit_code = exitCode
        unsafe raw.n_volumes = volumes.count
        unsafe raw.volumes = arena.copy(volumes)
        unsafe raw.confinement = arena.copy(confinement)
    }
}

/// What the units of one namespace may do and use. Only root writes it, to "\0confined/NAME:".
/// The leader copies it into their assignments, and each machine checks them against it.
package struct Confinement: WireMessage {
    /// The limits of all its units on one machine. Zero means no limit. Bytes.
    package var memory: UInt64
    /// Millicores.
    package var cpu: UInt32
    /// Bytes, of volumes and of what containers write to their own file systems.
    package var disk: UInt64
    package var processes: UInt32
    /// The hosts that it may serve, such as "shop.example" or "*.shop.example".
    package var domains: [String]
    /// The exceptions from the list of allowed keys, such as "port=25".
    package var grants: [String]
    /// How many containers it may have in the whole cluster. A global unit counts as one.
    package var containers: UInt32
    /// Present while the services of a Compose project restart to enter or to leave it.
    package var change: ConfinementChange?

    package init() { self.init(memory: 0) }

    package init(
        memory: UInt64 = 0,
        cpu: UInt32 = 0,
        disk: UInt64 = 0,
        processes: UInt32 = 0,
        domains: [String] = [],
        grants: [String] = [],
        containers: UInt32 = 0,
        change: ConfinementChange? = nil
    ) {
        self.memory = memory
        self.cpu = cpu
        self.disk = disk
        self.processes = processes
        self.domains = domains
        self.grants = grants
        self.containers = containers
        self.change = change
    }
}

extension Confinement {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Confinement: @unsafe Packed {
    package static var name: StaticString { "Confinement" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__Confinement>) {
        unsafe martlet__scheduler__confinement__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__Confinement) {
        self.init()
        memory = unsafe raw.memory
        cpu = unsafe raw.cpu
        disk = unsafe raw.disk
        processes = unsafe raw.processes
        domains = unsafe Array(unpacking: raw.domains, raw.n_domains)
        grants = unsafe Array(unpacking: raw.grants, raw.n_grants)
        containers = unsafe raw.containers
        change = unsafe ConfinementChange?(unpacking: raw.change)
    }

    package func pack(into raw: inout Martlet__Scheduler__Confinement, _ arena: MessageArena) {
        unsafe raw.memory = memory
        unsafe raw.cpu = cpu
        unsafe raw.disk = disk
        unsafe raw.processes = processes
        unsafe raw.n_domains = domains.count
        unsafe raw.domains = arena.copy(domains)
        unsafe raw.n_grants = grants.count
        unsafe raw.grants = arena.copy(grants)
        unsafe raw.containers = containers
        unsafe raw.change = arena.copy(change)
    }
}

/// The leader restarts these services in a deployment (project.proto). When they are healthy, it
/// removes
/// the change, or with `is_leaving` the Confinement. If the deployment is rolled back, it does the
/// other.
/// A leader that does not know this message confines all assignments at once.
package struct ConfinementChange: WireMessage {
    package var isLeaving: Bool
    /// The assignments of these versions stay as they were. It is empty in an Assignment.
    package var earlier: [UnitVersion]
    /// The ID of such a deployment is this plus its version.
    package var id: UInt64
    package var user: String

    package init() { self.init(isLeaving: false) }

    package init(
        isLeaving: Bool = false, earlier: [UnitVersion] = [], id: UInt64 = 0, user: String = ""
    ) {
        self.isLeaving = isLeaving
        self.earlier = earlier
        self.id = id
        self.user = user
    }
}

extension ConfinementChange {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension ConfinementChange: @unsafe Packed {
    package static var name: StaticString { "ConfinementChange" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__ConfinementChange>) {
        unsafe martlet__scheduler__confinement_change__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__ConfinementChange) {
        self.init()
        isLeaving = unsafe raw.is_leaving != 0
        earlier = unsafe Array(unpacking: raw.earlier, raw.n_earlier)
        id = unsafe raw.id
        user = unsafe String(unpacking: raw.user)
    }

    package func pack(
        into raw: inout Martlet__Scheduler__ConfinementChange, _ arena: MessageArena
    ) {
        unsafe raw.is_leaving = isLeaving ? 1 : 0
        unsafe raw.n_earlier = earlier.count
        unsafe raw.earlier = arena.copy(earlier)
        unsafe raw.id = id
        unsafe raw.user = arena.copy(user)
    }
}

package struct UnitVersion: WireMessage {
    /// A template stands for its instances.
    package var unit: String
    /// The hash of its file and its number of restarts.
    package var version: UInt64

    package init() { self.init(unit: "") }

    package init(unit: String = "", version: UInt64 = 0) {
        self.unit = unit
        self.version = version
    }
}

extension UnitVersion {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UnitVersion: @unsafe Packed {
    package static var name: StaticString { "UnitVersion" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__UnitVersion>) {
        unsafe martlet__scheduler__unit_version__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__UnitVersion) {
        self.init()
        unit = unsafe String(unpacking: raw.unit)
        version = unsafe raw.version
    }

    package func pack(into raw: inout Martlet__Scheduler__UnitVersion, _ arena: MessageArena) {
        unsafe raw.unit = arena.copy(unit)
        unsafe raw.version = version
    }
}

package struct UnitReport: WireMessage {
    /// systemd's ActiveState and SubState, such as "active" and "running".
    package var active: String
    package var sub: String
    /// The hash of the unit file that it runs; see Assignment.
    package var hash: UInt64
    /// Nanoseconds since 1970.
    package var since: UInt64
    /// Why the assignment cannot be carried out; human-readable.
    package var trouble: String
    /// The unit is in a crash loop. It is moved to another machine if possible, and else retried.
    package var hopeless: Bool
    /// The restart counter of the assignment that last started it.
    package var restarts: UInt64
    package var health: UnitHealth
    /// The assignment started it, and it exited successfully.
    package var ended: Bool
    /// How its process ended, while it is failed or waits for an automatic restart; human-readable.
    package var failure: String
    /// How often it has exited or failed by itself and was due to be started again. The count
    /// begins
    /// with its unit file and restart counter on this machine, or with the machine's scheduler.
    package var automaticRestarts: UInt32
    /// How its process last ended; human-readable.
    package var lastExit: String
    /// When it began to exit again and again, in nanoseconds since 1970; 0 once it has stayed up.
    package var crashLoopSince: UInt64
    /// The image that its start waits for, while the download advances.
    package var pulling: String
    /// While it is exited or failed: the exit code of its process, as a shell gives it. It is 0 if
    /// that is unknown.
    package var exitCode: Int32

    package init() { self.init(active: "") }

    package init(
        active: String = "",
        sub: String = "",
        hash: UInt64 = 0,
        since: UInt64 = 0,
        trouble: String = "",
        hopeless: Bool = false,
        restarts: UInt64 = 0,
        health: UnitHealth = UnitHealth(rawValue: 0),
        ended: Bool = false,
        failure: String = "",
        automaticRestarts: UInt32 = 0,
        lastExit: String = "",
        crashLoopSince: UInt64 = 0,
        pulling: String = "",
        exitCode: Int32 = 0
    ) {
        self.active = active
        self.sub = sub
        self.hash = hash
        self.since = since
        self.trouble = trouble
        self.hopeless = hopeless
        self.restarts = restarts
        self.health = health
        self.ended = ended
        self.failure = failure
        self.automaticRestarts = automaticRestarts
        self.lastExit = lastExit
        self.crashLoopSince = crashLoopSince
        self.pulling = pulling
        self.exitCode = exitCode
    }
}

extension UnitReport {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension UnitReport: @unsafe Packed {
    package static var name: StaticString { "UnitReport" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__UnitReport>) {
        unsafe martlet__scheduler__unit_report__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__UnitReport) {
        self.init()
        active = unsafe String(unpacking: raw.active)
        sub = unsafe String(unpacking: raw.sub)
        hash = unsafe raw.hash
        since = unsafe raw.since
        trouble = unsafe String(unpacking: raw.trouble)
        hopeless = unsafe raw.hopeless != 0
        restarts = unsafe raw.restarts
        health = unsafe UnitHealth(rawValue: Int32(bitPattern: raw.health.rawValue))
        ended = unsafe raw.ended != 0
        failure = unsafe String(unpacking: raw.failure)
        automaticRestarts = unsafe raw.automatic_restarts
        lastExit = unsafe String(unpacking: raw.last_exit)
        crashLoopSince = unsafe raw.crash_loop_since
        pulling = unsafe String(unpacking: raw.pulling)
        exitCode = unsafe raw.exit_code
    }

    package func pack(into raw: inout Martlet__Scheduler__UnitReport, _ arena: MessageArena) {
        unsafe raw.active = arena.copy(active)
        unsafe raw.sub = arena.copy(sub)
        unsafe raw.hash = hash
        unsafe raw.since = since
        unsafe raw.trouble = arena.copy(trouble)
        unsafe raw.hopeless = hopeless ? 1 : 0
        unsafe raw.restarts = restarts
        unsafe raw.health = .init(rawValue: UInt32(bitPattern: health.rawValue))
        unsafe raw.ended = ended ? 1 : 0
        unsafe raw.failure = arena.copy(failure)
        unsafe raw.automatic_restarts = automaticRestarts
        unsafe raw.last_exit = arena.copy(lastExit)
        unsafe raw.crash_loop_since = crashLoopSince
        unsafe raw.pulling = arena.copy(pulling)
        unsafe raw.exit_code = exitCode
    }
}

package struct Verdict: WireMessage {
    /// Why the unit cannot be scheduled; human-readable.
    package var reason: String
    /// When the leader gave this reason, in nanoseconds since 1970; 0 from older schedulers.
    package var since: UInt64

    package init() { self.init(reason: "") }

    package init(reason: String = "", since: UInt64 = 0) {
        self.reason = reason
        self.since = since
    }
}

extension Verdict {
    package init(decoding body: Bytes) throws(MessageFault) {
        self = try unsafe Self.unpacked(body)
    }

    package func encode(into bytes: inout [UInt8]) {
        unsafe packed(into: &bytes)
    }
}

extension Verdict: @unsafe Packed {
    package static var name: StaticString { "Verdict" }
    package static func start(_ raw: UnsafeMutablePointer<Martlet__Scheduler__Verdict>) {
        unsafe martlet__scheduler__verdict__init(raw)
    }

    package init(unpacking raw: Martlet__Scheduler__Verdict) {
        self.init()
        reason = unsafe String(unpacking: raw.reason)
        since = unsafe raw.since
    }

    package func pack(into raw: inout Martlet__Scheduler__Verdict, _ arena: MessageArena) {
        unsafe raw.reason = arena.copy(reason)
        unsafe raw.since = since
    }
}
