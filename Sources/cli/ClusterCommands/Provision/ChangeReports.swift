internal import Base
internal import Client
internal import CloudConfig
internal import ClusterModel
internal import CommandBase
internal import Wire

/// Prints what the machines report about a cloud-config.
final class ChangeReports {
    private let session: CommandContext
    /// The findings in the text itself, which were printed before.
    private let omitted: [Diagnostic]
    private var replica: Replica?
    /// The ID of each machine's last report that was printed.
    private var printed: [String: String] = [:]

    init(omitting: [Diagnostic], _ session: CommandContext) {
        (omitted, self.session) = (omitting, session)
    }

    /// Prints the last report of each request of the rollout with this ID, as it arrives.
    func follow(since id: UInt64) throws(CommandError) {
        let prefix = SystemKeys.changeReports
        replica = try session.client().replica(prefix, to: SystemKeys.end(of: prefix)) {
            [unowned self] in
            $0.replay(
                reset: {},
                apply: { pair, value in
                    let machine = String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self)
                    guard let report = value.flatMap(ChangeReport.init),
                        ![.accepted, .trial].contains(report.state),
                        let request = RolloutRequestID(report.id), request.attempt >= id,
                        request.purpose != .reboot,
                        printed.updateValue(report.id, forKey: machine) != report.id
                    else { return }
                    print(report, of: machine, isUndo: request.purpose == .undo)
                })
        }
    }

    /// Names the machines that have not reported back.
    func end(_ rollout: ReleaseRollout?) {
        replica.take()?.cancel()
        for machine in rollout?.machines ?? []
        where rollout?.phase == .halted && [.trying, .confirmed].contains(machine.stage) {
            if printed[machine.name] != machine.request { print(nil, of: machine.name) }
        }
    }

    func print(_ report: ChangeReport?, of machine: String, isUndo: Bool = false) {
        guard session.isJSON else {
            return ProvisionOutput(session, machine: machine).print(
                report?.outcome ?? .null, omitting: omitted)
        }
        let state = !isUndo ? report?.state : report?.state == .done ? .reverted : .failed
        session.print(
            .object(
                [
                    .init("machine", .string(machine)),
                    .init("state", .string(state?.rawValue ?? "lost")),
                ]
                    + (report?.outcome.members ?? [])))
        session.terminal.flush()
    }
}
