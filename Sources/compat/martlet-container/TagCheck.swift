import Base
import Compat
import Containers
import Daemon
import Glibc

/// Asks a registry what a tag has now, without a download of layers.
///
/// podman has no command for that. To add an image to a manifest list, however, it reads only the
/// manifest and the config, with the credentials and mirrors of a pull.
enum TagCheck {
    private static let timeout = "120"

    /// `image` is NAME:TAG@DIGEST. Prints DIGEST if the tag still has that image, and else its digest.
    static func run(_ image: String) throws(Failure) {
        let reference = ImageReference(image)
        guard let deployed = reference.digest else { throw Failure("'\(image)' has no digest") }
        let newest = try manifest(of: String(image.prefix { $0 != "@" }))
        let isSame = newest == deployed ? true : try names(newest, reference.pinned(to: deployed))
        ThisProcess.print(isSame ? deployed : newest)
    }

    /// The deployed digest may be that of a list, or of the same image with other compression.
    private static func names(_ digest: String, _ deployed: String) throws(Failure) -> Bool {
        let known = try Podman.inspect("image", deployed)?["RepoDigests"]?.items ?? []
        if known.contains(where: { $0.text?.hasSuffix(digest) == true }) { return true }
        // A registry may delete an image once its tag has moved on.
        return (try? manifest(of: deployed)) == digest
    }

    /// The digest of the manifest for this machine's platform.
    private static func manifest(of image: String) throws(Failure) -> String {
        let list = "localhost/martlet-check:\(getpid())"
        try Subprocess.output(of: Podman.command(["manifest", "create", "--amend", list]))
        defer { _ = try? Subprocess.capture(Podman.command(["manifest", "rm", list])) }
        let add = Podman.command(["manifest", "add", list, "docker://\(image)"])
        let code = try Subprocess.capture(["timeout", timeout] + add).code
        guard code == 0 else { throw Failure(code == 124 ? "the registry does not answer" : "") }
        let text = try Subprocess.output(of: Podman.command(["manifest", "inspect", list]))
        let entries = (try? JSON(parsing: Array(text.utf8)))?["manifests"]?.items
        guard let digest = entries?.last?["digest"]?.text else {
            throw Failure("cannot read the output of 'podman manifest inspect'")
        }
        return digest
    }
}
