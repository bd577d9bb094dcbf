import Base
import MVCC
import Testing
import Wire

@testable import Store

private func request(
    _ action: TreeAction, _ path: String, _ value: String = "", ttl: UInt64? = nil,
    recursive: Bool = false, serializable: Bool = true, chunked: Bool = false
) -> TreeRequest {
    TreeRequest(
        action: action, path: Array(path.utf8), value: Array(value.utf8), recursive: recursive,
        expires: ttl != nil, ttl: ttl ?? 0, serializable: serializable, chunked: chunked)
}

extension TestMember {
    @discardableResult
    fileprivate func tree(
        _ action: TreeAction, _ path: String, _ value: String = "", ttl: UInt64? = nil,
        recursive: Bool = false
    ) throws -> TreeResponse {
        try answer(
            .tree, request(action, path, value, ttl: ttl, recursive: recursive).encoded)
    }

    fileprivate func watch(
        _ path: String, recursive: Bool = true, from index: UInt64 = 0, once: Bool = false,
        session: UInt64 = 1
    ) -> UInt32 {
        sendRequest(
            .treeWatch,
            TreeWatchRequest(
                path: Array(path.utf8), recursive: recursive, waitIndex: index, once: once
            ).encoded, session: session)
    }

    fileprivate func treeResponses(_ stream: UInt32) throws -> [TreeResponse] {
        try frames(stream).filter { $0.type != .error }
            .map { try TreeResponse(decoding: $0.body.span) }
    }

    /// Indexes of the events that came.
    fileprivate func indexes(_ stream: UInt32) throws -> [UInt64] {
        try treeResponses(stream).compactMap(\.node?.modifiedIndex)
    }

    fileprivate func sets(_ count: Int, _ path: String = "/a") {
        for number in 0..<count {
            sendRequest(.tree, request(.set, path, "\(number)").encoded)
            if number % 400 == 0 { finishAll() }
        }
        finishAll()
    }
}

