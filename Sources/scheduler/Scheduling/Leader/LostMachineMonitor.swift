internal import Base
internal import Placement
internal import Wire

/// Probes machines whose record in the store has expired, before their units are rescheduled.
struct LostMachineMonitor {
    /// This machine's name.
    private let me: String
    private var detector: FailureDetector
    /// The addresses of the registered machines.
    private var addresses: [String: String] = [:]
    /// Lost machines that have already been logged as reachable.
    private var loggedReachable: Set<String> = []

    init(from machine: String, seed: UInt64) {
        me = machine
        detector = FailureDetector(seed: seed)
    }

    var due: Instant { detector.due }

    /// Handles a change of a machine's record. Returns false if the machine is now being probed; it
    /// then counts as present until `tick` returns it.
    mutating func update(
        _ machine: String, _ record: MachineRecord?, at now: Instant,
        _ effects: inout [Dispatcher.Effect]
    ) -> Bool {
        if let record {
            detector.clear(machine)
            loggedReachable.remove(machine)
            addresses[machine] = record.listen.isEmpty ? nil : record.listen
            return true
        }
        guard let address = addresses.removeValue(forKey: machine), machine != me else {
            return true
        }
        effects.log(
            .notice, "machine '\(machine)' is no longer registered in the store; probing it")
        detector.lost(machine, at: address, now)
        return false
    }

    /// Returns the machines that no probe has reached.
    mutating func tick(at now: Instant, _ effects: inout [Dispatcher.Effect]) -> [String] {
        var down: [String] = []
        for step in detector.step(from: me, among: addresses.keys.sorted(), at: now) {
            switch step {
            case .ask(let probers, let machine, let address):
                effects += probers.map { name in
                    let via = name == me ? nil : addresses[name]
                    return .probe(.init(machine: machine, address: address, prober: name, via: via))
                }
            case .down(let machine):
                effects.log(.warning, "machine '\(machine)' is unreachable; marking it as down")
                down.append(machine)
            }
        }
        return down
    }

    mutating func record(
        _ probe: Dispatcher.Probe, _ isReached: Bool?, at now: Instant,
        _ effects: inout [Dispatcher.Effect]
    ) {
        guard detector.suspects(probe.machine) else { return }
        if isReached == true, loggedReachable.insert(probe.machine).inserted {
            effects.log(
                .notice,
                "machine '\(probe.machine)' has lost the store but is reachable from "
                    + "'\(probe.prober)'; not rescheduling its units")
        }
        detector.recordProbe(from: probe.prober, of: probe.machine, isReached, at: now)
    }
}
