extension [UInt8] {
    var rawLines: [ArraySlice<UInt8>] {
        split(separator: UInt8(ascii: "\n"), omittingEmptySubsequences: false)
    }

    /// The lines without a byte order mark and carriage returns.
    var textLines: [String] {
        rawLines.map { line in
            let text = line.trimmingPrefix([0xEF, 0xBB, 0xBF])
            return String(
                decoding: text.last == UInt8(ascii: "\r") ? text.dropLast() : text, as: UTF8.self)
        }
    }
}

extension StringProtocol {
    var trimmed: String {
        guard let end = lastIndex(where: { !$0.isWhitespace }) else { return "" }
        return String(self[...end].drop(while: \.isWhitespace))
    }

    /// The parts of "NAME=VALUE" or "NAME".
    var assignment: (name: String, value: String?) {
        guard let sign = firstIndex(of: "=") else { return (String(self), nil) }
        return (String(self[..<sign]), String(self[index(after: sign)...]))
    }
}
