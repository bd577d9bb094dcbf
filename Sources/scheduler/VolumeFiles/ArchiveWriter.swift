internal import Base
internal import Daemon
internal import ImageFormat
internal import ReleaseBundle
internal import Wire

/// What Martlet's archives are: POSIX tar, and after its end a block with its SHA-256, which tar ignores.
enum TarFormat {
    static let options = [
        "--numeric-owner", "--acls", "--xattrs", "--xattrs-include=*", "--file=-",
    ]
    static let trailerStart = Array("martlet-sha256 ".utf8)

    static func trailer(_ hash: SHA256) -> [UInt8] {
        let text = trailerStart + hash.finish().utf8 + [0x0A]
        return text + [UInt8](repeating: 0, count: TarHeader.block - text.count)
    }
}

/// Writes an archive of each of a task's volumes, all of one moment.
///
/// They are copied first, so that the units are not frozen for as long as the reader takes.
struct ArchiveWriter {
    let store: CopyStore

    typealias Send = ([UInt8]) throws -> Void

    /// Writes frames, and keeps only a few ahead of their acknowledgements.
    static func sender(_ output: FileDescriptor, _ acknowledgements: FileDescriptor) -> Send {
        var sent = 0
        return { frame in
            sent += 1
            guard try sent <= Limits.window || !acknowledgements.read(limit: 1).isEmpty else {
                throw VolumeFailure("the connection was lost")
            }
            try Frames.write(frame, to: output)
        }
    }

    func write(_ send: Send) throws {
        for place in store.places { try place.checkLocal() }
        try store.withScratch { paths in
            let copies = paths.map(IncomingCopy.init)
            let sender = Sender(store) { index, rsync in
                try copies[index].expect(rsync.scan.manifest)
                return try rsync.run(to: [copies[index].data])
            }
            for (copy, digest) in zip(copies, try sender.copyRunning()) {
                try copy.verify(digest)
                if digest != nil { try ArchiveWriter.pack(copy.data, send) }
                try send([])
            }
        }
    }

    /// Writes the task's `baseCopy` of one volume. One that the task `protects` is read where it is,
    /// which needs no space. The files of any other are soon reused for the next standby copy.
    func writeCopy(_ send: Send) throws {
        let copy = store.places[0].copy(Hex.id(store.task.baseCopy))
        guard try !Paths.exists(copy + "/absent") else { return try send([]) }
        let scan = {
            guard try Paths.exists(copy + "/data") else {
                throw VolumeFailure("the copy is no longer there. See 'martlet volume list'")
            }
            return try TreeScan(copy + "/data", syncs: false)
        }
        if store.task.protects {
            let version = try scan().version
            try ArchiveWriter.pack(copy + "/data", send)
            guard try scan().version == version else {
                throw VolumeFailure("the copy has changed while it was read. Try again")
            }
        } else {
            try store.withScratch { paths in
                let scratch = IncomingCopy(paths[0])
                try store.locked {
                    let digest = try scan().digest
                    try scratch.catchUp(with: copy)
                    try scratch.verify(digest)
                }
                try ArchiveWriter.pack(scratch.data, send)
            }
        }
        try send([])
    }

    /// tar puts its process ID into the header of each sparse file. In a new namespace that is always 1.
    private static var fixedProcessID: [String] {
        let words = ["unshare", "--pid", "--kill-child"]
        return (try? Tool.run(words + ["true"])) == nil ? [] : words
    }

    /// Equal files give equal bytes, so that restic stores only what has changed. The access and change
    /// times would be those of the copy.
    static func pack(_ directory: String, _ send: ([UInt8]) throws -> Void) throws {
        let options = [
            "--create", "--format=posix", "--sparse", "--sort=name",
            "--pax-option=exthdr.name=%d/PaxHeaders/%f,delete=atime,delete=ctime",
            "--directory=\(directory)", ".",
        ]
        let (tar, hash) = (
            try Tool(fixedProcessID + ["tar"] + TarFormat.options + options), SHA256()
        )
        var marks = ChunkMarks { try tar.output?.read(upTo: $0) ?? [] }
        try marks.copy { bytes in
            hash.update(bytes)
            try send(bytes)
        }
        try tar.finish()
        try send(TarFormat.trailer(hash))
    }
}
