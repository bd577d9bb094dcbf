import Base
import Raft
import Store
import Wire

/// A scheduled simulation event.
enum SimulationEvent {
    case tick(node: Int, life: UInt64, number: UInt64)
    case turn(node: Int, life: UInt64)
    case logDone(node: Int, life: UInt64, work: UInt64)
    case stateDone(node: Int, life: UInt64)
    case scrubDone(node: Int, life: UInt64)
    /// Retries the jobs that failed on a full disk.
    case retry(node: Int, life: UInt64)
    case endDiskFault(node: Int, Fault)
    /// Fills a member's disk until everything is healed.
    case fillDisk(node: Int)
    /// Takes the next step of the `SpaceScript`.
    case spaceScript
    /// Stops the leader and this member, and damages this member's last write.
    case spoilTail(node: Int)
    case message(from: Int, to: Int, connection: UInt32, bytes: [UInt8])
    case disconnect(from: Int, to: Int)
    case upward(session: Int, Link.Upward)
    case downward(session: Int, Link.Downward)
    case think(caller: Int)
    case repay(session: Int, stream: UInt32, bytes: Int)
    case giveUp(session: Int, stream: UInt32)
    case fault(Fault)
    case restart(node: Int)
    /// Stops a member and restarts it.
    case stop(node: Int, life: UInt64)
    /// Resumes a frozen member.
    case thaw(node: Int, life: UInt64)
    case reconnect(pairs: [(from: Int, to: Int)])
    /// Stops injecting faults and repairs everything.
    case heal
    /// Checks whether the healed cluster has converged.
    case inspect
}

/// A cluster, its clients, and everything between and below them, from one seed.
///
/// Here is the loop that takes the next thing from the schedule and hands it to whom it concerns. What
/// the parts do is in the other files: `World+…` by theme.
final class World {
    let plan: Plan
    let seed: UInt64
    var now = Moment.zero
    var schedule: Schedule<SimulationEvent>
    var trace: Trace

    var nodes: [Node] = []
    var progress: [Progress] = []
    var network: Network
    var links: [Link] = []
    var callers: [Caller] = []
    var workload: Workload
    var operation = Administration()
    /// The leader that was cut off, until another follows it.
    var cutOff: Node?
    var probe = Probe()
    var spaceScript: SpaceScript?

    var history = History()
    var ledger = Ledger()
    var electionChecker = ElectionChecker()
    var statistics = RunStatistics()

    var diskChance: SeededGenerator
    var stall: Odds
    var badMoment: Odds
    var failingSync: Odds
    var readError: Odds
    var misdirectedRead: Odds
    var nodeChance: SeededGenerator
    var linkChance: SeededGenerator
    /// One for each fault, and the last for what is none.
    private var faultChances: [SeededGenerator]
    /// Whose turn it is to draw.
    var striking = Fault.allCases.count
    /// How many operations clients ask for at most.
    let operations: Int
    /// Effects of all members so far, and the one at which power fails.
    var effects = 0
    let crashAt: Int
    private let planted: Simulation.Planted?
    var isHealed = false
    var isOver = false

    static let cluster: UInt64 = 0xC1

    init(_ options: Simulation.Options) {
        plan = Plan(options)
        seed = options.seed
        operations = options.fillsDisks ? 0 : options.operations ?? .max
        spaceScript = options.fillsDisks ? SpaceScript(seed: options.seed) : nil
        crashAt = options.crashAt ?? 0
        planted = options.planted
        schedule = Schedule(generator: SeededGenerator(seed: seed, name: "schedule"))
        trace = Trace(seed: seed, write: options.trace)
        network = Network(plan.network, odds: plan.faults.odds, seed: seed)
        var work = SeededGenerator(seed: seed, name: "workload")
        workload = Workload(plan.work, generator: &work)
        diskChance = SeededGenerator(seed: seed, name: "disk")
        let faults = plan.faults
        func odds(_ fault: Fault) -> Odds {
            Odds(fault, perMillion: faults.odds(of: fault), seed: options.seed)
        }
        stall = odds(.stall)
        badMoment = odds(.badMoment)
        failingSync = odds(.failingSync)
        readError = odds(.readError)
        misdirectedRead = odds(.misdirectedRead)
        nodeChance = SeededGenerator(seed: seed, name: "nodes")
        let seed = seed
        faultChances = Fault.allCases.map { SeededGenerator(seed: seed, name: "\($0)") }
        faultChances.append(SeededGenerator(seed: seed, name: "faults"))
        linkChance = SeededGenerator(seed: seed, name: "links")
    }

    /// Of the fault that strikes, or of what is done about faults.
    var faultChance: SeededGenerator {
        get { faultChances[striking] }
        set { faultChances[striking] = newValue }
    }

