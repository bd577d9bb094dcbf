import Base
import MVCC
import Raft
import Testing
import WAL
import Wire

@testable import Store

@Suite struct SecretsMigrationTests {
    private let name = "\0secrets/db"

    private func encrypt(_ value: [UInt8], _: [UInt8]) -> [UInt8] {
        EncryptedSecret.header(keyID: 7) + Array(repeating: 0x78, count: 16 + value.count)
    }

    /// A single member that ran `before` at cluster version 2.
    private func upgraded(_ before: (TestMember) -> Void) -> TestMember {
        var settings = Store::Settings()
        settings.supportedVersion = .second
        let old = TestMember(settings: settings)
        old.becomeLeader()
        before(old)
        old.finishAll()
        #expect(!old.store.secretsMigration.isPending)
        let member = old.restarted(.init())
        member.becomeLeader()
        #expect(member.store.clusterVersion == .third)
        return member
    }

    private func migrate(_ member: TestMember) {
        member.store.migrateSecrets(at: member.now, encrypt)
        member.turn()
        member.finishAll()
    }

    @Test func aClusterThatNeverHadASecretDoesNotMigrate() {
        let migration = upgraded { $0.put("k", "v") }.store.secretsMigration
        #expect(!migration.isPending && migration.index == 0)
    }

    @Test func aDeletedSecretStillStartsAMigration() {
        let member = upgraded {
            $0.put(name, "plain")
            $0.sendRequest(.deleteRange, DeleteRangeRequest(key: Array(name.utf8)).encoded)
        }
        #expect(member.store.secretsMigration.isPending)
    }

    @Test func secretsAreRewrittenWithTheirLeases() {
        let member = upgraded {
            $0.sendRequest(.leaseGrant, LeaseGrantRequest(ttl: 600, id: 5).encoded)
            $0.put(name, "plain", lease: 5)
        }
        migrate(member)
        let key = Array(name.utf8)
        let record = member.store.mvcc.get(key.span)
        #expect(record?.facts.lease.rawValue == 5 && member.store.keyID(ofSecret: key) == 7)
        let migration = member.store.secretsMigration
        #expect(!migration.isPending && migration.revision == member.store.revision)
        #expect(member.store.mvcc.compacted == .zero)
    }

    @Test func aConcurrentWriteIsNotOverwritten() throws {
        let member = upgraded { $0.put(name, "old") }
        member.put(name, "new and longer")
        migrate(member)
        #expect(try member.get(name) == "new and longer")
        #expect(member.store.secretsMigration.isPending)
        migrate(member)
        #expect(member.store.secretsSummary.keyIDs == [7])
    }

    @Test func aLatePlainWriteStartsAnotherMigration() {
        let member = upgraded { $0.put(name, "plain") }
        migrate(member)
        let first = member.store.secretsMigration.index
        let put = PutRequest(key: Array(name.utf8), value: [1])
        member.sendRequest(.txn, TxnRequest(failure: [Operation(operation: .put(put))]).encoded)
        member.finishAll()
        #expect(member.store.secretsMigration.isPending)
        migrate(member)
        #expect(member.store.secretsMigration.index > first)
    }

    @Test func noCommandReadsTheRevisionsThatMembersRewrite() throws {
        let member = upgraded { $0.put(name, "plain") }
        migrate(member)
        func readAndWrite(_ key: String) -> UInt32 {
            defer { member.finishAll() }
            let range = Operation(
                operation: .range(RangeRequest(key: Array(key.utf8), revision: 2)))
            let put = Operation(operation: .put(PutRequest(key: [0x6B], value: [1])))
            return member.sendRequest(.txn, TxnRequest(success: [range, put]).encoded)
        }
        #expect(try member.code(readAndWrite(name)) == .invalidArgument)
        #expect(member.types(readAndWrite("k")) == [.response])
    }

    @Test func aPurgeLeavesNoOldEntryInTheLogOrTheRecording() {
        let member = upgraded { _ in }
        member.put(name, "swordfish")
        member.finishAll()
        migrate(member)
        let (last, segment) = (member.store.lastIndex, member.store.wal.newestSegment)
        member.store.beginLogPurge(at: member.now)
        var isDone = false
        for _ in 0..<10 where !isDone {
            isDone = member.store.continueLogPurge(at: member.now)
            member.turn()
            member.finishAll()
        }
        #expect(isDone && member.store.wal.segments.allSatisfy { $0 > segment })
        #expect(member.store.raft.logTerm(at: LogIndex(rawValue: last.rawValue - 1)) == nil)
        let recording = member.store.recording
        #expect(!recording.indices.contains { recording[$0...].starts(with: "swordfish".utf8) })
    }
}
