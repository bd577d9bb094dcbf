import Base
import Daemon
import EventLoop
import Glibc
import UnitFiles
import Usage
import VolumeFiles
import Wire

/// Reads the cgroups and quotas of confined namespaces for `LimitWatch`, and applies a disk limit that
/// has changed while their containers run.
final class LimitSampler {
    private struct Namespace {
        var watch = LimitWatch()
        /// The disk limit that was last given to the kernel, or is on its way there.
        var applied: UInt64?
        var lacksQuota = false
    }

    private let loop: Loop
    private let slices: SliceFiles
    private let groups: UnitGroups
    private var namespaces: [String: Namespace] = [:]

    init(on loop: Loop, _ slices: SliceFiles, _ groups: UnitGroups) {
        (self.loop, self.slices, self.groups) = (loop, slices, groups)
    }

    func sample() -> [ReachedLimit] {
        let present = Set(
            groups.names.compactMap { (try? UnitName($0))?.namespace.map(String.init) })
        namespaces = namespaces.filter { present.contains($0.key) }
        return present.sorted().flatMap { name -> [ReachedLimit] in
            let limits = slices.limits(of: name[...])
            guard limits != nil || namespaces[name] != nil else { return [] }
            apply(limits?.disk ?? 0, to: name)
            guard let limits else { return [] }
            let reading = read(name, limits)
            return namespaces[name]?.watch.observe(reading, of: name, limits, at: loop.now) ?? []
        }
    }

    private func read(_ name: String, _ limits: Confinement) -> LimitWatch.Reading {
        let folder = ControlGroup.root + UnitSlices.controlGroup(of: name[...])
        let count = { (key: String, file: String) in
            UsageCounters.number(key, in: UnitGroups.text("\(folder)/\(file)")) ?? 0
        }
        var (reading, disk) = (LimitWatch.Reading(), statvfs())
        reading.memoryRefusals = count("oom", "memory.events.local")
        reading.processRefusals = count("max", "pids.events.local")
        reading.lacksQuota = namespaces[name]?.lacksQuota ?? false
        // Without a quota, or with one that is larger than the disk, these are the disk's figures.
        guard unsafe statvfs(ProjectQuota.gauge(of: name), &disk) == 0 else { return reading }
        if disk.f_blocks <= limits.disk / UInt64(disk.f_frsize) + 1 {
            reading.freeBytes = UInt64(disk.f_bfree * disk.f_frsize)
        }
        if disk.f_files == limits.disk / UnitSlices.bytesPerFile {
            reading.freeFiles = UInt64(disk.f_ffree)
        }
        return reading
    }

    private func apply(_ bytes: UInt64, to name: String) {
        guard namespaces[name]?.applied != bytes else { return }
        namespaces[name, default: Namespace()].applied = bytes
        let words =
            SchedulerPrograms.transient("Apply a disk limit", ["LogLevelMax=err"])
            + ["--pipe", SchedulerPrograms.own, "quota", "limit", name]
        Subprocess.start(words, timeout: .seconds(1_800), on: loop) { [weak self] done in
            self?.namespaces[name]?.lacksQuota = done.status != 0
            guard done.status != 0, done.status != QuotaHelper.unsupported else { return }
            self?.namespaces[name]?.applied = nil
        }
    }
}
