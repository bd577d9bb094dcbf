/// The certificates that a machine refuses although a trusted CA has signed them.
///
/// Unlike a `RevocationList` it is not signed, and it can name certificates that its author has never
/// seen. Its text has one entry on each line; unknown lines are ignored.
package struct DenyList: Equatable, Sendable {
    package enum Entry: Hashable, Sendable {
        /// Every certificate with this `Certificate.holderID`.
        case holder(String)
        /// The certificate with this `Certificate.serial`.
        case serial(String)
        /// The certificates with this common name whose validity begins at or before that time.
        case user(String, notBefore: Int64)
    }

    package var entries: Set<Entry>
    /// Set once a CA has been retired. A connection that was opened with one of its certificates stays
    /// open only if the holder is one of these, which the new CA has certified too.
    package var reissued: Set<String>?

    private static let retirement = "retired"

    package init(entries: Set<Entry> = [], reissued: Set<String>? = nil) {
        self.entries = entries
        self.reissued = reissued
    }

    package init(text: String) {
        self.init()
        for line in text.utf8.split(separator: 0x0A).map({ String(decoding: $0, as: UTF8.self) }) {
            if let entry = Entry(text: line) { entries.insert(entry) }
            let words = line.split(separator: " ").map(String.init)
            if words.first == DenyList.retirement { reissued = Set(words.dropFirst()) }
        }
    }

    package var text: String {
        let retirement = reissued.map {
            [([DenyList.retirement] + $0.sorted()).joined(separator: " ")]
        }
        return (entries.map(\.text).sorted() + (retirement ?? [])).map { $0 + "\n" }.joined()
    }

    package func denies(_ certificate: Certificate) -> Bool {
        guard !entries.isEmpty else { return false }
        if entries.contains(.serial(certificate.serial)) { return true }
        if let holder = certificate.holderID, entries.contains(.holder(holder)) { return true }
        let (name, start) = (certificate.commonName ?? "", certificate.notBefore)
        return entries.contains {
            guard case .user(let user, let latest) = $0 else { return false }
            return start <= latest && user.utf8.elementsEqual(name.utf8)
        }
    }
}

extension DenyList.Entry {
    package init?(text: String) {
        let words = text.utf8.split(separator: 0x20, maxSplits: 2, omittingEmptySubsequences: false)
            .map { String(decoding: $0, as: UTF8.self) }
        switch (words[0], words.count) {
        case ("holder", 2): self = .holder(words[1])
        case ("serial", 2): self = .serial(words[1])
        case ("user", 3):
            guard let time = Int64(words[1]) else { return nil }
            self = .user(words[2], notBefore: time)
        default: return nil
        }
    }

    package var text: String {
        switch self {
        case .holder(let id): "holder \(id)"
        case .serial(let serial): "serial \(serial)"
        case .user(let name, let time): "user \(time) \(name)"
        }
    }
}

extension Certificate {
    /// A hash of the common name and the public key, which a renewal does not change.
    package var holderID: String? {
        guard let commonName, let publicKey else { return nil }
        return Certificate.holderID(commonName: commonName, publicKey: publicKey.pem)
    }

    /// `publicKey` is a `PublicKey.pem`.
    package static func holderID(commonName: String, publicKey: [UInt8]) -> String {
        String(Secret.digest(Array(commonName.utf8) + [0x0A] + publicKey).prefix(32))
    }
}
