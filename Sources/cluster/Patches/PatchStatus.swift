package import Base
package import ClusterModel
internal import ReleaseBundle
package import Wire

/// The state of patches for people and programs. The view needs `RecordKind.updating`.
package struct PatchStatus {
    private let view: ClusterView
    private let plan: PatchPlan
    /// In seconds since 1970.
    private let time: UInt64

    package init(_ view: ClusterView, at time: UInt64) {
        (self.view, plan, self.time) = (view, PatchPlan(view), time)
    }

    private var record: PatchRecord { view.patches.record }

    /// Why no patch can be built although they are on.
    package var obstacle: String? {
        guard plan.settings.on, plan.current == nil else { return nil }
        return PatchChange.obstacle(to: plan.settings.builders, in: view)
    }

    /// Why the last run has failed. One that was killed could not say so.
    package var failure: String? {
        guard let run = record.run, run.failures > 0, view.patches.job == nil else { return nil }
        return run.ended != 0
            ? run.failure : "the job was interrupted, as by a crash, a reboot or a lack of memory"
    }

    /// What the archive has and the cluster's release lacks.
    package var changes: [PackageChange] {
        record.checkedVersion == plan.current ? record.changes : []
    }

    /// The windows that have passed since a security update was found.
    package var missedWindows: Int {
        guard changes.contains(where: \.security) else { return 0 }
        let (start, end) = (Int(clamping: record.securitySince), Int(clamping: time))
        return view.patches.windows.reduce(0) { $0 + $1.occurrences(from: start, to: end) }
    }

    /// What a version changes, if it is one of the last two that the cluster has built.
    package static func changes(of version: String, in view: ClusterView) -> String? {
        let record = view.patches.record
        return [record.release, record.previous].first { $0?.version == version }??.changes.summary
    }

    /// The machine with the oldest packages.
    private var oldest: UpdateRecord? {
        view.machines { $0.newestPackage != 0 }.compactMap { view.updateRecords[$0] }
            .min { $0.newestPackage < $1.newestPackage }
    }

    /// Such as "the newest in version 2 is of 2027-01-02, 3 days ago".
    package static func age(of machine: UpdateRecord, at time: UInt64) -> String? {
        guard machine.newestPackage != 0 else { return nil }
        let days = Int((time - min(time, machine.newestPackage)) / PatchLimits.day)
        return "the newest in version \(machine.version) is of "
            + "\(UTC.text(seconds: machine.newestPackage).prefix(10)), \(counted(days, "day")) ago"
    }

    private var state: String {
        guard plan.settings.on else { return "off" }
        return obstacle.map { "on, but \($0)" } ?? "on, in the window \(view.patches.windowText)"
    }

    private var next: String? {
        if let release = plan.waiting {
            return "version \(release.version) changes \(release.changes.summary)"
        }
        return changes.isEmpty ? nil : "none yet; the archive has \(changes.summary)"
    }

    private var last: String? {
        guard let run = record.run else { return plan.settings.on ? "none yet" : nil }
        let text = view.patches.job ?? failure.map { "failed: \($0)" } ?? run.result
        return "\(UTC.text(seconds: max(run.started, run.ended))) on '\(run.machine)': \(text)"
    }

    private var retry: String? {
        guard let run = record.run, failure != nil, plan.settings.on else { return nil }
        let due = max(run.started, run.ended) &+ plan.pause(after: run)
        return "by \(UTC.text(seconds: due)), or now with 'martlet update patches check'"
    }

    /// Each has a label and a text. There is none without a machine that runs the image.
    package var rows: [(label: String, text: String)] {
        guard !view.updateRecords.isEmpty else { return [] }
        let all = [
            ("patches", state), ("packages", oldest.flatMap { Self.age(of: $0, at: time) }),
            ("next release", next), ("last check", last), ("next try", retry),
        ]
        return all.compactMap { label, text in text.map { (label, $0) } }
    }

    package var lines: [String] { rows.map { TerminalText.escape("\($0): \($1)") } }

    package var json: JSON {
        let text = { (text: String?) in text.map(JSON.string) ?? .null }
        let date = { (time: UInt64?) in text(time.flatMap { $0 == 0 ? nil : UTC.text(seconds: $0) })
        }
        let run = record.run.map {
            JSON([
                "machine": .string($0.machine), "started": date($0.started),
                "ended": date($0.ended),
                "activity": text(view.patches.job), "result": .string($0.result),
                "failure": text(failure),
            ])
        }
        return JSON([
            "on": .bool(plan.settings.on), "windows": .strings(view.patches.windows.map(\.text)),
            "mirror": .string(plan.settings.mirror),
            "builders": .strings(plan.settings.builders.map(\.version)), "obstacle": text(obstacle),
            "version": text(plan.current), "newest_package": date(oldest?.newestPackage),
            "checked": date(record.checked), "changes": .array(changes.map(\.json)),
            "next_version": text(plan.waiting?.version), "last_run": run ?? .null,
        ])
    }
}

extension PackageChange {
    fileprivate var json: JSON {
        JSON([
            "name": .string(name), "source": .string(source), "from": .string(oldVersion),
            "to": .string(newVersion), "security": .bool(security),
        ])
    }
}

extension [PackageChange] {
    /// Names one package of each source, and security updates first.
    package var summary: String {
        var sources: Set<String> = []
        let ordered = filter(\.security) + filter { !$0.security }
        let named = ordered.filter { sources.insert($0.source).inserted }
            .prefix(PatchLimits.listedChanges).map {
                $0.newVersion.isEmpty
                    ? "\($0.name) (removed)"
                    : "\($0.name) \($0.newVersion)" + ($0.security ? " (security)" : "")
            }
        let rest = count - named.count
        return named.joined(separator: ", ") + (rest > 0 ? " and \(rest) more" : "")
    }
}
