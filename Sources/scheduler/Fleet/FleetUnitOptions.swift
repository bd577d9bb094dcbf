internal import Base
internal import UnitFiles

/// Converts between a unit file and fleet's form of it, a list of section, name and value.
enum FleetUnitOptions {
    static func json(of text: String) -> [JSON] {
        UnitFile(text).settings.map {
            .object([
                .init("name", .string($0.key)), .init("section", .string($0.section)),
                .init("value", .string($0.value)),
            ])
        }
    }

    /// Builds the unit file. It rejects any option that could inject another setting.
    static func text(_ options: [JSON]) throws(UnitFault) -> String {
        guard options.count <= Limits.items else {
            throw UnitFault("too many options: \(options.count) (limit: \(Limits.items))")
        }
        var sections: [(name: String, lines: String)] = []
        var places: [String: Int] = [:]
        for option in options {
            let words = ["section", "name", "value"].map { option[$0]?.text }
            guard let section = words[0], let name = words[1], let value = words[2] else {
                throw UnitFault("each option needs the string fields 'section', 'name' and 'value'")
            }
            guard isWord(section, but: "[]"), isWord(name, but: "=[]#;"), isOneSetting(value)
            else {
                throw UnitFault(
                    "invalid option '\(name)' in section '\(section)': it must form exactly one setting"
                )
            }
            // Group the settings by section, keeping their order.
            let place = places[section] ?? sections.count
            places[section] = place
            if place == sections.count { sections.append((section, "")) }
            sections[place].lines += "\(name)=\(value)\n"
        }
        return sections.map { "[\($0.name)]\n\($0.lines)" }.joined(separator: "\n")
    }

    private static func isWord(_ text: String, but forbidden: String) -> Bool {
        !text.isEmpty && !text.hasSuffix("\\")
            && text.unicodeScalars.allSatisfy {
                $0.value >= 0x20 && !forbidden.unicodeScalars.contains($0)
            }
    }

    /// A value may contain a line break only after a backslash, and must not continue past its end.
    private static func isOneSetting(_ value: String) -> Bool {
        let lines = value.split(
            omittingEmptySubsequences: false, whereSeparator: { $0.isNewline })
        let parsed = UnitLines("Key=\(value)\nNext=").all
        return lines.dropLast().allSatisfy { $0.hasSuffix("\\") } && !value.utf8.contains(0)
            && parsed.count == 2 && parsed[1].text == "Next="
    }

    /// Whether two unit files have the same settings, ignoring layout and comments.
    static func areEquivalent(_ left: String, _ right: String) -> Bool {
        func essence(_ text: String) -> [[String]] {
            UnitFile(text).settings.map { [$0.section, $0.key, $0.value] }
        }
        return left == right || essence(left) == essence(right)
    }
}
