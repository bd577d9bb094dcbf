import Base
import Foundation
import Testing

@testable import Templates

@Suite struct ConfdTests {
    private static let data = {
        var data = TemplateData(
            [
                ("/app/name", "shop"), ("/app/db/host", "db1"), ("/app/db/port", "5432"),
                ("/app/up/a", "10.0.0.9:80"), ("/app/up/b", "10.0.0.2:80"), ("/app/up/c/d", "deep"),
                ("/app/up/c-e", "dash"), ("/app/up/é", "accent"), ("/empty", ""),
                (
                    "/json",
                    #"{"z":1,"a":[1,{"b":"x"}],"n":null,"f":1.5,"big":1000000,"z":2,"B":true}"#
                ),
            ].map { .init(Array($0.utf8), Array($1.utf8)) })
        data.host.time = LocalTime(
            nanoseconds: 1_422_048_896_093_250_200, offset: -28_800, zone: "PST")
        data.host.environment = [Array("SET".utf8): Array("1".utf8), Array("EMPTY".utf8): []]
        return data
    }()

    private func evaluate(_ text: String, _ data: TemplateData = data) throws -> Template.Outcome {
        try Template(Array(text.utf8), file: "dir/t", dialect: .confd).evaluate(
            with: data, steps: 100_000)
    }

    /// Each line has a template, and what Go 1.26's text/template made of it, with the standard
    /// library functions that confd exposes and with `data`; null for an error.
    @Test func agreesWithGo() throws {
        let url = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../Cases/templates/go.jsonl")
        let lines = Array(try Data(contentsOf: url)).split(separator: 0x0A)
        #expect(lines.count > 200)
        for line in lines {
            let row = try #require(try JSON(parsing: Array(line)).items)
            var result = JSON.null
            if case .rendered(let bytes) = try? evaluate(row[0].text!) {
                result = .string(bytes.text)
            }
            #expect(result.line == row[1].line, "\(row[0].line)")
        }
    }

    @Test(arguments: [
        (#"{{ls "/app/up"}} {{lsdir "/app/up/"}} {{ls "/none"}}"#, "[a b c c-e é] [c] []"),
        (#"{{ls "/app/name"}} {{lsdir "/app/name"}} {{ls "/ap"}}"#, "[name] [] []"),
        (#"{{ls "/"}} {{ls "/app//db/"}}"#, "[app empty json] [host port]"),
        (#"{{getenv "SET" "x"}} {{getenv "EMPTY" "x"}} {{getenv "UNSET"}}."#, "1 x ."),
        (#"{{sortByLength (split "ccc,b,a,dd" ",")}}"#, "[b a dd ccc]"),
        (#"{{range sortKVByLength (gets "/app/up/*")}}{{base .Key}} {{end}}"#, "a b é c-e "),
        (#"{{reverse (split "a,b" ",")}} {{reverse (seq 1 2)}}"#, "[b a] [1 2]"),
    ])
    func functionsOfConfd(_ text: String, _ expected: String) throws {
        #expect(try evaluate(text) == .rendered(Array(expected.utf8)))
    }

    @Test func lookupsAreRequestedAndThenSorted() throws {
        let text = """
            {{index (lookupIP "h") 0}} {{lookupIPV6 "h"}} \
            {{range lookupSRV "s" "tcp" "d"}}{{.Target}}{{.Port}} {{end}}{{fileExists "/f"}}
            """
        var data = Self.data
        #expect(try evaluate(text, data) == .needs([.addresses("h")]))
        data.host.answers[.addresses("h")] = .addresses(["10.0.0.9", "::1", "10.0.0.10"])
        #expect(try evaluate(text, data) == .needs([.services("_s._tcp.d"), .fileExists("/f")]))
        data.host.answers[.fileExists("/f")] = .fileExists(true)
        data.host.answers[.services("_s._tcp.d")] = .services(
            ["b.", "a."].map { .init(target: $0, port: 1, priority: 0, weight: 0) })
        #expect(try evaluate(text, data) == .rendered(Array("10.0.0.10 [::1] a.1 b.1 true".utf8)))
    }

    @Test func aCommandIsATemplate() throws {
        let command = try Template(Array("check {{ .src }}".utf8), file: "c", dialect: .confd)
        #expect(try command.render(fields: ["src": "/a/.b"]) == "check /a/.b")
    }

    @Test(arguments: [
        (#"{{define "a"}}{{template "a"}}{{end}}{{template "a"}}"#, "nested more than 200 deep"),
        (#"{{$m := 1}}{{range 999}}{{$m = map "k" $m}}{{end}}"#, "nested more than 200 deep"),
        (#"{{$m := 1}}{{range 99}}{{$m = map "a" $m "b" $m}}{{end}}"#, "more than 100000 steps"),
        (
            #"{{printf "%999999v" (split "a,b,c,d,e,f,g,h,i,j,k,l,m,n,o,p,q,r" ",")}}"#,
            "longer than"
        ),
        (#"{{cgetv "/a"}}"#, "PGP keyring"), (#"{{getv "\x1b[2J"}}"#, #"key '\x1b[2J' not found"#),
    ])
    func errorsAndLimits(_ text: String, _ expected: String) throws {
        let fault = try #require(throws: TemplateFault.self) { try evaluate(text) }
        #expect(fault.description.contains(expected), "\(fault)")
    }

    /// A search that visited every key would exceed the step limit.
    @Test func aSearchPaysOnlyForItsPrefix() throws {
        let keys = (0..<2_000).map { TemplateData.Pair(Array("/s/\($0)/a".utf8), [0x78]) }
        let text = #"{{range lsdir "/s"}}{{range getvs (printf "/s/%s/*" .)}}{{.}}{{end}}{{end}}"#
        let output = try Template(Array(text.utf8), file: "t")
            .render(with: TemplateData(keys), steps: 30_000)
        #expect(output.count == 2_000)
    }
}

extension Template {
    /// For a template without lookups; empty if it has any.
    func render(with data: TemplateData, steps: Int = Limits.steps) throws(TemplateFault) -> [UInt8]
    {
        guard case .rendered(let bytes) = try evaluate(with: data, steps: steps) else { return [] }
        return bytes
    }
}
