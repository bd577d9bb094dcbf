import Base
import Foundation
import TOML
import Testing

@Suite struct TOMLTests {
    private func parse(_ text: String) throws(TOML.Fault) -> [TOML.Entry] {
        try TOML.parse(Array(text.utf8))
    }

    private func json(_ value: TOML.Value) -> JSON {
        switch value {
        case .string(let text): .string(text)
        case .integer(let number): .integer(number)
        case .bool(let flag): .bool(flag)
        case .float(let number):
            .array([
                .string("float"),
                .string(number.isNaN ? "nan" : String(number.bitPattern, radix: 16)),
            ])
        case .dateTime: .array([.string("dateTime")])
        case .array(let items): .array(items.map { json($0.value) })
        case .table(let entries): .object(entries.map { .init($0.key, json($0.node.value)) })
        }
    }

    /// Each line has a document, and what Python 3.11's tomllib made of it; null for an error.
    @Test func agreesWithTomllib() throws {
        let url = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../Cases/toml/tomllib.jsonl")
        let lines = Array(try Data(contentsOf: url)).split(separator: 0x0A)
        #expect(lines.count > 80)
        for line in lines {
            let row = try #require(try JSON(parsing: Array(line)).items)
            let result = (try? parse(row[0].text!)).map { json(.table($0)) } ?? .null
            #expect(result == row[1], "\(row[0].line)")
        }
    }

    @Test(arguments: [
        ("a = 1\n\nb = x", 3, "invalid value 'x'; a string needs quotes"),
        ("a = '''\n\n'''\na = 2", 4, "'a' is already defined"),
        ("\na = \"\"\"x\n\n", 2, "the string has no closing quote"),
        ("a = [\n1\n2]", 3, "expected ',' or ']'"),
        ("a = 9223372036854775808", 1, "invalid value"),
        ("a = " + String(repeating: "[", count: 100), 1, "nested more than 16 deep"),
        (String(repeating: "a.", count: 100) + "a = 1", 1, "more than 16 parts"),
    ])
    func errorsNameTheirLine(_ text: String, _ line: Int, _ message: String) throws {
        let fault = try #require(throws: TOML.Fault.self) { try parse(text) }
        #expect(fault.line == line && fault.message.contains(message), "\(fault)")
    }

    @Test func valuesKnowTheirLine() throws {
        #expect(try parse("# c\na = [\n1]\n\n[t]\n").map(\.node.line) == [2, 5])
    }
}
