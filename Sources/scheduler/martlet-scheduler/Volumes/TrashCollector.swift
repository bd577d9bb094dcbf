import Base
import Daemon
import EventLoop
import VolumeControl
import VolumeFiles

/// Deletes what a power cut, or a command that was ended, has left in the `VolumeTrash`.
final class TrashCollector {
    private let loop: Loop
    private var isRunning = false

    /// The unit goes on after this, and the next one waits for it.
    private static let timeout = Instant.Span.seconds(6 * 3_600)

    init(on loop: Loop) { self.loop = loop }

    /// A failure is in the journal, and the next call tries again.
    func collect() {
        let names = VolumeTrash.folders.flatMap { (try? SmallFile.allNames(in: $0)) ?? [] }
        guard !isRunning, names.contains(where: { $0.hasPrefix(VolumeTrash.prefix) }) else {
            return
        }
        isRunning = true
        // systemd would expand the script's variables.
        let words =
            SchedulerPrograms.transient(
                "Delete the files of removed volumes", ["SyslogLevel=warning"])
            + ["--wait", "/bin/sh", "-c", VolumeTrash.emptying.replacing("$", with: "$$")]
        Subprocess.start(words, timeout: TrashCollector.timeout, on: loop) { [weak self] _ in
            self?.isRunning = false
        }
    }
}
