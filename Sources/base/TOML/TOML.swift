/// A strict reader for TOML 1.0, with line numbers.
///
/// - `TOML.parse` turns a document into a table of `TOML.Node`s.
///
/// Invariants:
/// - A document is accepted only if the specification allows it. Every error names its line.
/// - Time is linear in the size of the input, and nesting is limited.
///
/// Imports: `Base`. Never: files, writing TOML.
internal import Base

package enum TOML {
    package indirect enum Value: Equatable, Sendable {
        case string(String)
        case integer(Int64)
        case float(Double)
        case bool(Bool)
        /// A date, a time or both, as written.
        case dateTime(String)
        case array([Node])
        /// In the order of the document.
        case table([Entry])
    }

    package struct Node: Equatable, Sendable {
        package var value: Value
        package var line: Int
    }

    package struct Entry: Equatable, Sendable {
        package var key: String
        package var node: Node
    }

    package struct Fault: Error, Equatable, Sendable {
        package var line: Int
        package var message: String

        package init(line: Int, _ message: String) {
            self.line = line
            self.message = message
        }
    }

    /// How deeply arrays and inline tables may nest, and how many parts a key may have.
    package static let maxDepth = 16

    /// Returns the root table. `text` comes from `TextFile.decode`: valid UTF-8 with LF line ends.
    package static func parse(_ text: [UInt8]) throws(Fault) -> [Entry] {
        var parser = Parser(text)
        return try parser.document()
    }
}
