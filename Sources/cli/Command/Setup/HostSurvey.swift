internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import Join
internal import Takeover
internal import Wire

/// A machine that has passed its own checks.
struct CheckedHost {
    let remote: RemoteHost
    let report: HostReport
    let state: HostReport.State
    /// The disk that is erased.
    let disk: Disk?
}

/// Looks at the machines of a command, and changes nothing on them.
struct HostSurvey {
    let files: KitFiles
    /// How long a machine may take for one step.
    let limit: Instant.Span
    private let session: CommandContext

    init(_ session: CommandContext) throws(CommandError) {
        (self.session, files) = (session, try KitFiles())
        limit = session.globalOptions.timeout?.span ?? Takeover.Limits.step
    }

    /// Machines that an earlier run has left `pending` may be rebooting, and are waited for.
    func check(_ destinations: [String], authorities: [String], known: KnownMachines)
        throws(CommandError) -> [CheckedHost]
    {
        guard (1...Takeover.Limits.hosts).contains(destinations.count), !destinations.contains("")
        else {
            throw .usage("specify 1 to \(Takeover.Limits.hosts) machines as [USER@]HOST")
        }
        let remotes = destinations.map { RemoteHost($0, script: files.script, session) }
        session.note("checking \(Formatting.count(remotes.count, "machine"))")
        let outcomes = inspect(remotes, authorities, known)
        var (hosts, reasons) = ([CheckedHost](), [String]())
        for (remote, outcome) in zip(remotes, outcomes) {
            do throws(Refusal) {
                guard let report = HostReport(outcome.output) else { throw Refusal(outcome.advice) }
                let state = report.state(for: authorities)
                guard state != .rebooting else {
                    throw Refusal("it does not finish booting or shutting down")
                }
                let disk = try HostCheck(report, kit: files.kit, authorities: authorities).disk
                hosts.append(CheckedHost(remote: remote, report: report, state: state, disk: disk))
            } catch {
                reasons += error.reasons.map { "'\(remote.destination)': \($0)" }
            }
        }
        guard reasons.isEmpty else { throw CommandError(Refusal(reasons)) }
        try CommandError.checked { () throws(Refusal) in
            try HostCheck.refuseRepeats(hosts.map { ($0.remote.host, $0.report) })
        }
        return hosts
    }

    private func inspect(_ remotes: [RemoteHost], _ authorities: [String], _ known: KnownMachines)
        -> [SSHCall.Outcome]
    {
        let ask = { (indices: [Int]) in
            session.loop.gather(indices) { remotes[$0].run(["inspect"], then: $1) }
        }
        var outcomes = ask(Array(remotes.indices))
        for index in remotes.indices where outcomes[index].isUnknownHost && session.terminal.canAsk
        {
            remotes[index].introduce()
            outcomes[index] = ask([index])[0]
        }
        let deadline = session.loop.now + limit
        var announced: [Int] = []
        while session.loop.now < deadline {
            let late = remotes.indices.filter { index in
                HostReport(outcomes[index].output).map { $0.state(for: authorities) == .rebooting }
                    ?? (known[host: remotes[index].host]?.isPending == true
                        && !outcomes[index].isRefusal)
            }
            guard !late.isEmpty else { break }
            for index in late where !announced.contains(index) {
                let reason = outcomes[index].error.map { " (\($0))" } ?? ""
                session.note(
                    "waiting for '\(remotes[index].host)', which may be rebooting\(reason)")
            }
            announced += late.filter { !announced.contains($0) }
            session.loop.pause(Takeover.Limits.poll)
            for (index, outcome) in zip(late, ask(late)) { outcomes[index] = outcome }
        }
        return outcomes
    }

    /// Finds out who reaches whom. `members` are the addresses of an existing cluster, and `agent` is
    /// the scheduler of one of them.
    func probe(_ checked: [CheckedHost], members: [String] = [], agent: MachineConnection? = nil)
        throws(CommandError) -> [SurveyedHost]
    {
        let port = String(Join.port)
        let dialled = session.loop.gather(checked) { $0.remote.findAddress(then: $1) }
        var hosts = zip(checked, dialled).map {
            SurveyedHost($0.remote.host, $0.report, dialled: $1)
        }
        let all = hosts.flatMap(\.addresses)
        try require(checked) { _ in ["listen", port] }
        let outputs = try require(checked) { index in
            let others = hosts.indices.filter { $0 != index }.flatMap { hosts[$0].addresses }
            return ["reach", port] + (others + members).withoutRepeats
        }
        let direct = session.loop.gather(all) { session.loop.connects(to: $0, then: $1) }
        for index in hosts.indices {
            let host = hosts[index]
            hosts[index].noteAnswers(outputs[index])
            hosts[index].reachedByWorkstation = zip(all, direct).filter(\.1).map(\.0)
            // A scheduler runs only a few probes at a time.
            hosts[index].reachedByCluster = host.addresses.filter { address in
                (host.hasFirewall ? [Join.port, 22] : [Join.port]).contains {
                    reaches(agent, address, $0)
                }
            }
        }
        try requireSameBoot(checked)
        return hosts
    }

    /// Nobody reaches a machine that reboots, so it would seem to be behind NAT.
    private func requireSameBoot(_ hosts: [CheckedHost]) throws(CommandError) {
        for (host, output) in zip(hosts, try require(hosts) { _ in ["status"] })
        where HostReport(output)?.isStill(in: host.report.bootID) != true {
            throw CommandError(
                Refusal(
                    "'\(host.remote.destination)' rebooted while it was checked. Run the same command again"
                ))
        }
    }

    private func reaches(_ agent: MachineConnection?, _ host: String, _ port: UInt16) -> Bool {
        guard let agent else { return false }
        let request = MachineReachRequest(address: Join.endpoint(host, port), connectOnly: true)
        return session.loop.gather([request]) { request, then in
            agent.reach(request, within: .seconds(20)) { then((try? $0.get())?.reached == true) }
        }[0]
    }

    @discardableResult
    private func require(_ hosts: [CheckedHost], _ words: (Int) -> [String]) throws(CommandError)
        -> [String]
    {
        let outcomes = session.loop.gather(Array(hosts.indices)) {
            hosts[$0].remote.run(words($0), then: $1)
        }
        let reasons = zip(hosts, outcomes).compactMap { host, outcome in
            outcome.error.map { "'\(host.remote.destination)': \($0)" }
        }
        guard reasons.isEmpty else { throw CommandError(Refusal(reasons)) }
        return outcomes.map(\.output)
    }
}

extension CommandError {
    init(_ refusal: Refusal) {
        let lines = refusal.reasons.map { "  \($0.printable)." }
        self = .failed(
            (["the checks have failed, and nothing was changed:"] + lines).joined(separator: "\n"))
    }

    static func checked<Value>(_ decide: () throws(Refusal) -> Value) throws(CommandError) -> Value
    {
        do { return try decide() } catch { throw CommandError(error) }
    }
}
