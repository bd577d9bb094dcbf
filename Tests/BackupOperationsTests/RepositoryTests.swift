import Backups
import Base
import Daemon
import EventLoop
import Foundation
import ObjectStorage
import Testing
import Wire

@testable import BackupOperations

/// These run the real restic on a copy of the fixture, whose key has cheap scrypt parameters.
@Suite(.serialized) final class RepositoryTests {
    private let root = "/var/tmp/martlet-restic-\(UUID().uuidString)"
    private let name = BackupName(
        ofAnySubject: "snapshot.db.00-20270102T120000Z-3f9c01d27be4-91ab03fe-r1.backup")!
    private let large = [UInt8](repeating: 7, count: 3 << 20)

    private func withRepository(_ body: (ResticRepository, Loop) throws -> Void) throws {
        let fixtures =
            URL(fileURLWithPath: #filePath).deletingLastPathComponent().path + "/Fixtures"
        try FileManager.default.copyItem(atPath: fixtures, toPath: root)
        let loop = Loop()
        defer {
            loop.stop()
            loop.run()
            try? FileManager.default.removeItem(atPath: root)
        }
        try body(try repository(password: "first", on: loop), loop)
    }

    private func repository(_ suffix: String = "", password: String, on loop: Loop) throws
        -> ResticRepository
    {
        try ResticRepository(
            .directory(root), series: name.series, suffix: suffix, password: password, on: loop)
    }

    private func settings() throws -> ResticSettings {
        try ResticSettings(.directory(root), series: name.series)
    }

    private func files(_ folder: String) -> [String] {
        let path = "\(root)/restic-\(name.series)/\(folder)/"
        return (FileManager.default.subpaths(atPath: path) ?? []).filter {
            $0.count >= 64 && !$0.contains("tmp")
        }.map { path + $0 }
    }

    private func read(_ archive: BackupIndex.Archive, on loop: Loop) throws -> [UInt8] {
        let dump = ResticDump(
            location: .directory(root), series: name.series, password: "first",
            snapshot: archive.snapshot, file: archive.file)
        return try all(ResticDump(decoding: dump.encoded).start(on: loop))
    }

    private func all(_ next: ByteSource) throws -> [UInt8] {
        var all: [UInt8] = []
        while case let bytes = try next(), !bytes.isEmpty { all += bytes }
        return all
    }

    @Test func theRecordedBackupOpensAndItsDamageIsFound() throws {
        try withRepository { repository, loop in
            let recorded = try SmallFile.read(root + "/index-2.json", limit: 4_096)
            let index = try #require(BackupIndex(name, recorded))
            #expect(index.encoded + [0x0A] == recorded && index.freshStart?.isAccepted == false)
            #expect(try read(index.archives[0], on: loop) == Array("rows".utf8))
            try repository.check(CheckedShare(part: 1, parts: 1))
            // The smaller pack has the data, which only a check that reads it can find damaged.
            let packs = try files("data").map { ($0, try SmallFile.read($0, limit: 4_096)) }
            let (path, bytes) = packs.min { $0.1.count < $1.1.count }!
            try Data([~bytes[0]] + bytes.dropFirst()).write(to: URL(fileURLWithPath: path))
            let failure = BackupFailure.message {
                try repository.check(CheckedShare(part: 1, parts: 1))
            }
            #expect(failure.contains("repository contains errors"))
        }
    }

    @Test func eachVolumeThatExistsGetsASnapshot() throws {
        try withRepository { repository, loop in
            let archives = try repository.store(["a.tar", "absent.tar", "b.tar"], as: name) { add in
                for bytes in [large, [1], [], [], [2], []] { try add(bytes) }
            }
            #expect(
                archives.map(\.size) == [large.count + 1, 0, 1] && files("snapshots").count == 3)
            #expect(try read(archives[0], on: loop) == large + [1])
            #expect(try read(archives[2], on: loop) == [2])
        }
    }

