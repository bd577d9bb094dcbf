internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Records
internal import VolumeControl
internal import Volumes
internal import Wire

/// The part of `machine drain --move-volumes` that is about volumes.
struct VolumeDrain {
    let machine: String
    let session: CommandContext

    /// The leader then tries again at once.
    func forgetFailures(_ view: ClusterView) throws(CommandError) {
        guard view.machines[machine]?.copiesVolumes == true else {
            throw .failed(
                "cannot move the volumes of '\(machine)': it is offline, or runs an earlier release"
            )
        }
        let writes = MachineVolumes(on: machine, view).failures.map {
            GuardedWrite(key: $0.key, operation: .delete($0.key))
        }
        if !writes.isEmpty { _ = try session.commit("retry the moves", writes) }
    }

    /// A copy takes as long as its data needs, so there is no default timeout.
    func wait() throws(CommandError) {
        let mirror = ClusterMirror(
            try session.client(), RecordKind.scheduling + [.volumes], needsQuorum: true)
        defer { mirror.close() }
        let deadline = session.globalOptions.timeout.map { session.loop.now + $0.span } ?? .never
        var shown: [String] = []
        while session.loop.now < deadline {
            _ = session.loop.run(for: .milliseconds(500)) { false }
            let volumes = MachineVolumes(on: machine, mirror.view)
            let pending =
                mirror.staleness.map { ["waiting for the store: \($0)"] } ?? volumes.pending
            for line in pending where !shown.contains(line) { session.note(line.printable) }
            shown = pending
            guard mirror.staleness == nil else { continue }
            if let failure = volumes.drainFailure { throw .failed(failure.printable) }
            if pending.isEmpty { return }
        }
        throw .failed("timed out draining '\(machine)': the drain continues")
    }
}
