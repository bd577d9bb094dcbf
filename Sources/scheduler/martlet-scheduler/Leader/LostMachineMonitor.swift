import Base
import Client
import Daemon
import EventLoop
import Placement
import Wire

/// Probes machines whose record in the store has expired, before their units are rescheduled. It
/// performs the steps of `FailureDetector`.
final class LostMachineMonitor {
    private let client: Client
    /// This machine's name.
    private let me: String
    private let log: Log
    private let prober: ReachabilityProber
    private var detector = FailureDetector(seed: Loop.seed())
    /// The addresses of the registered machines.
    private var addresses: [String: Address] = [:]
    private var connections: [MachineConnection] = []
    /// Lost machines that have already been logged as reachable.
    private var loggedReachable: Set<String> = []
    private var timer: Timer?
    /// Called when no probe reaches a lost machine.
    var onDown: (String) -> Void = { _ in }

    init(_ client: Client, from machine: String, _ log: Log) {
        self.client = client
        me = machine
        self.log = log
        prober = ReachabilityProber(client)
        timer = Timer(on: client.loop) { [weak self] _ in self?.step() }
    }

    /// Handles a change of a machine's record. Returns false if the machine is now being probed; it
    /// then counts as present until `onDown`.
    func update(_ machine: String, _ record: MachineRecord?) -> Bool {
        if let record {
            detector.clear(machine)
            loggedReachable.remove(machine)
            addresses[machine] = try? Address(record.listen)
            return true
        }
        guard let address = addresses.removeValue(forKey: machine), machine != me else {
            return true
        }
        log.notice("machine '\(machine)' is no longer registered in the store; probing it")
        detector.lost(machine, at: address.description, client.loop.now)
        timer?.start(after: .milliseconds(0))
        return false
    }

    private func step() {
        let now = client.loop.now
        for step in detector.step(from: me, among: addresses.keys.sorted(), at: now) {
            switch step {
            case .ask(let witnesses, let machine, let address):
                for name in witnesses { requestProbe(name, about: machine, at: address) }
            case .down(let machine):
                log.warning("machine '\(machine)' is unreachable; marking it as down")
                onDown(machine)
            }
        }
        let due = detector.due
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    private func requestProbe(_ name: String, about machine: String, at text: String) {
        guard name != me, let address = addresses[name] else {
            guard let address = try? Address(text), prober.hasCapacity else {
                return handleProbeResult(name, machine, nil)
            }
            return prober.probe(machine, at: address) { [weak self] in
                self?.handleProbeResult(name, machine, $0)
            }
        }
        let line = client.machine(at: address)
        connections.append(line)
        let request = MachineReachRequest(address: text, machine: machine)
        line.reach(request, within: Placement::Limits.testimony) { [weak self] outcome in
            line.close()
            self?.connections.removeAll { $0 === line }
            self?.handleProbeResult(name, machine, (try? outcome.get())?.reached)
        }
    }

    private func handleProbeResult(_ name: String, _ machine: String, _ isReached: Bool?) {
        guard detector.suspects(machine) else { return }
        if isReached == true, loggedReachable.insert(machine).inserted {
            log.notice(
                "machine '\(machine)' has lost the store but is reachable from '\(name)'; "
                    + "not rescheduling its units")
        }
        detector.recordProbe(from: name, of: machine, isReached, at: client.loop.now)
        timer?.start(at: detector.due)
    }

    /// Drops all state, when leadership ends or the cluster state is reloaded.
    func reset() {
        detector = FailureDetector(seed: Loop.seed())
        addresses = [:]
        loggedReachable = []
        timer?.stop()
    }

    func close() {
        for line in connections { line.close() }
        prober.close()
        timer?.close()
    }
}
