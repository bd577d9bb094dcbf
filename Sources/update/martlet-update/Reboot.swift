import Daemon
import EventLoop

extension Systemctl {
    /// Queues the reboot as an irreversible job, so that a unit that keeps restarting cannot cancel it.
    /// systemctl reaches systemd without D-Bus, which may be what a bad release broke.
    static func reboot(on loop: Loop, then done: @escaping (UpdateError?) -> Void) {
        let arguments = ["--no-block", "--job-mode=replace-irreversibly", "start"]
        Systemctl(loop: loop).start(arguments, ["reboot.target"]) { result in
            // The shutdown that it began may end systemctl with a signal.
            if case .signal? = result.exit { return done(nil) }
            done(result.status == 0 ? nil : .failed(result.errors))
        }
    }
}
