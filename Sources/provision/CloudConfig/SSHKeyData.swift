internal import Base

extension Names {
    /// A line of authorized_keys: options, if any, then the type, a whole key of that type and a comment.
    package static func isSSHKey(_ line: String) -> Bool {
        let words = line.split { $0 == " " || $0 == "\t" }.map(String.init)
        return !line.contains(where: \.isNewline)
            && zip(words, words.dropFirst()).contains { type, data in
                SSHKeyData(base64: data)?.isKey(ofType: type) == true
            }
    }
}

/// The fields of a public key, each of which is preceded by its length; RFC 4253, section 6.6.
private struct SSHKeyData {
    /// The size of each field after the type; nil where it varies.
    private static let layouts: [String: [Int?]] = [
        "ssh-rsa": [nil, nil], "ssh-dss": [nil, nil, nil, nil], "ssh-ed25519": [32],
        "ecdsa-sha2-nistp256": [8, 65], "ecdsa-sha2-nistp384": [8, 97],
        "ecdsa-sha2-nistp521": [8, 133], "sk-ssh-ed25519@openssh.com": [32, nil],
        "sk-ecdsa-sha2-nistp256@openssh.com": [8, 65, nil],
    ]

    private var fields: [ArraySlice<UInt8>] = []

    init?(base64 text: String) {
        guard text.hasPrefix("AAAA"), var rest = Base64.decode(text)?[...] else { return nil }
        while !rest.isEmpty {
            let size = rest.prefix(4).reduce(0) { $0 << 8 | Int($1) }
            guard size > 0, size <= rest.count - 4 else { return nil }
            fields.append(rest.dropFirst(4).prefix(size))
            rest = rest.dropFirst(4 + size)
        }
    }

    /// A type that a later OpenSSH adds only has to consist of whole fields.
    func isKey(ofType type: String) -> Bool {
        guard fields.count > 1, fields[0].elementsEqual(type.utf8) else { return false }
        guard let sizes = SSHKeyData.layouts[type] else { return true }
        return fields.dropFirst().elementsEqual(sizes) { $1 == nil || $0.count == $1 }
    }
}
