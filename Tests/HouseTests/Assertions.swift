/// What decides over data for good says what must be so, on entry, on return and in between: at least
/// two assertions for each function, on in release, too.
enum AssertionRule {
    static let targets = ["Raft", "WAL", "Store"]
    static let wanted = 2

    static func violations(_ files: [SourceFile], targets: [String] = targets) -> [String] {
        targets.compactMap { target in
            let mine = files.filter { $0.isSwift && $0.targetName == target }
            let functions = mine.reduce(0) { $0 + self.functions(in: $1) }
            let assertions = mine.reduce(0) { $0 + self.assertions(in: $1) }
            guard assertions < wanted * functions else { return nil }
            return "Sources/\(target): \(assertions) assertions in \(functions) functions, and "
                + "\(wanted * functions) are wanted"
        }
    }

    /// Preconditions, and calls of functions that are there to check invariants.
    static func assertions(in file: SourceFile) -> Int {
        let assertion = #/\bprecondition(?:Failure)?\(|\bcheck\w*Invariants\(/#
            .wordBoundaryKind(.simple)
        let declaration = #/\bfunc check\w*Invariants\(/#.wordBoundaryKind(.simple)
        return file.code.matches(of: assertion).count - file.code.matches(of: declaration).count
    }

    /// Functions and initialisers whose body is more than one line. A statement that is broken into
    /// several counts as one.
    static func functions(in file: SourceFile) -> Int {
        let declaration = #/^( *)(?:@?\w+(?:\(\w+\))? )*(?:func [^ ]|init[?]?[(<])/#
        let lines = file.lines(of: file.code).map(\.text)
        return lines.indices.count { place in
            guard let found = lines[place].firstMatch(of: declaration) else { return false }
            return length(of: lines[place...], indented: found.1.count) > 1
        }
    }

    /// Lines of the body that begins behind a declaration; 0 when it stands on the same line.
    private static func length(of lines: ArraySlice<Substring>, indented depth: Int) -> Int {
        let margin = String(repeating: " ", count: depth)
        let isOurs = { (line: Substring) in line.hasPrefix(margin) && !line.hasPrefix(margin + " ")
        }
        guard let start = lines.firstIndex(where: { isOurs($0) && $0.last == "{" }),
            !lines[..<start].contains(where: { isOurs($0) && $0.last == "}" })
        else { return 0 }
        let body = lines[(start + 1)...].prefix { $0 != margin + "}" }
        return body.count { line in
            line.hasPrefix(margin + "    ")
                && !" )]}.".contains(line.dropFirst(depth + 4).first ?? " ")
        }
    }
}
