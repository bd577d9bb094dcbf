/// A .dockerignore file. The last line that matches a path or a directory above it decides.
struct IgnoreRules {
    private let rules: [(pattern: PathPattern, isException: Bool)]

    init(_ bytes: [UInt8]) {
        let lines = bytes.textLines.filter { !$0.hasPrefix("#") }.map(\.trimmed)
        rules = lines.filter { !$0.isEmpty }.map { line in
            let isException = line.hasPrefix("!")
            let text = line.dropFirst(isException ? 1 : 0).trimmed
            return (PathPattern(text, matchesInDoubt: isException), isException)
        }
    }

    /// A directory is left out only with all that is in it.
    func leavesOut(_ path: [String], isDirectory: Bool) -> Bool {
        let decisive = rules.last { pattern, isException in
            pattern.match(path) >= (isException && isDirectory ? .ancestor : .exact)
        }
        return decisive?.isException == false
    }
}
