import Base
import Compat
import Containers
import Daemon
import Glibc

/// Pulls images for the scheduler, and deletes unused ones.
enum Images {
    private static let storage = "/var/lib/containers"
    /// Where units, and the images that the scheduler has resolved for them, are kept.
    private static let unitFolders = [
        "/etc/systemd/system", "/run/systemd/system", "/run/systemd/generator",
        "/run/systemd/transient", "/etc/containers/systemd", "/usr/lib/systemd/system",
    ]
    /// The scheduler lists the images that a promotion on this machine would need.
    private static let standbyImages = "/var/lib/martlet/scheduler/.standby-images"

    /// Prints the digest if the image came from its registry. A local copy serves when that fails.
    static func pull(_ image: String) throws(Failure) {
        guard try fetch(image, Podman.inspect("image", image), mayUseCopy: true),
            ImageReference(image).digest == nil
        else {
            return
        }
        ThisProcess.print(try Podman.inspect("image", image)?["Digest"]?.text ?? "")
    }

    /// Returns whether the image came from its registry. `local` is the inspection of podman's copy.
    static func fetch(_ image: String, _ local: JSON?, mayUseCopy: Bool) throws(Failure) -> Bool {
        if local != nil, ImageReference(image).digest != nil || isOwn(image, local) { return false }
        // A failure here must not hide the pull's own.
        try? collect(isForced: false)
        do throws(Failure) {
            try PodmanPull(image).run()
        } catch {
            if local == nil || !mayUseCopy { throw error }
            return false
        }
        return true
    }

    /// Whether podman has the image under a name without a registry. `local` is its inspection.
    static func isOwn(_ image: String, _ local: JSON?) -> Bool {
        let reference = ImageReference(image)
        let names = (local?["RepoTags"]?.items ?? []).compactMap(\.text)
        let repository = reference.repository.hasPrefix("localhost/") ? "" : "localhost/"
        return names.contains("\(repository)\(reference.repository):\(reference.tag ?? "latest")")
    }

    private static var usedPercent: Int {
        var facts = statvfs()
        guard unsafe statvfs(storage, &facts) == 0 else { return 0 }
        let used = facts.f_blocks - facts.f_bfree
        return Int(used * 100 / max(1, used + facts.f_bavail))
    }

    static func collect(isForced: Bool) throws(Failure) {
        guard isForced || usedPercent >= ImageCollection.highPercent else { return }
        try? removeFileVolumes()
        var collection = ImageCollection()
        for folder in unitFolders { keepImages(namedBelow: folder, &collection) }
        collection.keepImages(namedIn: ThisProcess.text(at: standbyImages) ?? "")
        let images = try Podman.list(["images"])
        for id in collection.candidates(among: images) {
            guard isForced || usedPercent >= ImageCollection.lowPercent else { return }
            // Without --force podman keeps an image that a container has begun to use.
            let names =
                images.first { $0["Id"]?.text == id }?["Names"]?.items?.compactMap(\.text) ?? []
            let words = Podman.command(["rmi", "--"] + (names.count > 1 ? names : [id]))
            if try Subprocess.capture(words).code == 0 {
                ThisProcess.printError("deleted the unused image \(names.first ?? id)")
            }
        }
    }

    /// One that a crash has left would keep its image for ever. podman refuses to remove one in use.
    private static func removeFileVolumes() throws(Failure) {
        for volume in try Podman.list(["volume", "ls"]) where volume["Driver"]?.text == "image" {
            guard let name = volume["Name"]?.text, name.hasPrefix(ContainerPaths.fileVolumePrefix)
            else { continue }
            _ = try Subprocess.capture(Podman.command(["volume", "rm", name]))
        }
    }

    private static func keepImages(namedBelow folder: String, _ collection: inout ImageCollection) {
        for name in (try? SmallFile.names(in: folder)) ?? [] {
            let path = "\(folder)/\(name)"
            if name.hasSuffix(".d") { keepImages(namedBelow: path, &collection) }
            guard let text = ThisProcess.text(at: path) else { continue }
            collection.keepImages(namedIn: text)
            for line in text.split(whereSeparator: \.isNewline)
            where line.hasPrefix("EnvironmentFile=") {
                let file = String(line.drop { $0 != "/" })
                collection.keepImages(namedIn: ThisProcess.text(at: file) ?? "")
            }
        }
    }
}
