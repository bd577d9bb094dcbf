internal import Base
internal import ClusterModel
internal import Scheduling
internal import VolumeControl
internal import Volumes
internal import Wire

/// Runs `VolumeController`.
struct VolumeAdapter: LeaderController {
    let subject = "the state of volumes"
    let prefixes = [SystemKeys.transfers]
    private let secret: () -> [UInt8]
    private var controller = VolumeController()
    private var work = VolumeWork()

    private static let inputs = [
        SystemKeys.volumes, SystemKeys.transfers, SystemKeys.reboots, SystemKeys.machineMarks,
    ]

    init(secret: @escaping () -> [UInt8]) { self.secret = secret }

    mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {
        guard prefix == SystemKeys.transfers else { return }
        if update.isSnapshot { work = VolumeWork() }
        update.replay { work.apply($0, $1) }
    }

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        VolumeAdapter.inputs.contains { key.starts(with: $0) }
            || view.volumeTransfers.operations.contains(where: \.holdsUnits)
    }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        if pass.view.volumes?.isEmpty == false { pass.review = Limits.volumes }
        let context = VolumeController.Context(
            now: pass.time.now, time: pass.time.wall, leadership: leadership.condition,
            cluster: leadership.cluster, secret: secret)
        guard let step = controller.step(pass.view, work, context) else { return [] }
        let lines = step.operations.filter { $0.kind != .replicate || $0.phase == .failed }.map {
            LogLine(.notice, "\($0.kind) \($0.contents.names): \($0.activity)")
        }
        return [Write(transaction: step.transaction, lines: lines)]
    }
}
