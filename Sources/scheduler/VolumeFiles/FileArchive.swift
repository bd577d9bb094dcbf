internal import Daemon
internal import Glibc
internal import ReleaseBundle
internal import UnitFiles
internal import Wire

/// Packs a file or folder of the workstation as a `FileImage`, in the format of `docker save`.
///
/// The files keep their times, from which web servers tell browsers what has changed. The fingerprint
/// leaves out times, owners and the umask, so that every checkout finds the image that was pushed.
package struct FileArchive {
    private let path: String
    private let isFile: Bool
    private let skipsGit: Bool

    package init(_ path: String, isFile: Bool, skipsGit: Bool) {
        (self.path, self.isFile, self.skipsGit) = (path, isFile, skipsGit)
    }

    package func fingerprint() throws -> String {
        let hash = SHA256()
        hash.update(Array("\(isFile)\0".utf8))
        for entry in try MountTree(path, isFile: isFile, skipsGit: skipsGit).list() {
            guard !entry.path.split(separator: "/").contains(where: { $0.hasPrefix(".wh.") }) else {
                throw VolumeFailure(
                    "cannot send '\(path)/\(entry.path)': in an image, '.wh.' marks a deleted file")
            }
            let isExecutable = entry.mode & 0o111 != 0
            hash.update(Array("\(entry.path)\0\(entry.content)\0\(isExecutable)\0".utf8))
        }
        return String(hash.finish().prefix(Limits.fingerprintDigits))
    }

    /// Writes the archive into an empty folder, and returns its path. It names no architecture.
    package func write(in folder: String, expecting expected: String) throws -> String {
        let digest = try writeLayer(to: folder + "/layer.tar")
        guard try fingerprint() == expected else {
            throw VolumeFailure("'\(path)' has changed while it was read. Try again")
        }
        let config =
            #"{"os":"linux","config":{},"rootfs":{"type":"layers","diff_ids":["sha256:\#(digest)"]}}"#
        let manifest = #"[{"Config":"config.json","Layers":["layer.tar"]}]"#
        try SmallFile.replace(folder + "/config.json", Array(config.utf8))
        try SmallFile.replace(folder + "/manifest.json", Array(manifest.utf8))
        try Tool.run([
            "tar", "--create", "--force-local", "--file=\(folder)/image.tar",
            "--directory=\(folder)",
            "manifest.json", "config.json", "layer.tar",
        ])
        return folder + "/image.tar"
    }

    /// Returns its SHA-256 digest. Every user of a container can read its files.
    private func writeLayer(to layer: String) throws -> String {
        let options = [
            "tar", "--create", "--force-local", "--file=\(layer)", "--format=gnu", "--sort=name",
            "--numeric-owner", "--owner=0", "--group=0", "--mode=a+rX,u+w,go-w,a-st",
        ]
        let file = [
            "--dereference", "--absolute-names", "--transform=s,.*,\(FileImage.entry),", path,
        ]
        let folder = [
            "--exclude=\(RelativeMount.sentName)", "--transform=s,^[.],\(FileImage.entry),S",
            "--directory=\(path)", ".",
        ]
        let members: [String] = isFile ? file : (skipsGit ? ["--exclude=.git"] : []) + folder
        try Tool.run(options + members)
        return try MountEntry("", named: layer, in: FileDescriptor(borrowing: AT_FDCWD)).content
    }
}
