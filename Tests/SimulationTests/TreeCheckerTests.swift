import Base
import Testing
import Wire

@testable import Simulation

private func bytes(_ text: String) -> [UInt8] { Array(text.utf8) }

@Suite struct TreeModelTests {
    private var tree = TreeModel()

    private mutating func change(
        _ action: TreeAction, _ path: String, _ value: String = "", ttl: UInt64? = nil,
        directory: Bool = false, at time: UInt64 = 0
    ) -> TreeResponse {
        tree.carryOut(
            TreeRequest(
                action: action, path: bytes(path), value: bytes(value), directory: directory,
                expires: ttl != nil, ttl: ttl ?? 0), at: time)
    }

    @Test mutating func countsAsDirectoriesDo() {
        #expect(change(.set, "/a/b", "x").index == 4)
        #expect(change(.create, "/a/b").failure?.code == 105)
        #expect(change(.set, "/a").failure?.code == 102)
        #expect(change(.set, "/a/b/c").failure?.code == 104)
        #expect(change(.delete, "/a").failure?.code == 102)
        #expect(change(.delete, "/a", directory: true).failure?.code == 108)
        #expect(change(.delete, "/").failure?.code == 107)
        #expect(change(.update, "/x/y").failure?.cause == bytes("/x"))
        let ordered = change(.createInOrder, "/q", "1")
        #expect(ordered.node?.key == bytes("/q/00000000000000000005"))
        #expect(ordered.action == .create)
        #expect(tree.index == 5)
    }

    @Test mutating func listsByNames() throws {
        for path in ["/a-", "/a/b", "/a/_h", "/_x/y", "/b"] { _ = change(.set, path) }
        let look = tree.look(TreeRequest(path: bytes("/"), recursive: true), at: tree.index)
        #expect(look?.nodes.map(\.key) == ["/a", "/a/b", "/a-", "/b"].map(bytes))
        let early = tree.look(TreeRequest(path: bytes("/")), at: 4)
        #expect(early?.nodes.map(\.key) == [bytes("/a-")])
    }

    @Test mutating func whatEndsTogetherIsToldOfOnce() {
        _ = change(.create, "/d", ttl: 1, directory: true)
        _ = change(.set, "/d/f", ttl: 1)
        _ = change(.set, "/e", ttl: 2)
        tree.expire(at: 999_999_999)
        #expect(tree.index == 6)
        tree.expire(at: 1_000_000_000)
        #expect(tree.index == 7)
        #expect(tree.event(at: 7)?.node.key == bytes("/d"))
    }

    @Test mutating func timesToLiveOnlyFall() {
        _ = change(.set, "/a", ttl: 5)
        let due = tree.look(TreeRequest(path: bytes("/a")), at: 4)!
        var seen = due
        seen.node?.ttl = 3
        #expect(seen.isSame(as: due, after: 2))
        #expect(!seen.isSame(as: due, after: 1))
        seen.node?.ttl = 6
        #expect(!seen.isSame(as: due, after: 9))
        seen = due
        seen.node?.value = [1]
        #expect(!seen.isSame(as: due, after: 9))
    }
}

@Suite struct TreeRecordTests {
    private var tree = TreeModel()
    private var record = TreeRecord(
        TreeWatchRequest(path: bytes("/a"), recursive: true, waitIndex: 4))

    init() throws {
        for path in ["/a/b", "/c", "/a/_h", "/a/d"] {
            _ = tree.carryOut(TreeRequest(action: .set, path: bytes(path)), at: 0)
        }
        _ = tree.carryOut(TreeRequest(action: .delete, path: bytes("/a"), recursive: true), at: 0)
        try record.receive(TreeResponse(index: 8, created: true), isLast: false, tree)
    }

    private func event(_ index: UInt64) -> TreeResponse {
        let event = tree.event(at: index)!
        return TreeResponse(
            index: 8, action: event.action, node: event.node, previous: event.previous)
    }

    @Test mutating func allInOrderIsRight() throws {
        for index: UInt64 in [4, 7, 8] {
            #expect(throws: Violation.self) { try record.checkComplete(tree) }
            try record.receive(event(index), isLast: false, tree)
        }
        try record.checkComplete(tree)
    }

    @Test mutating func gapsRepetitionsAndHiddenNodesAreFound() throws {
        for wrong: UInt64 in [5, 6, 7, 8] {
            #expect(throws: Violation.self) {
                try record.receive(event(wrong), isLast: false, tree)
            }
        }
        try record.receive(event(4), isLast: false, tree)
        #expect(throws: Violation.self) { try record.receive(event(4), isLast: false, tree) }
    }

    @Test mutating func anAlteredEventIsFound() {
        var altered = event(4)
        altered.node?.value = [9]
        #expect(throws: Violation.self) { try record.receive(altered, isLast: false, tree) }
        #expect(throws: Violation.self) { try record.receive(event(4), isLast: true, tree) }
    }

    @Test mutating func historyIsNotForgottenSoSoon() {
        let failure = TreeResponse(index: 8, failure: TreeFailure(code: 401))
        #expect(throws: Violation.self) { try record.receive(failure, isLast: true, tree) }
    }
}

@Suite struct TreeHistoryTests {
    @Test func aLookAtThePastIsFound() throws {
        var scriptedLog = ScriptedLog()
        func moment(_ milliseconds: UInt64) -> Moment {
            Moment(nanoseconds: milliseconds * 1_000_000)
        }
        let set = Request.tree(TreeRequest(action: .set, path: bytes("/a")))
        let first = try scriptedLog.execute(set)
        guard case .success(let reply)? = scriptedLog.history[first].expected else { return }
        try scriptedLog.answer(first, reply, at: moment(5))
        let look = scriptedLog.begin(.tree(TreeRequest(path: bytes("/"))), at: moment(6))
        let root = TreeNode(directory: true)
        try scriptedLog.answer(look, .tree(TreeResponse(index: 3, node: root)), at: moment(7))
        #expect(throws: Violation.self) { try scriptedLog.history.checkOrder() }
        #expect(throws: Violation.self) {
            try scriptedLog.answer(look, .tree(TreeResponse(index: 4, node: root)), at: moment(7))
        }
    }
}
