internal import Disk

/// The file with the key of encrypted backups.
enum KeyFile {
    /// All of it is the key, but for the end of the line at its end: so it may be typed or drawn by lot.
    static func read(_ path: String?) throws(CommandError) -> BackupKey? {
        guard let path else { return nil }
        var secret = try Descriptor.readAll(path: path)
        if secret.last == 0x0A { secret.removeLast() }
        if secret.last == 0x0D { secret.removeLast() }
        guard secret.count >= Limits.shortestKey else {
            throw .failed(
                "cannot use '\(path)' as an encryption key: it is too short "
                    + "(\(Formatting.count(secret.count, "byte")); the minimum is "
                    + "\(Limits.shortestKey)). Generate one with 'head -c 32 /dev/urandom | "
                    + "base64'"
            )
        }
        return BackupKey(secret)
    }
}
