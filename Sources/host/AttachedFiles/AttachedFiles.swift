/// Moves the files that travel with a unit between a file system and `FileMount`.
///
/// - `AttachedFiles.read` reads a file or a directory tree on the operator's computer.
/// - `AttachedFiles.attach` makes the files that a Quadlet file names part of its text.
/// - `AttachedFiles.write` creates the copies that a container mounts.
///
/// Invariants:
/// - Reading stops at `FileMount.limit`, and follows no link out of the directory that was named.
/// - Writing follows no link, and creates none.
///
/// Imports: `UnitFiles`, `Daemon`, the C library. Never: the store, podman.
internal import Daemon
internal import Glibc
package import UnitFiles

package enum AttachedFiles {
    /// The file at `path`, or the directory with all that is below it, in the order of their names.
    /// Any user may read them. Of the local mode only the executable bit is kept, so that the result
    /// does not depend on the umask.
    package static func read(_ path: String) throws(SourceFault) -> [AttachedFile] {
        var reader = try SourceReader(path)
        try reader.add(path, as: "")
        return reader.files
    }

    /// `text` with the content of each `File=` and each relative `Volume=`. `folder` is where
    /// relative sources are. A text that has none of them is returned as it is.
    package static func attach(to text: String, of name: UnitName, in folder: String)
        throws(UnitFault) -> String
    {
        let file = UnitFile(text)
        guard Quadlet(file, of: name) != nil else { return text }
        var (mounts, size) = ([(option: FileOption, mount: FileMount)](), 0)
        for option in try FileOption.unattached(in: file) {
            let mount = try option.mount(files(of: option, in: folder))
            mounts.append((option, mount))
            size += mount.size
            guard size <= FileMount.limit else {
                throw UnitFault(
                    "with '\(option.source)', the unit's files exceed \(SourceFault.limit)",
                    line: option.line)
            }
        }
        return FileOption.attach(mounts, to: text)
            + PlainMounts(file, of: name).unitText(for: mounts.map(\.mount))
    }

    private static func files(of option: FileOption, in folder: String) throws(UnitFault)
        -> [AttachedFile]
    {
        let isAbsolute = option.source.hasPrefix("/")
        do {
            return try read(isAbsolute ? option.source : "\(folder)/\(option.source)")
        } catch {
            let advice =
                option.isVolume && !option.isReadOnly
                ? ". For data, use a named volume such as 'data:\(option.target)'" : ""
            throw UnitFault(
                "cannot attach '\(option.source)': \(error)\(advice)", line: option.line)
        }
    }

    /// Creates `folder`, which must not exist, with a copy of each mount under its `copyName`.
    /// The mounts must be those of `FileMount.all`, which has checked their paths.
    package static func write(_ mounts: [FileMount], to folder: String) throws {
        try FileError.check(unsafe mkdir(folder, 0o755))
        let root = try FileDescriptor(opening: folder, O_RDONLY | O_DIRECTORY | O_NOFOLLOW)
        for mount in mounts {
            for file in mount.files { try write(file, as: mount.copyName, in: root) }
        }
    }

    private static func write(_ file: AttachedFile, as top: String, in root: FileDescriptor)
        throws(FileError)
    {
        let below = file.path.utf8.split(separator: UInt8(ascii: "/"))
        let names = [top] + below.map { String(decoding: $0, as: UTF8.self) }
        var entry = root
        for name in names.dropLast(file.content == nil ? 0 : 1) {
            entry = try entry.subdirectory(name, creating: 0o755)
        }
        if let content = file.content {
            entry = try entry.file(names[names.count - 1], O_WRONLY | O_CREAT | O_EXCL)
            try entry.writeAll(content)
        }
        try entry.set(mode: UInt32(file.mode), user: file.owner, group: file.group)
    }
}
