/// A service that systemd takes by word of mouth (`StartTransientUnit`), without reading all its files anew.
///
/// Only what is in the table below, written plainly, can be said so. A unit with anything else stays a file,
/// and so does one with sections that others read in its file.
package struct TransientUnit: Equatable, Sendable {
    package struct Command: Equatable, Sendable {
        package var words: [String]
        package var mayFail: Bool
    }

    package enum Value: Equatable, Sendable {
        case text(String)
        case texts([String])
        case flag(Bool)
        case number(UInt64)
        case command(Command)
    }

    /// As org.freedesktop.systemd1(5) calls it.
    package struct Property: Equatable, Sendable {
        package var name: String
        package var value: Value
    }

    package private(set) var properties: [Property] = []

    private enum Kind {
        case text
        /// Each with a blank between.
        case names
        case words
        case flag
        case span
        case bytes
        case command
    }

    private static let table: [String: (property: String, kind: Kind)] = [
        "Unit.Description": ("Description", .text),
        "Unit.Documentation": ("Documentation", .names),
        "Unit.After": ("After", .names),
        "Unit.Before": ("Before", .names),
        "Unit.Wants": ("Wants", .names),
        "Unit.Requires": ("Requires", .names),
        "Service.Type": ("Type", .text),
        "Service.ExecStartPre": ("ExecStartPre", .command),
        "Service.ExecStart": ("ExecStart", .command),
        "Service.ExecStartPost": ("ExecStartPost", .command),
        "Service.ExecReload": ("ExecReload", .command),
        "Service.ExecStop": ("ExecStop", .command),
        "Service.ExecStopPost": ("ExecStopPost", .command),
        "Service.Restart": ("Restart", .text),
        "Service.RestartSec": ("RestartUSec", .span),
        "Service.TimeoutStartSec": ("TimeoutStartUSec", .span),
        "Service.TimeoutStopSec": ("TimeoutStopUSec", .span),
        "Service.RemainAfterExit": ("RemainAfterExit", .flag),
        "Service.KillMode": ("KillMode", .text),
        "Service.NotifyAccess": ("NotifyAccess", .text),
        "Service.User": ("User", .text),
        "Service.Group": ("Group", .text),
        "Service.WorkingDirectory": ("WorkingDirectory", .text),
        "Service.Environment": ("Environment", .words),
        "Service.Slice": ("Slice", .text),
        "Service.Delegate": ("Delegate", .flag),
        "Service.MemoryMax": ("MemoryMax", .bytes),
        "Service.MemoryHigh": ("MemoryHigh", .bytes),
        "Service.NoNewPrivileges": ("NoNewPrivileges", .flag),
        "Service.PrivateTmp": ("PrivateTmp", .flag),
        "Service.DynamicUser": ("DynamicUser", .flag),
        "Service.SyslogIdentifier": ("SyslogIdentifier", .text),
    ]

    /// Sections that say nothing to systemd, or nothing that counts here.
    private static let silent = ["X-Fleet", "X-Martlet", "Install"]

    /// Nil: its file is needed.
    package init?(_ file: UnitFile, of name: UnitName) {
        guard name.kind == "service", file.faults.isEmpty else { return nil }
        for setting in file.settings where !TransientUnit.silent.contains(setting.section) {
            guard let entry = TransientUnit.table["\(setting.section).\(setting.key)"],
                let value = TransientUnit.value(setting.value, entry.kind, of: name)
            else { return nil }
            properties.append(Property(name: entry.property, value: value))
        }
        // Files that others read say it by their presence.
        guard properties.contains(where: { $0.name == "ExecStart" }) else { return nil }
    }

    private static func value(_ raw: String, _ kind: Kind, of name: UnitName) -> Value? {
        // An empty value takes back what was said before, and a backslash has many meanings.
        guard !raw.isEmpty, !raw.contains("\\"), let text = expanded(raw, of: name) else {
            return nil
        }
        switch kind {
        case .text: return .text(text)
        case .names: return .texts(text.split(separator: " ").map(String.init))
        case .words: return words(text).map { .texts($0) }
        case .flag: return flag(text).map { .flag($0) }
        case .span: return microseconds(text).map { .number($0) }
        case .bytes:
            return text == "infinity"
                ? .number(.max) : (try? Demand.bytes(text)).map { .number(UInt64($0)) }
        case .command: return command(text).map { .command($0) }
        }
    }

    /// Nil when there is a specifier that only systemd knows.
    private static func expanded(_ text: String, of name: UnitName) -> String? {
        var rest = text[...]
        while let percent = rest.firstIndex(of: "%") {
            let next = rest.index(after: percent)
            guard next < rest.endIndex, "nNpi%".contains(rest[next]) else { return nil }
            rest = rest[rest.index(after: next)...]
        }
        return name.expand(text)
    }

    private static func command(_ text: String) -> Command? {
        let mayFail = text.hasPrefix("-")
        guard let words = words(mayFail ? String(text.dropFirst()) : text),
            words.first?.hasPrefix("/") == true, !words.contains(";")
        else { return nil }
        return Command(words: words, mayFail: mayFail)
    }

    /// Split at blanks, but for those in quotes, which surround whole words only.
    private static func words(_ text: String) -> [String]? {
        var words: [String] = []
        var rest = text[...]
        while true {
            rest = rest.drop { $0 == " " || $0 == "\t" }
            guard let first = rest.first else { return words }
            if first == "\"" || first == "'" {
                rest.removeFirst()
                guard let end = rest.firstIndex(of: first) else { return nil }
                words.append(String(rest[..<end]))
                rest = rest[rest.index(after: end)...]
                guard rest.first.map({ $0 == " " || $0 == "\t" }) ?? true else { return nil }
            } else {
                let word = rest.prefix { $0 != " " && $0 != "\t" }
                guard !word.contains("\""), !word.contains("'") else { return nil }
                words.append(String(word))
                rest = rest[word.endIndex...]
            }
        }
    }

    private static func flag(_ text: String) -> Bool? {
        switch text.lowercased() {
        case "1", "yes", "true", "on": true
        case "0", "no", "false", "off": false
        default: nil
        }
    }

    /// "5", "500ms", "10s", "5min", "2h", "infinity"
    private static func microseconds(_ text: String) -> UInt64? {
        if text == "infinity" { return .max }
        let units: [String: UInt64] = [
            "": 1_000_000, "ms": 1_000, "s": 1_000_000, "min": 60_000_000, "h": 3_600_000_000,
        ]
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        guard let number = UInt64(digits), number < 1 << 30,
            let unit = units[String(text.dropFirst(digits.count))]
        else { return nil }
        return number * unit
    }
}
