/// Reads text as systemd and podman do: by bytes. Swift's characters would join a separator with a
/// combining mark that follows it.
extension String {
    func fields(separatedBy separator: Unicode.Scalar, maxSplits: Int = .max) -> [String] {
        unicodeScalars.split(
            separator: separator, maxSplits: maxSplits, omittingEmptySubsequences: false
        ).map { String(Substring($0)) }
    }

    /// Nil unless it begins with `prefix`.
    func after(_ prefix: String) -> String? {
        guard utf8.starts(with: prefix.utf8) else { return nil }
        return String(decoding: utf8.dropFirst(prefix.utf8.count), as: UTF8.self)
    }

    /// Whether it is not empty, and has only ASCII letters, digits and these characters.
    func isPlain(with others: String) -> Bool {
        !isEmpty
            && utf8.allSatisfy {
                (0x30...0x39).contains($0) || (0x61...0x7A).contains($0 | 0x20)
                    || others.utf8.contains($0)
            }
    }

    func hasAny(of characters: String) -> Bool { utf8.contains(where: characters.utf8.contains) }

    /// Whether it stays one word of a command. systemd replaces `$NAME` by any number of words, and one
    /// word more or less would turn podman's flags into the container's arguments.
    var staysOneWord: Bool {
        var bytes = utf8.makeIterator()
        while let byte = bytes.next() {
            guard byte == UInt8(ascii: "$") else { continue }
            guard let next = bytes.next(), "${".utf8.contains(next) else { return false }
        }
        return true
    }
}

extension UnitName {
    /// What systemd makes of a word in a command. Nil if that depends on more than the instance.
    func literal(_ text: String) -> String? {
        var (bytes, result) = (text.utf8.makeIterator(), [UInt8]())
        while let byte = bytes.next() {
            let next = "%$".utf8.contains(byte) ? bytes.next() : byte
            if next == byte {
                result.append(byte)
            } else if byte == UInt8(ascii: "%"), next == UInt8(ascii: "i") {
                result += (instance ?? "").utf8
            } else {
                return nil
            }
        }
        return String(decoding: result, as: UTF8.self)
    }

    /// The name that podman has for its container, unless the file sets another.
    var containerName: String {
        String(stem.map { $0 == "@" ? "-" : ":\\".contains($0) ? "_" : $0 })
    }
}
