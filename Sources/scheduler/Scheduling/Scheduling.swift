/// The state machines of martlet-scheduler: events and time in, effects out.
///
/// They decide the order of all store calls, file writes, systemd jobs and lock operations.
/// martlet-scheduler performs their effects, and `ClusterSimulation` runs them against models.
///
/// - Leader/: `Dispatcher` campaigns and, while it leads, commits the plans of `Controller`.
///   `ClusterState` decodes what it watches, `LostMachineMonitor` probes machines whose record has
///   expired, and `Auditor` reads the assignments again. `AssignmentEchoes` recognises its own
///   outdated writes.
/// - Agent/: `Agent` carries out the actions of `Reconciler`. `Registration` keeps machine names and
///   IDs unique, and `Fence` holds the locks of exclusive units. `UnitReports` adds restarts and pulls
///   to what is reported. `StandIn` stops units while no agent runs.
/// - `Driver` passes events to a core, and its effects to whoever performs them.
///
/// Invariants:
/// - Every write of the leader is conditional on its election key.
/// - An error from the store or from systemd is never read as an empty answer.
/// - Nothing that was learnt from one store cluster is trusted in another.
/// - An exclusive unit starts only while its lock is held and its fence timer runs.
///
/// Imports: `ClusterModel`, `Placement`, `Records`, `UnitFiles`, `Wire`, `Base`. Never: sockets, files, clocks.
package import Base

/// A machine's two clocks.
package struct Time: Equatable, Sendable {
    package var now: Instant
    /// Nanoseconds since 1970. It may jump.
    package var wall: UInt64

    package init(now: Instant, wall: UInt64) {
        self.now = now
        self.wall = wall
    }

    /// Seconds since 1970.
    package var clock: UInt64 { wall / 1_000_000_000 }
}

package protocol Core {
    associatedtype Event
    associatedtype Effect

    /// When `tick` must be called. A time in the past means: after the events that have arrived.
    var due: Instant { get }

    /// The effects are to be performed in order.
    mutating func step(_ event: Event, at time: Time) -> [Effect]
    mutating func tick(at time: Time) -> [Effect]
}

package struct LogLine: Equatable, Sendable {
    package enum Level: Sendable { case info, notice, warning, error }

    package var level: Level
    package var text: String

    /// The text may contain names and errors from other machines.
    package init(_ level: Level, _ text: String) {
        self.level = level
        self.text = TerminalText.escape(text)
    }
}
