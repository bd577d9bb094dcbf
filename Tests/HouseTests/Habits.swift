import Foundation

/// Tests of processes wait with the harness's `until`, which pauses. No other wait is defined.
enum UntilRule {
    static let harness = "Tests/Python/harness.py"

    static func violations(_ files: [SourceFile]) -> [String] {
        let copy = #/^\s*def (?:until|eventually)\(/#
        let spin = #/\bos\.sched_yield\(/#
        return files.filter { !$0.isSwift && $0.path != harness }.flatMap { file in
            file.lines(of: file.text)
                .filter { $0.text.contains(copy) || $0.text.contains(spin) }
                .map { file.violation($0.number, "a second wait; use the harness's 'until'") }
        }
    }
}

/// Tests wait for events, never for a fixed time. Only the harness's `until` sleeps.
enum SleepRule {
    /// The second makes a daemon slow. No test waits with it.
    static let exempt = [UntilRule.harness, "Tests/Rig/slow_handshakes.c"]

    static func violations(_ files: [SourceFile]) -> [String] {
        let call = #/\b(?:u|nano|clock_nano)?sleep\s*\(|\bTask\.sleep\b|\bThread\.sleep\b/#
            .wordBoundaryKind(.simple)
        let command = #/^\s*sleep\s+[0-9.]/#
        return files.filter { !exempt.contains($0.path) }.flatMap { file in
            file.lines(of: file.code, with: "sleep")
                .filter { $0.text.contains(call) || !file.isSwift && $0.text.contains(command) }
                .map { file.violation($0.number, "a test sleeps; wait for the event instead") }
        }
    }
}

/// A page that names tests names only those that are there.
enum ScenarioRule {
    static func violations(_ page: SourceFile, tests: [SourceFile]) -> [String] {
        page.lines(of: page.text).filter { $0.text.hasPrefix("// |") }.flatMap { line in
            line.text.matches(of: #/`(\w+)\.(\w+)`/#).compactMap { name in
                isThere(String(name.1), String(name.2), in: tests)
                    ? nil
                    : page.violation(line.number, "there is no test '\(name.1).\(name.2)'")
            }
        }
    }

    /// A function of a Swift suite, or of a Python file that also calls it.
    private static func isThere(_ suite: String, _ name: String, in tests: [SourceFile]) -> Bool {
        tests.contains { file in
            file.isSwift
                ? file.code.has("struct \(suite) {") && file.code.has("func \(name)(")
                : file.name == "\(suite).py" && file.text.contains("def \(name)(")
                    && file.text.components(separatedBy: name).count > 2
        }
    }
}

/// Swift shuffles Dictionary and Set anew in every process, so whoever iterates one cannot be
/// replayed. Looking things up is fine.
enum IterationRule {
    static let walks = [
        "map", "flatMap", "compactMap", "filter", "forEach", "keys", "values", "reduce", "first",
        "enumerated", "makeIterator", "randomElement", "popFirst", "allSatisfy", "mapValues",
        "compactMapValues", "elementsEqual", "prefix", "dropFirst", "lazy", "startIndex", "sorted",
        "min", "max",
    ]

    static func violations(_ files: [SourceFile]) -> [String] {
        let swift = files.filter(\.isSwift)
        return Set(swift.map(\.targetName)).sorted().flatMap { target in
            let mine = swift.filter { $0.targetName == target }
            let declared = mine.map { unordered(in: $0.code) }
            let shared = Set(declared.joined().filter { !$0.isPrivate }.map(\.name))
                .subtracting(mine.flatMap { ordered(in: $0.code) })
            return zip(mine, declared).flatMap { file, own in
                violations(file, names: shared.union(own.map(\.name)))
            }
        }
    }

    /// Names declared with a type of unknown order.
    static func unordered(in code: String) -> [(name: String, isPrivate: Bool)] {
        let declared =
            #/(private |fileprivate )?(?:private\(set\) )?\b(?:var|let) (\w+)\s*(?::\s*(?:\[[^\]\[]*(?:\[[^\]]*\])?[^\]\[]*:[^\]]*\]|(?:Swift\.)?(?:Dictionary|Set)<)|=\s*(?:\[\s*:\s*\]|\[[\w.]+\s*:\s*[\w.\[\]]+\]\s*\(|(?:Swift\.)?(?:Dictionary|Set)\b))/#
            .wordBoundaryKind(.simple)
        return code.matches(of: declared).map { (String($0.2), $0.1 != nil) }
    }

    static func ordered(in code: String) -> [String] {
        code.matches(of: #/\b(?:var|let) (\w+)\s*:\s*\[[^\]:]*\]/#.wordBoundaryKind(.simple)).map {
            String($0.1)
        }
    }

    static func violations(_ file: SourceFile, names: Set<String>) -> [String] {
        guard !names.isEmpty else { return [] }
        return file.lines(of: file.code).filter { mentions($0.text, names) }.flatMap { line in
            subjects(line.text).filter(names.contains).map { name in
                file.violation(line.number, "'\(name)' is iterated, in an order that nobody chose")
            }
        }
    }

    /// Few lines do, and the others need no close look.
    private static func mentions(_ line: Substring, _ names: Set<String>) -> Bool {
        line.utf8.split { !isOfWord($0) }.contains { names.contains(String(Substring($0))) }
    }

