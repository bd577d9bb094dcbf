import Base
import Daemon
import EventLoop
import Glibc
import ImageCatalog

/// This machine's blobs, each a file that is named after its digest. The directory and the thread
/// that reads and writes them exist only once there is an image.
final class BlobFiles {
    typealias Then<Value> = (Result<Value, BlobError>) -> Void

    private let folder: String
    private let loop: Loop
    private var thread: Worker<BlobDisk>?
    private var transfers = 0

    init(in data: String, on loop: Loop) { (folder, self.loop) = (data + "/.blobs", loop) }

    func path(of blob: BlobID) -> String { "\(folder)/\(Hex.text(blob))" }

    /// Returns the blobs with their sizes, and deletes what an earlier run has left unfinished.
    func recover() -> [(blob: BlobID, size: UInt64)] {
        guard let directory = try? FileDescriptor(opening: folder, O_RDONLY | O_DIRECTORY) else {
            return []
        }
        return ((try? directory.names()) ?? []).compactMap { name in
            let digits = name.utf8.compactMap(Hex.value)
            guard name.utf8.count == 64, digits.count == 64 else {
                if name.hasSuffix(".part") { try? SmallFile.remove("\(folder)/\(name)") }
                if name.hasPrefix("load-") { try? SmallFile.removeFolder("\(folder)/\(name)") }
                return nil
            }
            let blob = stride(from: 0, to: 64, by: 2).map { digits[$0] << 4 | digits[$0 + 1] }
            return (try? directory.info(name)).map { (blob, UInt64($0.st_size)) }
        }
    }

    /// Creates a directory in which an image is laid out for podman.
    func makeStage() throws(FileError) -> String {
        let path = "\(folder)/load-\(Hex.id(Loop.seed()))"
        try makeFolder()
        try SmallFile.makeFolder(path, mode: 0o700)
        return path
    }

    private func makeFolder() throws(FileError) {
        guard let slash = folder.lastIndex(of: "/"), FileStamp(of: folder) == nil else { return }
        _ = try FileDescriptor(opening: String(folder[...slash]), O_RDONLY | O_DIRECTORY)
            .subdirectory(String(folder[slash...].dropFirst()), creating: 0o700)
    }

    private var worker: Worker<BlobDisk> {
        if thread == nil { thread = Worker(on: loop, name: "blobs") { BlobDisk() } }
        return thread!
    }

    /// Returns the number of the transfer.
    func begin(_ blob: BlobID, limit: UInt64, to destination: BlobDisk.Destination) -> Int {
        // The first write reports why the directory is missing.
        try? makeFolder()
        transfers += 1
        let number = transfers
        worker.perform({ $0.begin(number, blob, limit: limit, to: destination) }, then: { _ in })
        return number
    }

    func append(_ number: Int, _ part: [UInt8], isLast: Bool, then: @escaping Then<UInt64>) {
        worker.perform({ $0.append(number, part, isLast: isLast) }, then: then)
    }

    func abandon(_ number: Int) { worker.perform({ $0.abandon(number) }, then: { _ in }) }

    func read(_ blob: BlobID, at offset: UInt64, then: @escaping Then<[UInt8]>) {
        let path = path(of: blob)
        worker.perform({ _ in BlobDisk.read(path, at: offset) }, then: then)
    }

    /// It happens before any transfer that begins later.
    func remove(_ blob: BlobID) {
        let path = path(of: blob)
        worker.perform({ _ in _ = try? SmallFile.remove(path) }, then: { _ in })
    }

    func removeStage(_ path: String) {
        worker.perform({ _ in _ = try? SmallFile.removeFolder(path) }, then: { _ in })
    }

    func close() { thread?.close() }
}
