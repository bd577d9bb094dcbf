import Base
import KeysAPI
import Testing
import Wire

/// What may be told from memory, and what may not.
@Suite struct RecollectionTests {
    typealias Key = V2ResponseCache.Key

    var memory = V2ResponseCache()

    static func look(_ path: String, recursive: Bool = false) -> Key {
        Key(TreeRequest(path: Array(path.utf8), recursive: recursive))
    }

    static func response(_ path: String, _ index: UInt64, directory: Bool = false) -> TreeResponse {
        var response = TreeResponse(index: index)
        response.node = TreeNode(key: Array(path.utf8), modifiedIndex: index, createdIndex: index)
        response.node?.directory = directory
        return response
    }

    mutating func keep(_ path: String, _ index: UInt64, expires: Bool = false) {
        var response = Self.response(path, index)
        response.node?.expires = expires
        memory.store(KeysAnswer(response), response, for: Self.look(path), at: .zero)
    }

    func index(_ path: String, at now: Instant = .zero) -> String? {
        memory.answer(to: Self.look(path), at: now)?.headers
            .first { $0.name == "X-Etcd-Index" }?.value
    }

    @Test mutating func whatDidNotChangeIsToldAtTheNewestIndex() {
        keep("/a", 5)
        memory.apply(Self.response("/b", 9))
        #expect(index("/a") == "9")
    }

    @Test(arguments: [("/a/b/c", false), ("/a", true), ("/a/b", false)])
    mutating func changesAboveAndBelowAreForgotten(_ path: String, _ directory: Bool) {
        keep("/a/b", 5)
        memory.apply(Self.response(path, 6, directory: directory))
        #expect(index("/a/b") == nil)
    }

    @Test mutating func entriesOlderThanTheWatchAreRemoved() {
        keep("/a", 5)
        keep("/b", 6)
        memory.removeAll(before: 6)
        #expect(index("/a") == nil)
        #expect(index("/b") == "6")
    }

    @Test mutating func neverBehindWhatWasAcknowledged() {
        keep("/a", 5)
        memory.acknowledge(Self.response("/b", 8))
        #expect(index("/a") == nil)
        #expect(memory.isBehind(Self.response("/a", 7)))
        memory.apply(Self.response("/b", 8))
        #expect(index("/a") == "8")
    }

    @Test mutating func anAnswerThatWasOvertakenIsNotKept() {
        memory.apply(Self.response("/a", 6))
        keep("/a", 5)
        #expect(index("/a") == nil)
    }

    @Test mutating func whatNobodyHearsOfIsNotKept() {
        keep("/_hidden/a", 5)
        keep("/short", 5, expires: true)
        #expect(index("/_hidden/a") == nil && index("/short") == nil)
    }

    @Test mutating func itIsAskedAnewAfterAWhileButStillKnown() {
        keep("/a", 5)
        #expect(index("/a", at: .zero + V2ResponseCache.freshness) == nil)
        let stale = memory.staleAnswer(to: Self.look("/a"))
        #expect(stale?.headers.last?.name == KeysAnswer.staleHeader)
    }
}
