internal import Base

/// The structure of a Dockerfile. It rejects nothing, because that is the builder's job.
package struct Dockerfile {
    struct Instruction {
        /// In upper case.
        let keyword: String
        /// The words such as "--from=base" that follow the keyword.
        let flags: [String]
        /// What follows the flags, with its continuation lines.
        let text: String
        /// The index of its first line.
        let line: Int
        /// Whether it or one of its here-documents may refer to a variable.
        var hasVariables: Bool

        /// The items of the JSON form, or else the words between spaces.
        var words: [String] {
            (try? JSON(parsing: Array(text.utf8)))?.items?.compactMap(\.text)
                ?? text.split(whereSeparator: \.isWhitespace).map(String.init)
        }

        func values(of flag: String) -> [String] {
            flags.filter { $0.hasPrefix(flag + "=") }.map { String($0.dropFirst(flag.count + 1)) }
        }
    }

    struct Stage {
        /// The image or the stage after FROM, with its variables.
        let base: String
        /// In lower case.
        let name: String?
        var instructions: [Instruction] = []
    }

    package let bytes: [UInt8]
    /// The ARG instructions before the first stage.
    private(set) var globals: [Instruction] = []
    private(set) var stages: [Stage] = []
    /// Whether a `syntax` directive names another language than Docker's own.
    let isForeign: Bool

    package init(_ bytes: [UInt8]) {
        self.bytes = bytes
        var reader = InstructionReader(bytes)
        isForeign = reader.directives["syntax"].map { !$0.contains("docker/dockerfile") } ?? false
        while let instruction = reader.next() { add(instruction) }
    }

    private mutating func add(_ instruction: Instruction) {
        if instruction.keyword == "FROM" {
            let words = instruction.words
            stages.append(
                Stage(base: words.first ?? "", name: words.dropFirst(2).first?.lowercased()))
        } else if stages.isEmpty {
            globals.append(instruction)
        } else {
            stages[stages.count - 1].instructions.append(instruction)
        }
    }
}

/// Joins continuation lines, and skips comments and here-documents.
private struct InstructionReader {
    private(set) var directives: [String: String] = [:]
    private let lines: [String]
    private var position = 0

    init(_ bytes: [UInt8]) {
        lines = bytes.textLines
        for line in lines.prefix(while: { $0.trimmed.hasPrefix("#") }) {
            let parts = line.trimmed.dropFirst().split(separator: "=", maxSplits: 1)
            guard parts.count == 2 else { break }
            directives[parts[0].trimmed.lowercased()] = parts[1].trimmed
        }
    }

    mutating func next() -> Dockerfile.Instruction? {
        guard var whole = nextLine() else { return nil }
        let (first, escape) = (position - 1, directives["escape"]?.first ?? "\\")
        while let end = whole.lastIndex(where: { !$0.isWhitespace }), whole[end] == escape {
            whole = String(whole[..<end])
            guard let more = nextLine() else { break }
            whole += more
        }
        var rest = whole.trimmed[...]
        let keyword = rest.takeWord().uppercased()
        var flags: [String] = []
        while rest.hasPrefix("--") { flags.append(rest.takeWord()) }
        let documents =
            ["RUN", "COPY", "ADD", "ONBUILD"].contains(keyword) ? hereDocuments(of: rest) : []
        return Dockerfile.Instruction(
            keyword: keyword, flags: flags, text: String(rest), line: first,
            hasVariables: ([whole] + documents).contains { $0.contains("$") })
    }

    private mutating func nextLine() -> String? {
        while position < lines.count {
            position += 1
            if let start = lines[position - 1].trimmed.first, start != "#" {
                return lines[position - 1]
            }
        }
        return nil
    }

    /// Takes their lines. A `<<` whose delimiter never comes is something else, such as a shift.
    private mutating func hereDocuments(of text: Substring) -> [String] {
        let start = position
        for word in text.split(whereSeparator: \.isWhitespace) {
            let opening = word.drop(while: \.isNumber)
            guard opening.hasPrefix("<<") else { continue }
            let name = String(
                opening.dropFirst(2).trimmingPrefix("-").filter { !"'\"".contains($0) })
            let end = lines[position...].firstIndex { $0.drop { $0 == "\t" } == name }
            if let end, !name.isEmpty { position = end + 1 }
        }
        return Array(lines[start..<position])
    }
}

extension Substring {
    /// Removes the first word and the spaces after it.
    fileprivate mutating func takeWord() -> String {
        let word = prefix { !$0.isWhitespace }
        self = self[word.endIndex...].drop(while: \.isWhitespace)
        return String(word)
    }
}
