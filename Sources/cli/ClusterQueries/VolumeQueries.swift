package import CommandBase
package import Fleet
internal import Volumes
internal import Wire

extension SchedulerState {
    /// The prefix of the volume records of one namespace, or of all.
    package static func volumePrefix(of namespace: String?) -> [UInt8] {
        SystemKeys.volumes + Array((namespace.map { $0 + ":" } ?? "").utf8)
    }
}

extension CommandContext {
    /// Adds the volume records to `state`. Unless they are `required`, a role may lack the permission.
    package func addingVolumes(
        to state: SchedulerState, of namespace: String?, required: Bool = false
    ) throws(CommandError) -> SchedulerState {
        let prefix = SchedulerState.volumePrefix(of: namespace)
        if !required, try !mayRead(prefix, "read the volumes") { return state }
        var records: [VolumeRecord] = []
        try scan(prefix, "read the volumes") {
            if let record = VolumeRecord(key: $0.key, value: $0.value) { records.append(record) }
        }
        var state = state
        state.volumes = records
        return state
    }
}