@Suite struct DirectoryTests {
    @Test func commandsAndLooks() throws {
        let node = TestMember()
        node.becomeLeader()
        let set = try node.tree(.set, "/d/a", "1")
        #expect(set.action == .set && set.index == 4 && set.clusterID == 7 && set.raftTerm > 0)
        #expect(set.raftIndex > 0)
        #expect(
            set.node
                == TreeNode(
                    key: Array("/d/a".utf8), value: [49], hasValue: true, modifiedIndex: 4,
                    createdIndex: 4))
        #expect(set.previous == nil && set.failure == nil)
        let again = try node.tree(.set, "/d/a", "2")
        #expect(again.previous == set.node)
        let get = try node.tree(.get, "/", recursive: true)
        #expect(get.node?.key == [] && get.node?.directory == true && get.index == 5)
        #expect(get.nodes.map { String(decoding: $0.key, as: UTF8.self) } == ["/d", "/d/a"])
        let file = try node.tree(.get, "/d/a")
        #expect(file.node?.value == [50] && file.nodes.isEmpty)
    }

    @Test func failuresAreAnswers() throws {
        let node = TestMember()
        node.becomeLeader()
        let missing = try node.tree(.get, "/x/y")
        #expect(
            missing.failure
                == TreeFailure(
                    code: 100, message: "Key not found", cause: Array("/x".utf8), index: 3))
        #expect(missing.node == nil)
        try node.tree(.set, "/a", "1")
        #expect(try node.tree(.create, "/a", "1").failure?.code == 105)
        #expect(try node.tree(.delete, "/", recursive: true).failure?.code == 107)
        #expect(node.store.mvcc.treeIndex == 4)
    }

    /// What is wrong in form alone costs no log entry.
    @Test func malformedCommandsAreRefusedAtTheCounter() throws {
        let node = TestMember()
        node.becomeLeader()
        let entries = node.applied.count
        let long = String(repeating: "x", count: 4_097)
        let large = String(repeating: "x", count: MVCC::Limits.treeValue + 1)
        let cases: [(TreeRequest, ErrorCode)] = [
            (request(.set, "a"), .invalidArgument), (request(.set, ""), .invalidArgument),
            (request(.get, "//"), .invalidArgument), (request(.set, "/a/../b"), .invalidArgument),
            (request(.set, "/" + long), .keyTooLong), (request(.set, "/a", large), .valueTooLarge),
            (request(.expire, "/a"), .invalidArgument),
            (request(.unrecognized(99), "/a"), .invalidArgument),
            (request(.set, String(repeating: "/a", count: 129)), .invalidArgument),
        ]
        for (request, code) in cases {
            let stream = node.sendRequest(.tree, request.encoded)
            node.finishAll()
            #expect(try node.code(stream) == code)
        }
        var refresh = request(.update, "/a")
        refresh.refresh = true
        let answer: TreeResponse = try node.answer(.tree, refresh.encoded)
        #expect(answer.failure?.code == 212 && answer.failure?.index == 0)
        #expect(try node.tree(.set, "/a", ttl: .max).failure?.code == 202)
        #expect(node.applied.count == entries)
    }

    @Test func linearizableLooksAskTheOthers() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let follower = cluster.nodes.first { $0 !== leader }!
        leader.sendRequest(.tree, request(.set, "/a", "1").encoded)
        cluster.settle()
        let stream = follower.sendRequest(.tree, request(.get, "/a", serializable: false).encoded)
        #expect(follower.frames(stream).isEmpty)
        cluster.settle()
        let answer: TreeResponse = try follower.last(stream)
        #expect(answer.node?.value == [49] && answer.memberID == follower.id)
        cluster.partitioned = [follower.id]
        let local = follower.sendRequest(.tree, request(.get, "/a").encoded)
        #expect(follower.types(local) == [.response])
    }

    /// Although nothing was written meanwhile that would tell it the time.
    @Test func aFollowerShowsHowMuchTimeIsLeft() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        leader.sendRequest(.tree, request(.set, "/a", "1", ttl: 60).encoded)
        for _ in 0..<200 { cluster.advance(50) }
        for node in cluster.nodes {
            let found = try #require(try node.tree(.get, "/a").node)
            #expect((49...51).contains(found.ttl))
        }
    }

    @Test func listingsComeInPartsAndWaitForCredit() throws {
        let node = TestMember()
        node.becomeLeader()
        let value = String(repeating: "v", count: 1_000)
        for number in 0..<1_000 {
            node.sendRequest(.tree, request(.set, "/d/\(number % 7)/\(number)", value).encoded)
        }
        node.finishAll()
        let whole = try node.tree(.get, "/", recursive: true)
        #expect(whole.nodes.count == 1_008)
        node.open(2, streamCredit: 200_000, connectionCredit: 1 << 24)
        let stream = node.sendRequest(
            .tree, request(.get, "/", recursive: true, chunked: true).encoded, session: 2)
        #expect(node.types(stream) == [.stream])
        try node.tree(.delete, "/d", recursive: true)
        for _ in 0..<20 { node.credit(stream, 100_000, session: 2) }
        let parts = try node.treeResponses(stream)
        #expect(node.types(stream).last == .response && parts.count > 7)
        #expect(parts.flatMap(\.nodes) == whole.nodes)
        #expect(parts.last?.node?.directory == true && parts.last?.index == whole.index)
        #expect(node.store.directory.listingBytes == 0)
    }

    @Test func listingsHaveAnEnd() throws {
        let node = TestMember()
        node.becomeLeader()
        let value = String(repeating: "v", count: 800_000)
        for number in 0..<3 { try node.tree(.set, "/d/\(number)", value) }
        let whole = node.sendRequest(.tree, request(.get, "/d").encoded)
        #expect(try node.code(whole) == .frameTooLarge)
        var pen = TreeListingEncoder(limit: 2_000, partSize: 1_000)
        let part = String(repeating: "v", count: 600)
        try node.tree(.set, "/e", part)
        let path = try Tree.Path(Array("/e".utf8))
        let found = try node.store.mvcc.look(at: path, recursive: false, time: .zero) { _ in true
        }
        #expect((0..<4).map { _ in pen.add(found) } == [true, true, true, false])
        #expect(pen.parts.count == 3)
    }

    @Test func listingsThatNobodyTakesHaveAnEnd() throws {
        let node = TestMember()
        node.becomeLeader()
        try node.tree(.set, "/d/a", String(repeating: "v", count: 1_000))
        // Credit that can never be enough.
        node.open(2, streamCredit: 10, connectionCredit: 10)
        let list = request(.get, "/d", chunked: true).encoded
        #expect(try node.code(node.sendRequest(.tree, list, session: 2)) == .invalidArgument)
        // Credit that may yet come, and a reader who leaves.
        node.open(3, streamCredit: 1 << 20, connectionCredit: 2_000)
        #expect(node.types(node.sendRequest(.tree, list, session: 3)) == [.stream, .response])
        let waiting = node.sendRequest(.tree, list, session: 3)
        #expect(node.types(waiting).isEmpty && node.store.directory.listingBytes > 1_000)
        node.step(.cancelled(ClientConnectionID(rawValue: 3), stream: waiting))
        #expect(try node.code(waiting) == .cancelled)
        _ = node.sendRequest(.tree, list, session: 3)
        node.step(.closed(ClientConnectionID(rawValue: 3)))
        #expect(node.store.directory.listingBytes == 0)
        // Too many bytes for too few readers.
        node.store.directory.listingBytes = Limits.treeListings
        #expect(try node.code(node.sendRequest(.tree, list)) == .overloaded)
    }

    @Test func counts() throws {
        let node = TestMember()
        node.becomeLeader()
        try node.tree(.set, "/a", "1")
        try node.tree(.get, "/a")
        try node.tree(.get, "/x")
        try node.tree(.compareAndDelete, "/x", "1")
        _ = node.watch("/")
        let counts: TreeStatisticsResponse = try node.answer(
            .treeStatistics, TreeStatisticsRequest().encoded)
        #expect(
            counts
                == TreeStatisticsResponse(
                    index: 4, getsSuccess: 1, getsFail: 1, setsSuccess: 1,
                    compareAndDeleteFail: 1, watchers: 1))
    }
}

