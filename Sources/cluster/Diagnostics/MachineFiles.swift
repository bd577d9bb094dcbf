package import Wire

/// Makes what a machine has collected fit to send.
package enum MachineFiles {
    /// Redacts the files, and cuts them to `Limits.machineBytes` in all. Those under logs/ have their
    /// newest entry first, as journalctl wrote them.
    package static func prepare(
        _ files: [DiagnosticFile], _ redactor: Redactor
    ) -> [DiagnosticFile] {
        var room = Limits.machineBytes
        return files.sorted { ($0.isLog ? 1 : 0, $0.name) < ($1.isLog ? 1 : 0, $1.name) }.map {
            var file = $0.isLog ? oldestFirst($0) : $0
            file.content = redactor.redact(file.content)
            if file.content.count > room {
                (file.content, file.omission) = ([], "the machine's files are too large")
            }
            file.omission = redactor.redact(file.omission)
            room -= file.content.count
            return file
        }
    }

    /// The later lines of an entry are indented.
    private static func oldestFirst(_ log: DiagnosticFile) -> DiagnosticFile {
        var (file, entries, size) = (log, [[UInt8]](), 0)
        for line in log.content.split(separator: 0x0A) {
            if line.first != 0x20 || entries.isEmpty { entries.append([]) }
            entries[entries.count - 1] += line + [0x0A]
        }
        let kept = entries.prefix {
            size += $0.count
            return size <= Limits.logBytes
        }
        if file.omission.isEmpty, kept.count < entries.count || kept.count >= Limits.logEntries {
            file.omission = "only the newest \(kept.count) entries are included"
        }
        file.content = Array(kept.reversed().joined())
        return file
    }
}

extension DiagnosticFile {
    fileprivate var isLog: Bool { name.hasPrefix("logs/") }
}
