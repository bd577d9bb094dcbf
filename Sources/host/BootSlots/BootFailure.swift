internal import Base

/// The last trial boot that failed. It is kept on the state partition, where both releases read it.
package struct BootFailure: Equatable, Sendable {
    private static let formatVersion: Int64 = 1

    package var release: String
    /// Of the boot entry: tells two installations of one release apart.
    package var sequence: Int
    package var reason: String
    /// The end of that boot's journal.
    package var log: [String]
    /// The names of the health checks that failed; empty if they are not known.
    package var checks: [String] = []

    package init(of entry: BootEntry, reason: String, log: [String] = []) {
        release = entry.release
        sequence = entry.sequence
        self.reason = reason
        self.log = log
    }

    /// Of the running boot.
    package init?(in table: SlotTable, reason: String, log: [String]) {
        if table.isArgumentTrial, let entry = table.argumentTrial?.entry {
            self.init(ofArgumentsIn: entry, reason: reason, log: log)
        } else if let entry = table.entry(of: table.running) {
            self.init(of: entry, reason: reason, log: log)
        } else {
            return nil
        }
    }

    /// The sequence tells two failures with the same names apart.
    private init(ofArgumentsIn entry: BootEntry, reason: String, log: [String] = []) {
        self.init(
            of: entry,
            reason:
                "with new kernel arguments (\(entry.arguments)) in entry \(entry.sequence): \(reason)",
            log: log)
    }

    /// `recorded`, unless the other slot or new arguments ran out of tries without leaving a reason.
    package static func latest(recorded: BootFailure?, in table: SlotTable) -> BootFailure? {
        let failed = [table.entry(of: table.passive), table.failedArguments].compactMap { $0 }
        guard let entry = failed.filter(\.isOutOfTries).max(by: { $0.sequence < $1.sequence }),
            recorded?.release != entry.release || recorded?.sequence != entry.sequence
        else { return recorded }
        guard entry.slot == table.passive else {
            return BootFailure(ofArgumentsIn: entry, reason: "the boot was not confirmed")
        }
        return BootFailure(
            of: entry,
            reason: "no try was left after \(entry.counter?.done ?? 0) unconfirmed boots: the "
                + "kernel, systemd or martlet-update did not keep running")
    }

    package var encoded: [UInt8] {
        var members: [JSON.Member] = [
            .init("format", .integer(Self.formatVersion)), .init("version", .string(release)),
            .init("sequence", .integer(Int64(sequence))), .init("reason", .string(reason)),
        ]
        if !log.isEmpty { members.append(.init("log", .array(log.map(JSON.string)))) }
        if !checks.isEmpty { members.append(.init("checks", .array(checks.map(JSON.string)))) }
        return Array((JSON.object(members).line + "\n").utf8)
    }

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes), json["format"] == .integer(Self.formatVersion),
            let release = json["version"]?.text, let reason = json["reason"]?.text,
            case .integer(let sequence) = json["sequence"]
        else { return nil }
        self.release = release
        self.sequence = Int(sequence)
        self.reason = reason
        log = json["log"]?.items?.compactMap(\.text) ?? []
        checks = json["checks"]?.items?.compactMap(\.text) ?? []
    }
}
