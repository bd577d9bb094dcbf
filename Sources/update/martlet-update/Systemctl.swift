import EventLoop

/// systemctl reaches systemd without D-Bus, which may be what a bad release broke.
enum Systemctl {
    /// Queues the reboot as an irreversible job, so that a unit that keeps restarting cannot cancel it.
    static func reboot(on loop: Loop, then done: @escaping (UpdateError?) -> Void) {
        let program = Child.Program(
            "/usr/bin/systemctl",
            ["--no-block", "--job-mode=replace-irreversibly", "start", "reboot.target"])
        do {
            _ = try Child.start(on: loop, program) { exit in
                // The shutdown that it began may end systemctl with a signal.
                guard case .status(let code) = exit, code != 0 else { return done(nil) }
                done(.failed("systemctl exited with \(code). Try 'journalctl -u martlet-update'"))
            }
        } catch {
            done(.failed(error.description))
        }
    }
}
