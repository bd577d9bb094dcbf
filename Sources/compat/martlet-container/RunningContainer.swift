import Base
import Compat
import Daemon
import EventLoop
import Glibc

/// What the helpers of a unit need to know of its container.
struct RunningContainer {
    let id: String
    let process: Int64
    private let inspection: JSON

    init(_ name: String) throws(Failure) {
        guard let found = try Podman.inspect("container", name, isInItsUnit: true),
            let id = found["Id"]?.text,
            let process = found["State"]?["Pid"]?.integer, process > 0
        else { throw Failure("the container '\(name)' is not running") }
        (self.id, self.process, inspection) = (id, process, found)
    }

    /// The runtime does not apply that to a further process by itself.
    var hasNoNewPrivileges: Bool {
        let options = inspection["HostConfig"]?["SecurityOpt"]?.items ?? []
        return options.contains { $0.text == "no-new-privileges" }
    }

    var workingDirectory: String {
        inspection["Config"]?["WorkingDir"]?.text.flatMap { $0.isEmpty ? nil : $0 } ?? "/"
    }

    var healthCheck: JSON? {
        inspection["Config"]?["Healthcheck"] ?? imageConfiguration?["config"]?["Healthcheck"]
    }

    private var imageConfiguration: JSON? {
        // The directory is ROOT/DRIVER-containers/ID/userdata.
        let suffix = "-containers/\(id)/userdata"
        guard let folder = inspection["StaticDir"]?.text, folder.hasSuffix(suffix),
            let image = inspection["Image"]?.text
        else { return nil }
        return Podman.configuration(ofImage: image, below: String(folder.dropLast(suffix.count)))
    }

    var isRunning: Bool { FileStamp(of: "/proc/\(process)") != nil }

    /// Returns when no client is connected to these ports, or after the container's stop timeout.
    func awaitClients(of ports: [UInt16]) {
        let seconds = UInt16(clamping: inspection["Config"]?["StopTimeout"]?.integer ?? 0)
        let deadline = Loop.clock + .seconds(UInt64(seconds))
        while case let count = sockets.clients(of: ports), count > 0 {
            guard Loop.clock < deadline else {
                return ThisProcess.printError(
                    "stopping with \(counted(count, "open connection")) after \(seconds) s")
            }
            _ = poll(nil, 0, 100)
        }
    }

    var sockets: SocketTable {
        let tables = ["tcp", "tcp6"].compactMap {
            ThisProcess.text(at: "/proc/\(process)/net/\($0)")
        }
        return SocketTable(tables.joined())
    }
}
