/// Deterministic simulation testing of a store cluster.
///
/// Each member runs the production `Store` state machine, with its Raft, WAL and MVCC. The network,
/// disks, clocks and clients are models: `martlet-store`, `Disk` and LMDB are not exercised. One
/// seed determines message delays and losses, power failures and which sectors of an unsynced write
/// survive them, and the clients' requests and disconnects. Checkers compare what they observe with
/// the store's guarantees, and the seed reproduces any failure. `Simulation.run` is the entry
/// point, and `World` holds the event loop.
///
/// `Recorded` checks client histories from real clusters, and `Replay` replays flight recordings.
///
/// Invariants:
/// - The same seed and options produce the same trace, byte for byte, in debug and release builds.
/// - Each component has its own random generator, so a draw in one never shifts those in another.
/// - The checkers know the protocol (`Wire`) and the guarantees, not how the store implements them.
/// - Faults stay within what the store is designed to survive, except in "beyond repair" runs.
///   There the cluster may become unavailable, but must never return a wrong answer.
///
/// To extend it, add a `Fault`, a way to lose data in `LogDisk`, a client `ClientScenario`, or a checker in
/// `Checkers`.
///
/// Imports: `Store`, `Raft`, `MVCC`, `WAL`, `Wire`, `Base`. Never: `EventLoop`, files, sockets,
/// clocks, threads.
package import Base
import Store

package struct Simulation {
    /// What to run. What is nil is drawn from the seed.
    package struct Options {
        package var seed: UInt64
        package var members: Int?
        package var clients: Int?
        /// How long faults go on, in simulated time.
        package var duration: Instant.Span?
        package var pace: Plan.Pace?
        /// How many operations clients ask for at most.
        package var operations: Int?
        /// Faults, by name, that never come.
        package var without: [String] = []
        /// Damage is without measure; else in some worlds. See `Plan`.
        package var isBeyondRepair = false
        /// Power fails at the member that is about to carry out this effect, counted over all members.
        package var crashAt: Int?
        /// A short script in place of what the seed would draw; see `crashEverywhere`.
        package var isScript = false
        /// A script that fills finite disks and frees them again; see `SpaceScript`.
        package var fillsDisks = false
        /// Breaks a promise on purpose, to try what looks for it.
        package var planted: Planted?
        /// Is given every line of the trace.
        package var trace: ((String) -> Void)?
        /// Bytes that each member's flight recorder may hold; 0 for none.
        package var recordingBytes = 0

        package init(
            seed: UInt64, members: Int? = nil, clients: Int? = nil, duration: Instant.Span? = nil,
            trace: ((String) -> Void)? = nil
        ) {
            self.seed = seed
            self.members = members
            self.clients = clients
            self.duration = duration
            self.trace = trace
        }
    }

    /// A promise counts as broken as soon as so much happened.
    package struct Planted: Equatable, Sendable {
        package var operations: Int
        package var crashes: Int

        package init(operations: Int, crashes: Int) {
            self.operations = operations
            self.crashes = crashes
        }
    }

    /// What came of it.
    package struct Report: Equatable, Sendable {
        package var seed: UInt64
        /// The same for the same run.
        package var hash: UInt64
        /// How much time passed in the world.
        package var simulated: Moment
        package var severity: String
        package var pace: Plan.Pace
        package var members: Int
        package var clients: Int
        /// How many effects there were before everything was healed.
        package var effects: Int
        /// How long it took from then to a commit, in election timeouts, and to rest.
        package var elections: UInt64
        package var rest: Instant.Span
        package var violation: Violation?
        package var statistics: RunStatistics
        /// Of the members that are up in the end, if they were to record.
        package var recordings: [[UInt8]] = []
    }

    /// How many members and clients a world may have.
    package static let members = Limits.members
    package static let clients = Limits.clients
    package static let faults = Fault.allCases.map(\.name)

    /// Whether `name` is the name or an alias of a fault.
    package static func isFault(_ name: String) -> Bool {
        Fault.allCases.contains { $0.isNamed(name) }
    }

    package static func run(_ options: Options) -> Report {
        let world = World(options)
        var violation: Violation?
        do throws(Violation) {
            try world.run()
        } catch {
            violation = error
        }
        let recordings =
            options.recordingBytes > 0 ? world.nodes.compactMap { $0.store?.recording } : []
        return Report(
            seed: options.seed, hash: world.trace.hash, simulated: world.now,
            severity: world.plan.severity.rawValue, pace: world.plan.pace,
            members: world.plan.members, clients: world.plan.clients, effects: world.effects,
            elections: world.probe.elections, rest: world.probe.rest, violation: violation,
            statistics: world.statistics, recordings: recordings)
    }
}
