internal import UnitFiles
internal import YAML

/// Reads or writes a unit file that runs podman, including the podman command line. As with `MappingCoder`,
/// the same calls serve both directions: each setting is parsed into a value or generated from one,
/// and a setting that nothing takes is rejected.
///
/// A key is "Service/Restart" for a setting, or "--env" for a flag of the command.
struct PodmanUnit {
    private struct Setting {
        var key: String
        var value: String
        var line: Int
        var isTaken = false
    }

    let isReading: Bool
    /// The podman subcommand: "run", "pod create".
    var verb: [String] = []
    /// The image and its arguments, as written in the file.
    var operands: [String] = []
    private var lines: [Setting] = []
    private(set) var faults: [UnitFault] = []

    /// Creates a writer.
    init(_ verb: [String]) {
        isReading = false
        self.verb = verb
    }

    mutating func reject(_ message: String, _ line: Int = 0) {
        if faults.count < Limits.faults { faults.append(UnitFault(message, line: line)) }
    }

    private mutating func take(_ key: String) -> [(value: String, line: Int)] {
        var found: [(String, Int)] = []
        for place in lines.indices where lines[place].key == key && !lines[place].isTaken {
            lines[place].isTaken = true
            found.append((lines[place].value, lines[place].line))
        }
        return found
    }

    private mutating func putAll(_ key: String, _ values: [String]) {
        lines += values.map { Setting(key: key, value: $0, line: 0) }
    }

    private static func show(_ key: String, _ value: String) -> String {
        "'\(key.split(separator: "/").last ?? "")=\(value)'"
    }

    // MARK: Settings

    /// One value for each setting with this key, except the derived settings in `passing`.
    mutating func many<Value>(
        _ key: String, _ values: inout [Value], write: (Value) -> String, read: (String) -> Value?,
        passing: [String] = []
    ) {
        guard isReading else { return putAll(key, values.map(write) + passing) }
        var passing = passing
        for (text, line) in take(key) {
            if let place = passing.firstIndex(of: text) {
                passing.remove(at: place)
            } else if let value = read(text) {
                values.append(value)
            } else {
                reject("\(PodmanUnit.show(key, text)) has no equivalent in Kubernetes", line)
            }
        }
    }

    /// A single value; the last setting wins.
    mutating func one<Value>(
        _ key: String, _ value: inout Value?, write: (Value) -> String, read: (String) -> Value?
    ) {
        var values: [Value] = []
        if !isReading, let value { values = [value] }
        many(key, &values, write: write, read: read)
        if isReading, let last = values.last { value = last }
    }

    /// Literal text in a command, with `%` and `$` escaped.
    mutating func text(_ key: String, _ value: inout String?) {
        one(key, &value, write: Literal.escape, read: Literal.unescape)
    }

    mutating func texts(_ key: String, _ values: inout [String]) {
        many(key, &values, write: Literal.escape, read: Literal.unescape)
    }

    mutating func number(_ key: String, _ value: inout Int?) {
        one(key, &value, write: { String($0) }, read: Int.init(line:))
    }

    /// A boolean flag.
    mutating func flag(_ key: String, _ value: inout Bool?) {
        one(key, &value, write: { $0 ? "true" : "false" }, read: { Bool($0.isEmpty ? "true" : $0) })
    }

    /// A setting that integrates podman with systemd. Any value is accepted when reading.
    mutating func integration(_ key: String, _ values: String...) {
        if isReading { _ = take(key) } else { putAll(key, values) }
    }

    /// Accepts and ignores the settings with these keys whose value does not affect the container.
    mutating func ignore(_ keys: [String], where isIdle: (String) -> Bool) {
        for place in lines.indices
        where keys.contains(lines[place].key) && isIdle(lines[place].value) {
            lines[place].isTaken = true
        }
    }

    /// The raw values of a key, without marking them as taken.
    func values(_ key: String) -> [String] { lines.filter { $0.key == key }.map(\.value) }

    /// A setting that is derived from others. When reading, it must be absent or match them.
    mutating func derived(_ key: String, _ values: [String]) {
        guard isReading else { return putAll(key, values) }
        let found = take(key)
        guard let first = found.first, found.map(\.value).sorted() != values.sorted() else {
            return
        }
        let wanted =
            values.isEmpty
            ? "no such setting" : values.map { PodmanUnit.show(key, $0) }.joined(separator: " ")
        reject(
            "\(PodmanUnit.show(key, first.value)) is inconsistent with the other settings: "
                + "expected \(wanted)",
            first.line)
    }

    // MARK: Fields preserved in [X-Kubernetes]

    mutating func preserved<Value: ManifestPart>(_ name: String, _ values: inout [Value]) {
        many(
            "X-Kubernetes/\(name)", &values, write: { MappingCoder.write($0).flow },
            read: PodmanUnit.part)
    }

    mutating func preserved<Value: ManifestPart>(_ name: String, _ value: inout Value?) {
        one(
            "X-Kubernetes/\(name)", &value, write: { MappingCoder.write($0).flow },
            read: PodmanUnit.part)
    }

    mutating func preserved<Value: Scalar>(_ name: String, _ value: inout Value?) {
        one(
            "X-Kubernetes/\(name)", &value, write: { $0.yaml.flow },
            read: { PodmanUnit.yaml($0).flatMap { Value($0) } })
    }

