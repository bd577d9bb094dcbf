internal import Base
internal import Logs
internal import Wire

/// Picks the lines that explain a failure from the journal of a service's unit.
package enum LogExcerpt {
    /// `entries` are lines of `journalctl --output=json`. What comes before the first start is from
    /// the previous version. systemd's own lines count only if nothing else has spoken.
    package static func lines(of entries: [String]) -> [String] {
        let all = entries.compactMap { try? JSON(parsing: Array($0.utf8)) }.map(JournalRecord.init)
        let recent = all[(all.firstIndex(where: \.isStart) ?? 0)...]
        let own = recent.filter { $0.origin != .system }
        let lines = (own.isEmpty ? recent.filter { $0.subject != nil } : own).flatMap {
            String(decoding: $0.message, as: UTF8.self).split(whereSeparator: \.isNewline)
        }
        return lines.suffix(Limits.logLines).map { String($0.prefix(Limits.logLineLength)) }
    }
}
