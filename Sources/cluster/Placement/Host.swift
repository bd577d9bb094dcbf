internal import Base
package import UnitFiles

/// A machine, as it says of itself, and as people say of it.
package struct Machine: Equatable, Sendable {
    package struct Label: Equatable, Sendable {
        package var name: String
        package var value: String

        package init(_ name: String, _ value: String) {
            self.name = name
            self.value = value
        }
    }

    /// How busy it is, as it measures itself.
    package struct Load: Equatable, Sendable {
        /// What its units use: thousandths of a core, and bytes that cannot be had back.
        package var cpu = 0
        package var memory = 0
        /// Thousandths of the time in which some had to wait for cores, memory or disks
        /// (`some` of /proc/pressure), and in which nobody got on for want of memory (`full`).
        package var cpuPressure = 0
        package var memoryPressure = 0
        package var diskPressure = 0
        package var memoryStall = 0

        package init() {}
    }

    /// A volume that it has found on its disk.
    package struct Volume: Equatable, Sendable {
        package var volume: UnitVolume
        /// When it last changed, in seconds since 1970.
        package var modified: UInt64

        package init(_ volume: UnitVolume, modified: UInt64) {
            self.volume = volume
            self.modified = modified
        }
    }

    package var name: String
    package var id: String
    package var labels: [Label]
    /// Thousandths of a core, and bytes.
    package var cpu: Int
    package var memory: Int
    package var hasNetwork = false
    package var takesSecretVariables = false
    package var takesSecretFiles = false
    /// It has no space for images or volumes.
    package var hasFullDisk = false
    package var isCordoned = false
    package var isDraining = false
    /// Nil: it does not say.
    package var load: Load?
    package var volumes: [Volume] = []
    /// A volume that is not in `volumes` does not exist there.
    package var listsAllVolumes = false

    package init(name: String, id: String = "", labels: [Label] = [], cpu: Int, memory: Int) {
        self.name = name
        self.id = id
        self.labels = labels
        self.cpu = cpu
        self.memory = memory
    }

    package func values(of label: String) -> [String] {
        labels.filter { $0.name == label }.map(\.value)
    }

    func meets(_ requirement: Requirement) -> Bool {
        switch requirement {
        case .secretVariables: takesSecretVariables
        case .secretFiles: takesSecretFiles
        default: requirement.isMet(by: values(of: requirement.label))
        }
    }

    /// What it answers to: its name, its id, and the first 8 letters of that.
    var calls: [String] {
        var calls = [name]
        for word in [id, String(id.prefix(8))] where !word.isEmpty && !calls.contains(word) {
            calls.append(word)
        }
        return calls
    }

    func isSame(butForLoad other: Machine) -> Bool {
        var copy = self
        copy.load = other.load
        return copy == other
    }

    /// Why it takes nothing new.
    var closed: Obstacle? {
        if isDraining || isCordoned { return .cordoned }
        guard let load else { return nil }
        let isPressed =
            load.memoryPressure > Limits.memoryPressure || load.memoryStall > Limits.memoryStall
        return isPressed ? .pressed : nil
    }
}

/// A machine with what was given to it; it is remembered when the machine is gone.
struct Host: Equatable, Sendable {
    let name: String
    /// Nil while nobody hears of it.
    var machine: Machine?
    /// Since when; nil until somebody asks.
    var lost: Instant?
    /// It stays as it was while the machine is gone.
    var hasNetwork = false
    var jobs: [Int32] = []
    /// Those here whose new text needs more room than there is.
    var cramped: [Int32] = []
    /// For whom others make room here.
    var claim: Int32?
    /// The units that keep failing here, counted by template or unit name.
    var failing: [String: Int] = [:]

    init(name: String) { self.name = name }
}

/// A machine's CPU and memory capacity and how much of it is used: everything that scoring needs.
struct Capacity: Equatable, Sendable {
    private var cpu = 0
    private var memory = 0
    private var cpuSize = 0
    private var memorySize = 0
    private var likelyCPU = 0.0
    private var likelyMemory = 0.0
    /// The used fractions, by requests or by measured load, whichever is higher.
    private var cpuShare = 0.0
    private var memoryShare = 0.0
    private var perCPU = 0.0
    private var perMemory = 0.0
    private var measuredCPU = 0.0
    private var measuredMemory = 0.0
    private(set) var pressure = 0.0
    private(set) var hasFullDisk = false
    /// A penalty for units that keep failing on the machine.
    var failurePenalty = 0.0
    /// See `RolloutHints`.
    var rolloutPenalty = 0.0

    var freeCPU: Int { max(0, cpuSize - cpu) }
    var freeMemory: Int { max(0, memorySize - memory) }
    var isOvercommitted: Bool { cpu > cpuSize || memory > memorySize }

    mutating func measure(_ machine: Machine) {
        cpuSize = machine.cpu
        memorySize = machine.memory
        perCPU = 1 / Double(max(1, cpuSize))
        perMemory = 1 / Double(max(1, memorySize))
        let load = machine.load ?? Machine.Load()
        measuredCPU = Double(load.cpu) * perCPU * Limits.measured
        measuredMemory = Double(load.memory) * perMemory * Limits.measured
        let part = max(load.cpuPressure, load.memoryPressure, load.diskPressure)
        pressure = Double(part) / 1_000 * Limits.strain
        hasFullDisk = machine.hasFullDisk
        update()
    }

    mutating func add(_ weight: Weight, _ sign: Int) {
        cpu += sign * weight.cpu
        memory += sign * weight.memory
        likelyCPU += Double(sign) * weight.likelyCPU
        likelyMemory += Double(sign) * weight.likelyMemory
        precondition(cpu >= 0 && memory >= 0, "only capacity that was added is removed")
        update()
    }

    private mutating func update() {
        cpuShare = max(likelyCPU * perCPU, measuredCPU)
        memoryShare = max(likelyMemory * perMemory, measuredMemory)
    }

    func shortage(for weight: Weight) -> Obstacle? {
        if weight.memory > 0, weight.memory > memorySize - memory { return .memory }
        if weight.cpu > 0, weight.cpu > cpuSize - cpu { return .cpu }
        return nil
    }

    /// The overcommitted resource, if any, for a unit whose request is already counted.
    func excess(with weight: Weight) -> Obstacle? {
        if weight.memory > 0, memory > memorySize { return .memory }
        if weight.cpu > 0, cpu > cpuSize { return .cpu }
        return nil
    }

    /// How many units with this request still fit.
    func slots(for weight: Weight) -> Int {
        min(
            weight.cpu > 0 ? freeCPU / weight.cpu : .max,
            weight.memory > 0 ? freeMemory / weight.memory : .max)
    }

    /// The used fraction of the scarcest resource.
    var share: Double { max(cpuShare, memoryShare) }

    func share(with weight: Weight) -> Double {
        max(
            cpuShare + weight.likelyCPU * perCPU,
            memoryShare + weight.likelyMemory * perMemory)
    }

    /// The penalty for pressure, failing units, a rollout and a full disk.
    var penalty: Double {
        pressure + failurePenalty + rolloutPenalty + (hasFullDisk ? Limits.avoided : 0)
    }
}
