import Foundation
import ImageBuilds
import Testing

@Suite final class ContextTests {
    private let files = FileManager.default
    private let top = FileManager.default.temporaryDirectory.appending(path: UUID().uuidString)

    deinit { try? FileManager.default.removeItem(at: top) }

    private func write(_ path: String, _ text: String = "old") throws {
        let file = top.appending(path: path)
        try files.createDirectory(
            at: file.deletingLastPathComponent(), withIntermediateDirectories: true)
        try Data(text.utf8).write(to: file)
    }

    private func notices(_ sources: String, ignoring: [String] = [], _ change: () throws -> Void)
        throws -> Bool
    {
        let context = BuildContext(top.path, ignoreFiles: ignoring.map { Array($0.utf8) })
        let before = try #require(context.fingerprint(of: [sources]))
        try change()
        return try #require(context.fingerprint(of: [sources])) != before
    }

    @Test(arguments: [
        (".", "a/b", true), ("a", "a/b/c", true), ("./a/", "a/b", true), ("/a/b", "a/b", true),
        ("a", "ab", false), ("a/b", "a/c", false), ("p*.json", "package.json", true),
        ("p*.json", "a/package.json", false), ("**/x", "a/b/x", true), ("a/../b", "b", true),
        ("?", "é", true),
    ])
    func onlyTheSourcesCount(source: String, path: String, counts: Bool) throws {
        try write(path)
        #expect(try notices(source) { try write(path, "new") } == counts)
    }

    @Test(arguments: [
        ("a", "a/b", false), ("/a/ \r\n", "a/b", false), ("b", "a/b", true), ("#a", "#a", true),
        ("*.log", "x.log", false), ("*.log", "a/x.log", true), ("**/*.py[cod]", "a/b/x.pyc", false),
        ("a/**", "a/b/c", false), ("a/**", "a", true), ("*\n!a/b", "a/b/c", true),
        ("*\n!a/b", "a/c", false), ("!a/b\na", "a/b", false), ("a\n!**/keep", "a/b/keep", true),
        (".", "a", true), ("[!a]", "b", true), ("*\n!**.go", "a/b.go", true),
    ])
    func ignoredFilesDoNotCount(rules: String, path: String, counts: Bool) throws {
        try write(path)
        #expect(try notices(".", ignoring: [rules]) { try write(path, "new") } == counts)
    }

    @Test func aFileCountsUnlessEveryIgnoreFileLeavesItOut() throws {
        try write("a")
        #expect(try notices(".", ignoring: ["a", ""]) { try write("a", "new") })
    }

    @Test func namesAndModesCountButTimesDoNot() throws {
        try write("a/x")
        let (old, new) = (top.path + "/a/x", top.path + "/a/y")
        #expect(try notices("a") { try files.moveItem(atPath: old, toPath: new) })
        let set = { try self.files.setAttributes($0, ofItemAtPath: new) }
        #expect(try notices("a") { try set([.posixPermissions: 0o755]) })
        #expect(try !notices("a") { try set([.modificationDate: Date(timeIntervalSince1970: 1)]) })
        #expect(try notices("a") { try files.removeItem(atPath: new) })
    }

    @Test(arguments: ["link", "link/x", "l*"])
    func aSourceBehindALinkCounts(source: String) throws {
        try write("real/x")
        try files.createSymbolicLink(atPath: top.path + "/link", withDestinationPath: "real")
        #expect(try notices(source) { try write("real/x", "new") })
    }

    @Test func theCacheKeyOfARunFollowsTheFilesThatItMounts() throws {
        let file = Dockerfile(Array("FROM a\nRUN --mount=source=lock,target=/lock make".utf8))
        let context = BuildContext(top.path, ignoreFiles: [])
        let keys = CacheKeys(file, in: context, arguments: [], foreignPlatform: nil)
        try write("lock")
        let before = try #require(keys.keyedFile)
        try write("other")
        #expect(keys.keyedFile == before)
        try write("lock", "new")
        #expect(keys.keyedFile != before)
    }

    @Test func aContextThatCannotBeReadHasNoFingerprint() {
        #expect(BuildContext(top.path, ignoreFiles: []).fingerprint(of: []) == nil)
    }
}
