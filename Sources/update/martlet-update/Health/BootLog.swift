import Daemon
import EventLoop

enum BootLog {
    /// The last lines of this boot's journal, or of the previous one's.
    static func read(previous: Bool, on loop: Loop, then done: @escaping ([String]) -> Void) {
        let words = [
            "journalctl", "--no-pager", "--quiet", "--output=short-iso",
            "--boot=\(previous ? -1 : 0)", "--lines=\(Limits.logLines)",
        ]
        Subprocess.start(words, timeout: Limits.healthTimeout, on: loop) { result in
            done(
                result.output.split(separator: "\n").suffix(Limits.logLines).map {
                    String($0.prefix(Limits.reasonLength))
                })
        }
    }
}
