import Testing
import YAML

@Suite struct YAMLTests {
    private func read(_ text: String) throws -> [YAML] { try YAML.documents(Array(text.utf8)) }

    @Test func everyValueKnowsItsLine() throws {
        let tree = try read("a: 1\nb:\n  - x\n  - {c: 'd'}\n---\n\n---\nlast\n")
        #expect(tree.count == 2)
        guard case .map(let entries) = tree[0].content,
            case .list(let items) = entries[1].value.content
        else { return #expect(Bool(false), "\(tree)") }
        #expect(entries.map(\.line) == [1, 2])
        #expect(items.map(\.line) == [3, 4])
        #expect(items[1]["c"]?.plain == .text)
        #expect(tree[1].line == 8)
    }

    @Test(arguments: [
        ("a: 1\nb: 2\na: 3\n", "line 3: duplicate key 'a'; it is already set in line 1"),
        ("a: *b\n", "line 1: '*b' is an unknown alias"),
        (
            "a: !!binary aGk=\n",
            "line 1: the tag 'tag:yaml.org,2002:binary' is not supported; remove it"
        ),
        (
            "x: &x 1\ny:\n  <<: *x\n",
            "line 3: '<<' needs a map, or a list of maps"
        ),
        ("[a]: 1\n", "line 1: a key must be a string, not a list or a map"),
        ("a: \"\\0\"\n", "line 1: a string contains a zero byte"),
        ("a:\n\t- b\n", "line 2: found character that cannot start any token"),
    ])
    func whatIsWrongIsToldWithItsLine(_ text: String, _ complaint: String) {
        let fault = #expect(throws: YAML.Fault.self) { try read(text) }
        #expect(fault?.description == complaint)
    }

    @Test func aliasesOfALongTextCountByItsLength() throws {
        let text = "- &x \(String(repeating: "a", count: 1 << 20))\n"
        _ = try read(text + "- *x\n")
        let fault = #expect(throws: YAML.Fault.self) {
            try read(text + String(repeating: "- *x\n", count: 5_000))
        }
        #expect(fault?.message.contains("too much text") == true)
    }

    @Test func whatGrowsIsBounded() {
        let deep = String(repeating: "[", count: 5_000)
        let laughs = (1...12).reduce("a0: &a0 [x, x]\n") {
            $0
                + "a\($1): &a\($1) [\(Array(repeating: "*a\($1 - 1)", count: 9).joined(separator: ","))]\n"
        }
        let long = String(repeating: "a\n", count: 3 << 20)
        for (text, word) in [(deep, "deep"), (laughs, "expanding aliases"), (long, "MiB")] {
            let fault = #expect(throws: YAML.Fault.self) { try read(text) }
            #expect(fault?.message.contains(word) == true, "\(String(describing: fault))")
        }
    }

    @Test(arguments: [
        ("1", YAML.Plain.integer(1)), ("0644", .integer(0o644)), ("0x1F", .integer(31)),
        ("-7", .integer(-7)),
        ("0.5", .number), ("1e3", .number), ("yes", .truth(true)), ("~", .nothing), ("", .nothing),
        ("250m", .text), ("1.2.3", .text), ("e", .text), (".", .text), ("+-1", .text),
        ("0", .integer(0)),
    ])
    func plainValuesMeanWhatTheyDoElsewhere(_ text: String, _ meaning: YAML.Plain) {
        #expect(YAML.Plain(text) == meaning)
    }

    @Test func whatIsWrittenIsReadBack() throws {
        let texts = [
            "", "plain", "1", "yes", "null", "2024-01-01", "a: b", "- a", "# no", "two\nlines",
            "two\nlines\n", "end \nx",
            "\n\n", " lead", "tab\t", "é", "\u{7f}", "\u{feff}x", "'", "\"", "{}", "\\", "a\r\nb",
            "\u{2028}", "%", "@", "0x1F",
        ]
        let tree = YAML.map(
            texts.enumerated().map { YAML.Entry("k\($0)", .text($1)) }
                + texts.map { YAML.Entry($0, .list([])) })
        let bytes = YAML.file([tree, .list([.map([]), .word("7")])])
        let back = try YAML.documents(bytes)
        #expect(YAML.file(back) == bytes)
        for (place, text) in texts.enumerated() {
            guard case .scalar(text, _)? = back[0]["k\(place)"]?.content,
                back[0]["k\(place)"]?.plain == .text
            else {
                Issue.record(
                    "\(text.debugDescription) came back as \(String(describing: back[0]["k\(place)"]))"
                )
                continue
            }
            #expect(back[0][text] != nil)
        }
    }
}
