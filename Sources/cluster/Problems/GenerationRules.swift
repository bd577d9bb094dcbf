internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Volumes
internal import Wire

/// The findings about volumes on which no unit starts without an order.
extension ClusterView {
    var generationFindings: [Finding] {
        let current = (volumes ?? []).filter { !$0.abandoned }
        let missing = current.filter { $0.doubt.isEmpty && $0.hasVanished(machines) }
        let vanished =
            missing.isEmpty
            ? []
            : VolumeGroup.all(missing, files: desiredStates.mapValues(\.text))
                .flatMap { $0.vanished(machines) }
        // Without another copy to choose, a lost machine is all that there is to say.
        let doubtful = current.filter {
            !$0.doubt.isEmpty
                && (machines.has($0.machine, id: $0.machineID) || !$0.bestMachine.isEmpty
                    || hasChoice(for: $0))
        }
        return Dictionary(grouping: vanished + doubtful) { "\($0.machine)/\($0.fullName)" }
            .map { place, records in
                records[0].doubt.isEmpty
                    ? vanishing(of: records, at: place) : doubt(about: records, at: place)
            }
    }

    private func hasChoice(for record: VolumeRecord) -> Bool {
        machines.values.count { $0.hasInPlace(record.volume) } > 1
    }

    private func severity(for records: [VolumeRecord]) -> Problem.Severity {
        records.contains { desiredState(of: $0.unit)?.target == .launched } ? .error : .warning
    }

    private func vanishing(of records: [VolumeRecord], at place: String) -> Finding {
        let record = records[0]
        let standby = volumeTransfers.standby(of: record.data).map {
            "'martlet volume promote \(record.argument)' takes the standby copy on '\($0.machine)', "
        }
        let cause =
            "has vanished from '\(record.machine)', and its units do not start without it: "
            + (standby ?? "") + "'martlet volume restore \(record.argument)' takes a backup, and "
            + "'martlet volume abandon \(record.argument)' starts empty"
        return Finding(
            Problem(
                "volume/\(place)", .volumeLost, severity(for: records),
                .init(.volume, record.fullName), cause, run: remedy(forLost: record.data)))
    }

    private func doubt(about records: [VolumeRecord], at place: String) -> Finding {
        let (record, best) = (records[0], records[0].bestMachine)
        let cause =
            "starts no unit, because the store was restored and \(record.doubt)"
            + (best.isEmpty ? "" : ". If no newer copy can come back, choose that on '\(best)'")
        let command =
            best.isEmpty
            ? "martlet volume list"
            : "martlet volume abandon \(record.argument) --use \(best.shellWord)"
        return Finding(
            Problem(
                "volume-doubt/\(place)", .volumeInDoubt, severity(for: records),
                .init(.volume, record.fullName), cause, run: command),
            after: best.isEmpty ? Limits.reaction : .seconds(0))
    }
}

extension VolumeRecord {
    fileprivate var fullName: String { volume?.fullName(in: namespace) ?? name }

    /// How a command names this copy.
    fileprivate var argument: String {
        let isOfInstance = kind != .stickyUnit && unit.templateName != nil
        return fullName.shellWord + (isOfInstance ? " --machine \(machine.shellWord)" : "")
    }
}