@Suite struct DirectoryExpiryTests {
    private func keys(_ node: TestMember) throws -> [String] {
        let stream = node.sendRequest(.tree, request(.get, "/", recursive: true).encoded)
        let answer: TreeResponse = try node.last(stream)
        return answer.nodes.map { String(decoding: $0.key, as: UTF8.self) }
    }

    @Test func theLeaderWakesWhenANodeEnds() throws {
        let node = TestMember()
        node.becomeLeader()
        try node.tree(.set, "/a", ttl: 2)
        try node.tree(.set, "/b", ttl: 5)
        let due = node.store.deadline.since(node.now)
        #expect(due <= .seconds(2))
        node.advance(1_990)
        node.finishAll()
        #expect(try keys(node) == ["/a", "/b"])
        node.advance(20)
        node.finishAll()
        #expect(try keys(node) == ["/b"])
        #expect(node.store.mvcc.treeStatistics.expired == 1)
    }

    @Test func aTimeToLiveOfZeroEndsAtTheNextTick() throws {
        let node = TestMember()
        node.becomeLeader()
        #expect(try node.tree(.set, "/a", ttl: 0).node?.expires == true)
        #expect(try keys(node) == ["/a"])
        node.advance(1)
        node.finishAll()
        #expect(try keys(node).isEmpty)
    }

