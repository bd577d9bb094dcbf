import Daemon
import EventLoop
import Join
import Provisioner
import SystemdBus

/// Starts and stops the other daemons. It is connected to systemd only while it does so.
struct MachineUnits {
    let loop: Loop
    let machine: String

    private var store: String { "martlet-store@\(machine).service" }

    /// `done` is called when the store is ready.
    func restartStore(_ done: @escaping Completion) {
        withBus(done) { [reloadIfRenamed($0), job(.restart, store, $0)] }
    }

    /// This daemon's sandbox could not apply a cloud-config itself.
    func adoptCloudConfig(_ done: @escaping Completion) {
        withBus(done) { [job(.start, AdoptCommand.unit, $0)] }
    }

    /// Restarts those that run, and starts the others.
    func startDaemons(_ done: @escaping Completion) {
        withBus(done) { bus in
            // The first leaves some out if it was loaded while only those were enabled.
            let targets = ["martlet.target", "martlet-daemons.target"]
            return [restartRunningDaemons(bus)] + targets.map { job(.start, $0, bus) }
        }
    }

    /// The scheduler has stopped before its units are listed, so it starts none of them again.
    func leave(_ done: @escaping Completion) {
        let daemons = ClusterUnits.daemons + [store]
        inOrder(
            [{ stop(daemons, [], $0) }, { stop(ClusterUnits.scheduled, ["--no-block"], $0) }], done)
    }

    private func stop(_ units: [String], _ options: [String], _ done: @escaping Completion) {
        Systemctl(loop: loop).start(["stop"] + options, units) {
            let isStopped = $0.status == 0 || $0.status == Systemctl.notInstalled
            done(isStopped ? nil : .transient("cannot stop its units: \($0.errors)"))
        }
    }

    private func withBus(_ done: @escaping Completion, _ actions: (SystemdBus) -> [Action]) {
        do throws(SystemdBus.Failure) {
            let bus = try SystemdBus(on: loop)
            inOrder(actions(bus)) { failure in
                bus.close()
                done(failure)
            }
        } catch {
            done(.transient(error.description))
        }
    }

    /// The host name is in the names of units, and may have changed since they were loaded. The
    /// store's socket then keeps the member of the old name loaded.
    private func reloadIfRenamed(_ bus: SystemdBus) -> Action {
        withUnits(bus) { units, done in
            guard units.contains(where: { $0.name.hasPrefix("martlet-store@") && $0.name != store })
            else { return done(nil) }
            bus.daemonReload { done($0.failure.map { .transient("cannot reload systemd: \($0)") }) }
        }
    }

    /// Unless it `waits`, the action ends when the job is queued.
    private func job(
        _ type: SystemdBus.JobType, _ unit: String, _ bus: SystemdBus, waits: Bool = true
    ) -> Action {
        { done in
            var done = Optional(done)
            let name = unit == store ? "the store" : "'\(unit)'"
            let onQueued = { if !waits { done.take()?(nil) } }
            bus.runJob(type, unit, onQueued: onQueued) { result in
                let reason = result.failure?.description ?? (try? result.get().reason)
                done.take()?(
                    reason.map {
                        .transient("\(name) does not start: \($0); see 'journalctl -u \(unit)'")
                    })
            }
        }
    }

    private func restartRunningDaemons(_ bus: SystemdBus) -> Action {
        withUnits(bus) { units, done in
            let names = units.filter(MachineUnits.isRunningDaemon).map(\.name).sorted()
            inOrder(names.map { job(.tryRestart, $0, bus, waits: false) }, done)
        }
    }

    private func withUnits(
        _ bus: SystemdBus, _ body: @escaping ([SystemdBus.Unit], @escaping Completion) -> Void
    ) -> Action {
        { done in
            bus.listUnits { result in
                switch result {
                case .failure(let failure): done(.transient("cannot list the units: \(failure)"))
                case .success(let units): body(units, done)
                }
            }
        }
    }

    private static func isRunningDaemon(_ unit: SystemdBus.Unit) -> Bool {
        let program = unit.name.prefix { $0 != "@" && $0 != "." }
        return ["martlet-discovery", "martlet-scheduler", "martlet-update"].contains(program)
            && unit.name.hasSuffix(".service") && !["inactive", "failed"].contains(unit.active)
    }
}
