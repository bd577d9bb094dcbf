package import YAML

extension YAML.Fault {
    /// Names the invisible causes of a syntax error in `text`, to follow its message.
    package func hint(in text: [UInt8], firstLine: Int = 1) -> String {
        let lines = text.split(separator: 0x0A, omittingEmptySubsequences: false)
            .prefix(max(0, line - firstLine + 1)).suffix(2)
        if lines.last?.prefix(while: { $0 <= 0x20 }).contains(0x09) == true {
            return "; indent with spaces, not tabs"
        }
        let hasNoBreakSpace = lines.contains { $0.contains([0xC2, 0xA0]) }
        return hasNoBreakSpace ? "; replace the no-break space (U+00A0) in or before this line" : ""
    }
}
