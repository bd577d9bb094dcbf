internal import Base
internal import CloudConfig
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Plans
internal import PlatformData
internal import Provisioner
internal import RolloutEngine
internal import UpdateOperations
internal import Wire

/// Plans, starts and follows the rollout of a cloud-config to the selected machines.
struct ChangeRollout {
    private let session: CommandContext
    private let machines: [MachineSelector.Match]
    private let options: RolloutPlan.Options
    private var change: ConfigChange

    /// Nil without `--machines`.
    init?(
        _ target: ProvisionTargetFlags, _ waves: WaveFlags, _ trial: TrialFlags?,
        _ session: CommandContext
    )
        throws(CommandError)
    {
        guard let machines = try target.selected(session) else {
            guard waves.isGiven || trial?.noBlock == true else { return nil }
            throw .usage("--parallel, --soak and --no-block need --machines")
        }
        (self.session, self.machines, options) = (session, machines, try waves.options())
        change = ConfigChange(
            jobSeconds: session.jobTimeout.wholeSeconds,
            confirmationSeconds: (trial?.revertAfter?.span ?? Limits.revertAfter).wholeSeconds,
            selector: target.machines ?? "")
    }

    /// Asks each machine what it would change, and shows the waves.
    mutating func preview(_ data: SourceData) throws(CommandError) {
        let (plan, diagnostics) = try plan(data)
        let channel = try ChangeChannel(session, locks: false)
        defer { channel.close() }
        var request = ChangeRequest(id: "", action: .plan)
        (request.source, request.jobSeconds) = (change.source, Int64(change.jobSeconds))
        let output = ChangeReports(omitting: diagnostics, session)
        var hasFailed = !plan.blockers.isEmpty
        for machine in plan.steps.map(\.machine) {
            let report = try channel.send(request, text: data.text, to: machine)
            output.print(report, of: machine)
            hasFailed = hasFailed || report?.state != .done
        }
        show(plan)
        if hasFailed { throw CommandError(.exited(1), "") }
    }

    /// Without `data` the machines roll back.
    mutating func run(_ data: SourceData?, generation: Int? = nil, waits: Bool) throws(CommandError)
    {
        guard generation ?? 1 > 0 else {
            throw .usage("a generation is a number from 'martlet provision history'")
        }
        (change.rollback, change.generation) = (data == nil, Int64(generation ?? 0))
        let (plan, diagnostics) = try plan(data)
        show(plan)
        let started = try OperationRunner(session).run {
            Rollouts($0).start(plan, text: data?.text, then: $1)
        }
        let follower = RolloutFollower(.config, session)
        guard waits, let id = started?.configRollout?.id else {
            return try follower.run(waits: false)
        }
        let reports = ChangeReports(omitting: diagnostics, session)
        try reports.follow(since: id)
        defer { reports.end(follower.rollout) }
        follower.printsRecord = false
        try follower.follow(started!)
    }

    private mutating func plan(_ data: SourceData?) throws(CommandError) -> (
        RolloutPlan, [Diagnostic]
    ) {
        let reading = try data.map { (data) throws(CommandError) in try validate(data.text ?? []) }
        let role = reading?.config?.cluster?.role
        let members = Set(try session.members().members.map(\.name))
        try planned { () throws(PlanRefusal) in
            try MachineSelector.checkRecipients(
                machines, members: members, isForMembers: role.map { $0 == .member })
        }
        change.source = "\(data?.name ?? "martlet provision rollback") --machines"
        change.role = role?.rawValue ?? ""
        if let text = data?.text, (try? MachineSelector(change.selector))?.isLasting == true {
            (change.digest, change.textID) = (Provisioner.digest(of: text), Loop.seed() | 1)
        }
        let plan = try OperationRunner(session).run { [self] in
            Rollouts($0).plan(.config(change, machines: machines.map(\.name)), options, then: $1)
        }
        return (plan, reading?.diagnostics ?? [])
    }

    private func show(_ plan: RolloutPlan) {
        if session.isJSON {
            plan.notes.forEach(session.terminal.printError)
        } else {
            session.terminal.print(plan.text)
        }
        session.terminal.flush()
    }

    private func validate(_ text: [UInt8]) throws(CommandError) -> Reading {
        let reading = Validation.read(text)
        if reading.config == nil {
            var outcome = Provisioner.Outcome(diagnostics: reading.diagnostics)
            outcome.isInvalid = true
            try ProvisionOutput(session).finish(outcome.json)
        }
        // What a misspelled section had created would be removed from every machine.
        if let misspelled = reading.diagnostics.first(where: \.isMisspelledKey) {
            throw .failed("\(misspelled) Correct or remove the key; no machine was changed")
        }
        guard text.count <= Limits.rolledOutConfig else {
            throw .failed(
                "with --machines a cloud-config has at most \(Limits.rolledOutConfig >> 10) KiB; compress it with gzip"
            )
        }
        for diagnostic in session.isJSON ? [] : reading.diagnostics {
            session.terminal.printError(diagnostic.description)
        }
        return reading
    }
}
