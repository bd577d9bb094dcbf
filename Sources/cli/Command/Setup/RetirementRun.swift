internal import ArgumentParser
internal import BackupCommands
internal import Base
internal import ClusterCommands
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import IngressModel
internal import Membership
internal import Takeover
internal import UnitCommands
internal import Wire

/// Performs the steps of a `Retirement`.
struct RetirementRun {
    private(set) var retirement: Retirement
    /// The machine has reported that it has erased its keys.
    private(set) var isErased = false
    private let folder: OperatorFolder?
    private let session: CommandContext
    private let view: ClusterView

    static var forceHelp: ArgumentHelp {
        "Go on even if it has the only copy of a volume, DNS records lead only to it, or another member is down."
    }

    /// Nil if an earlier run has finished the work. `session` is a nested one.
    init?(_ name: String, isForced: Bool, _ folder: OperatorFolder?, _ session: CommandContext)
        throws(CommandError)
    {
        let health = try ClusterWait(session).working()
        (self.folder, self.session, view) = (folder, session, health.view)
        let isKnown =
            health.store.members.contains { $0.name == name } || view.updateRecords[name] != nil
        let found = Result { () throws(CommandError) in
            isKnown ? name : try session.resolveMachine(name, health.view)
        }
        if case .failure = found, let folder,
            try KnownMachines(in: folder.path).retired.contains(name)
        {
            return nil
        }
        retirement = Retirement(
            of: try found.get(), view, isForced: isForced, mayPromote: folder != nil)
    }

    private var machine: String { retirement.machine }

    /// What the operator is asked, after the warnings.
    func question() -> String {
        for loss in retirement.losses(in: view) {
            session.note("warning: '\(machine)' is offline, so \(loss)".printable)
        }
        return retirement.isDead
            ? "remove '\(machine)', which is offline, for good"
            : "move all off '\(machine)', and remove it for good"
    }

    mutating func run(limit: Instant.Span) throws(CommandError) {
        retirement.soleDomains = try soleDomains()
        var waiting = (reason: "", since: session.loop.now)
        while true {
            let step = try nextStep()
            guard let reason = try perform(step) else {
                retirement.finished(step)
                if step == .forget { return }
                continue
            }
            if reason != waiting.reason {
                session.note("waiting for \(reason)".printable)
                waiting = (reason, session.loop.now)
            }
            guard session.loop.now.since(waiting.since) < limit else {
                throw .failed(
                    "timed out waiting for \(reason). Run the same command again to continue"
                        .printable)
            }
            session.loop.pause()
        }
    }

    private func nextStep() throws(CommandError) -> Retirement.Step {
        retirement.next(
            try ClusterWait(session).working().view, members: try session.members().members)
    }

    /// Returns what the step has to wait for; nil if it is done.
    private mutating func perform(_ step: Retirement.Step) throws(CommandError) -> String? {
        switch step {
        case .drain: return try drain()
        case .promoteCopy(let volume):
            try run(VolumePromoteVerb.self, ["--yes", "--machine", machine, "--", volume])
        case .restore(let volume):
            try run(
                VolumeRestoreVerb.self,
                ["--yes", "--all", "--machine", machine, "--", volume, "latest"])
        case .promote(let worker):
            try Promotions(session: session, folder: folder!).promote(worker, earlier: nil)
        case .removeMember:
            guard let member = try session.members().members.first(where: { $0.name == machine })
            else { break }
            session.note("removing '\(machine)' from the store's members")
            try session.remove(member, with: folder)
        case .stop:
            let isTold = try RoleOrders(session).retire(machine) { [self] () throws(CommandError) in
                try nextStep() == .stop
            }
            if !isTold { return "another command that is changing machines" }
        case .forget:
            // A recovery drops lost members without a removal.
            if let folder { try MemberFollowing(session, folder).follow() }
            try remember { [machine] in $0.retired = ($0.retired + [machine]).withoutRepeats }
            let view = try session.clusterSnapshot(of: nil, with: [.volumes])
            let report = try session.readKey(ChangeReport.key(of: machine), "read its last report")
            let changes = report.flatMap { ChangeReport(decoding: $0.value) }?.outcome["changes"]?
                .items
            isErased = changes?.contains(.string(RemovedMachine.erasure)) == true
            guard
                try session.deleteRecords(
                    of: machine, view, onlyIfOffline: true, leavesKeys: !isErased)
            else {
                throw .failed(
                    "cannot remove '\(machine)': it is online again. Run the same command again")
            }
            try remember { [machine] in
                $0.machines.removeAll { $0.name == machine && !$0.isPending }
            }
        case .refuse(let reason): throw .failed("cannot retire '\(machine)': \(reason)".printable)
        case .wait(let reason): return reason
        }
        return nil
    }

    /// Returns the reboot that has interrupted it, if any.
    private mutating func drain() throws(CommandError) -> String? {
        do throws(CommandError) {
            try run(MachineDrainVerb.self, ["--move-volumes", "--", machine])
            return nil
        } catch {
            // The machine may have failed meanwhile, which adding a machine would not fix.
            let step = try? nextStep()
            if case .wait(let reason)? = step { return reason }
            if let step, case .refuse = step { _ = try perform(step) }
            throw .failed(
                "\(error.message)\nAdd a machine, or change what cannot move, and run the same command "
                    + "again. 'martlet machine uncordon \(machine)' calls the retirement off")
        }
    }

    private func run<Step: Verb>(_ verb: Step.Type, _ arguments: [String]) throws(CommandError) {
        do throws(CommandError) {
            guard let parsed = try? verb.parse(arguments) else { throw .failed("invalid name") }
            try parsed.perform(session)
            try session.finish()
        } catch {
            throw .failed("'\(machine)' is still in the cluster: \(error.message)")
        }
    }

    private func remember(_ change: (inout KnownMachines) -> Void) throws(CommandError) {
        if let folder { try KnownMachines.update(in: folder.path, change) }
    }

    /// As this workstation resolves them.
    private func soleDomains() throws(CommandError) -> [String] {
        let known = try folder.map { (folder) throws(CommandError) in
            try KnownMachines(in: folder.path)
        }
        let own =
            (known?[name: machine]?.publicAddresses ?? []) + [view.machines[machine]?.address ?? ""]
        let hosts = view.domainStatuses(in: nil, at: Loop.wallClock).filter { !$0.isPort }.map(
            \.host
        ).withoutRepeats
        let found = session.loop.gather(hosts) { session.loop.resolve($0, then: $1) }
        return zip(hosts, found).filter { !$1.isEmpty && $1.allSatisfy(own.contains) }.map(\.0)
    }

    /// What is left for the operator.
    static func advice(on machine: String, isErased: Bool, _ session: CommandContext)
        throws(CommandError)
        -> [String]
    {
        let members = try session.members().members.count
        return [
            "'\(machine)' has left the cluster. Take its address out of your DNS records.",
            isErased
                ? "It has erased the cluster's keys, its store and the volumes that have moved."
                : "Erase its disk before you give it up: it may have your applications' data and secrets.",
        ]
            + (members.isMultiple(of: 2)
                ? [
                    "\(members) members tolerate no more failures than \(members - 1). Add a machine with 'martlet machine add'."
                ]
                : [])
    }
}