    @Test func allMembersDeleteAtTheSameEntryAlsoAfterAnElection() throws {
        let cluster = TestCluster(3)
        let first = cluster.elect()
        first.sendRequest(.tree, request(.set, "/short", ttl: 1).encoded)
        first.sendRequest(.tree, request(.createInOrder, "/queue", "x", ttl: 60).encoded)
        cluster.settle()
        let watches = cluster.nodes.map { ($0, $0.watch("/")) }
        cluster.advance(800)
        // Who led is gone; cluster time goes on from where it stood.
        cluster.partitioned = [first.id]
        let second = cluster.elect()
        #expect(second !== first)
        let others = cluster.nodes.filter { $0 !== first }
        #expect(try keys(second).count == 3)
        for _ in 0..<30 { cluster.advance(50) }
        for node in others { #expect(try keys(node).count == 2) }
        #expect(others[0].store.digest == others[1].store.digest)
        // The old leader has neither the time nor the majority to decide anything.
        #expect(try keys(first).count == 3)
        cluster.partitioned = []
        for _ in 0..<30 { cluster.advance(50) }
        #expect(try keys(first).count == 2)
        #expect(first.store.digest == second.store.digest)
        for (node, watch) in watches {
            let told = try node.treeResponses(watch).filter { $0.node != nil }
            #expect(told.map(\.action) == [.expire] && told[0].index == 6)
        }
    }

    @Test func thousandsEndTogether() throws {
        let node = TestMember()
        node.becomeLeader()
        for number in 0..<2_500 {
            node.sendRequest(.tree, request(.set, "/d/\(number)", ttl: 3).encoded)
        }
        node.finishAll()
        let watch = node.watch("/d")
        node.advance(3_100)
        node.finishAll()
        #expect(try keys(node) == ["/d"])
        #expect(try node.indexes(watch) == Array(2_504..<5_004))
    }

    @Test func aRefreshedNodeLivesOnAndNobodyIsTold() throws {
        let node = TestMember()
        node.becomeLeader()
        try node.tree(.set, "/a", "1", ttl: 2)
        let watch = node.watch("/a")
        for _ in 0..<5 {
            node.advance(1_500)
            node.finishAll()
            var refresh = request(.update, "/a", ttl: 2)
            refresh.refresh = true
            let answer: TreeResponse = try node.answer(.tree, refresh.encoded)
            #expect(answer.node?.value == [49] && answer.node?.ttl == 2)
        }
        #expect(try node.indexes(watch) == [])
        #expect(node.store.mvcc.treeIndex == 9)
    }
}

@Suite struct DirectoryWatchTests {
    @Test func tellsOfWhatHappens() throws {
        let node = TestMember()
        node.becomeLeader()
        try node.tree(.set, "/a", "0")
        let all = node.watch("/")
        let one = node.watch("/d/x", recursive: false)
        #expect(try node.treeResponses(all).map(\.created) == [true])
        #expect(try node.treeResponses(all)[0].index == 4)
        try node.tree(.set, "/d/x", "1")
        try node.tree(.set, "/_hidden", "1")
        try node.tree(.set, "/b", "1")
        try node.tree(.delete, "/d", recursive: true)
        #expect(try node.indexes(all) == [5, 7, 8])
        #expect(try node.indexes(one) == [5, 8])
        #expect(try node.treeResponses(one).last?.node?.key == Array("/d".utf8))
    }

    /// More happens in one turn than may be left untold: what watches hear in its midst is no part of
    /// the answers.
    @Test func answersStayWholeWhileWatchesAreTold() throws {
        let node = TestMember()
        node.becomeLeader()
        let watch = node.watch("/")
        let count = Int(Limits.treeUntold) + 100
        let streams = (0..<count).map {
            node.sendRequest(.tree, request(.set, "/a", "\($0)").encoded)
        }
        node.finishAll()
        let answers = try streams.map { try node.last($0) as TreeResponse }
        #expect(try node.indexes(watch) == answers.compactMap(\.node?.modifiedIndex))
        #expect(streams.allSatisfy { node.frames($0).map(\.body.count).max()! < 200 })
    }

    @Test func readsHistoryAndGoesOnLive() throws {
        let node = TestMember()
        node.becomeLeader()
        node.sets(20)
        let watch = node.watch("/a", from: 10)
        node.sets(5)
        #expect(try node.indexes(watch) == Array(10...28))
        #expect(
            try node.treeResponses(watch).map(\.created) == [true]
                + Array(repeating: false, count: 19))
    }

    @Test func waitsForAnIndexThatIsToCome() throws {
        let node = TestMember()
        node.becomeLeader()
        let watch = node.watch("/a", from: 8, once: true)
        node.sets(4)
        #expect(try node.indexes(watch) == [])
        node.sets(4)
        #expect(try node.indexes(watch) == [8])
        #expect(node.types(watch) == [.stream, .response])
        #expect(node.store.directory.watches.count == 0)
    }

    @Test func onceEndsWithTheFirstEventOfHistory() throws {
        let node = TestMember()
        node.becomeLeader()
        node.sets(3)
        try node.tree(.set, "/b", "1")
        let watch = node.watch("/b", from: 1, once: true)
        node.turn()
        #expect(node.types(watch) == [.stream, .response])
        #expect(try node.indexes(watch) == [7])
    }

