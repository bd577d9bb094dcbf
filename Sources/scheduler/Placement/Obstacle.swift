/// Why a unit cannot be on a machine.
enum Obstacle: Int, CaseIterable {
    case gone
    case cordoned
    /// Its units have to wait for memory.
    case pressed
    /// Another machine is asked for by name.
    case another
    case label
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

    /// As in "2 cordoned".
    func words(_ count: Int) -> String {
        switch self {
        case .gone: "\(count) gone"
        case .cordoned: "\(count) cordoned"
        case .pressed: "\(count) short of memory at the moment"
        case .another: "\(count) not the one asked for"
        case .label: "\(count) without the labels"
        case .memory: "\(count) without the memory"
        case .cpu: "\(count) without the cores"
        case .alone: "\(count) without the units that it must be beside"
        case .port: "\(count) with the port in use"
        case .conflict: "\(count) with a unit that conflicts"
        case .failed: "\(count) where it failed again and again"
        case .yielded: "\(count) where it gave way to what is more pressing"
        }
    }
}

/// How many machines each obstacle has ruled out.
struct Census {
    private var counts = [Int](repeating: 0, count: Obstacle.allCases.count)
    private var roomiest: (host: Int, room: Room)?

    mutating func note(_ obstacle: Obstacle, _ host: Int, _ room: Room) {
        counts[obstacle.rawValue] += 1
        guard obstacle == .memory || obstacle == .cpu else { return }
        if room.freeMemory > roomiest?.room.freeMemory ?? -1 { roomiest = (host, room) }
    }

    func words(hosts: Int, name: (Int) -> String) -> String {
        guard hosts > 0 else { return "there is no machine" }
        let reasons = Obstacle.allCases.filter { counts[$0.rawValue] > 0 }
            .map { $0.words(counts[$0.rawValue]) }.joined(separator: ", ")
        let most = roomiest.map {
            "; the most room is on '\(name($0.host))': \($0.room.freeMemory >> 20) MiB and "
                + "\($0.room.freeCPU) thousandths of a core"
        }
        return "none of \(hosts) machines suits: \(reasons)\(most ?? "")"
    }
}
