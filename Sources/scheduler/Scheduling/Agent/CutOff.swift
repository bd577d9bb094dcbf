internal import Base
internal import Placement
internal import UnitFiles
internal import Wire

/// Whether this machine has lost the store and all other machines. The cluster then starts its units
/// elsewhere, while clients may still reach them here.
struct CutOff: Equatable {
    enum State: Equatable {
        /// → `doubting` when the store is lost.
        case connected
        /// So many rounds of probes in a row have had no answer. → `connected` with the store, →
        /// `alone` after `Limits.silentRounds`.
        case doubting(silent: Int)
        /// → `returning` with the store. Another machine's answer is not enough: it may run the units.
        case alone(since: Instant)
        /// → `connected` when the assignments have been read again.
        case returning
    }

    var state = State.connected
    /// The addresses of the other machines, as last read from the store.
    var peers: [String] = []
    var due = Instant.never
    var suspended: [String] = []
    var round = 0
}

/// Stops the units that must not run twice while the machine is cut off.
extension Agent {
    /// Of two machines, either may be the one that is left.
    private var hasWitnesses: Bool { cutOff.peers.count >= 2 }

    mutating func doubtConnection(at now: Instant) {
        if cutOff.state == .returning { cutOff.state = .alone(since: now) }
        guard cutOff.state == .connected else { return }
        (cutOff.state, cutOff.due) = (.doubting(silent: 0), now)
    }

    mutating func checkCutOff(at now: Instant) {
        cutOff.due = .never
        switch cutOff.state {
        case .doubting where hasWitnesses:
            let first = cutOff.round * Limits.probedPeers
            let count = min(Limits.probedPeers, cutOff.peers.count)
            cutOff.round += 1
            effects.append(
                .probePeers((0..<count).map { cutOff.peers[(first + $0) % cutOff.peers.count] }))
        case .alone(let since): suspendUnits(since: since, at: now)
        case .connected, .doubting, .returning: break
        }
    }

    mutating func handleProbes(isAnswered: Bool, at now: Instant) {
        guard case .doubting(let silent) = cutOff.state else { return }
        if isAnswered {
            (cutOff.state, cutOff.due) = (.doubting(silent: 0), now + Limits.peerPause)
        } else if silent + 1 < Limits.silentRounds {
            (cutOff.state, cutOff.due) = (.doubting(silent: silent + 1), now)
        } else {
            cutOff.state = .alone(since: now)
            suspendUnits(since: now, at: now)
        }
    }

    private mutating func suspendUnits(since: Instant, at now: Instant) {
        let written = Set(record.inventory?.volumes.map(\.name) ?? [])
        for (unit, delay) in reconciler.failovers(hasData: { written.contains($0.name) })
        where !cutOff.suspended.contains(unit) {
            guard now >= since + delay else {
                cutOff.due = min(cutOff.due, since + delay)
                continue
            }
            effects.log(
                .warning,
                "stopping '\(unit)': this machine reaches neither the store nor another machine, "
                    + "so the unit may start elsewhere")
            cutOff.suspended.append(unit)
            reconciler.setSuspended(unit, true)
            planSoon()
        }
    }

    /// The watch may still bring old news, so only a new reading says which units are still this machine's.
    mutating func regainConnection() {
        cutOff.due = .never
        guard !cutOff.suspended.isEmpty else {
            cutOff.state = .connected
            return
        }
        cutOff.state = .returning
        readAssignmentsAgain()
    }

    /// The assignments are current.
    mutating func resumeUnits() {
        (cutOff.state, cutOff.due) = (.connected, .never)
        for unit in exchange(&cutOff.suspended, with: []) { reconciler.setSuspended(unit, false) }
    }
}