    @Test func isToldWhenItsBeginningIsForgotten() throws {
        let node = TestMember()
        node.becomeLeader()
        node.sets(10_010)
        let watch = node.watch("/a", from: 8)
        node.turn()
        #expect(node.types(watch) == [.response])
        let last: TreeResponse = try node.last(watch)
        #expect(last.failure?.code == 401 && last.failure?.index == 10_013)
        #expect(
            last.failure?.cause
                == Array("the requested history has been cleared [14/8]".utf8))
    }

    /// Slow readers become places in the history, until it runs away from them.
    @Test func aSlowReaderLosesNothingOrIsTold() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 500, connectionCredit: 1 << 20)
        let slowWatch = node.watch("/a", session: 2)
        let lazy = node.watch("/a", session: 2)
        node.sets(3_000)
        #expect(try node.indexes(slowWatch).count < 20)
        while try node.indexes(slowWatch).count < 3_000 {
            node.credit(slowWatch, 9_000, session: 2)
        }
        #expect(try node.indexes(slowWatch) == Array(4..<3_004))
        node.sets(8_000)
        while try node.indexes(slowWatch).count < 11_000 {
            node.credit(slowWatch, 90_000, session: 2)
        }
        #expect(try node.indexes(slowWatch) == Array(4..<11_004))
        node.credit(lazy, 100_000, session: 2)
        let last: TreeResponse = try node.last(lazy)
        #expect(last.failure?.code == 401 && node.types(lazy).last == .response)
        let seen = try node.indexes(lazy)
        #expect(seen == Array(4..<(4 + UInt64(seen.count))))
    }

    /// More events in one turn than are remembered: who keeps up hears them all.
    @Test func liveReadersAreToldBeforeHistoryIsForgotten() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2, streamCredit: 1 << 28, connectionCredit: 1 << 28)
        let watch = node.watch("/a", session: 2)
        for number in 0..<12_000 {
            node.sendRequest(.tree, request(.set, "/a", "\(number)").encoded)
        }
        node.finishAll()
        #expect(try node.indexes(watch) == Array(4..<12_004))
    }

    @Test func anEventIsWrittenOnceForAll() throws {
        let node = TestMember()
        node.becomeLeader()
        let watches = (0..<50).map { _ in node.watch("/a") }
        node.sendRequest(.tree, request(.set, "/a", String(repeating: "x", count: 10_000)).encoded)
        node.store.step(.logWritten, at: node.now)
        node.store.endTurn(at: node.now)
        let bodies = node.store.effects.frames.filter { $0.type == .stream }.map(\.body)
        #expect(bodies.count == watches.count && Set(bodies.map(\.lowerBound)).count == 1)
    }

    @Test func endsWhenItIsCancelledOrTheReaderLeaves() throws {
        let node = TestMember()
        node.becomeLeader()
        node.open(2)
        let first = node.watch("/")
        _ = node.watch("/", session: 2)
        node.step(.cancelled(ClientConnectionID(rawValue: 1), stream: first))
        #expect(try node.code(first) == .cancelled)
        node.step(.closed(ClientConnectionID(rawValue: 2)))
        #expect(node.store.directory.watches.count == 0)
        try node.tree(.set, "/a", "1")
        #expect(node.types(first) == [.stream, .error])
    }

    /// A member that was cut off hears of all that it missed, from its own history.
    @Test func watchesOfAMemberThatCatchesUpMissNothing() throws {
        let cluster = TestCluster(3)
        let leader = cluster.elect()
        let follower = cluster.nodes.first { $0 !== leader }!
        let watch = follower.watch("/")
        leader.sendRequest(.tree, request(.set, "/a", "1").encoded)
        cluster.settle()
        cluster.partitioned = [follower.id]
        for number in 0..<50 { leader.sendRequest(.tree, request(.set, "/b/\(number)").encoded) }
        cluster.settle()
        #expect(try follower.indexes(watch) == [4])
        cluster.partitioned = []
        for _ in 0..<20 { cluster.advance(50) }
        #expect(try follower.indexes(watch) == Array(4...54))
    }
}
