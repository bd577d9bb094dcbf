package import Base

/// Replaces known secret values in a text, and whatever `SecretPatterns` finds.
package struct Redactor: Sendable {
    package static let mark = "[redacted]"

    /// The known values, by their first four bytes.
    private var values: [UInt32: Set<[UInt8]>] = [:]
    /// Whether some value starts with these two bytes.
    private var starts = [Bool](repeating: false, count: 1 << 16)

    package init() {}

    /// Learns a value, each of its lines, and the spellings that messages give them.
    package mutating func learn(_ value: [UInt8]) {
        let lines = value.split { $0 == 0x0A || $0 == 0x0D }.map(\.trimmed)
        for line in lines where lines.count == 1 || line.count >= Limits.shortestPart {
            guard line.count >= Limits.shortestSecret, !Redactor.isCommonplace(line) else {
                continue
            }
            let quoted = JSON.string(String(decoding: line, as: UTF8.self)).line
            insert(line)
            insert(Array(quoted.utf8.dropFirst().dropLast()))
            insert(Array(TerminalText.escape(line).utf8))
            insert(Array(Escape.path(line).utf8))
        }
        guard value.count >= Limits.shortestPart else { return }
        insert(Array(Base64.encode(value).utf8.prefix { $0 != UInt8(ascii: "=") }))
    }

    package mutating func learn(_ value: some StringProtocol) { learn(Array(value.utf8)) }

    /// An IPv4 address or a truth value says nothing, and logs are useless without them.
    private static func isCommonplace(_ value: [UInt8]) -> Bool {
        let text = String(decoding: value, as: UTF8.self)
        let numbers = text.split(separator: ".", omittingEmptySubsequences: false)
        return ["true", "false"].contains(text)
            || (numbers.count == 4 && numbers.allSatisfy { UInt8($0) != nil })
    }

    private mutating func insert(_ value: [UInt8]) {
        guard value.count >= Limits.shortestSecret else { return }
        starts[Int(value[0]) << 8 | Int(value[1])] = true
        values[value.span.little(at: 0), default: []].insert(value)
    }

    package func redact(_ text: [UInt8]) -> [UInt8] {
        let ranges = knownValues(in: text) + SecretPatterns(text).ranges
        var (result, end) = ([UInt8](), Int?.none)
        for range in ranges.sorted(by: { $0.lowerBound < $1.lowerBound }) where !range.isEmpty {
            if range.lowerBound > end ?? -1 {
                result += text[(end ?? 0)..<range.lowerBound] + Redactor.mark.utf8
            }
            end = max(end ?? 0, range.upperBound)
        }
        return result + text[(end ?? 0)...]
    }

    package func redact(_ text: String) -> String {
        String(decoding: redact(Array(text.utf8)), as: UTF8.self)
    }

    /// Redacts each string, so that the result is still JSON.
    package func redact(_ json: JSON) -> JSON {
        switch json {
        case .string(let text): .string(redact(text))
        case .array(let items): .array(items.map { redact($0) })
        case .object(let members): .object(members.map { .init($0.name, redact($0.value)) })
        case .null, .bool, .integer, .number: json
        }
    }

    private func knownValues(in text: [UInt8]) -> [Range<Int>] {
        var (ranges, start) = ([Range<Int>](), 0)
        while start + Limits.shortestSecret <= text.count {
            defer { start += 1 }
            guard starts[Int(text[start]) << 8 | Int(text[start + 1])],
                let candidates = values[text.span.little(at: start)]
            else { continue }
            let found = candidates.compactMap { Redactor.match($0, in: text, at: start) }
            guard let longest = found.max(by: { $0.upperBound < $1.upperBound }) else { continue }
            ranges.append(longest)
            // A long match is not searched again, except where another value may reach beyond it.
            start = max(start, longest.upperBound - Limits.telltalePrefix)
        }
        return ranges
    }

    /// The whole words that the value is part of. Half a word could be the rest of another secret.
    private static func match(_ value: [UInt8], in text: [UInt8], at start: Int) -> Range<Int>? {
        let length = zip(value, text[start...]).prefix { $0 == $1 }.count { _ in true }
        guard length >= min(value.count, Limits.telltalePrefix) else { return nil }
        let lower = text[..<start].lastIndex(where: \.endsWord).map { $0 + 1 } ?? 0
        let upper = text[(start + length)...].firstIndex(where: \.endsWord) ?? text.count
        guard value.count < Limits.shortestPart else { return lower..<upper }
        let isWord = lower == start && text[(start + length)..<upper].allSatisfy { $0 == 0x2E }
        return isWord ? start..<(start + length) : nil
    }
}

extension UInt8 {
    var isBlank: Bool { self <= 0x20 }
    var isQuote: Bool { self == 0x22 || self == 0x27 || self == 0x60 }
    fileprivate var endsWord: Bool { isBlank || isQuote || UInt8.separators.contains(self) }

    private static let separators = Array("=,:;/@&()[]{}<>".utf8)
}

extension ArraySlice<UInt8> {
    fileprivate var trimmed: [UInt8] {
        Array(drop(while: \.isBlank).reversed().drop(while: \.isBlank).reversed())
    }
}
