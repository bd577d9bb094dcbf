import Base
import Compat
import Daemon

/// What a probe needs to know of its container.
struct RunningContainer {
    let id: String
    let process: Int64
    private let inspection: JSON

    init(_ name: String) throws(Failure) {
        guard let found = try Podman.inspect("container", name), let id = found["Id"]?.text,
            let process = found["State"]?["Pid"]?.integer, process > 0
        else { throw Failure("the container '\(name)' is not running") }
        (self.id, self.process, inspection) = (id, process, found)
    }

    var workingDirectory: String {
        inspection["Config"]?["WorkingDir"]?.text.flatMap { $0.isEmpty ? nil : $0 } ?? "/"
    }

    var healthCheck: JSON? {
        inspection["Config"]?["Healthcheck"] ?? imageConfiguration?["config"]?["Healthcheck"]
    }

    /// podman 5.4 ignores the HEALTHCHECK of an image with an OCI manifest, which is what Docker builds,
    /// and no command of it prints the whole configuration. This is the file in its storage.
    private var imageConfiguration: JSON? {
        // The directory is ROOT/DRIVER-containers/ID/userdata.
        let suffix = "-containers/\(id)/userdata"
        guard let folder = inspection["StaticDir"]?.text, folder.hasSuffix(suffix),
            let image = inspection["Image"]?.text
        else { return nil }
        let name = "=" + Base64.encode(Array("sha256:\(image)".utf8))
        let text = ThisProcess.text(at: "\(folder.dropLast(suffix.count))-images/\(image)/\(name)")
        return text.flatMap { try? JSON(parsing: Array($0.utf8)) }
    }

    var isRunning: Bool { FileStamp(of: "/proc/\(process)") != nil }
}
