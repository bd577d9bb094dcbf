import Logs
import Testing
import UnitFiles

@Suite struct LogRetentionTests {
    private let mebibyte = 1 << 20

    /// The files of an owner, the newest last.
    private func files(of owner: LogOwner, _ count: Int, mebibytes: Int = 1, from time: Int = 0)
        -> [LogFile]
    {
        (1...count).map {
            let name = owner.stem + ($0 == count ? "" : "@\($0)") + ".journal"
            return LogFile(name, bytes: mebibytes * mebibyte, time: time + $0)
        }
    }

    @Test(arguments: [
        ("shop:web@1.service", false, "audit: x", LogOwner.unit("shop:web@1.service")),
        ("web.service", true, "", .unit("web.service")),
        ("martlet-x:web.service", false, "audit: x", .unit("martlet-x:web.service")),
        ("martlet-store@n1.service", false, "audit: x", .audit),
        ("martlet-store@n1.service", false, "elected", .daemons),
        ("martlet-haproxy.service", false, "", .unit("martlet-haproxy.service")),
        ("sshd@0-10.0.0.1:22.service", false, "audit: x", .system),
        ("", false, "", .system),
    ])
    func anEntryHasOneOwner(unit: String, isAssigned: Bool, line: String, owner: LogOwner) {
        #expect(LogOwner(unit: unit, isAssigned: isAssigned).owner { Array(line.utf8) } == owner)
    }

    private static let budgets: [(String, Int, Int)] = [
        ("", 16_384, 65_536), ("MaxSize=1048576", 1_024, 1_024),
        ("MaxSize=1048576\nMaxFiles=3", 1_024, 3_072), ("MaxFiles=2", 16_384, 32_768),
        ("MaxSize=10", 512, 512), ("MaxSize=-1\nMaxFiles=x", 16_384, 65_536),
        ("MaxSize=9223372036854775807\nMaxFiles=9", 131_072, 1_099_511_627_776),
    ]

    @Test(arguments: budgets) func aUnitSetsItsBudget(lines: String, fileKiB: Int, allKiB: Int) {
        let budget = LogBudget(UnitFile("[X-Log]\n" + lines))
        #expect(budget.fileSize >> 10 == fileKiB)
        #expect(budget.bytes >> 10 == allKiB)
    }

    @Test func anOwnerLosesOnlyItsOwnOldestFiles() {
        let (first, tenth) = (LogOwner.unit("a:web@1.service"), LogOwner.unit("a:web@10.service"))
        let own = files(of: first, 4, from: 10)
        let all = own + files(of: tenth, 4) + files(of: .audit, 4)
        #expect(
            LogRetention.excess(all, of: first, LogBudget(fileSize: mebibyte, files: 2)) == [
                own[1], own[0],
            ])
        #expect(LogRetention.excess(all, of: first, LogBudget(fileSize: 1, files: 1)).count == 3)
    }

    @Test func theLargestNamespaceMakesRoom() {
        let greedy = (1...4).flatMap {
            files(of: .unit("a:s\($0).service"), 3, mebibytes: 10, from: 10 * $0)
        }
        let all =
            greedy + files(of: .unit("b:web.service"), 4, mebibytes: 10) + files(of: .audit, 99)
        let doomed = LogRetention.excess(all, diskBytes: 1_000 * mebibyte, availableBytes: 1)
        #expect(doomed == Array(greedy.prefix(6)))
    }

    @Test func manySmallFilesPushOutOnlyTheirOwnNamespaces() {
        let many = (1...600).flatMap {
            files(of: .unit("a:run-\($0).service"), 1, mebibytes: 0, from: $0)
        }
        let all = many + files(of: .unit("b:web.service"), 1, mebibytes: 0, from: -5)
        #expect(
            LogRetention.excess(all, diskBytes: 1 << 40, availableBytes: 1)
                == Array(many.prefix(101)))
    }

    @Test func logsDoNotGrowOnAFullDisk() {
        let all = files(of: .unit("a:web.service"), 10, mebibytes: 16)
        #expect(LogRetention.excess(all, diskBytes: 1 << 40, availableBytes: 1).isEmpty)
        #expect(LogRetention.excess(all, diskBytes: 1 << 40, availableBytes: 0) == [all[0]])
    }

    @Test func aValueWithALineFeedIsExportedWithItsLength() {
        var bytes: [UInt8] = []
        JournalRecord.export(["A=b", "MESSAGE=c\n="].map { Array($0.utf8) }, into: &bytes)
        #expect(bytes == Array("A=b\nMESSAGE\n\u{3}\0\0\0\0\0\0\0c\n=\n\n".utf8))
    }
}
