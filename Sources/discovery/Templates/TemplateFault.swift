internal import Base

/// What is wrong with a template, and where.
package struct TemplateFault: Error, Equatable, Sendable, CustomStringConvertible {
    package var file: String
    package var line: Int
    package var message: String

    package init(_ file: String, _ line: Int, _ message: String) {
        self.file = file
        self.line = line
        self.message = message
    }

    package var description: String { TerminalText.escape("\(file):\(line): \(message)") }
}

/// An evaluation error that has no file and line yet.
struct EvaluationError: Error, Equatable {
    var message: String

    init(_ message: String) { self.message = message }
}
