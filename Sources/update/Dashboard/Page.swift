internal import Base
internal import ClusterModel

/// One page of a list, after a search.
package struct Page: Sendable {
    static let size = 100
    private let words: [[UInt8]]
    private let offset: Int

    package init(search: String, offset: Int) {
        words = search.lowercased().split(separator: " ").prefix(8).map { Array($0.utf8) }
        self.offset = max(0, offset)
    }

    /// Whether each word of the search is in one of the texts.
    func matches(_ texts: @autoclosure () -> [String]) -> Bool {
        guard !words.isEmpty else { return true }
        let bytes = Array(texts().joined(separator: " ").lowercased().utf8)
        return words.allSatisfy { word in
            bytes.indices.contains { bytes[$0] == word[0] && bytes[$0...].starts(with: word) }
        }
    }

    func json<Row>(_ rows: [Row], _ render: (Row) -> JSON) -> JSON {
        JSON([
            "total": .count(rows.count), "offset": .count(offset),
            "rows": .array(rows.dropFirst(offset).prefix(Page.size).map(render)),
        ])
    }
}
