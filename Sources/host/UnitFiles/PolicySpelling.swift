/// The other spellings of `Backup=` and `Standby=`: days, weeks, words, and underscores in names.
package enum PolicySpelling {
    private static let words = [
        "hourly": "1h", "daily": "24h", "weekly": "168h", "monthly": "720h", "off": "no",
        "false": "no", "never": "no", "on": "yes", "true": "yes",
    ]
    private static let hours: [Character: Int] = ["d": 24, "w": 168]

    /// The value as every release reads it. A value in that form is returned unchanged.
    package static func canonical(_ text: String) -> String {
        text.split(separator: " ", omittingEmptySubsequences: false).map { word in
            let start = word.firstIndex(of: "=").map(word.index(after:)) ?? word.startIndex
            let name = String(word[..<start].map { $0 == "_" ? "-" : $0 })
            let isDuration = ["", "interval=", "promote="].contains(name)
            return name + (isDuration ? duration(word[start...]) : String(word[start...]))
        }.joined(separator: " ")
    }

    private static func duration(_ text: Substring) -> String {
        guard let unit = text.last.flatMap({ hours[$0] }), let count = UInt16(text.dropLast())
        else {
            return words[text.lowercased()] ?? String(text)
        }
        return "\(Int(count) * unit)h"
    }
}
