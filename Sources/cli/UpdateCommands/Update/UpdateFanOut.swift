internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import UpdateOperations
internal import Wire

/// What one machine answered.
struct UpdateAnswer {
    var target: UpdateTarget
    var result: Result<UpdateStatusResponse, CommandError>
}

/// One request to the machine of the flags, or to all machines.
extension UpdateTargetFlags {
    typealias Call = (MachineConnection, Instant.Span, @escaping Client.Then<UpdateStatusResponse>)
        -> Void

    /// The machines by name; an offline one has no address.
    func resolveAll(_ session: CommandContext) throws(CommandError) -> [UpdateTarget] {
        guard all else { return [try resolve(session)] }
        guard machine == nil, address == nil else {
            throw .usage("--all cannot be combined with --machine or --address")
        }
        let view = try session.clusterSnapshot(of: nil)
        let known = (try? session.updateCluster())?.updateRecords.keys.sorted() ?? []
        return Set(view.machineNames + known).sorted().map { UpdateTarget($0, view.machines[$0]) }
    }

    /// Asks the machines at once.
    static func ask(_ targets: [UpdateTarget], _ session: CommandContext, _ call: Call)
        throws(CommandError) -> [UpdateAnswer]
    {
        let timeout = session.globalOptions.timeout?.span ?? UpdateLimits.request
        let client = try targets.client(session)
        let results = try OperationRunner(session).wait { then in
            targets.ask(through: client, { call($0, timeout, $1) }, then: { then(.success($0)) })
        }
        return zip(targets, results).map { target, result in
            UpdateAnswer(target: target, result: result.mapError { CommandError($0, session) })
        }
    }

    /// Prints the answers, and fails if a machine has. `what` and a machine's name follow "cannot".
    func report(
        _ answers: [UpdateAnswer], _ what: String, _ session: CommandContext,
        json: (UpdateStatusResponse) -> JSON = \.json, text: ([UpdateAnswer]) -> String
    ) throws(CommandError) {
        let failures = answers.compactMap { answer -> String? in
            guard case .failure(let error) = answer.result else { return nil }
            return "cannot \(what) \(answer.target.name): \(error.message)"
        }
        if !all, let failure = failures.first { throw .failed(failure) }
        let rows = answers.map { answer in
            switch answer.result {
            case .success(var status):
                if all { status.machine = answer.target.machine }
                return json(status)
            case .failure(let error):
                return Rendering.object([
                    ("machine", .string(answer.target.machine)), ("error", .string(error.message)),
                ])
            }
        }
        if session.isJSON || failures.count < answers.count {
            session.print(all ? .array(rows) : rows[0], or: text(answers))
        }
        for failure in failures.dropLast() { session.note(failure) }
        if let failure = failures.last { throw .failed(failure) }
    }

    /// `resolveAll`, `ask` and `report`, with some lines of text for each machine.
    func run(
        _ what: String, _ session: CommandContext, _ call: Call,
        json: (UpdateStatusResponse) -> JSON = \.json,
        text: (UpdateTarget, UpdateStatusResponse) -> String
    ) throws(CommandError) {
        try report(try Self.ask(try resolveAll(session), session, call), what, session, json: json)
        {
            $0.text(text)
        }
    }
}

extension [UpdateAnswer] {
    /// Of the machines that have answered.
    func text(_ lines: (UpdateTarget, UpdateStatusResponse) -> String) -> String {
        compactMap { answer in (try? answer.result.get()).map { lines(answer.target, $0) } }.joined(
            separator: "\n")
    }
}
