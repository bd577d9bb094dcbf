/// compose/costs.txt lists every stage and test file of the check, within the budget of its tier.
enum CostRule {
    /// CPU seconds from a clean clone; `all` includes `quick`. Two cores do 110 in a minute.
    static let budgets = (quick: 28 * 110, all: 55 * 110)

    struct Line {
        var number: Int
        var tier: String
        var seconds: Int
        var name: String
        /// For a stage's own line, this is its name.
        var stage: String
    }

    /// What the stages run: Swift test targets and Python files. `files` is the folder Tests.
    static func tests(among files: [SourceFile]) -> Set<String> {
        var found: Set<String> = []
        for file in files {
            if file.isSwift && file.targetName.hasSuffix("Tests") {
                found.insert("Tests/" + file.targetName)
            } else if isPythonTest(file) {
                found.insert(file.path)
            }
        }
        return found
    }

    private static func isPythonTest(_ file: SourceFile) -> Bool {
        guard file.name.hasSuffix(".py") else { return false }
        if file.targetName == "Python" { return file.name.hasPrefix("test_") }
        return file.targetName == "Rig" && file.text.has("\ndef test_")
    }

    /// `exists` says whether the repository has a path.
    static func violations(
        _ file: SourceFile, stages: Set<String>, tests: Set<String>, exists: (String) -> Bool
    ) -> [String] {
        var (lines, found) = parse(file)
        for line in lines {
            if !stages.contains(line.stage) {
                found.append(file.violation(line.number, "there is no stage '\(line.stage)'"))
            } else if line.name != line.stage && !exists(line.name) {
                found.append(file.violation(line.number, "there is no '\(line.name)'"))
            }
        }
        let listed = Set(lines.map(\.name) + lines.map(\.stage))
        for name in stages.union(tests).subtracting(listed).sorted() {
            found.append("\(file.path): '\(name)' is not listed; add it with its CPU seconds")
        }
        return found + excess(lines).map { "\(file.path): \($0); make a test cheaper" }
    }

    private static func excess(_ lines: [Line]) -> [String] {
        let quick = lines.filter { $0.tier == "quick" }.map(\.seconds).reduce(0, +)
        let all = lines.map(\.seconds).reduce(0, +)
        let tiers = [("quick", quick, budgets.quick), ("all", all, budgets.all)]
        return tiers.filter { $0.1 > $0.2 }.map { "'\($0.0)' costs \($0.1) s of its \($0.2)" }
    }

    private static func parse(_ file: SourceFile) -> ([Line], [String]) {
        var lines: [Line] = []
        var errors: [String] = []
        for (number, text) in file.lines(of: file.text) where !text.isEmpty && text.first != "#" {
            let words = text.split(separator: " ").map(String.init)
            guard (3...4).contains(words.count), ["quick", "all"].contains(words[0]),
                let seconds = Int(words[1]), seconds >= 0
            else {
                errors.append(file.violation(number, "expected 'TIER SECONDS NAME [STAGE]'"))
                continue
            }
            lines.append(
                Line(
                    number: number, tier: words[0], seconds: seconds, name: words[2],
                    stage: words[words.count - 1]))
        }
        return (lines, errors)
    }
}
