import Archive
import Base
import Disk
import MVCC
import Salvage
import Store
import Testing
import Wire

/// Backups of a member at work, and new clusters made from them.
@Suite struct BackupTests {
    let scratch = Scratch()

    func diskMember(
        checkpointBytes: Int = 64 << 20, trailingLogBytes: Int = 16 << 20
    ) throws -> DiskMember {
        let diskMember = try DiskMember(
            scratch.path("data"), checkpointBytes: checkpointBytes,
            trailingLogBytes: trailingLogBytes)
        try diskMember.lead()
        return diskMember
    }

    func restore(
        _ backups: [String], to name: String, limit: Restoration.Limit = .end, token: String = "",
        list: String? = nil, skipping: Int64 = 0
    ) throws -> Restoration.Outcome {
        try Restoration(backups, to: scratch.path(name), limit: limit).run(
            name: "m1", peerAddress: "127.0.0.1:2380", initialCluster: list, token: token,
            skipping: skipping)
    }

    /// Keys with history and deletions, leases, compaction: something in every table of keys.
    func work(_ diskMember: DiskMember, _ seed: UInt64, count: Int = 60) throws {
        var generator = SeededGenerator(seed: seed, name: "work")
        for number in 0..<count {
            let key = "k\(generator.below(20))"
            switch generator.below(10) {
            case 0:
                try diskMember.send(.deleteRange, DeleteRangeRequest(key: Array(key.utf8)))
            case 1:
                try diskMember.send(
                    .leaseGrant,
                    LeaseGrantRequest(ttl: 1000, id: Int64(seed) * 1000 + Int64(number)))
                try diskMember.put(key, "leased", lease: Int64(seed) * 1000 + Int64(number))
            default: try diskMember.put(key, "value \(number) of \(seed)")
            }
            try diskMember.pass(100)
        }
    }

