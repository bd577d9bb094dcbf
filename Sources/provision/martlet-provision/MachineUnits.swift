import EventLoop
import Join

/// Starts the other daemons with systemctl.
struct MachineUnits {
    let loop: Loop
    let machine: String

    private var store: String { "martlet-store@\(machine).service" }

    /// `done` is called when the store is ready.
    func restartStore(reloading: Bool, _ done: @escaping Completion) {
        // The host name is in the names of units, and may have changed since they were loaded.
        let reload = reloading ? [systemctl("daemon-reload")] : []
        inOrder(reload + [systemctl("restart", store)]) { [store] failure in
            done(
                failure.map { _ in
                    .transient("the store does not start; see 'journalctl -u \(store)'")
                })
        }
    }

    /// Restarts those that run, and starts the others. Patterns match only units that exist.
    func startDaemons(_ done: @escaping Completion) {
        let restart = systemctl(
            "--no-block", "try-restart", "martlet-discovery*.service", "martlet-scheduler.service*",
            "martlet-update.service*")
        inOrder([restart, systemctl("start", "martlet.target")], done)
    }

    private func systemctl(_ arguments: String...) -> Action {
        { [loop] done in
            let command = (["systemctl"] + arguments).joined(separator: " ")
            do throws(LoopFailure) {
                _ = try Child.start(on: loop, Child.Program("systemctl", arguments)) { exit in
                    done(exit == .status(0) ? nil : .transient("'\(command)' failed"))
                }
            } catch {
                done(.transient(error.description))
            }
        }
    }
}
