/// Gets the words of `[Container]` through podman's generator unchanged.
///
/// The generator of podman 5.4 ends a list at an empty word, ignores a line with an unknown escape,
/// and takes a quote off one end of a value. It also writes the word `;` without an escape, so that
/// systemd would run the rest of the command on the host. `protect` prepares its input, and
/// `restore` corrects its output.
package enum QuadletWords {
    private enum Syntax {
        /// Words with quotes and escapes, of which an empty one is an argument.
        case arguments
        /// Words with quotes and escapes, of which an empty one means nothing.
        case list
        /// The same without escapes.
        case plainList
        /// One value, which podman or a shell splits later.
        case command

        init?(_ setting: UnitFile.Setting) {
            guard setting.section == "Container" else { return nil }
            switch setting.key {
            case "Exec", "GlobalArgs", "PodmanArgs": self = .arguments
            case "Annotation", "Environment", "EnvironmentFile", "Label", "Mask", "Mount", "Secret",
                "Unmask":
                self = .list
            case "AddCapability", "AddDevice", "DropCapability", "GIDMap", "LogOpt", "Sysctl",
                "UIDMap":
                self = .plainList
            case "Entrypoint", "HealthCmd", "HealthStartupCmd": self = .command
            default: return nil
            }
        }

        func words(in value: String) -> UnitWords? {
            self == .command ? nil : UnitWords(value, unescapes: self != .plainList)
        }
    }

    /// Stands for no text between `protect` and `restore`.
    private static let filler = "martlet-filler-5f0c9a41d27e"
    /// The first line of a service that `restore` has corrected.
    package static let header = "# Written by martlet-scheduler from a Quadlet file.\n"

    /// `restore` would take it out, and so change a word after it has been checked.
    static func hasFiller(_ value: String) -> Bool {
        let texts = [value] + UnitWords(value).all.compactMap(\.text)
        return texts.contains { $0.utf8.contains(filler.utf8) }
    }

    // MARK: Submission

    /// Why podman's generator would ignore or garble the setting.
    static func fault(in setting: UnitFile.Setting) -> UnitFault? {
        guard let syntax = Syntax(setting), let words = syntax.words(in: setting.value) else {
            return nil
        }
        let message: String? =
            if let escape = words.all.compactMap(\.unknownEscape).first {
                "invalid escape '\(escape)' in \(setting.key)=; write a backslash as '\\\\'"
            } else if let word = words.all.first(where: { $0.text == nil }) {
                "'\(word.spelling)' in \(setting.key)= is not UTF-8, which podman requires"
            } else if words.hasOpenQuote, syntax == .plainList {
                "a quote in \(setting.key)= is not closed"
            } else {
                nil
            }
        return message.map { UnitFault($0, line: setting.line) }
    }

    static func warning(for setting: UnitFile.Setting) -> String? {
        guard Syntax(setting)?.words(in: setting.value)?.hasOpenQuote == true else { return nil }
        return "a quote in \(setting.key)= is not closed, so the rest of the line is one word"
    }

    // MARK: The generator's input

    /// Nil if nothing is left of the setting. It also takes those that have a `fault`, which
    /// earlier releases stored.
    static func protect(_ setting: UnitFile.Setting) -> UnitFile.Setting? {
        guard let syntax = Syntax(setting), !setting.value.isEmpty else { return setting }
        var setting = setting
        if let words = syntax.words(in: setting.value) {
            setting.value = words.all.compactMap { spell($0, syntax) }.joined(separator: " ")
        } else if wouldLoseQuote(setting.value) {
            setting.value = filler + setting.value + filler
        }
        return setting.value.isEmpty ? nil : setting
    }

    private static func spell(_ word: UnitWords.Word, _ syntax: Syntax) -> String? {
        guard let text = word.text else { return word.spelling }
        if text.isEmpty { return syntax == .arguments ? filler : nil }
        let hasEscapes = syntax != .plainList && word.spelling.utf8.contains(UInt8(ascii: "\\"))
        return hasEscapes ? UnitWords.quote(text) : word.spelling
    }

    /// Whether a double quote at an end belongs to a word. Quotes around the whole value do not.
    private static func wouldLoseQuote(_ value: String) -> Bool {
        let parts = value.utf8.split(
            separator: UInt8(ascii: "\""), omittingEmptySubsequences: false)
        let (opens, closes) = (parts[0].isEmpty, parts[parts.count - 1].isEmpty)
        guard opens, closes else { return opens || closes }
        return parts.count > 3 && parts[2].first == UInt8(ascii: " ")
    }

    // MARK: The generator's output

    /// The service for systemd. The commands that `source` itself has in `[Service]` stay as they are.
    package static func restore(_ service: String, generatedFrom source: String) -> String {
        let own = Set(source.split(separator: "\n"))
        let lines = service.split(separator: "\n").filter { !$0.hasPrefix("SourcePath=") }
        return header
            + lines.map { (own.contains($0) ? String($0) : restore(line: $0)) + "\n" }.joined()
    }

    private static func restore(line: Substring) -> String {
        guard let (key, value) = UnitLines.assignment(String(line)), key.hasPrefix("Exec"),
            key != "Exec"
        else { return String(line) }
        let words = UnitWords(value).all.map { word -> String in
            let spelling = word.spelling.replacing(filler, with: "")
            return spelling.isEmpty ? "\"\"" : spelling == ";" ? "\\;" : spelling
        }
        return "\(key)=" + words.joined(separator: " ")
    }
}
