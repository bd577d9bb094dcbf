internal import Backups
internal import Base
package import TLS
internal import Wire

/// A private key of the cluster's CA, from which the keys of scheduled backups follow.
package struct CAKey {
    package let key: PrivateKey
    /// It is text, so that it can be given to `--decrypt` as a file.
    package let backupSecret: [UInt8]

    package init(_ key: PrivateKey) {
        self.key = key
        backupSecret = Array(Secret.digest(Array("Martlet backup key 1\n".utf8) + key.pem).utf8)
    }

    /// Names the key in a `BackupName`.
    package var id: String { String(Secret.digest(backupSecret).prefix(BackupName.keyDigits)) }

    var resticPassword: String {
        Secret.digest(Array("Martlet restic password 1\n".utf8) + key.pem)
    }
}

/// The keys of the backups of volumes and images.
///
/// A member has only the present CA key. So the store keeps the password of each CA, with which a
/// member looks after the backups from before a rotation.
struct BackupKeys {
    private let caKeys: [CAKey]
    /// Oldest first.
    private let stored: [(id: String, password: String)]

    init(_ caKeys: [CAKey], _ session: any BackupSession) throws {
        let pair = try session.readKey(SystemKeys.backupPasswords, "read the backups' passwords")
        self.caKeys = caKeys
        let text = String(decoding: pair?.value ?? [], as: UTF8.self)
        stored = text.split(separator: "\n").compactMap { line in
            let words: [Substring] = line.split(separator: " ")
            return words.count == 2 ? (String(words[0]), String(words[1])) : nil
        }
    }

    /// The password of each repository, and what follows the series in its name. A password cannot
    /// be taken back from a repository, so each CA after the first has its own. The key's comes last.
    func repositories(upTo key: CAKey) -> [(suffix: String, password: String)] {
        let own = (id: key.id, password: key.resticPassword)
        let first = stored.first?.id ?? own.id
        return (stored.filter { $0.id != own.id } + [own]).map {
            ($0.id == first ? "" : "-\($0.id)", $0.password)
        }
    }

    /// This must precede the first use of the key's password.
    func store(_ key: CAKey, _ session: any BackupSession) throws {
        guard !stored.contains(where: { $0.id == key.id }) else { return }
        let lines =
            stored.map { "\($0.id) \($0.password)\n" } + ["\(key.id) \(key.resticPassword)\n"]
        try session.put(
            SystemKeys.backupPasswords, Array(lines.joined().utf8), "store the backups' password")
    }

    func password(for name: BackupName) -> String? {
        caKeys.first { $0.id == name.keyID }?.resticPassword
            ?? stored.last { $0.id == name.keyID }?.password
    }

    /// The AES key of a backup's index, and of its parts if it has any.
    func objectKey(for name: BackupName) -> [UInt8]? {
        let text =
            name.isInRepository
            ? password(for: name).map { Array(Secret.digest(Array($0.utf8)).utf8) }
            : caKeys.first { $0.id == name.keyID }?.backupSecret
        guard let hex = text else { return nil }
        return stride(from: 0, to: hex.count, by: 2).map {
            Hex.value(hex[$0])! << 4 | Hex.value(hex[$0 + 1])!
        }
    }
}
