internal import Base
internal import CommandBase
internal import Disk

/// The file with the key of encrypted backups.
enum KeyFile {
    /// The whole file is the key, except a line end at its end. A text file gives the same key in
    /// every encoding, with any line ends and with white space at its end; any other file is taken
    /// byte for byte.
    static func read(_ path: String?) throws(CommandError) -> BackupKey? {
        guard let path else { return nil }
        let bytes = try Descriptor.readAll(path: path)
        let exact = withoutLineEnd(bytes)
        guard exact.count >= Limits.shortestKey else {
            throw .failed(
                "cannot use '\(path)' as an encryption key: it is too short "
                    + "(\(Formatting.count(exact.count, "byte")); the minimum is "
                    + "\(Limits.shortestKey)). Generate one with 'head -c 32 /dev/urandom | "
                    + "base64'"
            )
        }
        guard let text = (try? TextFile.decode(bytes)).map(withoutTrailingSpace), text != exact,
            text.count >= Limits.shortestKey
        else { return BackupKey(exact) }
        // Earlier releases took every file byte for byte.
        return BackupKey(text, or: BackupKey(exact))
    }

    private static func withoutTrailingSpace(_ text: [UInt8]) -> [UInt8] {
        var key = text
        while let last = key.last, last == 0x0A || last == 0x20 || last == 0x09 { key.removeLast() }
        return key
    }

    private static func withoutLineEnd(_ bytes: [UInt8]) -> [UInt8] {
        var key = bytes
        if key.last == 0x0A { key.removeLast() }
        if key.last == 0x0D { key.removeLast() }
        return key
    }
}
