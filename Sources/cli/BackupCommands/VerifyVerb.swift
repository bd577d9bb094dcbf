internal import Archive
package import ArgumentParser
internal import Base
package import CommandBase
internal import EventLoop
internal import Salvage

package struct VerifyVerb: Verb {
    package static let examples = [
        Example(
            "Verify the data directory of a stopped member",
            "martlet store verify --data-dir /var/lib/martlet/store/m1"),
        Example("Verify a backup and show its details", "martlet store verify monday.backup"),
        Example(
            "Verify an encrypted backup", "martlet store verify monday.backup --decrypt backup.key"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "verify", "Check a backup or a stopped member's data directory for corruption.",
            more: """
                Changes nothing. For a data directory, verifies the checksum chain of the \
                write-ahead log and every page and record of the state, then replays the remaining \
                log entries in memory. Exits with 1 if it finds corruption. Replaces 'etcdutl \
                snapshot status' and 'etcdutl hashkv'.

                A scheduled backup is opened with the CA key, if that is beside the CA certificate: \
                on a member, or with --config DIR/config.
                """)
    }

    @Argument(help: "The backup file to verify.") package var backup: String?
    @Option(
        name: .customLong("data-dir"),
        help: ArgumentHelp("The data directory of a stopped member.", valueName: "directory"))
    package var dataDir: String?
    @Option(
        help: ArgumentHelp("Decrypt the backup with the key in this file.", valueName: "key-file"))
    package var decrypt: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard decrypt == nil || dataDir == nil else {
            throw .usage(
                "--decrypt cannot be combined with --data-dir: data directories are not encrypted")
        }
        switch (backup, dataDir) {
        case (let backup?, nil): try verify(backup, session)
        case (nil, let dataDir?): try verify(directory: dataDir, session)
        default: throw .usage("specify either a backup file or --data-dir")
        }
    }

    private func verify(_ backup: String, _ session: CommandContext) throws(CommandError) {
        let key = try BackupAccess(backup, decrypt: decrypt, session).key
        let progress = OfflineProgress(session, "verify")
        let check = try attempt { () throws(Salvage.Failure) in
            try BackupCheck(backup, key: key, progress: progress.show)
        }
        progress.end()
        session.print(Rendering.json(check), or: Rendering.plainText(check))
    }

    private func verify(directory: String, _ session: CommandContext) throws(CommandError) {
        let check = try attempt { () throws(Salvage.Failure) in try DataDirectoryCheck(directory)
        }
        session.print(Rendering.json(check), or: Rendering.plainText(check))
        guard check.isIntact else {
            try session.finish()
            throw .failed(
                "data directory '\(directory)' is corrupt. If the other members are "
                    + "healthy, remove this member and add it again with an empty directory; "
                    + "otherwise restore a backup"
            )
        }
    }
}

extension Rendering {
    static func json(_ check: BackupCheck) -> JSON {
        var members: [(String, JSON)] = [
            ("file", .string(check.path)), ("sound", .bool(true)), ("intact", .bool(true)),
            ("bytes", .integer(Int64(check.size))), ("encrypted", .bool(check.isEncrypted)),
        ]
        members += self.members(check.header)
        members.append(("records", .integer(Int64(check.records))))
        if let span = check.wallSeconds {
            members.append(("first_time", .string(UTC.text(seconds: span.lowerBound))))
            members.append(("last_time", .string(UTC.text(seconds: span.upperBound))))
        }
        return object(members)
    }

    static func plainText(_ check: BackupCheck) -> String {
        let label = check.header
        let span = "log entries \(label.from.index + 1) to \(label.mark.index)"
        let what =
            switch label.kind {
            case .full: "full backup"
            case .increment where label.from.index == label.mark.index:
                "incremental backup without changes"
            case .increment: "incremental backup of \(span)"
            case .changes: "incremental backup of the changes in \(span)"
            }
        let time = UTC.text(seconds: label.wallTime / 1_000_000_000)
        let entries = Formatting.count(check.records) + (check.records == 1 ? " entry" : " entries")
        let records = label.kind == .increment ? entries : Formatting.count(check.records, "record")
        let times = check.wallSeconds.map {
            "\n  written  \(UTC.text(seconds: $0.lowerBound)) to "
                + "\(UTC.text(seconds: $0.upperBound))"
        }
        return """
            '\(check.path)' is intact: \(what)
              cluster  \(Hex.id(label.cluster)), from member \(Hex.id(label.member))
              state    revision \(label.revision), index \(label.mark.index), term \
            \(label.mark.term), digest \(Hex.id(label.digest))
              time     \(time)
              size     \(Formatting.size(Int64(check.size))), \(records)\
            \(check.isEncrypted ? ", encrypted" : "")
            """ + (times ?? "")
    }

    static func json(_ check: DataDirectoryCheck) -> JSON {
        object([
            ("directory", .string(check.path)), ("sound", .bool(check.isIntact)),
            ("intact", .bool(check.isIntact)),
            (
                "parts",
                .array(
                    check.findings.map {
                        object([
                            ("part", .string($0.name)), ("sound", .bool($0.isIntact)),
                            ("intact", .bool($0.isIntact)), ("words", .string($0.message)),
                            ("message", .string($0.message)),
                        ])
                    })
            ),
        ])
    }

    static func plainText(_ check: DataDirectoryCheck) -> String {
        check.findings.map { part in
            let name = part.name.padded(to: 9)
            return "\(name) \((part.isIntact ? "intact" : "CORRUPT").padded(to: 8)) \(part.message)"
        }.joined(separator: "\n")
    }
}