    @Test func aResticThatReadsLateStoresASmallArchive() throws {
        try withRepository { repository, loop in
            let pattern = "\(root).*[-]-stdin"
            let wake = Child.Program("sh", ["-c", "sleep 1.5; pkill -CONT -f \"$0\"", pattern])
            let archives = try repository.store(["a.tar"], as: name) { add in
                try add([1])
                #expect(Subprocess(["pkill", "-STOP", "-f", pattern], on: loop).status == 0)
                _ = try Child.start(on: loop, wake) { _ in }
                try add([])
            }
            #expect(try read(archives[0], on: loop) == [1])
        }
    }

    @Test func aStreamThatIsCutShortLeavesNoSnapshotAndItsLockIsRemoved() throws {
        try withRepository { repository, _ in
            let failure = BackupFailure.message {
                _ = try repository.store(["a.tar"], as: name) { add in
                    try add(large)
                    throw BackupFailure("the connection was lost")
                }
            }
            #expect(failure == "the connection was lost")
            #expect(files("snapshots").count == 1 && files("locks").count == 1)
            try repository.prune(forgetting: try repository.snapshots())
            #expect(files("snapshots") + files("data") + files("locks") == [])
        }
    }

    @Test func anEarlierPasswordDoesNotOpenTheRepositoryOfALaterCA() throws {
        try withRepository { first, loop in
            let later = try repository("-ab", password: "second", on: loop)
            #expect(try first.exists() && !later.exists())
            let archives = try later.store(
                ["a.tar"], as: try #require(first.snapshots().first).backup
            ) { add in
                try add([1, 2, 3])
                try add([])
            }
            #expect(archives.map(\.repository) == ["-ab"] && files("keys").count == 1)
            let thief = try repository("-ab", password: "first", on: loop)
            #expect(BackupFailure.message(of: thief.open).contains("does not open"))
        }
    }

    @Test func aRepositoryThatNoPasswordOpensIsLeftAlone() throws {
        try withRepository { _, loop in
            let other = try repository(password: "third", on: loop)
            #expect(
                BackupFailure.message(of: other.open).contains(
                    "does not open its restic repository"))
            #expect(files("keys").count == 1)
        }
    }

    @Test func errorsThatResticPrintsAsJSONAreShownAsText() throws {
        let errors = """
            {"message_type":"error","error":{"message":"failed to save /a.tar"},"item":"/a.tar"}
            {"message_type":"exit_error","code":1,"message":"Fatal: snapshot is empty"}
            """
        #expect(
            ResticFailure(errors: errors, try settings()).message
                == "restic: failed to save /a.tar; snapshot is empty")
    }

    @Test func credentialsAreInNoArgumentAndNoMessage() throws {
        let variables = ["AWS_ACCESS_KEY_ID": "HIDDEN1", "AWS_SECRET_ACCESS_KEY": "HIDDEN2"]
        let settings = try ResticSettings(
            StorageLocation("s3://b/p") { variables[$0] }, series: "00")
        #expect(
            settings.options.contains("--repo=s3:https://s3.us-east-1.amazonaws.com/b/p/restic-00"))
        #expect(
            !(settings.options.joined() + settings.redacting("HIDDEN1 HIDDEN2")).contains("HIDDEN"))
    }

    @Test func aCredentialThatJSONEscapesIsRedacted() throws {
        let variables = ["AWS_ACCESS_KEY_ID": "name", "AWS_SECRET_ACCESS_KEY": "a&b"]
        let settings = try ResticSettings(
            StorageLocation("s3://b/p") { variables[$0] }, series: "00")
        let failure = ResticFailure(errors: #"{"message":"denied: a\u0026b"}"#, settings)
        #expect(failure.message == "restic: denied: [redacted]")
    }

    @Test func aSecondSourceContinuesADownloadThatEndsEarly() throws {
        func source(_ pieces: [UInt8]...) -> () throws -> ByteSource {
            var rest = pieces[...]
            return { { rest.popFirst() ?? [] } }
        }
        let download = ArchiveDownload(
            size: 5, from: [source([1, 2]), source([1], [2, 3], [4, 5])])
        #expect(try all(download.next) == [1, 2, 3, 4, 5])
        #expect(throws: BackupFailure.self) {
            try all(ArchiveDownload(size: 5, from: [source([1, 2])]).next)
        }
    }
}
