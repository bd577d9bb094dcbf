import Base
import Client
import Daemon
import EventLoop
import Placement
import Wire

/// Probes machines whose record in the store has expired, before their units are rescheduled. It
/// performs the steps of `Suspicion`.
final class Search {
    private let client: Client
    /// This machine's name.
    private let me: String
    private let log: Log
    private let witness: Witness
    private var suspicion = Suspicion(seed: Loop.seed())
    /// The addresses of the registered machines.
    private var addresses: [String: Address] = [:]
    private var lines: [MachineLine] = []
    /// Lost machines that have already been logged as reachable.
    private var seen: Set<String> = []
    private var timer: Timer?
    /// Called when no probe reaches a lost machine.
    var onDown: (String) -> Void = { _ in }

    init(_ client: Client, from machine: String, _ log: Log) {
        self.client = client
        me = machine
        self.log = log
        witness = Witness(client)
        timer = Timer(on: client.loop) { [weak self] _ in self?.look() }
    }

    /// Handles a change of a machine's record. Returns false if the machine is now being probed; it
    /// then counts as present until `onDown`.
    func note(_ machine: String, _ record: MachineRecord?) -> Bool {
        if let record {
            suspicion.clear(machine)
            seen.remove(machine)
            addresses[machine] = try? Address(record.listen)
            return true
        }
        guard let address = addresses.removeValue(forKey: machine), machine != me else {
            return true
        }
        log.notice("machine '\(machine)' is no longer registered in the store; probing it")
        suspicion.lost(machine, at: address.description, client.loop.now)
        timer?.start(after: .milliseconds(0))
        return false
    }

    private func look() {
        let now = client.loop.now
        for step in suspicion.look(from: me, among: addresses.keys.sorted(), at: now) {
            switch step {
            case .ask(let witnesses, let machine, let address):
                for name in witnesses { ask(name, about: machine, at: address) }
            case .down(let machine):
                log.warning("machine '\(machine)' is unreachable; marking it as down")
                onDown(machine)
            }
        }
        let due = suspicion.due
        due == .never ? timer?.stop() : timer?.start(at: due)
    }

    private func ask(_ name: String, about machine: String, at text: String) {
        guard name != me, let address = addresses[name] else {
            guard let address = try? Address(text), witness.isFree else {
                return heard(name, machine, nil)
            }
            return witness.reach(machine, at: address) { [weak self] in
                self?.heard(name, machine, $0)
            }
        }
        let line = client.machine(at: address)
        lines.append(line)
        let request = MachineReachRequest(address: text, machine: machine)
        line.reach(request, within: Placement::Limits.testimony) { [weak self] outcome in
            line.close()
            self?.lines.removeAll { $0 === line }
            self?.heard(name, machine, (try? outcome.get())?.reached)
        }
    }

    private func heard(_ name: String, _ machine: String, _ isReached: Bool?) {
        guard suspicion.suspects(machine) else { return }
        if isReached == true, seen.insert(machine).inserted {
            log.notice(
                "machine '\(machine)' has lost the store but is reachable from '\(name)'; "
                    + "not rescheduling its units")
        }
        suspicion.heard(from: name, of: machine, isReached, at: client.loop.now)
        timer?.start(at: suspicion.due)
    }

    /// Drops all state, when leadership ends or the cluster state is reloaded.
    func forget() {
        suspicion = Suspicion(seed: Loop.seed())
        addresses = [:]
        seen = []
        timer?.stop()
    }

    func close() {
        for line in lines { line.close() }
        witness.close()
        timer?.close()
    }
}
