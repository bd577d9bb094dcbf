internal import Base

/// The file name of a scheduled backup, such as
/// `store-20261121T054103Z-3f9c01d27be4-91ab03fe-r1207.backup`: its time, series, key and revision,
/// and `-empty` if the cluster was.
package struct BackupName: Hashable, Comparable, Sendable, CustomStringConvertible {
    package static let prefix = "store-"
    /// The key ID of a backup that is not encrypted.
    package static let noKey = "plain"
    package static let seriesDigits = 12
    package static let keyDigits = 8
    private static let suffix = ".backup"

    /// What it is of, without a dash. For a volume, the revision counts its backups.
    package let subject: String
    package let time: UInt64
    package let series: String
    package let keyID: String
    package let revision: Int64
    package let isEmpty: Bool

    /// Of the backup that is taken now.
    package init(_ schedule: BackupSchedule, revision: Int64, of subject: String = "store") {
        self.subject = subject
        (time, series, keyID) = (schedule.now, schedule.series, schedule.keyID)
        (self.revision, isEmpty) = (revision, schedule.isEmpty)
    }

    /// Accepts only what `description` gives, so that no other file is ever taken for a backup.
    package init?(_ text: String) {
        guard text.hasPrefix(Self.prefix) else { return nil }
        self.init(ofAnySubject: text)
    }

    package init?(ofAnySubject text: String) {
        let parts = text.dropLast(Self.suffix.count).split(separator: "-").map(String.init)
        guard parts.count >= 5, let time = Self.seconds(parts[1]), Self.isSeries(parts[2]),
            parts[3] == Self.noKey || Self.isHex(parts[3], digits: Self.keyDigits),
            let revision = Int64(parts[4].dropFirst())
        else { return nil }
        (subject, self.time, series, keyID) = (parts[0], time, parts[2], parts[3])
        (self.revision, isEmpty) = (revision, parts.count > 5)
        guard description.utf8.elementsEqual(text.utf8) else { return nil }
    }

    package static func isSeries(_ text: String) -> Bool { isHex(text, digits: seriesDigits) }

    private static func isHex(_ text: String, digits: Int) -> Bool {
        text.utf8.count == digits && text.utf8.allSatisfy("0123456789abcdef".utf8.contains)
    }

    private static func seconds(_ stamp: String) -> UInt64? {
        var text = Array(stamp.utf8)
        guard text.count == 16, text[8] == UInt8(ascii: "T"), text.allSatisfy({ $0 < 0x80 })
        else { return nil }
        for (place, separator) in [(13, ":"), (11, ":"), (6, "-"), (4, "-")] {
            text.insert(contentsOf: separator.utf8, at: place)
        }
        return UTC.seconds(String(decoding: text, as: UTF8.self))
    }

    package var description: String {
        let stamp = UTC.text(seconds: time).filter { $0 != "-" && $0 != ":" }
        return "\(subject)-\(stamp)-\(series)-\(keyID)-r\(revision)"
            + (isEmpty ? "-empty" : "") + Self.suffix
    }

    func isInFuture(at now: UInt64) -> Bool { time > now + Limits.clockSkew }

    package static func < (left: BackupName, right: BackupName) -> Bool {
        (left.time, left.revision, left.series, left.keyID, right.isEmpty ? 1 : 0)
            < (right.time, right.revision, right.series, right.keyID, left.isEmpty ? 1 : 0)
    }
}
