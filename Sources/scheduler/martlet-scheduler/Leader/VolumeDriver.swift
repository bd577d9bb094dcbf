import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import TLS
import Tickets
import VolumeControl
import Volumes
import Wire

/// Gives `VolumeController` its inputs, as a plan that a `PlanWriter` writes.
final class VolumeDriver {
    private(set) var writer: PlanWriter!
    private var controller = VolumeController()
    private var work = VolumeWork()
    private var isCurrent = false
    private var replica: Replica?
    /// The operations as they were last logged. A step that fails is taken again.
    private var logged: [String] = []

    private static let inputs = [
        SystemKeys.volumes, SystemKeys.transfers, SystemKeys.reboots, SystemKeys.machineMarks,
    ]

    init(
        _ client: Client, _ mirror: ClusterMirror, _ log: Log, leadership: @escaping () -> Compare?
    ) {
        let plan = PlanWriter.Plan(
            subject: "the state of volumes",
            depends: { key, view in
                VolumeDriver.inputs.contains { key.starts(with: $0) }
                    || view.volumeTransfers.operations.contains(where: \.holdsUnits)
            },
            transaction: { [unowned self] view, now in
                guard isCurrent, let leadership = leadership(), let cluster = client.clusterID
                else { return nil }
                let context = VolumeController.Context(
                    now: now, time: Loop.wallClock.nanoseconds, leadership: leadership,
                    cluster: cluster
                ) { Secret.random(count: Tickets.Limits.secret) }
                let step = controller.step(view, work, context)
                write(step?.operations ?? [], to: log)
                return step?.transaction
            }, review: { .seconds($0.volumes?.isEmpty == false ? 1 : 60) })
        writer = PlanWriter(plan, client, mirror, log) { leadership() != nil }
        let prefix = SystemKeys.transfers
        replica = client.replica(prefix, to: SystemKeys.end(of: prefix)) { [unowned self] notice in
            if case .stale = notice { isCurrent = false } else { isCurrent = true }
            notice.replay(reset: { work = VolumeWork() }, apply: { work.apply($0, $1) })
            writer.handle(notice)
        }
    }

    private func write(_ operations: [VolumeOperation], to log: Log) {
        let lines = operations.filter { $0.kind != .replicate || $0.phase == .failed }.map {
            TerminalText.escape("\($0.kind) \($0.contents.names): \($0.activity)")
        }
        guard !lines.isEmpty, exchange(&logged, with: lines) != lines else { return }
        for line in lines { log.notice(line) }
    }

    func close() { replica?.cancel() }
}
