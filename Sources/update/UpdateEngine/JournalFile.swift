internal import Base
package import Wire

/// The journal on the state partition: a magic word with the format version, the CRC-32C of the
/// rest, and the message.
extension UpdateJournal {
    private static let magic = Array("MARTLETJ1".utf8)

    package var file: [UInt8] {
        let body = encoded
        var bytes = Self.magic
        bytes.append(little: CRC32C.of(body))
        return bytes + body
    }

    /// Nil if the file is damaged.
    package init?(file: [UInt8]) {
        let start = Self.magic.count + 4
        guard file.starts(with: Self.magic), file.count >= start else { return nil }
        let body = Array(file[start...])
        guard file.span.little(UInt32.self, at: Self.magic.count) == CRC32C.of(body),
            let journal = try? UpdateJournal(decoding: body.span)
        else { return nil }
        self = journal
    }

    /// A repeated event only gets the later time, so that a retry does not displace the history.
    package mutating func note(_ text: String, at time: UInt64) {
        let event = UpdateEvent(time: time, text: String(text.prefix(Limits.reason)))
        if history.last?.text == event.text { history.removeLast() }
        history = history.suffix(Limits.history - 1) + [event]
    }

    mutating func reject(_ version: String) {
        guard !rejected.contains(version) else { return }
        rejected = rejected.suffix(Limits.rejectedVersions - 1) + [version]
    }
}
