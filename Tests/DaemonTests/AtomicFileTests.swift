import Daemon
import EventLoop
import Glibc
import Testing

final class AtomicFileTests {
    private let folder = "/tmp/martlet-atomic-\(getpid())-\(Loop.seed())"
    private let directory: FileDescriptor
    private let file: AtomicFile

    init() throws {
        try SmallFile.makeFolder(folder)
        directory = try FileDescriptor(opening: folder, O_RDONLY | O_DIRECTORY)
        file = try AtomicFile(path: folder + "/a", temporary: folder + "/a.new")
    }

    deinit {
        for name in (try? directory.names()) ?? [] { remove("\(folder)/\(name)") }
        rmdir(folder)
    }

    private func content(_ name: String) throws -> [UInt8] {
        try SmallFile.read("\(folder)/\(name)", limit: 1 << 20)
    }

    private func mode(_ name: String) -> UInt32? { FileStamp(of: "\(folder)/\(name)")?.mode }

    @Test func theOldContentStaysUntilTheCommit() throws {
        try file.replace(with: [1], .masked(0o600))
        try file.stage([2], .masked(0o600)).sync()
        try file.append([3]).sync()
        #expect(try content("a") == [1])
        try file.commit()
        #expect(try content("a") == [2, 3])
        #expect(try directory.names() == ["a"])
    }

    @Test func aLeftoverPassesOnNeitherItsContentNorItsMode() throws {
        _ = try file.stage([1, 2, 3], .exact(0o666, user: nil, group: nil))
        #expect(mode("a.new") == 0o666)
        try SmallFile.replace(folder + "/a", [4], mode: 0o600)
        #expect(try content("a") == [4])
        #expect(mode("a") == 0o600)
    }

    @Test func settingTheOwnerKeepsTheSetUserIDBit() throws {
        let user = geteuid() == 0 ? 1234 : geteuid()
        try file.replace(with: [1], .exact(0o4755, user: user, group: nil))
        #expect(mode("a") == 0o4755)
        #expect(try directory.info("a")?.st_uid == user)
    }

    @Test(arguments: ["a", "a.new"])
    func aSymbolicLinkIsNotFollowed(name: String) throws {
        try SmallFile.replace(folder + "/other", [1])
        try AtomicFile(name, in: directory, temporary: name).stageLink(to: "other")
        #expect(try directory.target(name) == "other")
        #expect(throws: FileError.system(ELOOP)) { try self.directory.file(name, O_RDONLY) }
        try file.replace(with: [2], .masked(0o600))
        #expect(try content("a") == [2])
        #expect(try content("other") == [1])
    }

    @Test func aFailureLeavesNoTemporaryFile() throws {
        _ = try directory.subdirectory("a", creating: 0o755)
        #expect(throws: FileError.system(EISDIR)) {
            try self.file.replace(with: [1], .masked(0o600))
        }
        #expect(try directory.names() == ["a"])
        #expect(throws: FileError.system(ENOENT)) {
            try SmallFile.replace(self.folder + "/b/c", [])
        }
    }

    @Test func aFileOfSeveralBlocksIsReadUpToTheLimit() throws {
        let bytes = (0..<100_000).map { UInt8(truncatingIfNeeded: $0 % 251) }
        try file.replace(with: bytes, .masked(0o600))
        #expect(try directory.file("a", O_RDONLY).readAll(limit: 100_000) == bytes)
        #expect(throws: FileError.tooLarge) {
            try self.directory.file("a", O_RDONLY).readAll(limit: 99_999)
        }
    }

    @Test func aBorrowedDescriptorStaysOpenAndCanBeListedAgain() throws {
        try file.replace(with: [], .masked(0o600))
        #expect(try FileDescriptor(borrowing: directory.raw).names() == ["a"])
        #expect(try directory.names() == ["a"])
    }
}
