internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Placement
internal import Records
internal import ReleaseBundle
internal import UnitFiles
internal import UpdateEngine
internal import Wire

/// The order of a rollout's reboots, and what would stop it, from the cluster's present state.
struct RolloutPlan {
    struct Request {
        var version: String
        /// Fingerprints; empty if there is no file at hand.
        var signers: [String] = []
        var skipped: [String] = []
        /// Why a machine's martlet-update does not answer.
        var unreachable: [String: String] = [:]
        var allowsDowngrade = false
        var ignoresWindows = false
        var hasDrainTimeout = false
    }

    struct Step {
        var machine: String
        var version: String
        var role: String
        var moves: [String] = []
    }

    let request: Request
    private(set) var steps: [Step] = []
    private(set) var blockers: [String] = []
    private(set) var warnings: [String] = []
    private let cluster: ClusterView
    private let view: ClusterView
    private var survey: RebootSurvey

    init(
        _ request: Request, _ cluster: ClusterView, _ view: ClusterView, _ survey: RebootSurvey
    ) {
        self.request = request
        self.cluster = cluster
        self.view = view
        self.survey = survey
        if let rollout = cluster.activeRollout {
            blockers.append(
                "the rollout of version \(rollout.version) has not ended: \(rollout.summary(in: cluster)). Resume or abort it"
            )
        }
        blockers += cluster.lockHolders.map(cluster.describeLock)
        let placement = view.placement()
        for name in order() { add(name, placement) }
        let isCached = cluster.updateRecords.values.contains {
            $0.bundles.contains(where: Candidate(version: request.version).matches)
        }
        if request.signers.isEmpty, !isCached, !steps.isEmpty {
            warnings.append(
                "no machine has version \(request.version) yet; the rollout needs its file")
        }
        if survey.voters.count == 1, let only = steps.first(where: { $0.role != "worker" }) {
            warnings.append(
                "the store is unavailable while '\(only.machine)', its only member, reboots")
        }
    }

    private var machines: Set<String> { Set(view.machineNames).union(cluster.updateRecords.keys) }

    /// Workers first and the leader last, so that the canary matters least and leadership moves once.
    private func order() -> [String] {
        let rank = { (name: String) in
            survey.voters.first { $0.machine == name }.map { $0.isLeader ? 2 : 1 } ?? 0
        }
        return machines.subtracting(request.skipped).filter {
            cluster.updateRecords[$0]?.version != request.version
        }
        .sorted { (rank($0), $0) < (rank($1), $1) }
    }

    private mutating func add(_ name: String, _ placement: Placement) {
        let voter = survey.voters.first { $0.machine == name }
        var step = Step(
            machine: name, version: cluster.updateRecords[name]?.version ?? "",
            role: voter.map { $0.isLeader ? "leader" : "member" } ?? "worker")
        defer { steps.append(step) }
        guard let machine = view.machines[name] else {
            return blockers.append(
                "'\(name)' is offline. Start it, "
                    + (voter == nil
                        ? "leave it out with --skip, or use 'martlet machine remove'"
                        : "or replace its store member"))
        }
        guard let record = cluster.updateRecords[name] else {
            return blockers.append(
                "'\(name)' does not report a version: it does not run the Martlet image, or an older one that needs 'martlet update install'. Leave it out with --skip"
            )
        }
        if let reason = request.unreachable[name] {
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
        if !request.allowsDowngrade, ReleaseVersion(request.version) < ReleaseVersion(record.floor)
        {
            blockers.append(
                "'\(name)' has run version \(record.floor), so this is a downgrade. Add --allow-downgrade"
            )
        }
        if !request.signers.isEmpty, !request.signers.contains(where: record.keys.contains) {
            blockers.append(
                "'\(name)' trusts no key that signed the release (\(request.signers.joined(separator: ", ")))"
            )
        }
        if let failure = record.failure, failure.booted, failure.version == request.version {
            warnings.append("version \(request.version) has failed on '\(name)' before")
        }
        if !record.windows.isEmpty, !request.ignoresWindows {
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
            case .stays(let unit, _) where request.hasDrainTimeout || machines.count == 1:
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
        let stalls = view.lacksVolumeRecord(unit) && !request.hasDrainTimeout && machines.count > 1
        guard stalls || view.wouldLoseData(unit, on: machine) else { return }
        blockers.append(
            "the leading scheduler is of an earlier release, and does not keep '\(unit)' with its data on '\(machine)'. Cordon all machines for this rollout, and add --drain-timeout 1s"
        )
    }

    var json: JSON {
        let rows = steps.map {
            Rendering.object([
                ("machine", .string($0.machine)), ("version", .string($0.version)),
                ("role", .string($0.role)), ("moves", .array($0.moves.map(JSON.string))),
            ])
        }
        return Rendering.object([
            ("version", .string(request.version)), ("machines", .array(rows)),
            ("blockers", .array(blockers.map(JSON.string))),
            ("warnings", .array(warnings.map(JSON.string))),
        ])
    }

    var text: String {
        var table = Table(["ORDER", "MACHINE", "ROLE", "FROM", "TO", "MOVES"])
        for (index, step) in steps.enumerated() {
            let more = step.moves.count > 3 ? " and \(step.moves.count - 3) more" : ""
            let moves =
                step.moves.isEmpty ? "-" : step.moves.prefix(3).joined(separator: ", ") + more
            table.add([
                index == 0 ? "canary" : "\(index + 1)", step.machine, step.role,
                step.version.isEmpty ? "-" : step.version, request.version, moves,
            ])
        }
        let notes = warnings.map { "warning: \($0)" } + blockers.map { "blocker: \($0)" }
        let head = steps.isEmpty ? "no machine needs version \(request.version)" : table.text
        return ([head] + notes.map(\.printable)).joined(separator: "\n")
    }
}
