internal import UnitFiles

/// The variables that a converted unit has in plain text, and the unit without their values.
struct PlainVariables {
    private struct Place {
        let value: [UInt8]
        /// From 1 on. The first is in `[Container]`.
        let lines: [Int]
    }

    private let text: String
    private var places: [String: Place] = [:]

    /// Of two lines with one name it takes the first, because the second is of `x-martlet`, and wins.
    init(_ text: String) {
        self.text = text
        let settings = UnitFile(text).settings
        let inherited = settings.filter { $0.section == "Container" && $0.key == "PodmanArgs" }
        for setting in settings where setting.key == "Environment" {
            guard let words = UnitWords(setting.value).texts, words.count == 1,
                let equals = words[0].utf8.firstIndex(of: UInt8(ascii: "=")),
                let word = PlainVariables.literal(
                    words[0], doubling: setting.section == "Container" ? "%$" : "%")
            else { continue }
            let halves = word.split(
                separator: UInt8(ascii: "="), maxSplits: 1, omittingEmptySubsequences: false)
            let name = String(decoding: halves[0], as: UTF8.self)
            guard equals != words[0].startIndex, places[name] == nil else { continue }
            if setting.section == "Container" {
                places[name] = Place(value: Array(halves[1]), lines: [setting.line])
            } else if let flag = inherited.first(where: { $0.value == "--env=\(name)" }) {
                places[name] = Place(value: Array(halves[1]), lines: [flag.line, setting.line])
            }
        }
    }

    /// Nil if systemd would expand a part of the word.
    private static func literal(_ word: String, doubling signs: String) -> [UInt8]? {
        var (rest, bytes) = (Array(word.utf8)[...], [UInt8]())
        while let byte = rest.popFirst() {
            guard !signs.utf8.contains(byte) || rest.popFirst() == byte else { return nil }
            bytes.append(byte)
        }
        return bytes
    }

    var values: [String: [UInt8]] { places.mapValues(\.value) }

    /// The unit that takes the variables of `values` from the secret with this name.
    func text(taking values: SecretValues, from secret: String) -> String {
        var lines: [String?] = text.utf8.split(separator: 0x0A, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        for variable in values.variables {
            for (index, line) in (places[variable.name]?.lines ?? []).enumerated()
            where lines.indices.contains(line - 1) {
                lines[line - 1] = index == 0 ? variable.line : nil
            }
        }
        return lines.compactMap { $0 }.joined(separator: "\n")
            + "\n[X-Martlet]\nSecret=\(secret):\(SecretVariable.credential)\n"
    }
}
