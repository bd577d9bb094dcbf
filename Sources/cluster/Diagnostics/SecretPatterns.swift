internal import UnitFiles

/// Finds what is secret by its form: all of a URL but its scheme and host, private keys, join tokens,
/// and the value after a name such as `password=`.
struct SecretPatterns {
    private let text: [UInt8]
    private(set) var ranges: [Range<Int>] = []

    init(_ text: [UInt8]) {
        self.text = text
        var place = 0
        while place < text.count {
            if let range = find(at: place) {
                ranges.append(range)
                place = max(place, range.upperBound - 1)
            }
            place += 1
        }
    }

    private func find(at place: Int) -> Range<Int>? {
        switch text[place] {
        case UInt8(ascii: ":") where has("://", at: place): url(from: place + 3)
        case UInt8(ascii: ":") where has("Authorization:", at: place - 13):
            (place + 1)..<end(from: place) { $0 == 0x0A }
        case UInt8(ascii: ":") where has("\":", at: place - 1):
            value(from: place + 1, named: place - 1)
        case UInt8(ascii: "="): value(from: place + 1, named: place)
        case UInt8(ascii: "1") where has("martlet1.", at: place - 7):
            (place - 7)..<end(from: place) { $0.isBlank || $0.isQuote }
        case UInt8(ascii: "P") where has("PRIVATE KEY-----", at: place): privateKey(at: place)
        default: nil
        }
    }

    private func has(_ word: String, at place: Int) -> Bool {
        place >= 0 && text[place...].starts(with: word.utf8)
    }

    private func end(from place: Int, where isEnd: (UInt8) -> Bool) -> Int {
        text[place...].firstIndex(where: isEnd) ?? text.count
    }

    /// The path goes too: that of a webhook or a discovery URL is its credential. With a user's name
    /// and password, the host cannot be told from them for certain.
    private func url(from start: Int) -> Range<Int>? {
        let word = text[start..<end(from: start, where: \.isBlank)]
        let last = word.lastIndex { !$0.isQuote && !".,:;)".utf8.contains($0) } ?? start - 1
        let url = word[start..<(last + 1)]
        guard !url.contains(UInt8(ascii: "@")) else { return url.indices }
        return url.firstIndex { "/?#".utf8.contains($0) }.map { ($0 + 1)..<url.endIndex }
    }

    private func value(from start: Int, named nameEnd: Int) -> Range<Int>? {
        let before = text[..<nameEnd].suffix(64).reversed().drop { $0 == 0x20 }
        let name = before.prefix { !$0.isBlank && !$0.isQuote }.reversed()
        guard SecretVariable.isSecret(name: String(decoding: name, as: UTF8.self)) else {
            return nil
        }
        let first = end(from: start) { $0 != 0x20 }
        guard first < text.count, text[first].isQuote else {
            return first..<end(from: first) { $0.isBlank || $0.isQuote }
        }
        return (first + 1)..<end(from: first + 1) { $0 == text[first] || $0 == 0x0A }
    }

    /// From the line that begins a key to the line that ends it, or to the end of the text.
    private func privateKey(at place: Int) -> Range<Int>? {
        let before = text[..<place].suffix(24)
        guard before.indices.contains(where: { has("BEGIN ", at: $0) }) else { return nil }
        let body = place + "PRIVATE KEY-----".utf8.count
        return body..<(text[body...].indices.first { has("-----END", at: $0) } ?? text.count)
    }
}
