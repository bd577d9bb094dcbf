import Base
import Testing
import Wire

@testable import CommandBase
@testable import StoreCommands

/// Files as other systems save them, and text that a terminal would act on.
@Suite struct ForeignTextTests {
    private let stage = CommandHarness()
    private let cases =
        "/" + #filePath.split(separator: "/").dropLast(2).joined(separator: "/") + "/Cases/input"

    private func value(of key: String) -> String {
        stage.run("store get \(key)")
        return stage.out
    }

    /// The text with a byte order mark and CR LF, in UTF-8 and UTF-16, and with CR alone.
    private func variants(_ text: String) -> [[UInt8]] {
        let windows = "\u{FEFF}" + text.replacing("\n", with: "\r\n")
        return [
            Array(windows.utf8), windows.utf16.flatMap { [UInt8($0 & 255), UInt8($0 >> 8)] },
            Array(text.replacing("\n", with: "\r").utf8),
        ]
    }

    private func write(_ bytes: [UInt8]) -> String {
        Descriptor.close(stage.file("out", bytes))
        return "\(stage.folder)/out"
    }

    @Test(arguments: [
        ("import", "etcd-rows.jsonl", "/shop/sign"), ("import", "etcd-dump.json", "/shop/sign"),
        ("import", "marked.jsonl", "shop/sign"), ("txn --file", "windows.txn", "shop/door"),
    ]) func sampleFilesAreRead(verb: String, file: String, key: String) {
        #expect(stage.run("store \(verb) \(cases)/\(file)") == 0)
        #expect(value(of: key) == "open\n")
    }

    @Test func ourOwnJSONKeepsItsMeaningWhenItLooksLikeBase64() {
        for source in ["get test --json", "range --all --json", "export --all"] {
            stage.run("store put test open")
            stage.run("store \(source)")
            let output = stage.out
            stage.run("store delete test")
            #expect(stage.run("store import", input: output) == 0)
            #expect(value(of: "test") == "open\n")
        }
    }

    @Test func rowsThatCouldBeEtcdsNeedAFormatOrGetAWarning() {
        let sorted = #"{"create_revision":2,"key":"L2E=","value":"b3Blbg=="}"#
        #expect(stage.run("store import", input: sorted) == 1)
        #expect(stage.err.contains("base64 from etcd"))
        #expect(stage.run("store import --format etcd", input: sorted) == 0)
        #expect(value(of: "/a") == "open\n")
        #expect(stage.run("store import", input: #"{"key":"L2E=","value":"b3Blbg=="}"#) == 0)
        #expect(stage.err.contains("look like base64"))
    }

    @Test func everyKindOfFileMayComeFromAnotherSystem() throws {
        for text in ["version(\"a\") = 0\n\nput a 1\n", "{\"success\":\n[]}\n"] {
            let expected = try Transaction.parse(Array(text.utf8))
            for bytes in variants(text) { #expect(try Transaction.parse(bytes) == expected) }
        }
        for bytes in variants("pä ss \nrest\n") {
            #expect(try Password.line(of: write(bytes)) == "pä ss ")
        }
        for bytes in variants("17\n") { #expect(try Mirror.revision(savedIn: write(bytes)) == 17) }
        #expect(try ClientConfig(path: write(variants("store = a:1\n")[0])).store == "a:1")
    }

    @Test func errorsAndTablesAreEscapedAlsoInAPipe() {
        stage.run(["store", "import", "no\u{1B}[31m\u{9B}file"])
        #expect(stage.err.contains(#"'no\x1b[31m\xc2\x9bfile'"#))
        stage.store.members[0].name = "a\u{1B}[31m\nb"
        stage.run("store member list")
        #expect(stage.out.contains(#"a\x1b[31m\x0ab"#))
        stage.outIsTerminal = true
        stage.run("status")
        #expect(stage.out.contains("\u{1B}[0m") && !stage.out.contains("a\u{1B}[31m"))
    }

    @Test func dataIsExactInAPipeAndEscapedOnATerminal() throws {
        let text = "a\u{1B}[2J\u{202E}\n\tb"
        stage.run(["store", "put", "k", text])
        #expect(value(of: "k") == text + "\n")
        stage.run("store get k --json")
        #expect(stage.out.unicodeScalars.contains("\u{202E}"))
        stage.outIsTerminal = true
        #expect(value(of: "k") == "a\\x1b[2J\\xe2\\x80\\xae\n\tb\n")
        stage.run("store get k --json")
        #expect(!stage.out.unicodeScalars.contains("\u{202E}"))
        #expect(try JSON(parsing: Array(stage.out.utf8))["value"]?.text == text)
    }

    @Test func aRoleForUnitsConfinesThem() {
        #expect(stage.run("store role add shop --units-of shop") == 0)
        #expect(stage.err.contains("project 'shop' is confined"))
    }
}
