internal import ClusterModel
internal import Records
internal import Volumes
internal import Wire

/// Deletes the volume records of a `martlet compose run` that has ended.
///
/// A record stays until a service has an equal one, because it is all that says where the data is.
struct OneOffUpkeep {
    let draft: Draft

    func run() {
        let records = draft.view.volumes ?? []
        for record in records where OneOff.isName(record.unit) && draft.hasRoom {
            guard isIdle(record), let heir = records.first(where: { repeats($0, record) })
            else { continue }
            let unit = SystemKeys.units + record.unit.utf8
            let revision = draft.view.volumeRevisions[heir.key] ?? 0
            draft.conditions += [
                Compare(target: .mod, key: unit, number: 0),
                Compare(target: .mod, key: heir.key, number: revision),
            ]
            draft.set(record, isStored: false)
        }
    }

    private func isIdle(_ record: VolumeRecord) -> Bool {
        draft.view.desiredStates[record.unit] == nil && draft.view.locations[record.unit] == nil
            && !record.abandoned && !record.isInDoubt(in: draft.context.cluster)
            && !draft.hasWritten(record.key)
            && draft.transfers.operations(on: record.data).allSatisfy(\.isOver)
    }

    private func repeats(_ other: VolumeRecord, _ record: VolumeRecord) -> Bool {
        var renamed = record
        (renamed.unit, renamed.resumes) = (other.unit, other.resumes)
        return renamed == other && !OneOff.isName(other.unit) && !draft.hasWritten(other.key)
    }
}
