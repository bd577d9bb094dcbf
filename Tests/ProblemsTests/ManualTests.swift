import Foundation
import Problems
import Testing

/// The manual knows exactly the kinds of problem that the code has.
@Suite struct ManualTests {
    private let kinds = Problem.Kind.allCases.map(\.rawValue).sorted()

    @Test func troubleshootingHasOneEntryWithACommandForEachKind() throws {
        let entries = try page("troubleshooting").components(separatedBy: "\n\n")
            .filter { $0.hasPrefix("**`") }
        #expect(entries.flatMap { names(in: $0.prefix { $0 != ":" }) }.sorted() == kinds)
        #expect(entries.filter { !$0.contains("`martlet ") && !$0.contains("](") } == [])
    }

    @Test func theReferenceHasTheRuleOfEachKind() throws {
        let table = try page("reference/health").components(separatedBy: "\n\n")
            .first { $0.hasPrefix("| `kind` |") }
        let rows = try #require(table).split(separator: "\n").dropFirst()
        #expect(rows.flatMap { names(in: $0.dropFirst().prefix { $0 != "|" }) }.sorted() == kinds)
    }

    private func page(_ name: String) throws -> String {
        let url = URL(filePath: #filePath).deletingLastPathComponent()
        return try String(contentsOf: url.appending(path: "../../docs/\(name).md"), encoding: .utf8)
    }

    /// The words between backticks.
    private func names(in text: Substring) -> [String] {
        text.components(separatedBy: "`").enumerated().filter { $0.offset % 2 == 1 }.map(\.element)
    }
}
