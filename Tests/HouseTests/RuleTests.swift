import Testing

/// Every rule can fail, and does not fail for what is allowed.
@Suite struct Rules {
    private func file(_ path: String, _ text: String) -> SourceFile {
        SourceFile(path: path, text: text)
    }

    @Test func codeIsWhatIsLeftWithoutCommentsAndStrings() {
        let text = #"let a = "x // y" // "z"\#nlet b = "\"q" /* c\#n */ + d"#
        let code = Blanking.code(of: text)
        #expect(code.split(separator: "\n").count == 3)
        #expect(!code.contains("x") && !code.contains("z") && !code.contains("q"))
        #expect(code.contains("let b = \"") && code.contains("+ d"))
    }

    @Test(arguments: ["\"\"\"\nsleep(1)\n\"\"\"", "#\"sleep(1) \" \"#", "/// sleep(1)"])
    func longAndRawStringsAreStrings(text: String) {
        #expect(!Blanking.code(of: text + "\nend").contains("sleep"))
        #expect(Blanking.code(of: text + "\nend").contains("end"))
    }

    @Test(
        arguments: [
            ("import Glibc", 1), ("internal import CUV", 1), ("@testable import Store", 1),
            ("private import struct Foundation.Data", 1), ("internal import Base", 0),
            ("// import Glibc", 0), ("let important = 1", 0),
        ] as [(String, Int)])
    func imports(text: String, count: Int) {
        let found = ImportRule.violations(
            [file("Sources/store/Raft/Raft.swift", text)], manifest: Manifest(Tree.package))
        #expect(found.count == count)
    }

    @Test(
        arguments: [
            ("A.works", 0), ("A.breaks", 1), ("B.works", 1), ("test_a.works", 0),
            ("test_a.unused", 1), ("test_b.works", 1),
        ])
    func scenarios(name: String, count: Int) {
        let tests = [
            file("Tests/ATests/A.swift", "@Suite struct A {\n@Test func works() {} // breaks()\n}"),
            file(
                "Tests/Python/test_a.py",
                "def works(folder):\n    pass\ndef unused(folder):\n    pass\ntests = [works]"),
        ]
        let page = file("Tests/ATests/Scenarios.swift", "// | pain | `\(name)` |\n/// `C.d`")
        #expect(ScenarioRule.violations(page, tests: tests).count == count)
    }

    @Test(
        arguments: [
            ("# Costs.\nquick 5 build\nall 7 Tests/a.py rig\n", 0),
            ("all 7 Tests/a.py rig", 1), ("quick 5 build\nall 7 rig", 1),
            ("quick 5 build\nall 7 Tests/a.py rig\nall 1 Tests/gone.py rig", 1),
            ("quick 5 build\nall 7 Tests/a.py rig\nall 1 gone", 1),
            ("quick 5 build\nall 7 Tests/a.py rig\nslow 1 rig", 1),
            ("quick \(CostRule.budgets.quick + 1) build\nall 0 Tests/a.py rig", 1),
            ("quick 1 build\nall \(CostRule.budgets.all) Tests/a.py rig", 1),
        ] as [(String, Int)])
    func costs(text: String, count: Int) {
        let found = CostRule.violations(
            file("costs.txt", text), stages: ["build", "rig"], tests: ["Tests/a.py"]
        ) { $0 == "Tests/a.py" }
        #expect(found.count == count)
    }

    @Test func targetsOutsideTheManifest() {
        let strange = [file("Sources/base/Helpers/Helpers.swift", "")]
        #expect(ImportRule.violations(strange, manifest: Manifest(Tree.package)).count == 1)
    }

    @Test func manifests() {
        let text = """
            library("store/Raft", ["Base", "Catalog"]),   // no "CUV"
            program(
                "cli/martlet", ["Raft", argumentParser]),
            library("discovery/Catalog"),
            library("base/Base", ["Catalog", "CUV"]),
            """
        let manifest = Manifest(file("Package.swift", text))
        #expect(manifest.targets.map(\.name) == ["Raft", "martlet", "Catalog", "Base"])
        #expect(manifest.targets[1].imports == ["Raft", "ArgumentParser"])
        #expect(manifest.programs == ["martlet"])
        #expect(ImportRule.violations(manifest).count == 3)
    }

