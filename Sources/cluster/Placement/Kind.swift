internal import Base
internal import UnitFiles

/// What matters of a demand for where a unit can be, and the patterns of others that its name matches.
struct Need: Hashable, Sendable {
    var machine: String?
    var beside: [UnitName]
    var metadata: [Requirement]
    var conflicts: [Glob]
    var replaces: [Glob]
    var isGlobal: Bool
    var cpu: Int
    var memory: Int
    var ports: [UInt16]
    /// Those that it needs on a machine with the container network.
    var fixedPorts: [UInt16]
    var spread: String?
    var packs: Bool
    var prefer: [Requirement]
    var avoid: [Requirement]
    var priority: Int
    var isExclusive: Bool
    var lifecycle: Lifecycle
    /// How long a unit without data waits for a lost machine.
    var sticky: Instant.Span?
    var volumes: [UnitVolume]
    var keepsData: Bool
    /// All that it has ever kept holds it on its machine, not only `volumes`.
    var isSticky: Bool
    var isJob: Bool
    var drain: Int
    var marks: [Int32]

    init(_ unitSpec: UnitSpec, marks: [Int32]) {
        machine = unitSpec.machine
        beside = unitSpec.machineOf
        metadata = unitSpec.metadata + unitSpec.releaseRequirements
        conflicts = unitSpec.conflicts
        replaces = unitSpec.replaces
        isGlobal = unitSpec.isGlobal
        cpu = unitSpec.cpu
        memory = unitSpec.memory
        ports = unitSpec.ports
        fixedPorts = unitSpec.ports.filter { !unitSpec.optionalPorts.contains($0) }
        spread = unitSpec.spread
        packs = unitSpec.packs
        prefer = unitSpec.prefer
        avoid = unitSpec.avoid
        priority = unitSpec.priority
        isExclusive = unitSpec.isExclusive
        lifecycle = unitSpec.lifecycle
        sticky = unitSpec.keepsData ? nil : unitSpec.sticky
        volumes = unitSpec.volumes
        keepsData = unitSpec.keepsData
        isSticky = unitSpec.sticky == .forever
        isJob = unitSpec.isJob
        drain = unitSpec.drain
        self.marks = marks
    }

    /// The reason of a unit that waits for its own stop, because it must not overlap.
    func waitingForStop(on machine: String) -> String {
        "waiting for the \(isExclusive ? "exclusive " : "")unit to stop on '\(machine)'"
    }

    func ports(onNetwork: Bool) -> [UInt16] { onNetwork ? fixedPorts : ports }
}

/// What a unit takes of a machine.
struct Weight: Equatable, Sendable {
    var cpu: Int
    var memory: Int
    /// The same where nothing is asked for, so that such units spread, too.
    var likelyCPU: Double
    var likelyMemory: Double

    init(cpu: Int, memory: Int) {
        self.cpu = cpu
        self.memory = memory
        likelyCPU = Double(cpu > 0 ? cpu : Limits.likelyCPU)
        likelyMemory = Double(memory > 0 ? memory : Limits.likelyMemory)
    }
}

/// Units with equal needs: what is found out for one of them holds for all.
struct Kind: Equatable, Sendable {
    let need: Need
    let weight: Weight
    /// Numbers of what `need` says in words.
    let filter: Int
    let conflicts: [Int32]
    let replaces: [Int32]
    let likes: [Int]
    let dislikes: [Int]
    let zoning: Int?
    /// Only room and labels decide.
    let isPlain: Bool
    /// It may be on any machine with its labels, and the emptier that is the better.
    let isFree: Bool
    let hasTaste: Bool
    var users = 0
    /// Those that wait for a place, the longest first.
    var queue = Queue()
    /// Why there is no place for any of them; nil when that is not known.
    var verdict: String? { didSet { isStuck = false } }
    /// Nobody would make room for them, either.
    var isStuck = false
    /// It is one of those that are full.
    var isListed = false
}

/// Each kind once, while a unit is of it.
struct Kinds: Equatable, Sendable {
    private struct Recent: Equatable {
        let unitSpec: UnitSpec
        let marks: [Int32]
        let kind: Int32
    }

    /// Those for which there is no place, or of which some wait for one.
    private(set) var full: [Int32] = []

    private var list: [Kind] = []
    private var numbers: [Need: Int32] = [:]
    private var vacant: [Int32] = []
    /// Equal units come soon after each other.
    private var recent: [Recent] = []
    private var oldest = 0

    subscript(kind: Int32) -> Kind {
        _read { yield list[Int(kind)] }
        _modify { yield &list[Int(kind)] }
    }

    /// Nil: there is none like it yet.
    mutating func number(_ unitSpec: UnitSpec, _ marks: [Int32]) -> Int32? {
        for place in recent.indices
        where recent[place].marks == marks && recent[place].unitSpec == unitSpec {
            return recent[place].kind
        }
        guard let known = numbers[Need(unitSpec, marks: marks)] else { return nil }
        remember(Recent(unitSpec: unitSpec, marks: marks, kind: known))
        return known
    }

    private mutating func remember(_ one: Recent) {
        guard recent.count == Limits.recent else { return recent.append(one) }
        recent[oldest] = one
        oldest = (oldest + 1) % Limits.recent
    }

    func number(_ need: Need) -> Int32? { numbers[need] }

    mutating func add(_ kind: Kind) -> Int32 {
        let number = vacant.popLast() ?? Int32(list.count)
        numbers[kind.need] = number
        guard number < list.count else {
            list.append(kind)
            return number
        }
        let isListed = self[number].isListed
        self[number] = kind
        self[number].isListed = isListed
        return number
    }

    mutating func enter(_ kind: Int32) { self[kind].users += 1 }

    mutating func leave(_ kind: Int32) {
        self[kind].users -= 1
        guard self[kind].users == 0 else { return }
        numbers[self[kind].need] = nil
        self[kind].queue = Queue()
        self[kind].verdict = nil
        vacant.append(kind)
        recent = []
        oldest = 0
    }

    // MARK: For which there is no place

    mutating func close(_ kind: Int32, _ verdict: String) {
        self[kind].verdict = verdict
        guard !self[kind].isListed else { return }
        self[kind].isListed = true
        full.append(kind)
    }

    /// Those for which there may be a place, and of which none waits, are full no more.
    mutating func sweep() {
        let old = full
        full.removeAll(keepingCapacity: true)
        for kind in old {
            self[kind].isListed = self[kind].verdict != nil || !self[kind].queue.isEmpty
            if self[kind].isListed { full.append(kind) }
        }
    }
}
