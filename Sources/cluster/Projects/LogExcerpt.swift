internal import Base

/// Picks the lines that explain a failure from the journal of a service's unit.
package enum LogExcerpt {
    /// systemd's message that a unit is starting; see `journalctl --list-catalog`.
    private static let starting = "7d4958e842da4a758f6c1cdc7b36dcc5"

    /// `entries` are lines of `journalctl --output=json`. What comes before the first start is from
    /// the previous version. systemd's own lines count only if nothing else has spoken.
    package static func lines(of entries: [String]) -> [String] {
        let all = entries.compactMap { try? JSON(parsing: Array($0.utf8)) }
        let recent = all[(all.firstIndex { $0["MESSAGE_ID"]?.text == starting } ?? 0)...]
        let own = recent.flatMap(output)
        let lines =
            own.isEmpty ? recent.filter { $0["UNIT"] != nil }.flatMap(message) : own
        return lines.suffix(Limits.logLines).map { String($0.prefix(Limits.logLineLength)) }
    }

    /// The unit's own output has a job's lines, podman's errors and the results of the health check.
    private static func output(_ entry: JSON) -> [String] {
        guard entry["CONTAINER_ID"] == nil else { return message(entry) }
        guard entry["_TRANSPORT"]?.text == "stdout" else { return [] }
        return message(entry).filter { line in
            let isContainerID = line.utf8.count == 64 && line.allSatisfy(\.isHexDigit)
            return !isContainerID && !line.hasPrefix("conmon ")
        }
    }

    /// A message that is not printable text is a list of bytes.
    private static func message(_ entry: JSON) -> [String] {
        let field = entry["MESSAGE"]
        let bytes = (field?.items ?? []).compactMap { $0.integer.flatMap { UInt8(exactly: $0) } }
        return (field?.text ?? String(decoding: bytes, as: UTF8.self))
            .split(whereSeparator: \.isNewline).map(String.init)
    }
}