    @Test(arguments: [64 << 20, 2_000])
    func aFullBackupHoldsEverything(checkpointBytes: Int) throws {
        let diskMember = try diskMember(checkpointBytes: checkpointBytes)
        try work(diskMember, 1)
        try diskMember.send(.compact, CompactRequest(revision: 20))
        try work(diskMember, 2)
        let label = try diskMember.backup(scratch.path("full"))
        #expect(label.revision == diskMember.store.revision.rawValue)
        #expect(label.digest == diskMember.store.digest)
        let check = try BackupCheck(scratch.path("full"))
        #expect(check.header == label && check.records > 20)
        let outcome = try restore([scratch.path("full")], to: "new")
        #expect(outcome.revision == label.revision && outcome.entries == 0)
        #expect(
            try DiskMember.contents(of: scratch.path("new"))
                == DiskMember.contents(of: scratch.path("data")))
    }

    @Test func writesGoOnWhileABackupIsUnderWay() throws {
        let diskMember = try diskMember()
        let value = String(repeating: "x", count: 900_000)
        try diskMember.put("a", value)
        try diskMember.put("b", value)
        let stream = try diskMember.send(.backup, BackupRequest(bytesPerSecond: 100_000))
        // The rate lets the first part pass at once, and holds the second back.
        #expect(diskMember.responses(stream).map(\.type) == [.stream])
        try diskMember.put("a", "2")
        for _ in 0..<100 where diskMember.responses(stream).last?.type != .response {
            try diskMember.pass(1000)
        }
        let parts = try diskMember.responses(stream).map {
            try BackupResponse(decoding: $0.body.span)
        }
        #expect(parts.first?.head?.revision == 3)
        #expect(parts.last?.parts == UInt64(parts.count - 1) && parts.count == 3)
        #expect(parts.last?.header?.revision == 4)
    }

    @Test func incrementsLeadToTheSameState() throws {
        let diskMember = try diskMember(checkpointBytes: 4_000)
        try work(diskMember, 1)
        try diskMember.backup(scratch.path("0"))
        for number in 1...3 {
            try work(diskMember, UInt64(number + 1))
            try diskMember.backup(scratch.path("\(number)"), since: scratch.path("\(number - 1)"))
        }
        let last = try diskMember.backup(scratch.path("all"))
        let outcome = try restore((0...3).map { scratch.path("\($0)") }, to: "new")
        #expect(outcome.revision == last.revision && outcome.entries > 60)
        #expect(try restore([scratch.path("all")], to: "other").revision == last.revision)
        let contents = try DiskMember.contents(of: scratch.path("new"))
        #expect(contents == (try DiskMember.contents(of: scratch.path("other"))))
        let check = try BackupCheck(scratch.path("2"))
        let span = try #require(check.wallSeconds)
        #expect(span.lowerBound >= 1_800_000_000 && span.upperBound > span.lowerBound)
        // An increment of nothing is one too.
        try diskMember.backup(scratch.path("4"), since: scratch.path("all"))
        try diskMember.backup(scratch.path("5"), since: scratch.path("4"))
        #expect(try BackupCheck(scratch.path("5")).records <= 1)
    }

    @Test func aLogThatDoesNotReachBackIsSaid() throws {
        let diskMember = try diskMember(checkpointBytes: 1_000)
        try diskMember.put("a", "1")
        for request in [
            BackupRequest(sinceIndex: 1, sinceTerm: 9),
            BackupRequest(sinceIndex: 999, sinceTerm: 1),
        ] {
            let error = #expect(throws: DiskMember.Failure.self) { try diskMember.parts(request) }
            #expect(error?.message.contains("histories differ. Take a full backup") == true)
        }
        // More than what is kept for members that lag.
        let value = String(repeating: "x", count: 1_000_000)
        for _ in 0..<20 { try diskMember.put("a", value) }
        let error = #expect(throws: DiskMember.Failure.self) {
            try diskMember.parts(BackupRequest(sinceIndex: 1, sinceTerm: 1))
        }
        #expect(error?.message.contains("has been compacted past index") == true)
    }

    /// More than one increment beyond what the log holds; each of them is of changes.
    private func beyondTheLog(compacting revision: Int64? = nil) throws -> [Archive.Header] {
        let diskMember = try diskMember(checkpointBytes: 1_000, trailingLogBytes: 0)
        try work(diskMember, 1)
        try diskMember.send(.sessionOpen, SessionOpenRequest(ttl: 100))
        var labels = [try diskMember.backup(scratch.path("0"))]
        for number in 1...3 {
            try work(diskMember, UInt64(number + 1))
            if let revision, number == 2 {
                try diskMember.send(.compact, CompactRequest(revision: revision))
            }
            try diskMember.send(.sessionOpen, SessionOpenRequest(ttl: 100))
            labels.append(
                try diskMember.backup(
                    scratch.path("\(number)"), since: scratch.path("\(number - 1)")))
        }
        labels.append(try diskMember.backup(scratch.path("all")))
        return labels
    }

    /// Record by record: history, events, leases' keys, sessions, counts.
    @Test(arguments: [nil, 30]) func changesLeadToTheSameStateBeyondTheLog(
        compacting revision: Int64?
    ) throws {
        let labels = try beyondTheLog(compacting: revision)
        #expect(labels.map(\.kind) == [.full, .changes, .changes, .changes, .full])
        let outcome = try restore((0...3).map { scratch.path("\($0)") }, to: "new")
        #expect(outcome.revision == labels[4].revision)
        _ = try restore([scratch.path("all")], to: "other")
        let contents = try DiskMember.contents(of: scratch.path("new"))
        #expect(contents == (try DiskMember.contents(of: scratch.path("other"))))
        let audit = Audit(of: try Engine(reading: scratch.path("new")).tables(), limit: 3)
        #expect(audit.faults == [])
        for number in 1...3 {
            #expect(try BackupCheck(scratch.path("\(number)")).records > 20)
        }
    }

    @Test func changesInTheWrongOrderOrWithAGapAreRefused() throws {
        _ = try beyondTheLog()
        for order in [[0, 2, 3], [0, 1, 3], [0, 2, 1], [0, 3], [1, 2]] {
            let error = #expect(throws: Salvage.Failure.self) {
                _ = try restore(order.map { scratch.path("\($0)") }, to: "new")
            }
            let words = "\(try #require(error))"
            #expect(
                words.contains("missing between them") || words.contains("must be a full backup"))
        }
    }

    /// All pairs at a revision, as a restored state has them and as the store itself says.
    private func compare(_ name: String, with diskMember: DiskMember, at revision: Int64) throws {
        let found = try DiskMember.state(of: scratch.path(name))
        var restored: [KeyValue] = []
        _ = try found.range(RangeQuery(try KeyRange(key: [0], rangeEnd: [0]))) {
            key, value, facts in
            restored.append(
                KeyValue(
                    key: key.array, createRevision: facts.create.rawValue,
                    modRevision: facts.mod.rawValue, version: facts.version, value: value.array,
                    lease: facts.lease.rawValue))
            return true
        }
        let request = RangeRequest(key: [0], rangeEnd: [0], revision: revision)
        let frame = try #require(diskMember.responses(try diskMember.send(.range, request)).last)
        #expect(restored == (try RangeResponse(decoding: frame.body.span).kvs))
    }

    /// The keys, revision by revision, though the log is gone; and what lives on has no loose ends.
    @Test func changesAreRestoredUpToAnyRevision() throws {
        let diskMember = try diskMember(checkpointBytes: 1_000, trailingLogBytes: 0)
        try work(diskMember, 1)
        try diskMember.send(
            .quotaSet, QuotaSetRequest(quota: Quota(prefix: Array("k1".utf8), keys: 1000)))
        let first = try diskMember.backup(scratch.path("0"))
        try work(diskMember, 2)
        try diskMember.send(.leaseGrant, LeaseGrantRequest(ttl: 500, id: 77))
        try diskMember.put("short", "lived", lease: 77)
        let hung = try diskMember.put("shorter", "lived", lease: 77)
        // One revision with several writes, and one that writes a key twice.
        let both = TxnRequest(success: [
            .init(operation: .deleteRange(DeleteRangeRequest(key: [107], rangeEnd: [108]))),
            .init(operation: .put(PutRequest(key: Array("k1".utf8), value: [1]))),
        ])
        try diskMember.send(.txn, both)
        try diskMember.send(.leaseRevoke, LeaseRevokeRequest(id: 77))
        try work(diskMember, 3, count: 20)
        let last = try diskMember.backup(scratch.path("1"), since: scratch.path("0"))
        #expect(last.kind == .changes)
        let files = [scratch.path("0"), scratch.path("1")]
        for revision in first.revision...last.revision {
            let name = "r\(revision)"
            let outcome = try restore(files, to: name, limit: .revision(revision))
            #expect(outcome.revision == revision)
            try compare(name, with: diskMember, at: revision)
            let audit = Audit(of: try Engine(reading: scratch.path(name)).tables(), limit: 3)
            #expect(audit.faults == [])
        }
        let again = try DiskMember(scratch.path("r\(hung)"))
        try again.lead()
        #expect(try again.put("after", "1") == hung + 1)
        // Its end is in the backup, and what it was given is not.
        let life = try again.send(.leaseTimeToLive, LeaseTimeToLiveRequest(id: 77, keys: true))
        let frame = try #require(again.responses(life).last)
        let answer = try LeaseTimeToLiveResponse(decoding: frame.body.span)
        #expect(answer.grantedTtl == 60 && answer.keys.count == 2)
        let list = try #require(
            again.responses(try again.send(.quotaList, QuotaListRequest())).last)
        let quota = try #require(try QuotaListResponse(decoding: list.body.span).quotas.first)
        let range = RangeRequest(key: Array("k1".utf8), rangeEnd: Array("k2".utf8))
        let keys = try #require(again.responses(try again.send(.range, range)).last)
        #expect(quota.usedKeys == (try RangeResponse(decoding: keys.body.span).count))
    }

    /// A command that is repeated after it was restored in part must not pass for a new one.
    @Test func sessionsEndWhereChangesAreCut() throws {
        let labels = try beyondTheLog()
        let files = (0...3).map { scratch.path("\($0)") }
        _ = try restore(files, to: "whole", limit: .revision(labels[1].revision))
        _ = try restore(files, to: "part", limit: .revision(labels[1].revision + 1))
        for (name, count) in [("whole", 2), ("part", 0)] {
            let state = try DiskMember.state(of: scratch.path(name))
            var sessions = 0
            state.scanRecords(.sessions, from: [0].span, to: nil) { key, _ in
                sessions += key.count == 9 && key[0] == 1 ? 1 : 0
                return true
            }
            #expect(sessions == count)
        }
    }

    @Test func changesDoNotTellTheTime() throws {
        let labels = try beyondTheLog()
        let files = (0...3).map { scratch.path("\($0)") }
        let seconds = labels[3].wallTime / 1_000_000_000
        #expect(
            try restore(files, to: "t", limit: .time(seconds)).revision == labels[3].revision)
        let late = #expect(throws: Salvage.Failure.self) {
            _ = try restore(files, to: "new", limit: .time(seconds - 1))
        }
        let words = "\(try #require(late))"
        #expect(words.contains("--to-revision \(labels[2].revision) to \(labels[3].revision)"))
    }

    /// After changes, an increment that the log still holds is restored up to any revision.
    @Test func aLogGoesOnFromChanges() throws {
        let diskMember = try diskMember(checkpointBytes: 1_000_000, trailingLogBytes: 0)
        try work(diskMember, 1)
        try diskMember.backup(scratch.path("0"))
        try work(diskMember, 2)
        try diskMember.checkpoint()
        try work(diskMember, 3, count: 5)
        let changes = try diskMember.backup(scratch.path("1"), since: scratch.path("0"))
        try work(diskMember, 4, count: 9)
        let log = try diskMember.backup(scratch.path("2"), since: scratch.path("1"))
        #expect(changes.kind == .changes && log.kind == .increment)
        for revision in changes.revision...log.revision {
            let outcome = try restore(
                (0...2).map { scratch.path("\($0)") }, to: "r\(revision)",
                limit: .revision(revision))
            #expect(outcome.revision == revision)
        }
    }

    @Test func whatIsCompactedNeedsAFullBackup() throws {
        let diskMember = try diskMember(checkpointBytes: 1_000, trailingLogBytes: 0)
        try work(diskMember, 1)
        let base = try diskMember.backup(scratch.path("0"))
        try work(diskMember, 2)
        // Compaction keeps what the revision itself shows: the first one that it takes is one after.
        try diskMember.send(.compact, CompactRequest(revision: base.revision + 1))
        try diskMember.backup(scratch.path("1"), since: scratch.path("0"))
        try work(diskMember, 3)
        try diskMember.send(.compact, CompactRequest(revision: base.revision + 2))
        let error = #expect(throws: DiskMember.Failure.self) {
            try diskMember.backup(scratch.path("2"), since: scratch.path("0"))
        }
        let words = try #require(error).message
        #expect(words.contains("compacted to revision \(base.revision + 2)"))
        #expect(words.contains("Take a full backup"))
        try diskMember.backup(scratch.path("2"), since: scratch.path("1"))
        let all = try diskMember.backup(scratch.path("all"))
        #expect(
            try restore((0...2).map { scratch.path("\($0)") }, to: "new").revision == all.revision)
    }

    @Test func changesThatWereAlteredAreRefused() throws {
        let labels = try beyondTheLog()
        let reader = try ArchiveReader(scratch.path("1"))
        var label = labels[1]
        label.digest ^= 1
        let writer = try ArchiveWriter(scratch.path("bad"), overwrites: true)
        try writer.begin(label)
        while let box = try reader.next() { try writer.add(box.span) }
        try writer.finish()
        let error = #expect(throws: Salvage.Failure.self) {
            _ = try restore([scratch.path("0"), scratch.path("bad")], to: "new")
        }
        #expect("\(try #require(error))".contains("restored state does not match"))
    }

    /// The model: what was there at each revision, as the store itself says it.
    @Test func everyRevisionCanBeRestored() throws {
        let diskMember = try diskMember()
        try work(diskMember, 1, count: 10)
        let first = try diskMember.backup(scratch.path("0"))
        // A batch of many commands of one turn is restored in part, too.
        for number in 0..<20 {
            diskMember.store.put("batch\(number % 3)", "\(number)", stream: UInt32(9_000 + number))
        }
        try diskMember.runUntilIdle()
        try work(diskMember, 2, count: 15)
        let last = try diskMember.backup(scratch.path("1"), since: scratch.path("0"))
        for revision in stride(from: first.revision, through: last.revision, by: 4) {
            let outcome = try restore(
                [scratch.path("0"), scratch.path("1")], to: "r\(revision)",
                limit: .revision(revision))
            #expect(outcome.revision == revision)
            let found = try DiskMember.state(of: scratch.path("r\(revision)"))
            let all = try KeyRange(key: [0], rangeEnd: [0])
            var restored: [Record] = []
            _ = try found.range(RangeQuery(all)) { key, value, facts in
                restored.append(Record(key: key.array, value: value.array, facts: facts))
                return true
            }
            let request = RangeRequest(key: [0], rangeEnd: [0], revision: revision)
            let stream = try diskMember.send(.range, request)
            let frame = try #require(diskMember.responses(stream).last)
            let expected = try RangeResponse(decoding: frame.body.span).kvs
            #expect(restored.map(\.key) == expected.map(\.key))
            #expect(restored.map(\.value) == expected.map(\.value))
            #expect(restored.map(\.facts.mod.rawValue) == expected.map(\.modRevision))
            #expect(restored.map(\.facts.lease.rawValue) == expected.map(\.lease))
        }
        #expect(throws: Salvage.Failure.self) {
            try Restoration(
                [scratch.path("0")], to: scratch.path("no"), limit: .revision(last.revision + 1))
        }
        #expect(throws: Salvage.Failure.self) {
            try Restoration(
                [scratch.path("0")], to: scratch.path("no"), limit: .revision(first.revision - 1))
        }
    }

    @Test func aTimeCanBeRestored() throws {
        let diskMember = try diskMember()
        try diskMember.put("a", "early")
        let first = try diskMember.backup(scratch.path("0"))
        try diskMember.pass(10_000)
        try diskMember.put("a", "later")
        let later = diskMember.store.process.wallClock / 1_000_000_000
        try diskMember.pass(10_000)
        try diskMember.put("a", "too late")
        let last = try diskMember.backup(scratch.path("1"), since: scratch.path("0"))
        let both = [scratch.path("0"), scratch.path("1")]
        for (number, (seconds, value)) in [
            (first.wallTime / 1_000_000_000, "early"), (later - 1, "early"), (later, "later"),
            (later + 9, "later"), (last.wallTime / 1_000_000_000, "too late"),
        ].enumerated() {
            _ = try restore(both, to: "t\(number)", limit: .time(seconds))
            let state = try DiskMember.state(of: scratch.path("t\(number)"))
            var found: [String] = []
            _ = try state.range(RangeQuery(try KeyRange(key: [97], rangeEnd: []))) { _, value, _ in
                found.append(String(decoding: value.array, as: UTF8.self))
                return true
            }
            #expect(found == [value])
        }
        #expect(throws: Salvage.Failure.self) {
            try Restoration(both, to: scratch.path("no"), limit: .time(later + 100_000))
        }
        #expect(throws: Salvage.Failure.self) {
            try Restoration(both, to: scratch.path("no"), limit: .time(1_000))
        }
    }

    @Test func increasesThatDoNotFollowAreRefused() throws {
        let diskMember = try diskMember()
        try diskMember.put("a", "1")
        let names = ["0", "1", "2"].map(scratch.path)
        try diskMember.backup(names[0])
        try diskMember.put("a", "2")
        try diskMember.backup(names[1], since: names[0])
        try diskMember.put("a", "3")
        try diskMember.backup(names[2], since: names[1])
        for (order, words) in [
            ([0, 2], "an incremental backup is missing"), ([1], "must be a full backup"),
            ([0, 2, 1], "an incremental backup is missing"),
            ([0, 0], "all after the first must be incremental"),
        ] {
            let failure = #expect(throws: Salvage.Failure.self) {
                try Restoration(order.map { names[$0] }, to: scratch.path("no"))
            }
            #expect(failure?.description.contains(words) == true)
        }
        // Twice the same does no harm: what is there is passed over.
        #expect(try restore([names[0], names[1], names[1], names[2]], to: "twice").revision == 4)
    }

    @Test func membersThatAreRestoredAlikeAgreeAndOthersNeverMeet() throws {
        let diskMember = try diskMember()
        try diskMember.put("a", "1")
        try diskMember.backup(scratch.path("0"))
        try diskMember.put("a", "2")
        try diskMember.backup(scratch.path("1"), since: scratch.path("0"))
        let list = "m1=h:1,m2=h:2"
        let names = [scratch.path("0"), scratch.path("1")]
        let one = try restore(names, to: "one", list: list)
        let two = try Restoration(names, to: scratch.path("two")).run(
            name: "m2", peerAddress: "h:2", initialCluster: list, token: "")
        #expect(one.cluster == two.cluster && one.member != two.member && two.members == 2)
        let (first, second) = try (
            DiskMember.state(of: scratch.path("one")), DiskMember.state(of: scratch.path("two"))
        )
        #expect(first.digest == second.digest && first.mark == second.mark)
        #expect(first.membership == second.membership)
        let others = try [
            restore([names[0]], to: "other", list: list).cluster,
            restore(names, to: "token", token: "t", list: list).cluster,
            restore(names, to: "skip", list: list, skipping: 5).cluster, DiskMember.cluster,
        ]
        #expect(Set(others + [one.cluster]).count == 5)
        // The flags with which the member will be started are still good.
        let founding = try ClusterBootstrap(
            name: "m1", peerAddress: "x:1", clientAddresses: [], initialCluster: list, token: "")
        let directory = try DataDirectory(scratch.path("one"), reserve: 0)
        #expect(directory.foundedAs == founding.cluster)
    }

    @Test func aRestoredMemberLivesOn() throws {
        let diskMember = try diskMember()
        try diskMember.send(.leaseGrant, LeaseGrantRequest(ttl: 100, id: 5))
        try diskMember.put("a", "1", lease: 5)
        for _ in 0..<30 { try diskMember.pass(1000) }
        let label = try diskMember.backup(scratch.path("0"))
        _ = try restore([scratch.path("0")], to: "new", skipping: 1000)
        let again = try DiskMember(scratch.path("new"))
        #expect(again.identity.cluster != DiskMember.cluster)
        try again.lead()
        #expect(try again.put("b", "2") == label.revision + 1001)
        let stream = try again.send(.leaseTimeToLive, LeaseTimeToLiveRequest(id: 5))
        let frame = try #require(again.responses(stream).last)
        #expect(try LeaseTimeToLiveResponse(decoding: frame.body.span).ttl >= 95)
        // Whoever watched the old cluster further than the backup is told so.
        let watch = try again.send(
            .watch, WatchRequest(key: [97], startRevision: label.revision + 500))
        let answer = try #require(again.responses(watch).last)
        #expect(answer.type == .error)
        #expect(try WireError(decoding: answer.body.span).code == .compacted)
    }

    @Test func nothingIsRestoredOverALivingOrUsedDirectory() throws {
        let diskMember = try diskMember()
        try diskMember.put("a", "1")
        try diskMember.backup(scratch.path("0"))
        let living = #expect(throws: Salvage.Failure.self) {
            try restore([scratch.path("0")], to: "data")
        }
        #expect(living?.description.contains("running member") == true)
        #expect(living?.description.contains("Stop that process first") == true)
        _ = try restore([scratch.path("0")], to: "new")
        let used = #expect(throws: Salvage.Failure.self) {
            try restore([scratch.path("0")], to: "new")
        }
        #expect(used?.description.contains("contains member data") == true)
        Scratch.write(scratch.make("full") + "/file", [1])
        let full = #expect(throws: Salvage.Failure.self) {
            try restore([scratch.path("0")], to: "full")
        }
        #expect(full?.description.contains("not empty") == true)
        _ = scratch.make("empty")
        _ = try restore([scratch.path("0")], to: "empty")
        #expect(Scratch.names(scratch.path("full")) == ["file"])
    }

    /// Cut at every border of its parts, and altered at random: it is refused, and nothing is left.
    @Test func aDamagedBackupIsNotRestored() throws {
        let diskMember = try diskMember()
        for number in 0..<40 { try diskMember.put("k\(number)", String(repeating: "v", count: 99)) }
        try diskMember.backup(scratch.path("0"))
        try diskMember.put("k", "v")
        try diskMember.backup(scratch.path("1"), since: scratch.path("0"))
        var generator = SeededGenerator(seed: 5, name: "damage")
        for name in ["0", "1"] {
            let file = Scratch.read(scratch.path(name))
            var borders = [0, 1, 99, 100, 116, file.count - 36, file.count - 20, file.count - 1]
            borders += (0..<4).map { _ in Int(generator.below(UInt64(file.count))) }
            var damaged = borders.map { Array(file[..<$0]) }
            for _ in 0..<6 {
                var changed = file
                changed[Int(generator.below(UInt64(file.count)))] ^= UInt8(1 + generator.below(255))
                damaged.append(changed)
            }
            damaged.append(file + [0])
            for bytes in damaged {
                Scratch.write(scratch.path("bad"), bytes)
                let backups =
                    name == "0" ? [scratch.path("bad")] : [scratch.path("0"), scratch.path("bad")]
                let failure = #expect(throws: Salvage.Failure.self) {
                    try restore(backups, to: "new")
                }
                #expect(failure?.description.contains("(byte ") == true)
                #expect(throws: Salvage.Failure.self) { try BackupCheck(scratch.path("bad")) }
            }
        }
        #expect(!scratch.names.contains { $0.hasPrefix("new") })
    }

    @Test func aBackupIsNotOverwrittenUnasked() throws {
        Scratch.write(scratch.path("0"), [1, 2])
        #expect(throws: ArchiveWriter.Refusal.exists(scratch.path("0"))) {
            try ArchiveWriter(scratch.path("0"), overwrites: false)
        }
        do {
            let writer = try ArchiveWriter(scratch.path("0"), overwrites: true)
            try writer.add([1].span)
        }
        #expect(Scratch.read(scratch.path("0")) == [1, 2])
        #expect(scratch.names == ["0"])
    }
}

extension Store {
    /// Asks without ending the turn.
    fileprivate mutating func put(_ key: String, _ value: String, stream: UInt32) {
        request(
            connection: ClientConnectionID(rawValue: 1), stream: stream,
            method: UInt32(bitPattern: Wire::Method.put.rawValue), deadline: nil,
            body: PutRequest(key: Array(key.utf8), value: Array(value.utf8)).encoded.span,
            at: .zero)
    }
}
