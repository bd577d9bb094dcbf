internal import Backups
internal import Base
internal import Client
internal import ClusterModel
internal import EventLoop
internal import ImageCatalog
internal import ImageFormat
internal import Wire

/// Keeps each blob of the pushed images in the target once. Their records are in the store's backups.
struct ImageBackups {
    static let prefix = "image."
    /// An empty backup of this subject says since when no image has had the blob.
    private static let unusedPrefix = "unused."
    private static let timeout = Instant.Span.seconds(60)
    private static let uploadPart = 512 << 10

    private let vault: DataVault
    private let session: any BackupSession
    private let placement: BlobPlacement
    /// By subject.
    private let blobs: [String: BlobID]

    init(_ vault: DataVault, _ view: ClusterView, _ session: any BackupSession) {
        (self.vault, self.session, placement) = (
            vault, session, BlobPlacement(view.pushedImages.inventories)
        )
        let all = view.pushedImages.images.values.flatMap(\.blobs)
        blobs = Dictionary(all.map { (ImageBackups.prefix + Hex.text($0.sha256), $0.sha256) }) {
            $1
        }
    }

    /// Tries one machine after the other.
    private func withAny(
        of machines: [BlobPlacement.Machine],
        _ body: (MachineConnection) throws -> Void
    ) throws {
        var failure: any Error = BackupFailure("no machine that keeps images is online")
        for address in machines.compactMap({ try? Address($0.inventory.address) }).prefix(3) {
            let connection = try session.client().machine(at: address)
            defer { connection.close() }
            do { return try body(connection) } catch { failure = error }
        }
        throw failure
    }

    /// A blob that no machine has is a problem of its own.
    func backUp(_ schedule: BackupSchedule) throws {
        let kept = schedule.own(try vault.list(ImageBackups.prefix))
        let current = Set(kept.filter(vault.canOpen).map(\.subject))
        for (subject, blob) in blobs
        where !current.contains(subject) && !placement.holders(of: blob).isEmpty {
            try withAny(of: placement.holders(of: blob)) { connection in
                try vault.write(BackupName(schedule, revision: 1, of: subject)) {
                    add in
                    try download(blob, connection, add)
                }
            }
        }
    }

    private func download(
        _ blob: BlobID, _ connection: MachineConnection,
        _ add: ([UInt8]) throws -> Void
    ) throws {
        var (request, part) = (ImageFetchRequest(sha256: blob), ImageFetchResponse())
        let decoder = BlobDecoder(sha256: blob, limit: .max)
        while !part.isLast {
            part = try session.call("read an image") {
                connection.fetchBlob(request, within: ImageBackups.timeout, then: $1)
            }
            guard decoder.decode(part.bytes, output: { _ in }),
                part.isLast ? decoder.finish() : !part.bytes.isEmpty
            else {
                throw BackupFailure("the blob \(Hex.text(blob)) is damaged")
            }
            request.offset += UInt64(part.bytes.count)
            if !part.bytes.isEmpty { try add(part.bytes) }
        }
    }

    /// Deletes the blobs that no backup of the store can name any more.
    func collect(_ schedule: BackupSchedule) throws {
        let kept = schedule.own(try vault.list(ImageBackups.prefix))
        let markers = schedule.own(try vault.list(ImageBackups.unusedPrefix))
        let store = markers.isEmpty ? [] : try vault.list(BackupName.prefix)
        var unused = Set(kept.map(\.subject)).subtracting(blobs.keys)
        for marker in markers {
            let subject = String(marker.subject.dropFirst(ImageBackups.unusedPrefix.count))
            if unused.remove(subject) != nil {
                guard schedule.hasOutlived(marker, store: store) else { continue }
                for name in kept where name.subject == subject { try vault.delete(name) }
            }
            // A deletion that has failed halfway leaves parts without an index.
            for name in schedule.own(try vault.incomplete(subject)) where name.time <= marker.time {
                try vault.delete(name)
            }
            try vault.delete(marker)
        }
        for subject in unused {
            try vault.write(
                BackupName(schedule, revision: 1, of: ImageBackups.unusedPrefix + subject)
            ) { _ in }
        }
    }

    /// Uploads the blobs that no machine has. Returns how many it has restored, and how many have no backup.
    func restoreLost() throws -> (restored: Int, missing: Int) {
        let lost = blobs.filter { placement.holders(of: $0.value).isEmpty }
        let kept = Dictionary(
            try vault.list(ImageBackups.prefix).filter(vault.canOpen).map { ($0.subject, $0) },
            uniquingKeysWith: max)
        for (subject, blob) in lost {
            guard let index = try kept[subject].map(vault.index) else { continue }
            try withAny(of: placement.keepers(of: blob)) { connection in
                try upload(index, as: blob, connection)
            }
        }
        let restored = lost.keys.count { kept[$0] != nil }
        return (restored, lost.count - restored)
    }

    private func upload(_ index: BackupIndex, as blob: BlobID, _ connection: MachineConnection)
        throws
    {
        var request = ImageUploadRequest(sha256: blob)
        for number in 0..<index.streams.joined().count {
            let bytes = try vault.read(index, stream: 0, part: number)
            for start in stride(from: 0, to: bytes.count, by: ImageBackups.uploadPart) {
                request.bytes = Array(bytes[start...].prefix(ImageBackups.uploadPart))
                request.isLast = Int(request.offset) + request.bytes.count == index.size
                let _: ImageUploadResponse = try session.call("restore an image") {
                    connection.uploadBlob(request, within: ImageBackups.timeout, then: $1)
                }
                request.offset += UInt64(request.bytes.count)
            }
        }
    }
}
