import Base
import Compat
import Daemon

/// What a probe needs to know of its container.
struct RunningContainer {
    let id: String
    let process: Int64
    /// `Config` of `podman inspect`.
    let config: JSON?

    init(_ name: String) throws(Failure) {
        guard let found = try Podman.inspect("container", name), let id = found["Id"]?.text,
            let process = found["State"]?["Pid"]?.integer, process > 0
        else { throw Failure("the container '\(name)' is not running") }
        (self.id, self.process, config) = (id, process, found["Config"])
    }

    var isRunning: Bool { FileStamp(of: "/proc/\(process)") != nil }
}
