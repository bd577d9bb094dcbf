/// The settings of a unit's file, in order.
package struct UnitFile: Equatable, Sendable {
    package struct Setting: Equatable, Sendable {
        package var section: String
        package var key: String
        package var value: String
        package var line: Int
    }

    package private(set) var settings: [Setting] = []
    package private(set) var faults: [UnitFault] = []

    package init(_ text: String) {
        guard text.utf8.count <= Limits.file else {
            faults = [UnitFault("the file is longer than \(Limits.file >> 10) KiB")]
            return
        }
        guard !text.utf8.contains(0) else {
            faults = [UnitFault("the file holds a zero byte: it is no text")]
            return
        }
        read(text)
        if settings.isEmpty, faults.isEmpty { faults = [UnitFault("the file says nothing")] }
    }

    private mutating func read(_ text: String) {
        var section: String?
        let lines = UnitLines(text)
        for line in lines.all {
            if line.text.hasPrefix("[") {
                section = open(line.text, line.number)
            } else {
                add(line.text, to: section, line.number)
            }
        }
        if let begun = lines.unfinished {
            complain("the last line goes on, and nothing follows", begun)
        }
    }

    private mutating func open(_ line: String, _ number: Int) -> String? {
        guard line.hasSuffix("]"), line.utf8.count > 2 else {
            complain("write a section as '[Service]'", number)
            return nil
        }
        return String(line.dropFirst().dropLast())
    }

    private mutating func add(_ line: String, to section: String?, _ number: Int) {
        guard let section else {
            return complain("a setting stands before the first section", number)
        }
        guard let equals = line.firstIndex(of: "="), equals != line.startIndex else {
            return complain("write 'Setting=value'", number)
        }
        settings.append(
            Setting(
                section: section, key: String(UnitLines.trim(line[..<equals])),
                value: String(UnitLines.trim(line[line.index(after: equals)...])), line: number))
    }

    private mutating func complain(_ message: String, _ line: Int) {
        if faults.count < Limits.faults { faults.append(UnitFault(message, line: line)) }
    }

    /// The text without its section `[Install]`: the cluster alone says when a unit starts, and nobody can have
    /// systemd start it at boot.
    package static func withoutInstall(_ text: String) -> String {
        var isInstall = false
        var isContinued = false
        return text.split(separator: "\n", omittingEmptySubsequences: false).filter { line in
            let words = UnitLines.trim(line)
            if !isContinued, words.hasPrefix("[") { isInstall = words == "[Install]" }
            isContinued = words.hasSuffix("\\") && !words.hasPrefix("#") && !words.hasPrefix(";")
            return !isInstall
        }.joined(separator: "\n")
    }

    /// The last value of a setting, which is the one that counts.
    package func value(_ section: String, _ key: String) -> String? {
        settings.last { $0.section == section && $0.key == key }?.value
    }
}

/// The lines of a unit's file that say something: without comments, continued ones joined; systemd.syntax(7).
package struct UnitLines: Sendable {
    package private(set) var all: [(number: Int, text: String)] = []
    /// Where a line begins that goes on after the end; it is not among the others.
    package private(set) var unfinished: Int?

    package init(_ text: String) {
        var begun: (number: Int, text: String)?
        var number = 0
        // systemd ends a line at each of these; nobody hides a setting from us behind one.
        let ends: [Character] = ["\n", "\r\n", "\r"]
        for piece in text.split(omittingEmptySubsequences: false, whereSeparator: ends.contains) {
            number += 1
            let raw = UnitLines.trim(piece)
            // A comment between continued lines is skipped.
            if raw.hasPrefix("#") || raw.hasPrefix(";") { continue }
            let whole = (begun?.text ?? "") + raw
            let first = begun?.number ?? number
            begun = whole.hasSuffix("\\") ? (first, whole.dropLast() + " ") : nil
            if begun == nil, !whole.isEmpty { all.append((first, whole)) }
        }
        unfinished = begun?.number
    }

    package static func trim(_ text: Substring) -> Substring {
        var text = text.drop { $0 == " " || $0 == "\t" }
        while let last = text.last, last.isWhitespace { text.removeLast() }
        return text
    }
}
