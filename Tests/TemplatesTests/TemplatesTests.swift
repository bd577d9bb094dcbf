import Base
import Catalog
import Testing
import Wire

@testable import Templates

/// What the language makes of texts, each a row that users of confd rely on, or one that must fail.
@Suite struct TemplatesTests {
    static let facts = {
        var facts = TemplateData()
        for (name, value) in [
            ("/app/name", "shop"), ("/app/db/host", "db1"), ("/app/db/port", "5432"),
            ("/app/up/a", "10.0.0.1:80"), ("/app/up/b", "10.0.0.2:80"), ("/app/up/c/d", "deep"),
            ("/json", #"{"a":[1,{"b":"x"}],"n":null,"f":1.5}"#), ("/empty", ""),
        ] { facts[Array(name.utf8)] = Array(value.utf8) }
        for (unit, port) in [("web-1", 8001), ("web-2", 8002)] as [(String, UInt32)] {
            let instance = Instance(
                service: "web", machine: "m1", unit: unit, address: "10.0.0.1", port: port,
                tags: ["blue"], labels: [ServiceLabel(name: "path", value: "/")])
            facts.catalog.set("web/m1/\(unit)/\(port)", of: "web", instance)
        }
        return facts
    }()

    static func fill(_ text: String, _ facts: TemplateData = facts) throws(TemplateFault) -> String
    {
        let bytes = try Template(Array(text.utf8), file: "t").render(with: facts)
        return String(decoding: bytes, as: UTF8.self)
    }

    @Test(arguments: [
        ("plain { } }} text", "plain { } }} text"), ("", ""),
        (#"{{getv "/app/name"}}"#, "shop"), (#"{{ getv "/none" "else" }}"#, "else"),
        ("{{getv `/app/name`}}", "shop"), (#"{{"/app/name" | getv | toUpper}}"#, "SHOP"),
        (#"{{(get "/app/name").Value}}"#, "shop"),
        (
            #"{{range gets "/app/up/*"}}{{.Key}}={{.Value}};{{end}}"#,
            "/app/up/a=10.0.0.1:80;/app/up/b=10.0.0.2:80;"
        ),
        (#"{{range getvs "/app/*/host"}}{{.}}{{end}}"#, "db1"),
        (
            #"{{range ls "/app"}}{{.}} {{end}}|{{range lsdir "/app"}}{{.}} {{end}}"#,
            "db name up |db up "
        ),
        (#"{{range gets "/no/*"}}x{{else}}none{{end}}"#, "none"),
        (#"{{if exists "/app/name"}}a{{else}}b{{end}}{{if exists "/no"}}a{{else}}b{{end}}"#, "ab"),
        (
            #"{{if eq (getv "/app/name") "x"}}1{{else if eq (getv "/app/name") "y" "shop"}}2{{end}}"#,
            "2"
        ),
        (
            #"{{if and (exists "/no") (getv "/no")}}a{{end}}{{if or true (getv "/no")}}b{{end}}"#,
            "b"
        ),
        (#"{{with getv "/app/name"}}{{.}}{{end}}{{with getv "/empty"}}x{{else}}y{{end}}"#, "shopy"),
        (#"{{$x := "a"}}{{if true}}{{$x = "b"}}{{$x := "c"}}{{$x}}{{end}}{{$x}}"#, "cb"),
        (
            #"{{range $i, $v := split "a,b,c" ","}}{{if eq $i 1}}{{continue}}{{end}}{{$i}}{{$v}}{{end}}"#,
            "0a2c"
        ),
        (#"{{range seq 1 9}}{{if gt . 3}}{{break}}{{end}}{{.}}{{end}}"#, "123"),
        ("a  {{- /* remark */ -}}\n b", "ab"), ("a {{- \"x\" -}} \n b", "axb"), ("{{/* */}}x", "x"),
        (
            #"{{range service "web"}}{{.Name}} {{.Address}}:{{.Port}} {{join .Tags ","}}{{.Meta.path}};{{end}}"#,
            "web 10.0.0.1:8001 blue/;web 10.0.0.1:8002 blue/;"
        ),
        (#"{{range services}}{{.}}{{end}}{{len (service "none")}}"#, "web0"),
        (
            #"{{$j := json (getv "/json")}}{{index $j.a 0}}{{(index $j.a 1).b}}{{$j.f}}{{if $j.no}}x{{end}}"#,
            "1x1.5"
        ),
        (#"{{base "a/bc//"}},{{base "/"}},{{base "de"}}"#, "bc,/,de"),
        (#"{{base "/a/b"}} {{dir "/a/b"}} {{dir "/a"}} {{trimSuffix "a.b" ".b"}}"#, "b /a / a"),
        (
            #"{{replace "a-b-c" "-" "+" 1}} {{replace "a-b-c" "-" ""}} {{contains "abc" "bc"}}"#,
            "a+b-c abc true"
        ),
        (
            #"{{add 1 2}} {{sub 1 2}} {{mul 3 (atoi "4")}} {{div 7 2}} {{mod 7 2}} {{lt 1 2}} {{ne 1 2}}"#,
            "3 -1 12 3 1 true true"
        ),
        (
            #"{{base64Encode "ab"}} {{base64Decode "YWI="}} {{range reverse (seq 1 3)}}{{.}}{{end}}"#,
            "YWI= ab 321"
        ),
        (#"{{$j := json "{\"n\":1000000}"}}{{$j.n}} {{add $j.n 1}}"#, "1000000 1000001"),
        (#"{{"a\"\n\\"}}"#, "a\"\n\\"), ("{{not false}}{{-5}}", "true-5"),
    ])
    func aTemplateMakes(_ text: String, _ expected: String) throws {
        #expect(try Self.fill(text) == expected)
    }

    @Test(arguments: [
        ("a\n{{getv \"/no\"}}", "t:2: key '/no' not found"),
        ("{{", "t:1: '{{' has no '}}'"), ("{{/* x", "'/*' has no '*/'"),
        ("\n{{if true}}\n", "t:2: 'if' has no 'end'"),
        ("{{end}}", "unexpected 'end' outside a block"),
        ("{{range true}}{{end}}", "'range' cannot iterate over a boolean"),
        ("{{nope 1}}", "function 'nope' is not defined"),
        ("{{getv}}", "'getv' takes 1 or more arguments, not 0"),
        ("{{getv 5}}", "expects a string, not a number"), ("{{$x}}", "undefined variable '$x'"),
        ("{{template \"x\"}}", "template 'x' is not defined"),
        ("{{\"a}}", "unterminated quoted string"),
        ("{{if true}}{{else}}{{else}}{{end}}", "unexpected 'else'"),
        ("{{break}}", "only inside 'range'"),
        ("{{(1}}", "missing ')'"), ("{{1 2}}", "only a function takes arguments"),
        ("{{.}}", "cannot print nil"),
        (
            "{{range service \"web\"}}{{.Adress}}{{end}}",
            "field '.Adress' not found; the fields are .Name"
        ),
        ("{{eq 1 \"1\"}}", "cannot compare a number with a string"),
        ("{{div 1 0}}", "divides by zero"),
        ("{{1 | 2}}", "expected a function name after '|'"),
        ("{{ 1.5.1 }}", "not a number"),
        ("{{range seq 1 99999}}{{range seq 1 99999}}{{end}}{{end}}", "more than 2000000 steps"),
        ("{{seq 1 100001}}", "more than 100000 numbers"), ("{{json \"{\"}}", "invalid JSON"),
        ("{{}}", "missing value"), ("{{\u{1}}}", "non-printable character"),
        (String(repeating: "{{if 1}}", count: 65), "blocks are nested more than 64 deep"),
        ("{{" + String(repeating: "(", count: 65), "has no '}}'"),
        (
            "{{" + String(repeating: "(", count: 65) + "}}",
            "parentheses are nested more than 64 deep"
        ),
    ])
    func aMistakeIsNamed(_ text: String, _ expected: String) {
        do throws(TemplateFault) {
            Issue.record("this is taken as good: \(try Self.fill(text))")
        } catch {
            #expect(error.description.contains(expected), "\(error)")
        }
    }

    @Test func whatIsTooLongIsRefused() throws {
        let long = [UInt8](repeating: 0x20, count: Templates.Limits.template + 1)
        #expect(throws: TemplateFault.self) { try Template(long, file: "t") }
        var facts = TemplateData()
        facts[Array("k".utf8)] = long
        let text = #"{{range seq 1 20}}{{getv "k"}}{{end}}"#
        #expect(throws: TemplateFault.self) { try Self.fill(text, facts) }
    }

    @Test func textBetweenActionsCountsAsOutput() {
        let text = "\n{{range seq 1 99999}}" + String(repeating: "x", count: 200) + "{{end}}"
        let fault = TemplateFault("t", 2, "the file would be longer than 16777216 bytes")
        #expect(throws: fault) { try Self.fill(text).utf8.count }
    }

    /// Whether 100 rounds of `round` fit into 2,000 steps, with 2,000 keys in a folder.
    private static func fits(_ round: String, after start: String = "") throws -> Bool {
        var facts = TemplateData()
        for key in 1_000..<3_000 { facts[Array("/many/\(key)".utf8)] = [] }
        facts[Array("/long".utf8)] = Array(repeating: 0x61, count: 2_000)
        let text = start + "{{range seq 1 100}}" + round + "{{end}}"
        let template = try Template(Array(text.utf8), file: "t")
        do throws(TemplateFault) {
            _ = try template.render(with: facts, steps: 2_000)
            return true
        } catch {
            #expect(error.message == "rendering takes more than 2000 steps")
            return false
        }
    }

    @Test(arguments: [
        ("{{range seq 1 99}}{{break}}{{end}}", ""),
        (#"{{$x := split "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r,s,t" ","}}"#, ""),
        (#"{{$x := json "[[1,2,3,4,5,6,7,8,9],{\"a\":[1,2,3,4,5,6,7,8,9]}]"}}"#, ""),
        (#"{{$x := getv "/long"}}"#, ""), (#"{{contains $x "b"}}"#, #"{{$x := getv "/long"}}"#),
        (#"{{$x := gets "/*/none"}}"#, ""),
        ("{{$a}}{{$a}}{{$a}}", "{{$a := 1}}" + String(repeating: "{{$b := 1}}", count: 400)),
    ])
    func whatIsMadeOrGoneThroughCountsAsSteps(_ round: String, _ start: String) throws {
        #expect(try !Self.fits(round, after: start))
    }

    @Test func onlyASearchPaysForTheKeysAndALoopForItsRounds() throws {
        #expect(try Self.fits(#"{{add . 1}}{{exists "/long"}}"#))
        #expect(try Self.fits("{{range $all}}{{break}}{{end}}", after: "{{$all := seq 1 999}}"))
    }

    @Test func aTextIsCutAsTheLibraryCutsIt() {
        var generator = SeededGenerator(seed: 7, name: "cuts")
        func word(_ count: UInt64) -> [UInt8] { (0..<count).map { _ in UInt8(generator.below(2)) } }
        for round in 0..<2_000 as Range<UInt64> {
            let (text, separator, limit) = (word(round % 41), word(1 + round % 7), Int(round % 5))
            let expected = text.split(
                separator: separator, maxSplits: limit, omittingEmptySubsequences: false)
            #expect(Array(SplitSequence(text, at: separator, atMost: limit)) == expected)
        }
    }

    @Test func bytesThatAreNoTextStayAsTheyAre() throws {
        var facts = TemplateData()
        facts[Array("k".utf8)] = [0, 255, 128]
        let template = try Template(Array(#"{{getv "k"}}"#.utf8), file: "t")
        #expect(try template.render(with: facts) == [0, 255, 128])
    }

    @Test(arguments: [
        ("/a/*", "/a/b", true), ("/a/*", "/a/b/c", false), ("/*/b", "/a/b", true),
        ("/a?", "/ab", true), ("/a?", "/a/", false), ("*b*", "abcb", true), ("*", "", true),
        ("/a/*x*y", "/a/xxyxy", true), ("", "a", false), ("a", "", false),
    ])
    func patterns(_ pattern: String, _ name: String, _ isMatch: Bool) throws {
        var work = 0
        let result = try KeyPattern(Array(pattern.utf8)).matches(Array(name.utf8), work: &work)
        #expect(result == isMatch)
    }

    @Test func aFolderGoesWithAllThatIsInIt() {
        var facts = Self.facts
        facts.remove(prefix: Array("/app/up/".utf8))
        #expect(facts.pairs(withPrefix: Array("/app/up/".utf8)).isEmpty && facts.pairs.count == 5)
        facts.remove(prefix: [])
        #expect(facts.pairs.isEmpty)
    }
}

@Suite struct DifferenceTests {
    private func diff(_ old: String, _ new: String) -> String {
        let text = Difference.unified(Array(old.utf8), Array(new.utf8), names: ("a", "b"))
        return String(decoding: text, as: UTF8.self)
    }

    @Test func changesAreShownWithTheirNeighbours() {
        let old = (1...20).map { "\($0)\n" }.joined()
        let new = old.replacing("5\n6\n", with: "5\nx\n").replacing("20\n", with: "")
        #expect(
            diff(old, new) == """
                --- a
                +++ b
                @@ -3,7 +3,7 @@
                 3
                 4
                 5
                -6
                +x
                 7
                 8
                 9
                @@ -17,4 +17,3 @@
                 17
                 18
                 19
                -20

                """)
    }

    @Test func nothingAndEverything() {
        #expect(diff("a\n", "a\n").isEmpty)
        #expect(diff("", "a\n") == "--- a\n+++ b\n@@ -0,0 +1,1 @@\n+a\n")
        #expect(diff("a", "a\n").contains("-a\n\\ No newline at end of file\n+a\n"))
        let long = String(repeating: "a\nb\n", count: 2_000)
        #expect(diff(long, "b\n" + long.replacing("a", with: "c") + "c\n").contains("\n-a\n"))
    }
}

@Suite struct PaceTests {
    private func at(_ milliseconds: UInt64) -> Instant { .zero + .milliseconds(milliseconds) }

    @Test func manyChangesAreOne() {
        var pace = RenderSchedule()
        for moment in stride(from: 0, through: 2_000, by: 40) as StrideThrough<UInt64> {
            pace.changed(at: at(moment))
            let isDue = pace.isDue(at: at(moment))
            #expect(isDue == (moment >= 1_000))
            if moment >= 1_000 { break }
        }
        pace.changed(at: at(1_010))
        #expect(pace.next == nil)
        pace.ended(succeeded: true, at: at(1_100))
        let due = [1_149, 1_150].map { pace.isDue(at: at($0)) }
        #expect(due == [false, true])
        pace.ended(succeeded: true, at: at(1_160))
        #expect(pace.next == nil)
    }

    @Test func whatFailedIsTriedLessAndLessOften() {
        var pace = RenderSchedule()
        pace.changed(at: at(0))
        var now = at(50)
        for seconds in [1, 2, 4, 8, 16, 32, 60, 60] as [UInt64] {
            let isDue = pace.isDue(at: now)
            #expect(isDue)
            pace.ended(succeeded: false, at: now)
            #expect(pace.next == now + .seconds(seconds))
            now = now + .seconds(seconds)
        }
        pace.changed(at: now)
        #expect(pace.next == now + Templates.Limits.settling)
    }
}

/// Templates that nobody would write.
@Suite struct TemplateFuzz {
    private static let scraps = [
        "{{", "}}", "{{-", "-}}", "if ", "else ", "end", "range ", "with ", "$x", ":=", "=", "|",
        "(",
        ")", ".", ".Key", "\"/a\"", "`", "\"", "\\", "getv ", "gets ", "json ", "service ", "seq ",
        "1 ",
        "99999999 ", "-", "/*", "*/", "\n", " ", ",", "é", "\u{0}", "and ", "index ", "split ",
        "true ",
    ]

    @Test func everyTextIsTakenOrRefused() {
        var generator = SeededGenerator(seed: 7, name: "templates")
        var good = 0
        for _ in 0..<20_000 {
            var text = ""
            for _ in 0..<generator.below(24) {
                text += Self.scraps[Int(generator.below(UInt64(Self.scraps.count)))]
            }
            if (try? TemplatesTests.fill(text)) != nil { good += 1 }
            if (try? TemplatesTests.fill("{{" + text + "}}")) != nil { good += 1 }
        }
        #expect(good > 100)
    }
}
