package import UnitFiles

/// Whose space an entry of the journal takes.
package enum LogOwner: Hashable, Sendable {
    case audit
    case daemons
    /// The kernel, and the units that are not the cluster's.
    case system
    /// The entries of a file that has not been sorted.
    case mixed
    case unit(String)

    /// `unit` has written the entry, or systemd speaks of it there. `isAssigned` says whether the
    /// cluster has put it on this machine.
    package init(unit: String, isAssigned: Bool) {
        let name = try? UnitName(unit)
        let isNamespaced = name?.kind == "service" && name?.prefix.contains(":") == true
        if isAssigned || isNamespaced || unit == "martlet-haproxy.service" {
            self = .unit(unit)
        } else {
            self = unit.hasPrefix("martlet-") ? .daemons : .system
        }
    }

    /// The owner of one entry of this owner's unit.
    package func owner(ofLine line: () -> [UInt8]) -> LogOwner {
        self == .daemons && line().starts(with: "audit:".utf8) ? .audit : self
    }

    /// How the names of its files begin. A full file gets a suffix of 70 bytes that begins with '@'.
    package var stem: String {
        switch self {
        case .audit: "audit"
        case .daemons: "daemons"
        case .system: "machine"
        case .mixed: "mixed"
        case .unit(let name): LogOwner.unitPrefix + name.prefix(150).replacing("@", with: "+")
        }
    }

    static let unitPrefix = "unit-"

    /// Nil for a unit, whose file says it.
    package var budget: LogBudget? {
        if case .unit = self { return nil }
        return LogBudget(fileSize: 8 << 20, files: self == .mixed ? 8 : 4)
    }
}

/// A journal file with the entries of one owner.
package struct LogFile: Equatable, Sendable {
    package let name: String
    let bytes: Int
    /// When it was last written, in any unit of time.
    let time: Int

    package init(_ name: String, bytes: Int, time: Int) {
        (self.name, self.bytes, self.time) = (name, bytes, time)
    }

    package var stem: Substring {
        name.firstIndex(of: "@").map { name[..<$0] } ?? name.dropLast(".journal".count)
    }

    /// The units of a namespace share their part of the disk.
    fileprivate var group: Substring { stem.prefix { $0 != ":" && $0 != "+" } }
}

/// Decides which journal files are deleted, so that an owner's output pushes out only its own.
package enum LogRetention {
    /// A reader opens every file, so each counts as at least this part of the space for units.
    private static let mostFiles = 500
    /// What an entry takes in a file besides its message, at the least.
    package static let entryBytes = 200

    /// The oldest of an owner's files beyond its budget. The newest always stays.
    package static func excess(_ files: [LogFile], of owner: LogOwner, _ budget: LogBudget)
        -> [LogFile]
    {
        var total = 0
        return newestFirst(files.filter { $0.stem == owner.stem }).enumerated().filter {
            total += $1.bytes
            return $0 > 0 && total > budget.bytes
        }.map(\.element)
    }

    /// All units together get a tenth of the disk, up to 4 GiB, and do not grow on a full one. Beyond
    /// that, the namespace that has the most loses its oldest file.
    package static func excess(_ files: [LogFile], diskBytes: Int, availableBytes: Int) -> [LogFile]
    {
        let ofUnits = newestFirst(files.filter { $0.name.hasPrefix(LogOwner.unitPrefix) })
        let share = min(diskBytes / 10, 4 << 30)
        let used = ofUnits.reduce(0) { $0 + $1.bytes }
        // On a full disk, what was just written has come out of the reserve.
        let space = availableBytes > 0 ? share : min(share, max(64 << 20, used - (16 << 20)))
        let cost = { (file: LogFile) in max(file.bytes, space / mostFiles) }
        var groups = Dictionary(grouping: ofUnits, by: \.group)
        var sums = groups.mapValues { $0.reduce(0) { $0 + cost($1) } }
        var doomed: [LogFile] = []
        while sums.values.reduce(0, +) > space,
            let largest = sums.max(by: { ($0.value, $0.key) < ($1.value, $1.key) })?.key,
            let oldest = groups[largest]?.popLast()
        {
            sums[largest]? -= cost(oldest)
            doomed.append(oldest)
        }
        return doomed
    }

    /// Of two files of one moment, that without a suffix is the one that is still written to.
    private static func newestFirst(_ files: [LogFile]) -> [LogFile] {
        files.sorted {
            ($0.time, $0.name.contains("@") ? 0 : 1, $0.name)
                > ($1.time, $1.name.contains("@") ? 0 : 1, $1.name)
        }
    }
}
