internal import Base
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Daemon
internal import EventLoop
internal import Glibc
internal import NetworkModel
internal import UnitFiles
internal import Wire

/// Where a trace begins, and how its commands are run.
final class TraceOrigin {
    let machine: String
    private(set) var unit: String?
    /// Why a command could not be run on `machine`.
    private(set) var error: CommandError?
    private let session: CommandContext
    private var view: ClusterView?

    /// Nil if the trace is to connect from this computer, as it can while the ports are open to it.
    init?(_ from: String?, _ plan: NetworkPlan, _ session: CommandContext) throws(CommandError) {
        self.session = session
        guard from != nil || !plan.peers.isEmpty else { return nil }
        if from == nil,
            plan.peers[ThisMachine.name].map({ ThisMachine.addresses.contains($0.address) }) == true
        {
            guard geteuid() == 0 else { return nil }
            machine = ThisMachine.name
            return
        }
        let view = try session.clusterSnapshot(of: ProjectScope(session)?.project)
        self.view = view
        guard let name = from ?? view.machines.keys.min() else { return nil }
        guard !view.machineNames.contains(name) else {
            machine = name
            return
        }
        let named = try UnitLookup.name(name, session, in: view)
        let running = UnitLookup.instances(of: named, in: view).flatMap { instance in
            view.currentLocations(instance.description).filter { $0.report?.active == "active" }
                .map { (machine: $0.machine, unit: instance.description) }
        }
        guard let place = running.first else {
            throw .failed(
                "'\(name.printable)' is neither a machine nor a running unit. Try 'martlet unit list'"
            )
        }
        (machine, self.unit) = (place.machine, place.unit)
    }

    func run(on target: String, _ words: [String]) -> (isSuccess: Bool, text: String)? {
        if view == nil, target == machine {
            let done = Subprocess(words, on: session.loop)
            return TraceOrigin.result(done.status == 0, done.output, done.errors)
        }
        guard error == nil, let view = view ?? (try? session.clusterSnapshot(of: nil)) else {
            return nil
        }
        var output: [UInt8] = []
        do throws(CommandError) {
            let exit = try MachineShell(target, view, session).run(words, silence: .seconds(20)) {
                output += $0
                return true
            }
            return TraceOrigin.result(
                exit.code == 0, String(decoding: output, as: UTF8.self), exit.message)
        } catch {
            if target == machine { self.error = error }
            return nil
        }
    }

    private static func result(_ isSuccess: Bool, _ output: String, _ errors: String) -> (
        Bool, String
    ) {
        (isSuccess, (isSuccess ? output : errors).split(separator: "\n").joined(separator: " "))
    }
}
