import Base
import Compat
import Containers
import Daemon
import Glibc

/// Queries podman.
enum Podman {
    static func command(_ words: [String]) -> [String] { [ContainerPaths.podman] + words }

    /// `kind` is "container" or "image". Nil if there is none with this name.
    ///
    /// podman 5.4 cannot inspect a running container whose cgroup has a colon in its path, as that of
    /// every Compose service has. The kernel shows that path relative to the reader's cgroup namespace,
    /// so a new one hides the unit's name from a helper that `isInItsUnit`.
    static func inspect(_ kind: String, _ name: String, isInItsUnit: Bool = false) throws(Failure)
        -> JSON?
    {
        let wrapper = isInItsUnit ? ["/usr/bin/unshare", "--cgroup"] : []
        let done = try Subprocess.capture(
            wrapper + command([kind, "inspect", "--", name]), isQuiet: true)
        return done.code == 0 ? (try? JSON(parsing: Array(done.output.utf8)))?.items?.first : nil
    }

    /// podman 5.4 ignores the HEALTHCHECK of an image with an OCI manifest, which is what Docker builds,
    /// and no command of it prints the whole configuration. This is the file in its storage.
    /// `storage` is ROOT/DRIVER.
    static func configuration(ofImage id: String, below storage: String) -> JSON? {
        let name = "=" + Base64.encode(Array("sha256:\(id)".utf8))
        let text = ThisProcess.text(at: "\(storage)-images/\(id)/\(name)")
        return text.flatMap { try? JSON(parsing: Array($0.utf8)) }
    }

    static func list(_ words: [String]) throws(Failure) -> [JSON] {
        let output = try Subprocess.output(of: command(words + ["--format=json"]))
        guard let items = (try? JSON(parsing: Array(output.utf8)))?.items else {
            throw Failure("cannot read the output of 'podman \(words[0])'")
        }
        return items
    }

    /// Like `inspect`. podman takes a container for running when its whole unit was killed; this corrects that.
    static func refresh(_ name: String) throws(Failure) -> JSON? {
        guard let container = try inspect("container", name) else { return nil }
        let monitor = container["State"]?["ConmonPid"]?.integer ?? 0
        guard container["State"]?["Running"]?.isTrue == true,
            FileStamp(of: "/proc/\(monitor)") == nil
        else { return container }
        _ = try Subprocess.capture(command(["stop", "--time=0", "--", name]), isQuiet: true)
        return try inspect("container", name)
    }

    /// A stopped container's monitor still runs its cleanup, which the end of a unit would interrupt.
    static func awaitCleanup(of container: JSON?) {
        guard let monitor = container?["State"]?["ConmonPid"]?.integer, monitor > 0 else { return }
        for _ in 0..<1_000 {
            let state = ThisProcess.text(at: "/proc/\(monitor)/stat")?.split(separator: ") ").last
            if state?.hasPrefix("Z") != false { return }
            _ = poll(nil, 0, 10)
        }
    }
}
