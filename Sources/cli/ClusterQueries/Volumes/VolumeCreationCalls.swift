internal import Base
internal import ClusterModel
package import CommandBase
internal import EventLoop
internal import Records
package import VolumeControl
internal import Volumes
package import Wire

extension VolumeClient {
    /// Makes the volumes from tar archives, and returns when they are in place. `next` is that of `stage`.
    package func create(
        _ creation: VolumeCreation, owner: String = "", isTrusted: Bool,
        next: (VolumeName) throws(CommandError) -> [UInt8]
    ) throws(CommandError) {
        let staged = try stage(creation.operation, isTrusted: isTrusted, owner: owner, next: next)
        // The archives may have taken hours.
        let view = try VolumeClient(session, for: staged.contents.name).view
        let records = try CommandError.mapping(creation.writes(in: view))
        let what = "create \(staged.contents.names)"
        let last = try follow(try submit(staged, as: what, with: records))
        guard last.phase != .done else { return }
        _ = try session.commit(what, creation.undoing)
        throw .failed("cannot \(what): \(last.reason)".printable)
    }

    /// Makes the volumes empty.
    package func create(_ creation: VolumeCreation) throws(CommandError) {
        var isSent = false
        try create(creation, isTrusted: false) { _ throws(CommandError) in
            isSent.toggle()
            return isSent ? VolumeClient.emptyArchive : []
        }
    }

    /// A header for root's directory "./", and the end marker; tar(5).
    private static var emptyArchive: [UInt8] {
        var bytes = [UInt8](repeating: 0, count: 3 * 512)
        let set = { (offset: Int, text: String) in
            bytes.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
        }
        set(0, "./")
        set(100, "755")
        for offset in [108, 116, 124] { set(offset, "0") }
        set(136, String(Loop.wallClock.nanoseconds / 1_000_000_000, radix: 8))
        set(148, "        5")
        set(148, String(bytes.reduce(0) { $0 + Int($1) }, radix: 8))
        return bytes
    }
}
