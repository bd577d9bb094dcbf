internal import Glibc

/// A source of COPY or a line of .dockerignore.
struct PathPattern {
    /// How a path relates to the pattern.
    enum Match: Comparable {
        case none
        /// Something below the path may match.
        case ancestor
        case exact
        /// A directory above the path matches.
        case descendant
    }

    private var parts: [String]
    /// The answer where the builders differ from each other or from fnmatch(3).
    private let matchesInDoubt: Bool

    init(_ text: some StringProtocol, matchesInDoubt: Bool) {
        self.matchesInDoubt = matchesInDoubt
        parts = text.split(separator: "/").map { String($0) }.filter { $0 != "." }
        if parts.last == "**" { parts[parts.count - 1] = "*" }
        let isOdd = parts.contains {
            $0 == ".." || $0 != "**" && $0.contains("**") || $0.contains("[!")
        }
        // No parts match everything, and no name is empty.
        if isOdd || parts.isEmpty { parts = matchesInDoubt ? [] : [""] }
    }

    func match(_ path: [String]) -> Match {
        var reached = skippingWildcards([0])
        for name in path {
            if reached.contains(parts.count) { return .descendant }
            reached = skippingWildcards(
                reached.compactMap { parts[$0] == "**" ? $0 : fits(parts[$0], name) ? $0 + 1 : nil }
            )
        }
        return reached.contains(parts.count) ? .exact : reached.isEmpty ? .none : .ancestor
    }

    /// "**" also stands for no directory.
    private func skippingWildcards(_ positions: [Int]) -> Set<Int> {
        Set(positions.flatMap { $0...($0 + parts[$0...].prefix { $0 == "**" }.count) })
    }

    /// fnmatch(3) counts bytes, and the builders count letters.
    private func fits(_ part: String, _ name: String) -> Bool {
        if part.contains(where: "?[".contains), !name.allSatisfy(\.isASCII) {
            return matchesInDoubt
        }
        return unsafe fnmatch(part, name, 0) == 0
    }
}
