import Base
import CloudConfig
import Testing

@Suite struct HistoryTests {
    private func history(of count: Int) -> History {
        var history = History()
        for _ in 0..<count { _ = history.add(source: "", time: "") }
        return history
    }

    /// The generations that one rollback after another reaches, with the file reloaded each time.
    private func rollbacks(_ start: History) throws -> [Int] {
        var (history, reached) = (start, [Int]())
        while true {
            history = try History(parsing: Array(history.json.line.utf8))
            guard let previous = history.previous else { return reached }
            history.restore(previous)
            reached.append(previous)
        }
    }

    @Test func whatWasRolledBackIsNoTarget() throws {
        var history = history(of: 3)
        history.restore(2)
        _ = history.add(source: "", time: "")
        #expect(try rollbacks(history) == [2, 1])
    }

    @Test func whatHasFailedIsNoTarget() throws {
        var history = history(of: 2)
        history.markCurrent(hasFailed: true)
        _ = history.add(source: "", time: "")
        #expect(try rollbacks(history) == [1])
    }

    @Test func aJumpIsUndoneLikeAnApply() throws {
        var history = history(of: 3)
        history.restore(1)
        #expect(try rollbacks(history) == [3, 2, 1])
    }

    @Test func theFirstGenerationIsUndoneOnlyByNumber() {
        var history = history(of: 1)
        #expect(history.previous == nil)
        history.restore(0)
        #expect(history.current == 0 && history.previous == nil)
    }

    @Test(arguments: [nil, 0, 1, 2] as [Int?])
    func revertedTrialsLeaveTheChain(target: Int?) throws {
        var history = history(of: 3)
        for _ in 0..<20 {
            history.beginTrial()
            if let target { history.restore(target) } else { _ = history.add(source: "", time: "") }
            history = try History(parsing: Array(history.json.line.utf8))
            history.rejectTrial(because: "it failed")
            history.restore(3)
            history.undoTrial()
        }
        #expect(history.current == 3 && history.fallback == nil)
        #expect(try rollbacks(history) == [2, 1])
    }
}

@Suite struct GrantsTests {
    private func users(_ list: String) throws -> [CloudConfig.User] {
        try #require(read("users: [\(list)]").config?.users)
    }

    private func accounts(sudo: String = "", ops: String = "", hash: String = "*") -> Accounts {
        Accounts(
            passwd: "core:x:500:500::/home/core:/bin/sh\nsam:x:1000:1000::/home/sam:/bin/sh\n",
            group: "sudo:x:27:\(sudo)\nops:x:28:\(ops)\n", shadow: "core:*:\nsam:\(hash):\n")
    }

    @Test func onlyWhatWasGivenIsTakenBack() throws {
        let given = try users("{name: sam, groups: [sudo, ops], passwd: $6$ours}")
        var inventory = Inventory()
        inventory.grants = Grants()
        inventory.grants?.willGive(to: given, accounts(ops: "sam", hash: "$6$theirs"))
        inventory.grants?.didApply(given)
        let grants = try #require(try Inventory(parsing: Array(inventory.json.line.utf8)).grants)
        let after = accounts(sudo: "sam", ops: "sam", hash: "$6$ours")
        #expect(grants.withdrawals(keeping: given, after) == [])
        let changes = grants.withdrawals(keeping: [], after)
        #expect(
            changes.map(\.summary) == ["remove sam from sudo", "take back the password of sam"])
        #expect(changes.last?.input == "sam:$6$theirs\n")
        #expect(grants.withdrawals(keeping: [], accounts(hash: "$6$changed")) == [])
    }

    @Test func withoutARecordOnlyAccountsLikeOursLoseGroups() throws {
        let given = try users("{name: core, groups: [sudo]}, {name: sam, groups: [sudo]}")
        for (hash, expected) in [("*", ["remove sam from sudo"]), ("$6$theirs", [])] {
            let present = accounts(sudo: "core,sam", hash: hash)
            let changes = Grants(presumedFrom: given, present).withdrawals(keeping: [], present)
            #expect(changes.map(\.summary) == expected)
        }
    }
}
