internal import Base
internal import CloudConfig
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import DataSources
internal import EventLoop
internal import Join
internal import Plans
internal import Provisioner
internal import Wire

/// Sends one change to the selected machines, one at a time, and halts at the first that does not keep it.
struct ChangeRollout {
    private let session: CommandContext
    private let machines: [MachineSelector.Match]
    private let revertAfter: Instant.Span

    /// Nil without `--machines`.
    init?(_ target: ProvisionTargetFlags, _ trial: TrialFlags?, _ session: CommandContext)
        throws(CommandError)
    {
        guard let machines = try target.selected(session) else { return nil }
        self.session = session
        self.machines = machines
        revertAfter = trial?.revertAfter?.span ?? Limits.revertAfter
    }

    func run(_ action: ChangeRequest.Action, _ data: SourceData?, generation: Int? = nil)
        throws(CommandError)
    {
        let reading = try data.map { (data) throws(CommandError) in try validate(data.text ?? []) }
        let order = try order(reading?.config)
        let channel = try ChangeChannel(session, locks: action != .plan)
        defer { channel.close() }
        var request = ChangeRequest(id: "", action: action)
        request.source = "\(data?.name ?? "martlet provision rollback") --machines"
        request.generation = generation.map(Int64.init)
        request.jobSeconds = Int64(session.jobTimeout.nanoseconds / 1_000_000_000)
        request.confirmationSeconds = Int64(revertAfter.nanoseconds / 1_000_000_000)
        var hasFailed = false
        for (index, machine) in order.enumerated() {
            let progress = progress(done: order[..<index], rest: order[(index + 1)...])
            if action != .plan {
                session.recordRequest(
                    "change the configuration", machine: machine, at: Loop.wallClock)
            }
            let report: ChangeReport?
            do {
                report = try channel.send(request, text: data?.text, to: machine)
            } catch {
                throw action == .plan ? error : CommandError(error.kind, error.message + progress)
            }
            print(report, of: machine, omitting: reading?.diagnostics ?? [])
            hasFailed = hasFailed || report?.state != .done
            guard report?.state != .done, action != .plan else { continue }
            throw .failed(halt(at: machine, report) + progress)
        }
        if hasFailed { throw CommandError(.exited(1), "") }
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

    private func order(_ config: CloudConfig?) throws(CommandError) -> [String] {
        let members = Set(try session.members().members.map(\.name))
        return try planned { () throws(PlanRefusal) in
            try MachineSelector.rolloutOrder(
                of: machines, members: members,
                isForMembers: config?.cluster.map { $0.role == .member })
        }
    }

    private func print(_ report: ChangeReport?, of machine: String, omitting: [Diagnostic]) {
        guard session.isJSON else {
            return ProvisionOutput(session, machine: machine).print(
                report?.outcome ?? .null, omitting: omitting)
        }
        let state = report?.state.rawValue ?? "lost"
        session.print(
            .object(
                [.init("machine", .string(machine)), .init("state", .string(state))]
                    + (report?.outcome.members ?? [])))
        session.terminal.flush()
    }

    private func halt(at machine: String, _ report: ChangeReport?) -> String {
        let what =
            switch report?.state {
            case .reverted: "has reverted the change"
            case nil:
                "has not reported back. It reverts by itself; see 'martlet provision status --machines \(machine)'"
            default: "could not make the change"
            }
        return "the rollout halted: '\(machine)' \(what)".printable
    }

    private func progress(done: ArraySlice<String>, rest: ArraySlice<String>) -> String {
        let list = done.joined(separator: ",")
        let before =
            done.isEmpty
            ? ""
            : ". Done before it: \(list) (undo with 'martlet provision rollback --machines \(list)')"
        let after = rest.isEmpty ? "" : ". Not touched: \(rest.joined(separator: ","))"
        return (before + after).printable
    }
}