    mutating func preserved(_ name: String, _ pairs: inout [Pair]) {
        many(
            "X-Kubernetes/\(name)", &pairs, write: { Quoting.quote($0.word) },
            read: { UnitWords($0).texts.flatMap { $0.count == 1 ? Pair($0[0]) : nil } })
    }

    private static func yaml(_ text: String) -> YAML? {
        guard let documents = try? YAML.documents(Array(text.utf8)), documents.count == 1 else {
            return nil
        }
        return documents[0]
    }

    private static func part<Value: ManifestPart>(_ text: String) -> Value? {
        guard let yaml = yaml(text) else { return nil }
        let (value, coder): (Value, MappingCoder) = MappingCoder.read(yaml)
        return coder.faults.isEmpty ? value : nil
    }
}

// MARK: Files

extension PodmanUnit {
    private static let sections = ["Unit", "Service", "Install", "X-Martlet", "X-Kubernetes"]
    /// The beginnings of the keys that were derived differently before `Format=2`.
    private static let changedKeys = [
        "--health-", "--dns-search", "--dns-option", "--publish", "X-Martlet/Health",
        "Service/ExecStartP", "Service/ExecStopPost", "Service/RuntimeDirectory",
    ]

    /// Parses a unit file; nil if it does not run podman.
    init?(_ file: UnitFile) {
        isReading = true
        let starts = file.settings.filter {
            $0.section == "Service" && $0.key == "ExecStart" && !$0.value.isEmpty
        }
        guard starts.count == 1, let start = starts.first, let words = UnitWords(start.value).texts,
            words.first?.split(separator: "/").last == "podman"
        else { return nil }
        for setting in file.settings where setting != start {
            let section = setting.section == "X-Fleet" ? "X-Martlet" : setting.section
            lines.append(
                Setting(key: "\(section)/\(setting.key)", value: setting.value, line: setting.line))
        }
        takeCommand(Array(words.dropFirst()), start.line)
        let isImported = ["Kind", "Place"].contains { file.value("X-Kubernetes", $0) != nil }
        guard isImported, file.value("X-Kubernetes", "Format") == nil else { return }
        lines.removeAll { line in PodmanUnit.changedKeys.contains { line.key.hasPrefix($0) } }
    }

    private mutating func takeCommand(_ words: [String], _ line: Int) {
        verb = Array(words.prefix(words.first == "pod" ? 2 : 1))
        var rest = words.dropFirst(verb.count)
        while let word = rest.first, word.hasPrefix("-"), word != "--" {
            rest.removeFirst()
            let halves = word.fields("=", maxSplits: 1)
            let key = Podman.short[halves[0]] ?? halves[0]
            if halves.count == 2 || Podman.alone.contains(key) {
                lines.append(
                    Setting(key: key, value: halves.count == 2 ? halves[1] : "", line: line))
            } else {
                lines.append(Setting(key: key, value: rest.popFirst() ?? "", line: line))
            }
        }
        if rest.first == "--" { rest.removeFirst() }
        operands = Array(rest)
    }

    /// Rejects every setting that was not taken.
    mutating func rejectUnused() {
        for line in lines where !line.isTaken {
            reject(
                "\(PodmanUnit.show(line.key, line.value)) has no equivalent in Kubernetes",
                line.line)
        }
    }

    /// The generated unit file.
    var text: String {
        var out = ""
        var sections = PodmanUnit.sections
        for line in lines where line.key.hasPrefix("X-Service ") && line.key.hasSuffix("/Port") {
            sections.insert(String(line.key.dropLast("/Port".count)), at: sections.count - 1)
        }
        for section in sections {
            var body = ""
            if section == "Service" { body += "ExecStart=\(command)\n" }
            for line in lines where line.key.hasPrefix("\(section)/") {
                body += "\(line.key.dropFirst(section.utf8.count + 1))=\(line.value)\n"
            }
            if !body.isEmpty { out += (out.isEmpty ? "" : "\n") + "[\(section)]\n" + body }
        }
        return out
    }

    /// The podman command, with one flag on each line.
    private var command: String {
        let flags = lines.filter { $0.key.hasPrefix("--") }.map { line in
            let isAlone = line.value.isEmpty && Podman.alone.contains(line.key)
            return isAlone ? line.key : Quoting.quote("\(line.key)=\(line.value)")
        }
        let last = operands.map(Quoting.quote).joined(separator: " ")
        let parts = ["\(Podman.path) \(verb.joined(separator: " "))"] + flags + [last]
        return parts.joined(separator: " \\\n    ")
    }
}

/// podman's command line, as far as it has to be known to read one.
enum Podman {
    static let path = "/usr/bin/podman"
    static let short = [
        "-e": "--env", "-v": "--volume", "-p": "--publish", "-w": "--workdir", "-u": "--user",
        "-h": "--hostname",
        "-d": "--detach", "-t": "--tty", "-i": "--interactive", "--net": "--network",
        "--dns-opt": "--dns-option",
    ]
    /// They need no value.
    static let alone: Set = [
        "--detach", "--tty", "--interactive", "--rm", "--replace", "--privileged", "--read-only",
        "--init", "--rootfs",
    ]
}
