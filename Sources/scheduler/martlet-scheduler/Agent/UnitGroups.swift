import Daemon
import Glibc
import SystemdBus
import Usage
import VolumeFiles
import Wire

/// Knows the cgroups of this machine's units, and reads them.
final class UnitGroups {
    private struct Entry {
        /// Empty until systemd has named it.
        var folder = ""
        var limits = UnitUsage()
        var kills = MemoryKills()
        var isRunning = false
        /// The folder and the limits are those of the present file.
        var isCurrent = false
    }

    private var entries: [String: Entry] = [:]
    private let root = ControlGroup.root
    private let ownNetwork = UnitGroups.inode("/proc/self/net/dev")

    /// A unit's limits may change with each installation.
    func track(_ unit: String, isPresent: Bool) {
        guard unit.hasSuffix(".service") else { return }
        entries[unit] = isPresent ? entries[unit] ?? Entry(limits: UnitUsage(unit: unit)) : nil
        entries[unit]?.isCurrent = false
    }

    /// Takes each state that systemd reports. Returns true if `set` should follow.
    func observe(_ unit: SystemdBus.Unit) -> Bool {
        guard let entry = entries[unit.name] else { return false }
        let isRunning =
            !["inactive", "failed"].contains(unit.active) && !unit.sub.hasPrefix("auto-restart")
        entries[unit.name]?.isRunning = isRunning
        if isRunning, !entry.isRunning {
            entries[unit.name]?.kills.beginRun(slice: kills(in: entry, ofSlice: true))
            entries[unit.name]?.isCurrent = false
        }
        return isRunning && entries[unit.name]?.isCurrent == false
    }

    func set(_ status: SystemdBus.UnitStatus, of unit: String) {
        guard var entry = entries[unit], !status.controlGroup.isEmpty else { return }
        let isFirst = entry.folder.isEmpty
        (entry.folder, entry.isCurrent) = (root + status.controlGroup, true)
        (entry.limits.cpuLimit, entry.limits.memoryLimit) = (status.cpuQuota, status.memoryMax)
        if isFirst { entry.kills.beginRun(slice: kills(in: entry, ofSlice: true)) }
        entries[unit] = entry
    }

    /// See `MemoryKills.explain`.
    func explain(_ failure: String, of unit: String) -> String {
        guard !failure.isEmpty, let entry = entries[unit] else { return failure }
        let (own, slice) = (kills(in: entry), kills(in: entry, ofSlice: true))
        return entries[unit]?.kills.explain(failure, count: own, slice: slice) ?? failure
    }

    private func kills(in entry: Entry, ofSlice: Bool = false) -> UInt64? {
        guard let slash = entry.folder.lastIndex(of: "/") else { return nil }
        let folder = ofSlice ? String(entry.folder[..<slash]) : entry.folder
        return UsageCounters.number("oom_kill", in: UnitGroups.text(folder + "/memory.events"))
    }

    // MARK: Reading

    /// The cgroups of the units that run.
    var folders: [String: String] {
        entries.filter { $1.isRunning && !$1.folder.isEmpty }.mapValues(\.folder)
    }

    var names: some Collection<String> { entries.keys }

    /// The folders that take what the unit's container writes to its own file system.
    func writableLayer(of unit: String) -> [String] {
        guard let entry = entries[unit], entry.isRunning, !entry.folder.isEmpty else { return [] }
        return UnitGroups.processes(in: entry.folder).prefix(UnitGroups.candidates).lazy
            .map { MountTable(process: "\($0)").writableLayer(at: "/") }
            .first { $0.first?.contains("/containers/") == true } ?? []
    }

    /// The names, limits and kills of all units, sorted.
    var units: [UnitUsage] {
        entries.keys.sorted().map { name in
            var unit = entries[name]!.limits
            unit.oomKills = entries[name]!.kills.total
            return unit
        }
    }

    func read() -> [String: UsageCounters] {
        var all: [String: UsageCounters] = [:]
        for (unit, folder) in folders {
            if let count = kills(in: entries[unit]!) { entries[unit]?.kills.observe(count) }
            let processes = UnitGroups.processes(in: folder)
            all[unit] = UsageCounters(devices: devices(of: processes)) {
                UnitGroups.text("\(folder)/\($0)")
            }
            if all[unit]?.memory == nil {
                all[unit]?.memory = UnitGroups.residentBytes(of: processes)
            }
        }
        return all
    }

    /// The first process with a network of its own has the container's. Each network has its own files.
    private func devices(of processes: [Int32]) -> String? {
        processes.lazy.map { "/proc/\($0)/net/dev" }.prefix(UnitGroups.candidates)
            .first { ![nil, ownNetwork].contains(UnitGroups.inode($0)) }.flatMap(UnitGroups.text)
    }

    private static let (candidates, depth) = (4, 3)

    /// Those of a container come before its monitor, in the subgroup `runtime`.
    private static func processes(in folder: String, depth: Int = depth) -> [Int32] {
        let names = depth == 0 ? [] : (try? SmallFile.names(in: folder)) ?? []
        let own = (text(folder + "/cgroup.procs") ?? "").utf8.split(separator: 0x0A)
        return names.filter { !$0.utf8.contains(0x2E) }
            .flatMap { processes(in: "\(folder)/\($0)", depth: depth - 1) }
            + own.compactMap { Int32(Substring($0)) }
    }

    /// For a host whose memory controller is not on cgroup v2. Shared pages count for each process.
    private static func residentBytes(of processes: [Int32]) -> UInt64 {
        let pages = processes.compactMap {
            text("/proc/\($0)/statm")?.split(separator: " ").dropFirst().first.flatMap {
                UInt64($0)
            }
        }
        return pages.reduce(0, +) * UInt64(sysconf(Int32(_SC_PAGESIZE)))
    }

    private static func inode(_ path: String) -> UInt64? {
        var facts = stat()
        return unsafe stat(path, &facts) == 0 ? UInt64(facts.st_ino) : nil
    }

    static func text(_ path: String) -> String? {
        (try? SmallFile.read(path, limit: 256 << 10)).map { String(decoding: $0, as: UTF8.self) }
    }
}