    private static func isOfWord(_ byte: UInt8) -> Bool {
        switch byte {
        case UInt8(ascii: "a")...UInt8(ascii: "z"), UInt8(ascii: "A")...UInt8(ascii: "Z"),
            UInt8(ascii: "0")...UInt8(ascii: "9"), UInt8(ascii: "_"), 128...:
            true
        default: false
        }
    }

    /// What a line walks through: `for x in NAME`, `NAME.map`, `Array(NAME)`.
    static func subjects(_ line: Substring) -> [String] {
        let loop = #/\bfor\b.*?\bin\s+(?:\w+[?!]?\.)*(\w+)\s*(?:\{|where\b|$)/#.wordBoundaryKind(
            .simple)
        let walk = #/\b(\w+)[?!]?\.(\w+)\b/#.wordBoundaryKind(.simple)
        let copy = #/\b(?:Array|ContiguousArray)\(\s*(?:\w+[?!]?\.)*(\w+)\s*\)/#.wordBoundaryKind(
            .simple)
        return line.matches(of: loop).map { String($0.1) }
            + overlapping(line, walk) + line.matches(of: copy).map { String($0.1) }
    }

    /// Chains overlap: in `a.b.map` both `a.b` and `b.map` are asked about.
    private static func overlapping(
        _ line: Substring, _ walk: Regex<(Substring, Substring, Substring)>
    )
        -> [String]
    {
        var found: [String] = []
        var rest = line
        while let match = rest.firstMatch(of: walk) {
            if walks.contains(String(match.2)) { found.append(String(match.1)) }
            rest = rest[match.2.startIndex...]
        }
        return found
    }
}

/// `services/` and the programs are two views of one list.
enum ServiceRule {
    /// Programs that people run, not systemd.
    static let tools: Set = ["martlet", "martlet-simulate", "martlet-load", "martlet-container"]
    /// Units that are named after no program. Examples and the units of Container Linux start what they like.
    static let companions: Set = [
        "martlet-backup", "martlet-backup-volumes", "martlet-drain", "martlet-haproxy",
        "martlet-patch", "martlet-stand-in", "martlet-update-fallback", "martlet-withdraw",
    ]

    static func violations(units: [SourceFile], programs: [String]) -> [String] {
        let services = units.filter {
            $0.path.hasSuffix(".service") && !$0.path.contains("/examples/")
                && !$0.path.contains("/compat/")
                && !companions.contains(program(of: $0.name))
        }
        let named = Set(services.map { program(of: $0.name) })
        let orphans = services.flatMap { unit -> [String] in
            let name = program(of: unit.name)
            return
                (programs.contains(name)
                ? [] : [unit.violation(1, "there is no program '\(name)'")])
                + startComplaints(unit, name)
        }
        return orphans
            + programs.filter { !tools.contains($0) && !named.contains($0) }
            .map { "services: the program '\($0)' has no unit" }
    }

    static func program(of unit: String) -> String {
        String(unit.prefix { $0 != "." && $0 != "@" })
    }

    private static func startComplaints(_ unit: SourceFile, _ name: String) -> [String] {
        unit.lines(of: unit.text).compactMap { line in
            guard let found = line.text.firstMatch(of: #/^ExecStart=[-+!:@]*(\S+)/#) else {
                return nil
            }
            let started = found.1.split(separator: "/").last.map(String.init)
            return started == name
                ? nil : unit.violation(line.number, "it starts '\(found.1)', not '\(name)'")
        }
    }
}

/// The top of the repository holds seven things and the customary files.
enum TopLevelRule {
    static let permitted: Set = [
        "Package.swift", "Sources", "Tests", "proto", "services", "compose", "docs", "README.md",
        "LICENSE", "CHANGELOG.md", "CONTRIBUTING.md", "SECURITY.md", ".ci", ".github", ".gitignore",
        ".swift-format", ".git",
    ]

    static func violations(_ names: [String], ignored: Set<String>) -> [String] {
        names.filter { !permitted.contains($0) && !ignored.contains($0) }
            .map { "'\($0)' does not belong at the top of the repository" }
    }

    static func ignored(_ file: SourceFile) -> Set<String> {
        Set(
            file.text.split(separator: "\n").map {
                $0.trimmingPrefix("/").split(separator: "/").first.map(String.init) ?? ""
            })
    }
}

/// The repository speaks of itself, not of where it was written.
enum WordRule {
    /// Written in two halves, so that this file keeps its own rule.
    static let words = [
        ("/wo", "rk/"), ("/tmp/", "wt"), ("/tmp/", "plan"), ("/ro", "ot/"), ("clau", "de"),
        ("anthro", "pic"), ("open", "ai"), ("chat", "gpt"), ("copi", "lot"),
        ("language mo", "del"), ("co-auth", "ored-by"), ("generated w", "ith "),
    ].map { $0.0 + $0.1 }

    static func violations(_ files: [SourceFile]) -> [String] {
        files.flatMap { file in
            let text = file.text.lowercased()
            return words.flatMap { word in
                file.lines(of: text, with: word).map {
                    file.violation(
                        $0.number,
                        "'\(word)' refers to the machine or the tools that the project was written with"
                    )
                }
            }
        }
    }
}