    func run() throws(Violation) {
        try begin()
        while !isOver, let (time, scheduled) = schedule.next() {
            now = time
            statistics.events += 1
            guard statistics.events < Limits.events else {
                throw Violation(
                    "the simulation is livelocked: \(statistics.events) events by \(now)")
            }
            try handle(scheduled)
            if let planted { try look(for: planted) }
        }
        try history.checkOrder()
        try ledger.locks.check(ledger.model)
    }

    private func look(for planted: Simulation.Planted) throws(Violation) {
        guard statistics.operations >= planted.operations, statistics.crashes >= planted.crashes
        else {
            return
        }
        throw Violation("planted")
    }

    private func begin() throws(Violation) {
        let members = (0..<plan.members).map(member)
        for index in 0..<plan.members { addNode(index, members) }
        for index in 0..<plan.members { try start(index) }
        // Clients, then the operator, then the probe.
        for index in 0..<plan.clients + 2 { callers.append(Caller(index: index, seed: seed)) }
        if plan.hasAccess { nameCallers() }
        for index in 0..<plan.clients { think(index) }
        planFaults()
        guard spaceScript == nil else { return schedule.add(.spaceScript, at: now) }
        schedule.add(.heal, at: now + plan.duration)
    }

    func handle(_ scheduled: SimulationEvent) throws(Violation) {
        switch scheduled {
        case .tick(let node, let life, let number): try tick(node, life, number)
        case .turn(let node, let life): try turn(node, life)
        case .logDone(let node, let life, let work): logDone(node, life, work)
        case .stateDone(let node, let life): stateDone(node, life)
        case .scrubDone(let node, let life): scrubDone(node, life)
        case .retry(let node, let life): retry(node, life)
        case .endDiskFault(let node, let fault): end(fault, at: nodes[node])
        case .fillDisk(let node): setFull(nodes[node], true)
        case .spaceScript: try runSpaceScript()
        case .spoilTail(let node): spoilTail(of: nodes[node])
        case .message(let from, let to, let connection, let bytes):
            deliver(bytes, connection, from: from, to: to)
        case .disconnect(let from, let to): disconnect(from: from, to: to)
        case .upward(let session, let event): try arrive(session, event)
        case .downward(let session, let event): try arrive(session, event)
        case .think(let caller): think(caller: caller)
        case .repay(let session, let stream, let bytes): repay(session, stream, bytes)
        case .giveUp(let session, let stream): giveUp(session, stream)
        case .fault(let fault): strike(fault)
        case .restart(let node): try restart(node)
        case .stop(let node, let life): stop(node, life)
        case .thaw(let node, let life): try thaw(node, life)
        case .reconnect(let pairs): mend(pairs)
        case .heal: try heal()
        case .inspect: try inspect()
        }
    }

    func member(_ index: Int) -> Member {
        Member(
            id: MemberID(rawValue: UInt64(index + 1)), name: "m\(index + 1)",
            peerAddress: "m\(index + 1):1", clientAddresses: ["m\(index + 1):2"])
    }
}

/// Counters of one run, for reports and for tests that check that rare events occur.
package struct RunStatistics: Equatable, Sendable {
    package var events: UInt64 = 0
    package var entries = 0
    package var operations = 0
    package var answered = 0
    package var leadersElected = 0
    package var crashes = 0
    package var snapshots = 0
    package var checkpoints = 0
    package var watchEvents = 0
    package var fragments = 0
    package var leasesExpired = 0
    package var membershipChanges = 0
    package var logSyncs = 0
    package var replacements = 0
    package var refusedDowngrades = 0
    package var restorations = 0
    /// WALs that were replayed on top of their databases.
    package var replays = 0
    package var damages = 0
    package var scrubFinds = 0
    /// Retried writes that were deduplicated.
    package var repeated = 0
    package var locksHeld = 0
    /// Changes to the directory tree.
    package var treeChanges: UInt64 = 0
    /// Requests rejected for lack of permission, and for exceeding a quota.
    package var denials = 0
    package var overQuota = 0

    package init() {}

    /// Adds the counters of another run.
    package static func += (left: inout RunStatistics, right: RunStatistics) {
        left.events += right.events
        left.entries += right.entries
        left.operations += right.operations
        left.answered += right.answered
        left.leadersElected += right.leadersElected
        left.crashes += right.crashes
        left.snapshots += right.snapshots
        left.checkpoints += right.checkpoints
        left.watchEvents += right.watchEvents
        left.fragments += right.fragments
        left.leasesExpired += right.leasesExpired
        left.membershipChanges += right.membershipChanges
        left.logSyncs += right.logSyncs
        left.replacements += right.replacements
        left.refusedDowngrades += right.refusedDowngrades
        left.restorations += right.restorations
        left.replays += right.replays
        left.damages += right.damages
        left.scrubFinds += right.scrubFinds
        left.repeated += right.repeated
        left.locksHeld += right.locksHeld
        left.treeChanges += right.treeChanges
        left.denials += right.denials
        left.overQuota += right.overQuota
    }
}
