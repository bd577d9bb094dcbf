import AttachedFiles
import Daemon
import Foundation
import Testing
import UnitFiles

@Suite final class AttachedFilesTests {
    private let folder = "/tmp/martlet-attached-\(UUID())"

    init() throws { try SmallFile.makeFolder(folder + "/site/empty") }
    deinit { try? FileManager.default.removeItem(atPath: folder) }

    private func put(_ path: String, _ bytes: [UInt8] = [1], mode: UInt32 = 0o600) throws {
        try SmallFile.replace("\(folder)/\(path)", bytes, mode: mode)
    }

    private func link(_ path: String, to target: String) {
        #expect(symlink(target, "\(folder)/\(path)") == 0)
    }

    private func attach(_ lines: String) throws -> String {
        try AttachedFiles.attach(
            to: "[Container]\nImage=web\n\(lines)", of: UnitName("web"), in: folder)
    }

    private func refusal(_ lines: String) -> String {
        do { return try attach(lines) } catch { return "\(error)" }
    }

    @Test func aTreeArrivesAsItWas() throws {
        try put("site/run.sh", Array("#!/bin/sh\n".utf8), mode: 0o700)
        try put("site/.a \"b\"\n\\é.new", Array(0...255))
        try put("site/nothing", [])
        link("site/same", to: "empty/../run.sh")
        let mounts = try FileMount.all(in: UnitFile(attach("[X-Martlet]\nFile=site:/srv/")))
        let files = try #require(mounts.first).files
        #expect(
            files.map(\.path) == ["", ".a \"b\"\n\\é.new", "empty", "nothing", "run.sh", "same"])
        #expect(files.map(\.mode) == [0o755, 0o644, 0o755, 0o644, 0o755, 0o755])
        try AttachedFiles.write(mounts, to: folder + "/out")
        let copy = "\(folder)/out/\(mounts[0].copyName)"
        #expect(try AttachedFiles.read(copy) == files)
        #expect(FileStamp(of: copy + "/nothing")?.mode == 0o644)
    }

    @Test func theResultNeedsNoOtherFileAndKeepsItsLineNumbers() throws {
        try put("a")
        let text = try attach("Volume=\\\r\n# why\r\n ./a:/a:ro,Z\r\nVolume=data:/data")
        #expect(UnitFile(text).settings.filter { $0.key == "Volume" }.map(\.line) == [6])
        #expect(try FileMount.all(in: UnitFile(text)).map(\.isReadOnly) == [true])
        #expect(try AttachedFiles.attach(to: text, of: UnitName("web"), in: "/nowhere") == text)
    }

    @Test func whatIsWritableHasALatentVolume() throws {
        try put("site/a")
        let text = try attach(
            "Volume=./site:/srv\nVolume=./site/a:/srv/b:ro\n[X-Martlet]\nFile=site/a:/a:rw,uid=7")
        let mounts = RelativeMount.attached(in: UnitFile(text))
        #expect(mounts.map { String($0.volume.name.dropLast(8)) } == ["web.srv-", "web.a-"])
        #expect(
            mounts.map(\.isFile) == [false, true] && mounts.map(\.access) == [.owner, .reader])
        #expect(mounts.map(\.mountPoints) == [["b"], []])
        #expect(try AttachedFiles.attach(to: text, of: UnitName("web"), in: "/nowhere") == text)
    }

    @Test(arguments: ["[X-Martlet]\nEphemeral=yes", "UserNS=auto", "PodmanArgs=-u 7", "User=%i"])
    func someUnitsGetFreshCopies(line: String) throws {
        try put("a")
        #expect(try RelativeMount.all(in: UnitFile(attach("Volume=./a:/a\n" + line))).isEmpty)
    }

    @Test func optionsSetTheModeAndTheOwner() throws {
        try put("a")
        let text = try attach("[X-Martlet]\nFile=a:/a:rw,mode=0400,uid=7,gid=8")
        let file = AttachedFile(path: "", content: [1], mode: 0o400, owner: 7, group: 8)
        #expect(
            try FileMount.all(in: UnitFile(text)) == [
                FileMount(target: "/a", files: [file], isReadOnly: false)
            ])
    }

    @Test(arguments: [
        ("../private", "leads out of the directory"), ("nothing", "broken link"),
        (".", "a directory above it"),
    ])
    func aLinkThatCannotTravelIsRefused(target: String, reason: String) throws {
        try put("private")
        link("site/link", to: target)
        #expect(refusal("Volume=./site:/srv:ro").contains(reason))
    }

    @Test func whatCannotTravelIsRefusedWithItsLine() throws {
        #expect(refusal("Volume=./data:/data").hasPrefix("line 3: cannot attach './data': no such"))
        #expect(refusal("Volume=./site:/data").contains("use a named volume"))
        #expect(refusal("Volume=./site:/data:O").contains("invalid option 'O'"))
        #expect(mkfifo(folder + "/pipe", 0o600) == 0)
        #expect(refusal("Volume=./pipe:/a").contains("neither a regular file"))
        try put("half", Array(repeating: 0, count: FileMount.limit / 2))
        #expect(refusal("Volume=./half:/a\nVolume=./half:/b").hasPrefix("line 4: with './half'"))
        try put("whole", Array(repeating: 0, count: FileMount.limit + 1))
        #expect(refusal("Volume=./whole:/a").contains("limit of 128 KiB"))
    }
}
