internal import Daemon
internal import Glibc
internal import ImageFormat
internal import ReleaseBundle

/// Unpacks an archive for each of a task's volumes, as a copy beside it.
struct ArchiveReader {
    let store: CopyStore
    /// The archives may have devices, and symbolic links that lead out of the volume.
    let isTrusted: Bool

    func read(_ input: FileDescriptor) throws {
        for place in store.places {
            try place.checkLocal()
            try place.checkReplaceable()
        }
        try store.withScratch { paths in
            for (place, path) in zip(store.places, paths) {
                let confined = [
                    "ProtectSystem=strict", "ProtectHome=yes", "ReadWritePaths=\(path)",
                ]
                let sandbox =
                    SchedulerPrograms.transient("Unpack a volume", confined) + ["--pipe", "--wait"]
                try unpack(into: path + "/copy", like: place.data, sandbox) {
                    try Frames.read(from: input)
                }
                try Paths.write(path + "/copy/staged")
                try Paths.sync(path)
            }
            for (place, path) in zip(store.places, paths) {
                try Paths.rename(path + "/copy", to: place.copy(store.id))
            }
        }
    }

    /// `next` returns no bytes at the end. An archive need not say who owns its top directory.
    func unpack(
        into copy: String, like present: String, _ sandbox: [String], next: () throws -> [UInt8]
    ) throws {
        var frame = try next()
        try Paths.make(copy)
        guard !frame.isEmpty else { return try Paths.write(copy + "/absent") }
        let (data, index) = (copy + "/data", copy + "/index")
        try Paths.make(data, mode: 0o755)
        if let info = Paths.info(present) {
            try Paths.open(data).set(
                mode: info.st_mode & 0o7777, user: info.st_uid, group: info.st_gid)
        }
        let tar = try Tool(
            sandbox + ["env", "LC_ALL=C.UTF-8", "tar"] + TarFormat.options + [
                "--extract", "--directory=\(data)", "--verbose", "--block-number",
                "--index-file=\(index)",
                "--warning=no-timestamp", "--warning=no-unknown-keyword",
                "--warning=no-xattr-write",
            ])
        var (tally, isReading) = (Tally(), true)
        while !frame.isEmpty {
            try Paths.requireSpace(UInt64(frame.count), in: copy)
            isReading = isReading && (try? tar.input?.writeAll(frame)) != nil
            tally.add(frame)
            if !isReading, !tar.messages.isEmpty { break }
            frame = try next()
        }
        try check(tar)
        try tally.check(end: try ArchiveReader.end(in: index))
        try Paths.remove(index)
        if !isTrusted { try TreeScan.walk(data, ArchiveReader.check) }
        try setOwners(in: data, like: present, isForeign: !tally.hasTrailer)
    }

    /// tar only warns of a path that it has made safe.
    private func check(_ tar: Tool) throws {
        let code = tar.wait()
        guard let message = tar.messages.first ?? (code == 0 ? nil : "tar failed without a message")
        else { return }
        let causes = [
            ("Removing leading", "has a path that leaves the volume"),
            ("contains '..'", "has a path that leaves the volume"),
            ("Not a directory", "has a path that leads through a link"),
            ("cross-device", "has a path that leads through a link"),
            ("is compressed", "is compressed; decompress it first"),
            ("No space left", "does not fit on the disk"),
        ]
        let cause = causes.first { message.contains($0.0) }?.1 ?? "is damaged, or not a tar archive"
        throw VolumeFailure("the archive \(cause) (\(message))")
    }

    /// The offset of the archive's end marker, from tar's last line: "block N: ** Block of NULs **".
    private static func end(in index: String) throws -> Int {
        let file = try FileDescriptor(opening: index, O_RDONLY)
        lseek(file.raw, -64, SEEK_END)
        let line =
            String(decoding: try file.read(limit: 64), as: UTF8.self).split(separator: "\n").last
            ?? ""
        guard line.hasSuffix(": ** Block of NULs **"),
            let number = Int(line.dropFirst(6).prefix { $0 != ":" })
        else { throw VolumeFailure("the archive is damaged: it is cut short") }
        guard number > 0 else {
            throw VolumeFailure("the archive is damaged: it begins with zeros")
        }
        return number * TarHeader.block
    }

    /// A ".." after a name counts as leaving, because that name may be a link too.
    private static func check(_ entry: TreeScan.Entry) throws {
        let name = String(decoding: entry.name.dropFirst(), as: UTF8.self)
        let advice = "If the application needs that, add --trust"
        if entry.type == S_IFBLK || entry.type == S_IFCHR {
            throw VolumeFailure("the archive has the device '\(name)'. \(advice)")
        }
        guard entry.type == S_IFLNK else { return }
        let (target, up) = (entry.linkTarget, Array("..".utf8)[...])
        let parts = target.split(separator: 0x2F).filter { $0 != [0x2E] }
        let ups = parts.prefix { $0 == up }.count
        guard
            target.first == 0x2F || ups >= entry.name.count(where: { $0 == 0x2F })
                || parts.dropFirst(ups).contains(up)
        else { return }
        throw VolumeFailure(
            "the archive has a link that leaves the volume: '\(name)' leads to '\(String(decoding: target, as: UTF8.self))'. \(advice)"
        )
    }

    /// Hashes all but the last block, which may be the trailer.
    private struct Tally {
        private let hash = SHA256()
        private var last: [UInt8] = []
        /// The bytes before `last`, in all and up to the last one that is not zero.
        private var (count, content) = (0, 0)

        mutating func add(_ frame: [UInt8]) {
            var bytes = last + frame
            last = Array(bytes.suffix(TarHeader.block))
            bytes.removeLast(last.count)
            hash.update(bytes)
            if let index = bytes.lastIndex(where: { $0 != 0 }) { content = count + index + 1 }
            count += bytes.count
        }

        var hasTrailer: Bool { last.starts(with: TarFormat.trailerStart) }

        func check(end: Int) throws {
            if hasTrailer, last != TarFormat.trailer(hash) {
                throw VolumeFailure("the archive is damaged: its checksum does not match")
            }
            guard content <= end, hasTrailer || last.allSatisfy({ $0 == 0 }) else {
                throw VolumeFailure("the archive is damaged: it has data after its end")
            }
        }
    }
}
