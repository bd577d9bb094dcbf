import Archive
import BackupOperations
import Backups
import Base
import Disk
import Foundation
import Join
import Passwords
import Salvage
import Secrets
import TLS
import Testing

@testable import BackupCommands
@testable import Command
@testable import CommandBase

/// Which files `RecoveryBackup` accepts for a directory from `martlet cluster init`.
@Suite struct RecoveryBackupTests {
    private let stage = CommandHarness()
    private let keyring = SecretsKeyring(SecretsKey.random()!)
    private let ours: ClusterDirectory
    private let theirs: ClusterDirectory

    init() throws {
        for name in ["ours", "theirs"] {
            let words = ["cluster", "init", "\(stage.folder)/\(name)", "--member", "10.0.0.1"]
            #expect(stage.run(words, atHost: false) == 0)
        }
        ours = try ClusterDirectory(stage.folder + "/ours")
        theirs = try ClusterDirectory(stage.folder + "/theirs")
    }

    /// A backup whose one key is the record of the directory's token.
    private func write(
        _ name: String, of directory: ClusterDirectory, sealedFor sealer: ClusterDirectory? = nil,
        isEncrypted: Bool = false, kind: Archive.Header.Kind = .full
    ) throws -> String {
        let path = "\(stage.folder)/\(name)"
        let writer = try ArchiveWriter(
            path, overwrites: true, key: isEncrypted ? directory.keys[0].backupKey : nil)
        try writer.begin(
            .init(
                kind: kind, cluster: 5, member: 6, mark: .zero, revision: 7, digest: 0,
                clusterTime: 0, wallTime: 8))
        if let sealer {
            let sealed = try #require(SealedKeyring(keyring, for: [sealer.keys[0].key.publicKey]))
            let block = BackupContents.block(ofPreamble: sealed.encoded)
            try writer.add(block.span)
        }
        let key = TokenRecord.key(of: directory.tokens[0].id)
        var record: [UInt8] = [1]
        record.append(little: UInt32(key.count))
        record.append(little: UInt32(37))
        record += key + [UInt8](repeating: 0, count: 37)
        try writer.add(record.span)
        try writer.finish()
        return path
    }

    private func open(_ what: String) throws(CommandError) -> RecoveryBackup {
        let output = Terminal.Output(isTerminal: false) { _ in nil }
        let context = CommandContext(
            Terminal(out: output, err: output, input: -1, inputIsTerminal: false), GlobalOptions(),
            environment: [:], daemonParsers: .all, on: stage.loop)
        return try RecoveryBackup(what, folder: ours.path, context: context)
    }

    private func refusal(_ what: String) -> String {
        do throws(CommandError) { return "accepted \(try open(what).path)" } catch {
            return error.message
        }
    }

    @Test func theNewestOfADirectoryComesWithItsKeys() throws {
        let paths = try [(ours, 100), (ours, 200), (theirs, 300)].map { directory, time in
            let schedule = BackupSchedule(
                series: "aaaaaaaaaaaa", keyID: directory.keys[0].id, isEmpty: false,
                now: UInt64(time))
            return try write(
                BackupName(schedule, revision: 7).description, of: directory, sealedFor: directory,
                isEncrypted: true)
        }
        let backup = try open(stage.folder)
        #expect(backup.path == paths[1] && backup.secretsKey == keyring.file)
        #expect(backup.decryptKey == ours.keys[0].backupSecret)
        #expect((backup.clusterID, backup.revision, backup.takenAt, backup.keys) == (5, 7, 8, 1))
        backup.discard()
        #expect(Descriptor.exists(paths[1]))
        #expect(refusal(paths[2]).contains("no CA key in '\(ours.path)' opens it"))
    }

    @Test func aBackupOfAnEarlierReleaseIsKnownByItsToken() throws {
        let backup = try open(try write("old", of: ours))
        #expect(backup.decryptKey == nil && backup.secretsKey == nil)
        #expect(refusal(try write("foreign", of: theirs)).contains("another cluster"))
    }

    @Test func whatCannotBeRestoredIsRefused() throws {
        #expect(refusal(try write("a", of: theirs, sealedFor: theirs)).contains("another cluster"))
        #expect(refusal(try write("b", of: ours, sealedFor: theirs)).contains("its secrets key"))
        #expect(refusal(try write("c", of: ours, kind: .changes)).contains("incremental"))
        #expect(refusal(ours.path + "/member.yaml").contains("not a store backup"))
        #expect(refusal("latest").contains("knows no backup target"))
        #expect(refusal(stage.folder).contains("no scheduled backup"))
        let cut = try write("d", of: ours, sealedFor: ours)
        try Data(try Descriptor.readAll(path: cut).dropLast()).write(to: URL(fileURLWithPath: cut))
        #expect(refusal(cut).contains("truncated"))
    }

    @Test func anAlteredKeyringGivesNoOtherKey() throws {
        let sealed = try #require(SealedKeyring(keyring, for: [ours.keys[0].key.publicKey])).encoded
        for place in sealed.indices {
            var bytes = sealed
            bytes[place] ^= 1 << (place % 7)
            let opened = SealedKeyring(decoding: bytes)?.open(with: ours.keys)
            #expect(opened == nil || opened == keyring)
        }
    }

    /// Existing backups would not open if it changed.
    @Test func theBackupKeyIsTheHashOfTheKeyFile() throws {
        let file = try Descriptor.readAll(path: ours.path + "/pki/ca.key")
        let digest = Secret.digest(Array("Martlet backup key 1\n".utf8) + file)
        #expect(ours.keys[0].backupSecret == Array(digest.utf8))
    }
}
