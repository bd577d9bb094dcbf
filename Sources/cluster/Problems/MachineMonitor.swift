package import Base
internal import ClusterModel
package import Wire

/// Turns what a machine observes of itself into its `MachineHealth`, which changes only notably.
package struct MachineMonitor: Equatable, Sendable {
    /// What systemd says about a daemon.
    package struct DaemonStatus: Equatable, Sendable {
        /// systemd's `ActiveState`.
        package var active: String
        /// The daemon's own status line, and whether it has set an error number with it.
        package var text: String
        package var reportsError: Bool
        /// How its process last ended; nil if it has not since the boot.
        package var exit: String?
        /// It is masked, or a condition of its unit does not hold.
        package var isTurnedOff: Bool
        /// systemd has a job for it, as for a daemon that waits for its turn during the boot.
        package var isQueued: Bool

        package init(
            active: String, text: String = "", reportsError: Bool = false, exit: String? = nil,
            isTurnedOff: Bool = false, isQueued: Bool = false
        ) {
            (self.active, self.text, self.reportsError) = (active, text, reportsError)
            (self.exit, self.isTurnedOff) = (exit, isTurnedOff)
            self.isQueued = isQueued
        }

        fileprivate var isStarting: Bool { active == "activating" && exit == nil }
    }

    private struct Failure: Equatable {
        var reason: String
        /// When it is published.
        var due: Instant
        /// Its `ActiveState`, as long as a daemon that was up has only been stopped or started.
        var restartStep: String?
        /// Whether its process is not running, as opposed to running and unhealthy.
        var isDown: Bool
        /// When it last came up; nil while it fails.
        var recovered: Instant?
        /// Nanoseconds since 1970.
        var since: UInt64

        /// Each step of a restart has its own time, because a busy machine is slow. The webhook is told
        /// only the first cause, which must not be a step on the way to the real one.
        mutating func update(_ new: String, _ status: DaemonStatus, at now: Instant) {
            let isChanging = status.isStarting || status.active == "deactivating"
            let isStep = isChanging || status.active == "inactive"
            // The start that follows a failure does not explain it.
            if !status.isStarting || restartStep != nil { reason = new }
            (isDown, recovered) = (status.active != "active", nil)
            guard let last = restartStep else { return }
            restartStep = isStep ? status.active : nil
            guard restartStep != last, now < due else { return }
            due = now + (isChanging ? Limits.daemonRestart : Limits.daemonDown)
        }
    }

    /// The units of `NeededDaemons`.
    package var needed: [String] = []
    /// During a shutdown the daemons stop in any order, and none of them is missed.
    package var isShuttingDown = false
    private var health = MachineHealth()
    private var published: MachineHealth?
    private var daemons: [String: Failure?] = [:]

    static let stopped = "it is stopped"
    private static let required = [
        "martlet-store@", "martlet-discovery.", "martlet-update.", "martlet-provision.",
    ]
    private static let optional = ["martlet-discovery@", "martlet-update-server."]

    package init() {}

    /// The scheduler is left out, because its machine's record shows that it runs.
    package static func isDaemon(_ unit: String) -> Bool {
        unit.hasPrefix("martlet-") && unit.hasSuffix(".service")
            && (required + optional).contains(where: unit.hasPrefix)
    }

    /// The daemons to observe again from time to time, because what is needed may have changed.
    package var missingDaemons: [String] {
        let stopped = daemons.filter {
            $0.value?.reason == MachineMonitor.stopped && $0.value?.recovered == nil
        }
        return needed.filter { daemons[$0] == nil } + stopped.keys.sorted()
    }

    /// `wall` counts from 1970.
    package mutating func observe(
        _ unit: String, _ status: DaemonStatus, at now: Instant, wall: Instant
    ) {
        guard !isShuttingDown else { return }
        var failure = daemons[unit] ?? nil
        if let reason = reason(forFailureOf: unit, status) {
            if failure?.recovered.map({ now.since($0) >= Limits.daemonSteady }) ?? (failure == nil)
            {
                failure = Failure(
                    reason: reason, due: now + Limits.daemonDown,
                    restartStep: daemons[unit] == nil ? nil : "active", isDown: true,
                    since: wall.nanoseconds)
            }
            failure?.update(reason, status, at: now)
        } else if status.active == "inactive", !status.isQueued {
            failure = nil
        } else if failure?.recovered == nil {
            // One that has only just come up may be in a crash loop.
            if failure?.isDown == true { failure?.recovered = now } else { failure = nil }
        }
        let isAbsent = status.active == "inactive" && failure == nil
        daemons[unit] = isAbsent ? nil : .some(failure)
    }

    private func reason(forFailureOf unit: String, _ status: DaemonStatus) -> String? {
        let text = status.reportsError ? status.text : nil
        switch status.active {
        case "active", "reloading": return text
        case "inactive":
            let isMissed =
                status.exit != nil && MachineMonitor.required.contains(where: unit.hasPrefix)
                || needed.contains(unit) && !status.isQueued
            return isMissed && !status.isTurnedOff ? MachineMonitor.stopped : nil
        case "activating" where status.exit == nil: return "it is still starting"
        default:
            return [status.exit ?? "it is \(status.active)", text].compactMap { $0 }.joined(
                separator: ": ")
        }
    }

    package mutating func observe(limits: [ReachedLimit]) { health.limits = limits }

    package mutating func observe(
        disks: [DiskUsage], largestUnit: (unit: String, bytes: UInt64)? = nil
    ) {
        health.disks = disks.map { disk in
            var disk = disk
            if let largestUnit, disk.isFilling, disk.holdsUnits, largestUnit.bytes >= 1 << 20 {
                (disk.largestUnit, disk.largestBytes) = largestUnit
            }
            let old = health.disks.first { $0.path == disk.path }
            return old.flatMap { disk.differsNotably(from: $0) ? nil : $0 } ?? disk
        }
    }

    /// `offsets` are the seconds by which this clock is ahead of each member's.
    package mutating func observe(clockOffsets offsets: [Int64]) {
        guard !offsets.isEmpty else { return }
        let sorted = offsets.sorted()
        let middle = [sorted[(sorted.count - 1) / 2], sorted[sorted.count / 2]]
        let offset = middle.min { $0.magnitude < $1.magnitude } ?? 0
        guard (offset &- health.clockOffset).magnitude > 2 else { return }
        health.clockOffset = offset.magnitude > 2 ? offset : 0
    }

    package mutating func observe(certificates: MachineHealth) {
        (health.certificate, health.ca) = (certificates.certificate, certificates.ca)
    }

    /// The record to publish; nil if it has not changed.
    package mutating func takeUpdate(at now: Instant) -> MachineHealth? {
        health.daemons = daemons.sorted { $0.key < $1.key }.map { unit, failure in
            guard let failure, failure.recovered ?? now >= failure.due,
                now.since(failure.recovered ?? now) < Limits.daemonSteady
            else { return DaemonState(unit: unit) }
            return DaemonState(unit: unit, failure: failure.reason, since: failure.since)
        }
        guard health != published else { return nil }
        published = health
        return health
    }
}

