import Foundation
import Wire

@testable import VolumeFiles

/// The state directory "db" below a temporary root.
final class TestVolume {
    let root = "/var/tmp/martlet-volume-\(UUID().uuidString)"

    init(_ script: String = "") throws {
        try Paths.make(root + "/db")
        try sh("cd db; " + script)
    }

    deinit { try? Paths.remove(root) }

    @discardableResult
    func sh(_ script: String) throws -> String {
        try Tool.run(["sh", "-ec", "cd \(root); " + script]).split(separator: "\n").joined(
            separator: " ")
    }

    func store(copy: UInt64, other: UInt64 = 0, keep: [String] = []) throws -> CopyStore {
        let data = VolumeSet(volumes: [VolumeName(name: "db", isStateDirectory: true)])
        return try CopyStore(
            VolumeTask(data: data, copy: copy, keep: keep, baseCopy: other, aside: other),
            root: root)
    }

    /// Makes a sealed copy, and returns the directory of its files. `between` runs before the last pass.
    @discardableResult
    func copy(_ id: UInt64, after base: UInt64 = 0, between: () throws -> Void = {}) throws
        -> String
    {
        let store = try store(copy: id, other: base)
        try store.prepare()
        let incoming = IncomingCopy(store.places[0].incoming)
        let sender = Sender(store) { _, rsync in
            try incoming.expect(rsync.scan.manifest)
            return try rsync.run(to: [incoming.data])
        }
        try sender.copyLive()
        try between()
        try Receiver(store: store).seal(try sender.copyAtRest())
        return store.places[0].copy(store.id) + "/data"
    }
}

func failure(_ body: () throws -> Void) -> String {
    do { try body() } catch { return "\(error)" }
    return "none"
}
