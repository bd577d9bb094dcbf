import Base
import Diagnostics
import EventLoop
import Testing
import Wire

@Suite struct SupportBundleTests {
    private func file(_ name: String, _ text: String) -> DiagnosticFile {
        DiagnosticFile(name: name, content: Array(text.utf8))
    }

    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test func aLogIsPutInOrderAndKeepsItsNewestEntries() {
        let short = MachineFiles.prepare([file("logs/a.log", "3\n2\n  more\n1\n")], Redactor())[0]
        #expect(text(short.content) == "1\n2\n  more\n3\n" && short.omission.isEmpty)
        let line = String(repeating: "x", count: 100_000) + "\n"
        let log = file("logs/a.log", "new\n" + line + line + line + "old\n")
        let long = MachineFiles.prepare([log], Redactor())[0]
        #expect(text(long.content) == line + line + "new\n")
        #expect(long.omission == "only the newest 3 entries are included")
    }

    @Test func aMachineCannotNameAFileOutsideItsFolder() {
        var bundle = SupportBundle(Redactor(), at: .zero)
        let part = MachineDiagnosticsResponse(machine: "..", files: [file("../../a\nb", "x")])
        bundle.add(part, from: "10.0.0.1")
        #expect(text(bundle.finished).hasPrefix("martlet-support/machines/_/_/_/a_b\0"))
    }

    @Test func twoMachinesWithOneNameAreKeptApart() {
        var bundle = SupportBundle(Redactor(), at: .zero)
        for address in ["a", "b"] { bundle.add(.init(machine: "w1", files: []), from: address) }
        #expect(bundle.machines == ["w1", "w1@b"])
    }

    @Test func whatExceedsTheLimitIsListed() {
        var bundle = SupportBundle(Redactor(), at: .zero, limit: 4)
        bundle.add("first", Array("abc".utf8))
        bundle.add("second", Array("def".utf8))
        bundle.omit("third", because: "password=a1")
        #expect(bundle.omissions.map(\.item) == ["second", "third"])
        let archive = text(bundle.finished)
        #expect(archive.contains("abc") && !archive.contains("def"))
        #expect(archive.contains("third: password=[redacted]\n"))
    }

    @Test(arguments: [101, 990, 991, 992])
    func aLongPathGetsARecordThatStatesItsOwnLength(length: Int) {
        var archive = TarArchive(time: 0)
        archive.add(String(repeating: "a", count: length), [])
        let record = text(Array(archive.finished[512...].prefix { $0 != 0 }))
        #expect(Int(record.prefix { $0 != " " }) == record.utf8.count)
        #expect(archive.finished.count.isMultiple(of: 512))
    }

    @Test func everyHostIsAskedOnce() {
        let targets = MachineSurvey.targets(
            machines: [("m1", "10.0.0.1:2385"), ("w1", "fd00::4"), ("w2", nil)],
            stores: [
                "10.0.0.1:2390", "10.0.0.2:2390", "10.0.0.2:2390", "127.0.0.1:2390", "unix:/a",
            ])
        #expect(
            targets.map(\.address.description) == [
                "10.0.0.1:2385", "[fd00::4]:2385", "10.0.0.2:2385",
            ])
        #expect(targets.map(\.name) == ["m1", "w1", nil])
    }
}
