import Daemon
import DaemonMain
import Join

/// Publishes each change of the join's state: in the log, in `systemctl status` and in the status file.
final class StatusReporter {
    private let context: DaemonContext
    private(set) var status: JoinStatus?

    init(_ context: DaemonContext) { self.context = context }

    func report(_ new: JoinStatus) {
        let isChange = new != status
        status = new
        do {
            try MachineFiles.write(Array(new.file.utf8), to: MachineFiles.status)
        } catch {
            if isChange { context.log.error(error.description) }
        }
        guard isChange else { return }
        let line = new.state == .refused ? "cannot join: \(new.message)" : new.message
        if [.refused, .removed].contains(new.state) {
            context.log.error(line)
        } else {
            context.log.info(line)
        }
        context.report(line)
    }

    func clear() { try? SmallFile.remove(MachineFiles.status) }
}
