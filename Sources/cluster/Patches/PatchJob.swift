internal import Base
package import ClusterModel
package import ReleaseBundle
package import Wire

/// One run of the job. The shell stores `record` after `init` and after `end`, and may in between.
/// Times are in seconds since 1970.
package struct PatchJob {
    /// What follows the comparison with the archive.
    package enum Step: Equatable, Sendable {
        case build(version: String)
        case finish(result: String)
        case fail(String)
    }

    package private(set) var record: PatchRecord
    /// The release of this machine, which is the cluster's.
    package let version: String
    package let builder: ReleaseBuilder
    package let settings: PatchSettings

    /// Nil if patches are off, another job runs, or this machine does not run the cluster's release.
    package init?(on machine: String, _ view: ClusterView, at time: UInt64) {
        let plan = PatchPlan(view)
        guard let current = plan.current, let builder = plan.builder, view.patches.job == nil,
            let own = view.updateRecords[machine], own.version == current, builder.isFor(own)
        else { return nil }
        (record, version, self.builder, settings) = (plan.record, current, builder, plan.settings)
        record.run = PatchRun(
            machine: machine, started: time, generation: settings.generation,
            failures: (record.run?.failures ?? 0) &+ 1)
    }

    package mutating func announce(key: [UInt8], endorsement: [UInt8]) {
        (record.key, record.endorsement) = (key, endorsement)
    }

    /// `signer` is the fingerprint of the job's key.
    package mutating func compare(
        _ running: PackageList, with archive: PackageList, signer: String, _ view: ClusterView,
        at time: UInt64
    ) -> Step {
        if let objection = Self.objection(to: archive, after: running) { return .fail(objection) }
        note(Self.changes(from: running, to: archive), at: time)
        let isBuilt = wasBuilt(archive)
        record.withdrawn = !isBuilt && isTakenBack(from: archive)
        guard !record.changes.isEmpty else { return .finish(result: "no package has changed") }
        let plan = PatchPlan(view)
        if let last = record.release?.version, isBuilt {
            if view.rejectedVersions.contains(last) {
                return .finish(result: "no package has changed since version \(last) was given up")
            }
            if plan.hasBundle(of: last, signedBy: [signer]) || plan.busyRollout != nil {
                return .finish(result: "no package has changed since version \(last) was built")
            }
        }
        guard let rollout = plan.busyRollout else { return .build(version: nextVersion(view)) }
        return .finish(result: "the next build waits for the rollout of version \(rollout.version)")
    }

    /// Returns why the packages of a finished build must not go out; nil if they may.
    package static func objection(to archive: PackageList, after running: PackageList) -> String? {
        if running.hasGenericKernel != archive.hasGenericKernel {
            return "the builder has another kind of kernel than this release"
        }
        for case (let old?, let new?) in running.changes(to: archive)
        where DebianVersion(new.version) < DebianVersion(old.version) {
            return
                "the archive is stale: it has \(new.name) \(new.version), and the release has \(old.version)"
        }
        return nil
    }

    /// A machine has the release's bundle. The archive may have changed since the comparison.
    package mutating func built(
        _ release: UpdateOffer, of packages: PackageList, after running: PackageList,
        at time: UInt64
    ) -> String {
        note(Self.changes(from: running, to: packages), at: time)
        (record.previous, record.withdrawn) = (record.release, false)
        record.release = PatchRelease(
            version: release.version, content: release.content, packages: packages.digest,
            changes: record.changes, built: time)
        return "built version \(release.version)"
    }

    package mutating func end(result: String, at time: UInt64) {
        (record.run!.ended, record.run!.result, record.run!.failures) = (time, result, 0)
    }

    package mutating func end(failure: String, at time: UInt64) {
        (record.run!.ended, record.run!.failure) = (
            time, String(failure.prefix(PatchLimits.result))
        )
    }

    private func wasBuilt(_ archive: PackageList) -> Bool {
        guard let last = record.release, last.packages == archive.digest else { return false }
        return PatchVersion(last.version).base == builder.version
            && ReleaseVersion(last.version) >= ReleaseVersion(version)
    }

    /// Newer packages do not withdraw the last release, because their build may fail.
    private func isTakenBack(from archive: PackageList) -> Bool {
        (record.release?.changes ?? []).contains { change in
            let now = archive.package(like: change.name)?.version ?? ""
            return DebianVersion(now) < DebianVersion(change.newVersion)
        }
    }

    private mutating func note(_ changes: [PackageChange], at time: UInt64) {
        let earlier = record.checkedVersion == version ? record.securitySince : 0
        record.securitySince =
            changes.contains(where: \.security) ? earlier == 0 ? time : earlier : 0
        (record.checked, record.checkedVersion, record.changes) = (time, version, changes)
    }

    private static func changes(from old: PackageList, to new: PackageList) -> [PackageChange] {
        old.changes(to: new).map { old, new in
            PackageChange(
                name: (new ?? old)!.name, source: (new ?? old)!.source,
                oldVersion: old?.version ?? "", newVersion: new?.version ?? "",
                security: new?.isSecurity == true)
        }
    }

    /// The machines remember versions that a restored store has forgotten.
    private func nextVersion(_ view: ClusterView) -> String {
        let ofMachines = view.updateRecords.values.flatMap {
            [$0.version, $0.floor, $0.staged, $0.failure?.version ?? ""] + $0.bundles.map(\.version)
                + $0.releases.map(\.version)
        }
        let known = ofMachines + view.rejectedVersions + [record.release?.version ?? ""]
        var next = PatchVersion(version)
        next.number =
            1
            + (known.map(PatchVersion.init).filter { $0.base == next.base }.map(\.number).max() ?? 0)
        return next.description
    }
}
