import Base
import Daemon
import Testing
import Wire

@testable import VolumeFiles

/// A file that cannot be deleted stops rm halfway, as a power cut would.
@Suite struct DeletionTests {
    private let volume: TestVolume

    init() throws { volume = try TestVolume("seq 9 | split -l 1") }

    /// Runs `body` twice: first with such a file in `directory`, which has to be gone all the same.
    private func interrupt(_ directory: String, _ body: () throws -> Void) throws {
        let isRoot = try volume.sh("id -u") == "0"
        let (protect, release) = isRoot ? ("chattr +i", "chattr -i") : ("chmod 500", "chmod 700")
        try volume.sh(
            "mkdir \(directory)/stuck; touch \(directory)/stuck/f; \(protect) \(directory)/stuck")
        let message = failure(body)
        try volume.sh("find . -name stuck -exec \(release) {} +")
        #expect(message.contains("cannot remove"))
        #expect(try !Paths.exists(directory))
        try body()
        #expect(try volume.sh("find . -name trash") == "")
    }

    @Test func aVolumeIsWholeOrGone() throws {
        var task = try volume.store(copy: 1).task
        task.deletes = true
        try interrupt(volume.root + "/db", CopyStore(task, root: volume.root).retire)
    }

    @Test func soIsACopyThatIsDiscarded() throws {
        try interrupt(try volume.copy(1), volume.store(copy: 1).discard)
    }

    @Test func soIsOneThatTheNextDoesNotNeed() throws {
        let first = try volume.copy(1)
        try volume.copy(2, after: 1)
        try volume.sh("mkdir .martlet-copies/db/incoming")
        try interrupt(first, volume.store(copy: 3, other: 2).prepare)
    }
}