extension DiskUsage {
    /// From the figures of statvfs(3), with sizes in blocks of `blockSize` bytes.
    package init?(
        path: String, blockSize: UInt64, blocks: (used: UInt64, free: UInt64),
        inodes: (used: UInt64, free: UInt64)
    ) {
        let percent = { (count: (used: UInt64, free: UInt64)) in
            count.used == 0
                ? 0
                : UInt32(
                    (100 * Double(count.used) / (Double(count.used) + Double(count.free))).rounded(
                        .up))
        }
        guard blocks.used > 0 || blocks.free > 0 else { return nil }
        // Each further file needs an inode and at least one block.
        let usable = percent(inodes) > percent(blocks) ? min(inodes.free, blocks.free) : blocks.free
        self.init(
            path: path, usedPercent: max(percent(blocks), percent(inodes)),
            freeBytes: usable &* blockSize)
    }

    /// The mount points to watch, from the text of /proc/self/mounts: one for each disk, memory file
    /// systems that hold state, and whatever else holds `directory`.
    package static func mountPoints(in mounts: String, holding directory: String) -> [String] {
        var (points, devices, hasDirectory) = ([String](), Set<Substring>(), false)
        for line in mounts.utf8.split(separator: 0x0A) {
            let fields = line.split(separator: 0x20, maxSplits: 3).map(Substring.init)
            guard fields.count == 4, !fields[1].contains("\\") else { continue }
            let isDisk = ["ext4", "ext3", "xfs", "btrfs", "f2fs", "zfs"].contains(fields[2])
            let isState =
                fields[2] == "tmpfs" && fields[1].hasPrefix("/var/lib/")
                && !fields[1].hasSuffix("/shm")
            if isState || isDisk && devices.insert(fields[0]).inserted {
                points.append(String(fields[1]))
            }
            if isState || isDisk, directory.hasPrefix(fields[1]) { hasDirectory = true }
        }
        return (points + (hasDirectory ? [] : [directory])).withoutRepeats
    }

    fileprivate func differsNotably(from old: DiskUsage) -> Bool {
        let growth = max(largestBytes, old.largestBytes) - min(largestBytes, old.largestBytes)
        guard largestUnit == old.largestUnit, growth <= old.largestBytes / 10 else { return true }
        let change = max(usedPercent, old.usedPercent) - min(usedPercent, old.usedPercent)
        guard max(usedPercent, old.usedPercent) + 5 >= DiskUsage.fillingPercent else {
            return change >= 5
        }
        return change >= 2 || freeBytes < old.freeBytes / 2 || old.freeBytes < freeBytes / 2
    }
}
