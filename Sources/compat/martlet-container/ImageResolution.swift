import Base
import Compat
import Containers
import Daemon

/// Pulls an image for `martlet compose`, and says what it is.
enum ImageResolution {
    /// Prints the image's ID, digest and config as JSON. Its source is "registry", "copy" for what
    /// podman had from there, or "machine" for an image that is only here.
    ///
    /// With the policy "never" no registry is asked, and with "always" no copy serves.
    static func run(_ policy: String, _ image: String) throws(Failure) {
        let local = try Podman.inspect("image", image)
        let isOwn = Images.isOwn(image, local)
        let isFresh =
            policy != "never"
            ? try Images.fetch(image, local, mayUseCopy: policy != "always") : false
        guard let found = try Podman.inspect("image", image), let id = found["Id"]?.text else {
            throw Failure("image not known: the machine does not have it")
        }
        guard let config = Podman.configuration(ofImage: id, below: try storage(of: found)) else {
            throw Failure("cannot read the configuration of '\(image)'")
        }
        let source = isOwn || policy == "never" ? "machine" : isFresh ? "registry" : "copy"
        ThisProcess.print(
            JSON.object([
                .init("id", .string("sha256:\(id)")), .init("digest", found["Digest"] ?? .null),
                .init("source", .string(source)), .init("config", config["config"] ?? .null),
            ]).line)
    }

    /// ROOT/DRIVER. `podman info` is slow, and overlay names a layer's directory ROOT/overlay/ID/diff.
    private static func storage(of image: JSON) throws(Failure) -> String {
        let path = image["GraphDriver"]?["Data"]?["UpperDir"]?.text ?? ""
        let parts = path.split(separator: "/").dropLast(2)
        guard parts.last != "overlay" else { return "/" + parts.joined(separator: "/") }
        return try Subprocess.output(
            of: Podman.command(["info", "--format={{.Store.GraphRoot}}/{{.Store.GraphDriverName}}"])
        )
    }
}
