internal import Base
internal import UnitFiles

/// A unit's file as fleet sends it: a list of settings, each with its section.
enum UnitOptions {
    static func json(of text: String) -> [JSON] {
        UnitFile(text).settings.map {
            .object([
                .init("name", .string($0.key)), .init("section", .string($0.section)),
                .init("value", .string($0.value)),
            ])
        }
    }

    /// The file. Nothing in a setting may look like another one.
    static func text(_ options: [JSON]) throws(UnitFault) -> String {
        guard options.count <= Limits.items else {
            throw UnitFault("there are \(options.count) options; \(Limits.items) are possible")
        }
        var sections: [(name: String, lines: String)] = []
        for option in options {
            let words = ["section", "name", "value"].map { option[$0]?.text }
            guard let section = words[0], let name = words[1], let value = words[2] else {
                throw UnitFault("an option has \"section\", \"name\" and \"value\", each a text")
            }
            guard isWord(section, but: "[]"), isWord(name, but: "=[]#;"), isOneSetting(value)
            else { throw UnitFault("'\(name)' of '\(section)' would be more than one setting") }
            // Several settings of one section stand together; their order stays.
            let place = sections.firstIndex { $0.name == section }
            if place == nil { sections.append((section, "")) }
            sections[place ?? sections.count - 1].lines += "\(name)=\(value)\n"
        }
        return sections.map { "[\($0.name)]\n\($0.lines)" }.joined(separator: "\n")
    }

    private static func isWord(_ text: String, but forbidden: String) -> Bool {
        !text.isEmpty && !text.hasSuffix("\\")
            && text.unicodeScalars.allSatisfy {
                $0.value >= 0x20 && !forbidden.unicodeScalars.contains($0)
            }
    }

    /// A line may end only where it goes on.
    private static func isOneSetting(_ value: String) -> Bool {
        let lines = value.split(
            omittingEmptySubsequences: false, whereSeparator: { $0.isNewline })
        return lines.dropLast().allSatisfy { $0.hasSuffix("\\") }
            && lines.last?.hasSuffix("\\") != true && !value.utf8.contains(0)
            && UnitLines("Key=\(value)").all.count == 1
    }

    /// Whether both say the same, however it is written.
    static func areAlike(_ left: String, _ right: String) -> Bool {
        func essence(_ text: String) -> [[String]] {
            UnitFile(text).settings.map { [$0.section, $0.key, $0.value] }
        }
        return left == right || essence(left) == essence(right)
    }
}