    @Test func mainFiles() {
        let good = "/// A target.\n///\n/// Imports: nothing. Never: files.\nstruct A {}"
        #expect(MainFileRule.violations([file("Sources/base/A/A.swift", good)]).isEmpty)
        #expect(MainFileRule.violations([file("Sources/base/A/B.swift", good)]).count == 1)
        #expect(
            MainFileRule.violations([file("Sources/base/A/A.swift", "/// A target.")]).count == 2)
        let late = "import B\n" + good
        #expect(MainFileRule.violations([file("Sources/base/A/A.swift", late)]).count == 2)
        #expect(MainFileRule.violations([file("Sources/cli/martlet/main.swift", "")]).isEmpty)
    }

    @Test(
        arguments: [
            ("a.swift", "usleep(5)", 1), ("a.swift", "try await Task.sleep(for: .seconds(1))", 1),
            ("a.swift", "// sleep(1)", 0), ("a.swift", "asleep(1)", 0),
            ("a.py", "time.sleep(1)", 1), ("a.sh", "    sleep 0.5", 1), ("a.sh", "echo sleep", 0),
        ] as [(String, String, Int)])
    func sleeps(name: String, text: String, count: Int) {
        #expect(SleepRule.violations([file("Tests/T/" + name, text)]).count == count)
    }

    @Test func onlyTheHarnessDefinesAWaitAndPauses() {
        let text = "def until(what):\n    time.sleep(0.02)\n    os.sched_yield()\nuntil(1)"
        #expect(UntilRule.violations([file("Tests/Rig/a.py", text)]).count == 2)
        #expect(UntilRule.violations([file(UntilRule.harness, text)]).isEmpty)
        #expect(SleepRule.violations([file(UntilRule.harness, text)]).isEmpty)
    }

    @Test(
        arguments: [
            ("var seen: Set<Int> = []\nfor x in seen {", 1),
            ("var seen = Set<Int>()\nlet all = Array(self.seen)", 1),
            ("var slots: [MemberID: Int]\nslots.map { $0 }", 1),
            ("var slots: [Int: [Int]] = [:]\nfor (a, b) in self.slots where a > 1 {", 1),
            ("var slots = [:]\nself.slots.keys.sorted()", 1),
            ("private let slots: Dictionary<Int, Int>\nslots.values.max()", 1),
            ("var slots: [Int: Int]\nslots[3] = 4; slots.removeValue(forKey: 3); slots.count", 0),
            ("var seen: Set<Int>\nif seen.contains(3) { seen.insert(4) }", 0),
            ("var list: [Int]\nfor x in list {", 0),
            ("var seen: Set<Int>\nfor x in seen.list {", 0),
        ] as [(String, Int)])
    func iteration(text: String, count: Int) {
        #expect(IterationRule.violations([file("Sources/store/Raft/A.swift", text)]).count == count)
    }

    @Test func iterationAcrossFilesOfARoom() {
        let declaration = file("Sources/store/Raft/A.swift", "var seen: Set<Int>")
        let use = file("Sources/store/Raft/B.swift", "for x in seen {")
        let elsewhere = file("Sources/store/MVCC/B.swift", "for x in seen {")
        #expect(IterationRule.violations([declaration, use, elsewhere]).count == 1)
    }

    @Test(
        arguments: [
            ("func a() { b() }", 0), ("func a() {\n    b()\n}", 0),
            ("func a() {\n    b(\n        1)\n}", 0), ("func a() {\n    b()\n    c()\n}", 1),
            ("    init?(\n        _ a: Int\n    ) {\n        b = 1\n        c = 2\n    }", 1),
            ("private mutating func a()\n{\n    b()\n    c()\n}\nfunc d() { e() }", 1),
        ] as [(String, Int)])
    func functionsWithABody(text: String, count: Int) {
        #expect(AssertionRule.functions(in: file("Sources/store/Raft/A.swift", text)) == count)
    }

    @Test func assertions() {
        let function =
            "func a() {\n    precondition(b, \"precondition(\")\n    checkInvariants()\n}"
        let check = "private func checkInvariants() {\n    preconditionFailure()\n}"
        let good = file("Sources/store/Raft/A.swift", function + "\n" + check)
        #expect(AssertionRule.assertions(in: good) == 3)
        #expect(AssertionRule.violations([good], targets: ["Raft"]) == [])
        let bad = file(
            "Sources/store/Raft/A.swift", "func a() {\n    b()\n    checkInvariants()\n}")
        #expect(AssertionRule.violations([bad], targets: ["Raft"]).count == 1)
    }

    @Test func services() {
        let good = file("services/martlet-store@.service", "ExecStart=/usr/bin/martlet-store --x")
        #expect(
            ServiceRule.violations(units: [good], programs: ["martlet-store", "martlet"]) == [])
        #expect(ServiceRule.violations(units: [good], programs: []).count == 1)
        #expect(ServiceRule.violations(units: [], programs: ["martlet-store"]).count == 1)
        let wrong = file("services/martlet-store.service", "ExecStart=/usr/bin/other")
        #expect(ServiceRule.violations(units: [wrong], programs: ["martlet-store"]).count == 1)
    }

    @Test func methodCounts() {
        let type = """
            package final class A: B {
                // func comment() {}
                private static func one() {
                    func local() {}
                }

                struct Nested {
                    func other() {}
                }
            }
            func free() {
                func local() {}
            }
            """
        let more =
            "extension A {\n    func two() {}\n}\nextension A.Nested {\n    func other() {}\n}"
        let files = [file("Sources/base/A/A.swift", type), file("Sources/cli/C/C.swift", more)]
        #expect(MethodCountRule.violations(files, limits: ["A": 2]).isEmpty)
        let found = MethodCountRule.violations(files, limits: ["A": 1])
        #expect(found.count == 1 && found[0].hasPrefix("'A' has 2 methods"))
        #expect(MethodCountRule.violations(files, limits: ["Renamed": 1]).count == 1)
    }

    @Test(arguments: [
        ("var a: Int { 1 }", 1), ("static var a: [Int] {\n        let b = 1\n    }", 1),
        ("var a:\n        Int\n    {\n        1\n    }", 1), ("subscript(a: Int) -> Int { a }", 1),
        ("var a: Int\n    var b = { 1 }", 0),
        ("private(set) var a: Int {\n        didSet {}\n    }", 0),
    ])
    func computedPropertiesCountAsMethods(_ member: String, _ count: Int) {
        let files = [file("Sources/base/A/A.swift", "struct A {\n    \(member)\n}")]
        #expect(MethodCountRule.counts(files)["A", default: 0] == count)
    }

    @Test(arguments: [
        ("let patience = 1", 1), ("var routeWishes: Int", 1), ("class HTTPDesk {}", 1),
        ("func f(seat_id: Int, LeaseBook: Int)", 2), ("let a = b.patienceMs", 0),
        ("let includesKeys = refuseAttempts()", 0), (#"key("wishes/") // a wish"#, 0),
    ])
    func vocabulary(_ code: String, _ count: Int) {
        #expect(VocabularyRule.violations([file("Sources/base/A/A.swift", code)]).count == count)
        #expect(VocabularyRule.violations([file("Sources/base/A/FrontDesk.swift", "")]).count == 1)
    }

    @Test func topLevel() {
        let ignored = TopLevelRule.ignored(file(".gitignore", ".build/\n/.martlet/\n"))
        let names = ["Sources", ".build", ".martlet", "Makefile"]
        #expect(TopLevelRule.violations(names, ignored: ignored).count == 1)
    }

    @Test func words() {
        let told = WordRule.words.map {
            file("Sources/base/A/A.swift", "seen at " + $0.uppercased())
        }
        #expect(WordRule.violations(told).count == WordRule.words.count)
        #expect(WordRule.violations([file("Sources/base/A/A.swift", "a plain line")]).isEmpty)
        #expect(WordRule.violations([file("Tests/input", "\0\n" + WordRule.words[0])]).count == 1)
    }
}
