/// Why a unit cannot be on a machine.
enum Obstacle: Int, CaseIterable {
    case gone
    case cordoned
    /// Its units have to wait for memory.
    case pressed
    /// Another machine is asked for by name.
    case another
    case label
    /// Its release cannot run the unit.
    case release
    case memory
    case cpu
    /// Those are not there that it must be beside.
    case alone
    case port
    case conflict
    /// It was started there again and again.
    case failed
    /// Others need the room more.
    case yielded
    /// Its data is on another machine.
    case withoutData
    /// It is to start empty, and would find an old copy of its volume, or that of another instance.
    case oldCopy
    /// A unit of another namespace keeps a volume of the same name there.
    case foreignVolume

    /// The phrase for `count` machines in the reason why a unit is pending: "2 cordoned".
    func phrase(_ count: Int) -> String {
        switch self {
        case .gone: "\(count) unreachable"
        case .cordoned: "\(count) cordoned"
        case .pressed: "\(count) under memory pressure"
        case .another: "\(count) not matching MachineID="
        case .label: "\(count) not matching MachineMetadata="
        case .release: "\(count) with an earlier release, which has no SecretEnvironment="
        case .memory: "\(count) insufficient memory"
        case .cpu: "\(count) insufficient CPU"
        case .alone: "\(count) missing a MachineOf= unit"
        case .port: "\(count) port already in use"
        case .conflict: "\(count) running a conflicting unit"
        case .failed: "\(count) failed to run the unit repeatedly"
        case .yielded: "\(count) vacated for preemption or rebalancing"
        case .withoutData: "\(count) without its data"
        case .oldCopy: "\(count) with another copy of its volume"
        case .foreignVolume: "\(count) with another namespace's volume of the same name"
        }
    }
}

/// Counts the machines that each `Obstacle` has ruled out, to explain why a unit is pending.
struct ExclusionCounts {
    private var counts = [Int](repeating: 0, count: Obstacle.allCases.count)
    private var mostFree: (host: Int, room: Capacity)?

    mutating func add(_ obstacle: Obstacle, _ host: Int, _ capacity: Capacity) {
        counts[obstacle.rawValue] += 1
        guard obstacle == .memory || obstacle == .cpu else { return }
        if capacity.freeMemory > mostFree?.room.freeMemory ?? -1 { mostFree = (host, capacity) }
    }

    /// The CLI extracts the part between the first ": " and the next ";", so keep that shape.
    func message(hosts: Int, name: (Int) -> String) -> String {
        guard hosts > 0 else { return "no machines are registered" }
        let reasons = Obstacle.allCases.filter { counts[$0.rawValue] > 0 }
            .map { $0.phrase(counts[$0.rawValue]) }.joined(separator: ", ")
        let most = mostFree.map {
            "; '\(name($0.host))' has \($0.room.freeMemory >> 20) MiB of memory and "
                + "\($0.room.freeCPU)m CPU free"
        }
        return "0/\(hosts) machines are available: \(reasons)\(most ?? "")"
    }
}
