import Base
import Client
import ClusterModel
import Daemon
import EventLoop
import Wire

/// Tells the leader that this machine is rebooting, so that no standby copy takes over meanwhile.
struct RebootNotice {
    let client: Client
    let machine: String
    let log: Log

    private static let targets = ["reboot.target", "kexec.target", "soft-reboot.target"]
    /// Each of the two steps may delay the shutdown by this long.
    private static let timeout = Instant.Span.seconds(10)

    /// A machine that is powered off, or whose scheduler alone stops, says nothing.
    func sendIfRebooting(then done: @escaping () -> Void) {
        let command = ["systemctl", "list-jobs", "--no-legend"] + RebootNotice.targets
        Subprocess.start(command, timeout: RebootNotice.timeout, on: client.loop) { result in
            guard RebootNotice.targets.contains(where: { result.output.contains($0) }) else {
                return done()
            }
            send(then: done)
        }
    }

    private func send(then done: @escaping () -> Void) {
        let notice = VolumeTaskReports(rebooting: true).encoded
        let request = TxnRequest(success: [.put(SystemKeys.volumeReports + machine.utf8, notice)])
        let policy = CallPolicy(timeout: RebootNotice.timeout, rounds: nil, mayRepeat: true)
        client.transact(request, policy) { outcome in
            switch outcome {
            case .success: log.info("announced the reboot; standby copies wait for this machine")
            case .failure(let failure):
                log.warning("cannot announce the reboot: \(failure.message)")
            }
            done()
        }
    }
}
