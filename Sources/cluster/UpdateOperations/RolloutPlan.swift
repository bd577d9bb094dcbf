package import Base
package import ClusterModel
internal import Placement
internal import Records
internal import ReleaseBundle
internal import UnitFiles
package import Wire

/// The order of a rollout's reboots, and what would stop it, from the cluster's present state.
package struct RolloutPlan {
    package struct Release: Equatable, Sendable {
        package var version: String
        /// The hash of the content; nil if there is no file at hand.
        var content: String?
        /// Fingerprints; empty if there is no file at hand.
        var signers: [String] = []

        /// A version that some machine has downloaded.
        package init(version: String) { self.version = version }

        package init(_ file: BundleFile) {
            (version, content) = (file.header.manifest.version, file.header.manifest.content)
            signers = file.header.signers.map(\.fingerprint)
        }
    }

    package struct Options: Equatable, Sendable {
        package var skipped: [String] = []
        package var allowsDowngrade: Bool
        package var ignoresWindows: Bool
        package var drainTimeout: Instant.Span?
        package var rebootTimeout: Instant.Span?

        package init(allowsDowngrade: Bool = false, ignoresWindows: Bool = false) {
            (self.allowsDowngrade, self.ignoresWindows) = (allowsDowngrade, ignoresWindows)
        }
    }

    package struct Step {
        package var machine: String
        package var version: String
        package var role: String
        package var moves: [String] = []
    }

    package let release: Release
    package private(set) var steps: [Step] = []
    package private(set) var blockers: [String] = []
    package private(set) var warnings: [String] = []
    let view: ClusterView
    private let options: Options
    private let machines: Set<String>
    private let unreachable: [String: String]
    private var survey = RebootSurvey()

    /// `unreachable` has the reason for each machine whose martlet-update does not answer.
    package init(
        _ release: Release, _ options: Options, _ view: ClusterView, voters: [RebootSurvey.Voter],
        unreachable: [String: String] = [:]
    ) {
        (self.release, self.options, self.view) = (release, options, view)
        (machines, self.unreachable) = (Set(view.machineNames), unreachable)
        survey.voters = voters
        survey.instances = view.instances.values.sorted {
            ($0.service, $0.unit, $0.machine) < ($1.service, $1.unit, $1.machine)
        }
        if let rollout = view.activeRollout {
            blockers.append(
                "the rollout of version \(rollout.version) has not ended: \(rollout.summary(in: view)). Resume or abort it"
            )
        }
        blockers += view.lockHolders.map(view.describeLock)
        let placement = view.placement()
        for name in order() { add(name, placement) }
        if release.signers.isEmpty, cachedContents.isEmpty, !steps.isEmpty {
            warnings.append(
                "no machine has version \(release.version) yet; the rollout needs its file")
        }
        if survey.voters.count == 1, let only = steps.first(where: { $0.role != "worker" }) {
            warnings.append(
                "the store is unavailable while '\(only.machine)', its only member, reboots")
        }
    }

    /// Workers first and the leader last, so that the canary matters least and leadership moves once.
    private func order() -> [String] {
        let rank = { (name: String) in
            survey.voters.first { $0.machine == name }.map { $0.isLeader ? 2 : 1 } ?? 0
        }
        return machines.subtracting(options.skipped).filter {
            view.updateRecords[$0]?.version != release.version
        }
        .sorted { (rank($0), $0) < (rank($1), $1) }
    }

    private mutating func add(_ name: String, _ placement: Placement) {
        let voter = survey.voters.first { $0.machine == name }
        var step = Step(
            machine: name, version: view.updateRecords[name]?.version ?? "",
            role: voter.map { $0.isLeader ? "leader" : "member" } ?? "worker")
        defer { steps.append(step) }
        guard let machine = view.machines[name] else {
            return blockers.append(
                "'\(name)' is offline. Start it, "
                    + (voter == nil
                        ? "leave it out with --skip, or use 'martlet machine remove'"
                        : "or replace its store member"))
        }
        guard let record = view.updateRecords[name] else {
            return blockers.append(
                "'\(name)' does not report a version: it does not run the Martlet image, or an older one that needs 'martlet update install'. Leave it out with --skip"
            )
        }
        if let reason = unreachable[name] {
            blockers.append("'\(name)' does not answer: \(reason)")
        }
        check(record, of: name)
        let moving = drain(Machine(machine, view.marks[name], name: name), placement, into: &step)
        for obstacle in [
            survey.quorumObstacle(for: name), survey.serviceObstacle(for: name, moving: moving),
        ] {
            if let obstacle { blockers.append("'\(name)' cannot reboot: \(obstacle)") }
        }
    }

    private mutating func check(_ record: UpdateRecord, of name: String) {
        if !record.hold.isEmpty {
            blockers.append(
                "'\(name)' is on hold (\(record.hold)). Use 'martlet update unhold', or --skip")
        }
        if !record.confirmed {
            blockers.append("'\(name)' has not confirmed its boot of version \(record.version)")
        }
        if record.address.isEmpty, machines.count > 1 {
            blockers.append(
                "'\(name)' has no certificate, so it cannot exchange releases with the others")
        }
        if !options.allowsDowngrade, ReleaseVersion(release.version) < ReleaseVersion(record.floor)
        {
            blockers.append(
                "'\(name)' has run version \(record.floor), so this is a downgrade. Add --allow-downgrade"
            )
        }
        if !release.signers.isEmpty, !release.signers.contains(where: record.keys.contains) {
            blockers.append(
                "'\(name)' trusts no key that signed the release (\(release.signers.joined(separator: ", ")))"
            )
        }
        if let failure = record.failure, failure.booted, failure.version == release.version {
            warnings.append("version \(release.version) has failed on '\(name)' before")
        }
        if !record.windows.isEmpty, !options.ignoresWindows {
            warnings.append(
                "'\(name)' reboots only in its windows (\(record.windows.joined(separator: "; "))), unless you add --now"
            )
        }
    }

    /// Returns the units that move.
    private mutating func drain(_ machine: Machine, _ placement: Placement, into step: inout Step)
        -> Set<String>
    {
        var specs = SpecCache(view)
        var moving: Set<String> = []
        for move in placement.rehearse(emptying: machine, at: .zero) {
            switch move {
            case .moves(let unit, let target):
                moving.insert(unit)
                step.moves.append("\(unit) to \(target)")
            case .staysWithData(let unit, let volume): keep(unit, with: volume, on: machine.name)
            case .stays(let unit, _) where specs[unit]?.spec.isJob == true:
                warnings.append(
                    "'\(machine.name)' runs the job '\(unit)', which its drain must move or wait for"
                )
            case .stays(let unit, _) where options.drainTimeout != nil || machines.count == 1:
                warnings.append("'\(unit)' is down while '\(machine.name)' reboots")
            case .stays(let unit, let reason):
                let isPinned = view.pinnedUnits(on: machine.name).contains(unit)
                blockers.append(
                    "'\(unit)' cannot leave '\(machine.name)': \(isPinned ? "MachineID= pins it there" : reason). To reboot anyway, add --drain-timeout"
                )
            }
        }
        return moving
    }

    private mutating func keep(_ unit: String, with volume: UnitVolume, on machine: String) {
        survey.unitsWithData.insert(unit)
        warnings.append(
            "'\(unit)' is down while '\(machine)' reboots: it stays with the \(volume)")
        let stalls =
            view.lacksVolumeRecord(unit) && options.drainTimeout == nil && machines.count > 1
        guard stalls || view.wouldLoseData(unit, on: machine) else { return }
        blockers.append(
            "the leading scheduler is of an earlier release, and does not keep '\(unit)' with its data on '\(machine)'. Cordon all machines for this rollout, and add --drain-timeout 1s"
        )
    }

    package var json: JSON {
        let rows = steps.map {
            JSON([
                "machine": .string($0.machine), "version": .string($0.version),
                "role": .string($0.role), "moves": .array($0.moves.map(JSON.string)),
            ])
        }
        return JSON([
            "version": .string(release.version), "machines": .array(rows),
            "blockers": .array(blockers.map(JSON.string)),
            "warnings": .array(warnings.map(JSON.string)),
        ])
    }

    /// The builds of the version whose full bundle some machine has.
    private var cachedContents: Set<String> {
        let bundles = view.updateRecords.values.flatMap(\.bundles)
        return Set(
            bundles.filter { $0.version == release.version && $0.baseVersion.isEmpty }.map(
                \.content))
    }

    /// The record that starts the rollout; nil if no machine needs it. `time` counts from 1970.
    package func rollout(at time: Instant) throws(RequestError) -> ReleaseRollout? {
        let prefix = "cannot roll out version \(release.version): "
        guard blockers.isEmpty else {
            throw .failed(prefix + "\(counted(blockers.count, "blocker")); nothing was changed")
        }
        guard !steps.isEmpty else { return nil }
        let contents = release.content.map { Set([$0]) } ?? cachedContents
        guard contents.count == 1, let content = contents.first else {
            let reason =
                contents.isEmpty
                ? "no machine has its full bundle" : "the machines have different builds of it"
            throw .failed(prefix + reason + ". Specify the file")
        }
        return ReleaseRollout(
            attempt: time.nanoseconds, version: release.version, content: content,
            machines: steps.map { RolloutMachine(name: $0.machine, previous: $0.version) },
            allowDowngrade: options.allowsDowngrade, ignoreWindows: options.ignoresWindows,
            drainSeconds: options.drainTimeout?.wholeSeconds ?? 0,
            rebootSeconds: (options.rebootTimeout ?? UpdateLimits.reboot).wholeSeconds,
            since: time.nanoseconds / 1_000_000_000)
    }
}
