internal import Base
package import Wire

/// An entry, and the machine that has it.
package struct LogLine: Equatable, Sendable {
    package let entry: JournalEntry
    package let machine: String

    package init(_ entry: JournalEntry, on machine: String) {
        (self.entry, self.machine) = (entry, machine)
    }

    /// Such as "web@2" for "shop:web@2.service".
    package var replica: String { LogLine.replica(of: entry.unit) }

    package static func replica(of unit: String) -> String {
        let name = unit.utf8.firstIndex(of: 0x3A).map { unit[$0...].dropFirst() } ?? unit[...]
        return TerminalText.escape(String(name.hasSuffix(".service") ? name.dropLast(8) : name))
    }

    /// The lines of its message, each safe to show.
    package var texts: [String] {
        entry.message.split(separator: 0x0A, omittingEmptySubsequences: false).map {
            TerminalText.escape(Array($0), keepingLayout: true)
        }
    }

    /// Such as "2026-11-21T05:41:03.678Z".
    package var timeText: String {
        UTC.text(Instant(nanoseconds: min(entry.timeUs, .max / 1_000) * 1_000))
    }

    /// Its lines with the time, the machine and the process, as a journal is shown.
    package var journalTexts: [String] {
        let head = TerminalText.escape("\(timeText) \(machine) \(entry.process): ")
        return texts.map { head + $0 }
    }

    /// What an entry with the origin `outOfMemory` says.
    package var killNotice: String {
        "a process of '\(replica)' on '\(machine)' was killed at \(timeText): out of memory"
    }
}
