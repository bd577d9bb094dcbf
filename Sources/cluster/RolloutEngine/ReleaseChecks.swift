internal import Base
internal import ClusterModel
internal import Placement
internal import Problems
internal import Records
internal import ReleaseBundle
internal import UnitFiles
internal import Wire

/// The blockers and warnings that only the plan of a release has.
extension RolloutPlan {
    /// With one of these, a machine would fail its trial boot whatever the release.
    private static let faults: Set<Problem.Kind> = [
        .daemonFailed, .diskFilling, .memberUnreachable, .memberCutOff, .memberStuck,
    ]

    mutating func check(_ release: Release, unreachable: [String: String], problems: [Problem]) {
        var survey = RebootSurvey()
        survey.voters = voters
        let faults = problems.filter { $0.severity == .error && Self.faults.contains($0.kind) }
        for step in steps where view.machines[step.machine] != nil {
            let name = step.machine
            survey.failures = faults.filter { $0.machine == name }.map(\.sentence)
            if let obstacle = survey.trialObstacle(for: name) {
                blockers.append("'\(name)' cannot be updated: \(obstacle)")
            }
            if let reason = unreachable[name] {
                blockers.append("'\(name)' does not answer: \(reason)")
            }
            check(release, on: name)
        }
        warnAboutJobs()
        if release.signers.isEmpty, cachedContents.isEmpty, !steps.isEmpty {
            warnings.append(
                "no machine has version \(release.version) yet; the rollout needs its file")
        }
        if voters.count == 1, let only = steps.first(where: { $0.role != "worker" }) {
            warnings.append(
                "the store is unavailable while '\(only.machine)', its only member, reboots")
        }
    }

    private var isAlone: Bool { view.machineNames.count == 1 }

    private func waitsForDrain(of machine: String) -> Bool {
        options.drainTimeout == nil && draft.drainSeconds(of: machine, in: view) == 0 && !isAlone
    }

    private mutating func check(_ release: Release, on name: String) {
        guard let record = view.updateRecords[name] else {
            return blockers.append(
                "'\(name)' does not report a version: it does not run the Martlet image, or an older one that needs 'martlet update install'. Leave it out with --skip"
            )
        }
        if !record.hold.isEmpty {
            blockers.append(
                "'\(name)' is on hold (\(record.hold)). Use 'martlet update unhold', or --skip")
        }
        if !record.confirmed {
            blockers.append("'\(name)' has not confirmed its boot of version \(record.version)")
        }
        if record.address.isEmpty, !isAlone {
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
        if voters.contains(where: { $0.machine == name }),
            let obstacle = view.clusterVersionObstacle(
                to: release.version, release.clusterVersions, on: name)
        {
            blockers.append("'\(name)' cannot run version \(release.version): \(obstacle)")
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

    private mutating func warnAboutJobs() {
        var specs = SpecCache(view)
        let names = Set(steps.map(\.machine))
        for unit in view.locations.keys.sorted() where specs[unit]?.spec.isJob == true {
            for place in view.currentLocations(unit) where names.contains(place.machine) {
                warnings.append(
                    "'\(place.machine)' runs the job '\(unit)', which its drain must move or wait for"
                )
            }
        }
    }

    mutating func checkDrain(_ entry: WavePlanner.Entry) {
        let name = entry.machine
        for (unit, target) in entry.switches {
            warnings.append(
                "'\(unit)' switches to its standby copy on '\(target)' before '\(name)' reboots, and is down while it restarts"
            )
        }
        var (specs, moved) = (SpecCache(view), entry.switches.map(\.unit))
        for case .moves(let unit, _) in entry.moves { moved.append(unit) }
        warnings += moved.compactMap { specs.warning(aboutMoving: $0, from: name) }
        for move in entry.moves {
            switch move {
            case .moves(let unit, _) where entry.outages.contains(unit):
                warnings.append(
                    "'\(unit)' is down while it moves off '\(name)': it never runs twice")
            case .staysWithData(let unit, let volume): keep(unit, with: volume, on: name)
            case .stays(let unit, let reason) where entry.outages.contains(unit):
                guard waitsForDrain(of: name) else {
                    warnings.append("'\(unit)' is down while '\(name)' reboots")
                    continue
                }
                let isPinned = view.pinnedUnits(on: name).contains(unit)
                blockers.append(
                    "'\(unit)' cannot leave '\(name)': \(isPinned ? "MachineID= pins it there" : reason). To reboot anyway, add --drain-timeout"
                )
            case .moves, .stays: break
            }
        }
    }

    private mutating func keep(_ unit: String, with volume: UnitVolume, on machine: String) {
        warnings.append(
            "'\(unit)' is down while '\(machine)' reboots: it stays with the \(volume)")
        guard view.lacksVolumeRecord(unit),
            waitsForDrain(of: machine) || view.wouldLoseData(unit, on: machine)
        else { return }
        blockers.append(
            "the leading scheduler is of an earlier release, and does not keep '\(unit)' with its data on '\(machine)'. Cordon all machines for this rollout, and add --drain-timeout 1s"
        )
    }

    /// The builds of the version whose full bundle some machine has.
    var cachedContents: Set<String> {
        let bundles = view.updateRecords.values.flatMap(\.bundles)
        return Set(
            bundles.filter { $0.version == draft.version && $0.baseVersion.isEmpty }.map(\.content))
    }
}
