package import Placement

/// What the agent asks of systemd. Requests are carried out in order.
package enum BusEffect: Equatable, Sendable {
    /// Opens a connection and subscribes to changes. A failure is reported as `lost`.
    case connect
    /// No event of the connection follows.
    case disconnect
    case listUnits
    case reload(ReloadPurpose)
    /// A start or restart also resets the unit's failed state.
    case enqueue(SystemdJob)
    case resetFailed(String)
    /// Answered by `changed`, with the exit code.
    case readExit(String)
}

package enum BusEvent: Equatable, Sendable {
    /// Open requests may or may not have been carried out, and get no reply.
    case lost(String)
    case listed(Result<[UnitState], BusFailure>)
    case changed(UnitState)
    case reloaded(ReloadPurpose, BusFailure?)
    /// systemd was reloaded or re-executed by anyone, and changes may have been missed.
    case changesMissed
    case queued(SystemdJob)
    /// With systemd's reason if the job did not succeed.
    case finished(SystemdJob, failure: String?)
    /// The job was not accepted, or its result is unknown.
    case failed(SystemdJob, BusFailure)
}

package enum ReloadPurpose: Equatable, Sendable { case units, fence }

package struct SystemdJob: Equatable, Sendable {
    package enum Kind: String, Sendable { case start, stop, restart }

    package var kind: Kind
    package var unit: String
    /// Tells a job from earlier ones for the same unit.
    var number: Int
}

package struct UnitState: Equatable, Sendable {
    package var name: String
    package var state: Reconciler.SystemdState
    /// systemd's account of the last failure; empty if there is none, or in a listing.
    package var failure = ""
    /// That of its last process; nil if it is unknown, as in a listing.
    package var exitCode: Int32? = 0

    package init(_ name: String, _ state: Reconciler.SystemdState) {
        self.name = name
        self.state = state
    }
}

package struct BusFailure: Error, Equatable, Sendable {
    package enum Kind: Sendable {
        case noSuchUnit
        /// systemd refused for another reason.
        case rejected
        /// The request may or may not have taken effect.
        case unconfirmed
    }

    package var kind: Kind
    package var message: String

    package init(_ kind: Kind, _ message: String) {
        self.kind = kind
        self.message = message
    }
}
