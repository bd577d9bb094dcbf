internal import Base
internal import CloudConfig
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import Provisioner
internal import Takeover

/// Performs the orders of an `Installation`, and shows each machine's progress.
final class InstallationRun {
    private let hosts: [CheckedHost]
    private let machines: [PlannedMachine]
    private let files: KitFiles
    private let session: CommandContext
    private var installation: Installation
    private var reports: [HostReport]
    private var events: [(host: Int, event: Installation.Event)] = []
    private var shown: [String]
    private var folder: OperatorFolder?
    /// It is told each token before its machine gets it.
    var onToken: (JoinToken, PlannedMachine) throws(CommandError) -> Void = { _, _ in }

    init(
        _ hosts: [CheckedHost], as machines: [PlannedMachine], _ survey: HostSurvey,
        authorities: [String], isForRecovery: Bool = false, _ session: CommandContext
    ) {
        (self.hosts, self.machines, files, self.session) = (hosts, machines, survey.files, session)
        let progress = hosts.map {
            var one = HostProgress(
                $0.report, kit: survey.files.kit, limit: survey.limit, at: session.loop.now)
            one.isForRecovery = isForRecovery
            return one
        }
        installation = Installation(progress, authorities: authorities)
        (reports, shown) = (hosts.map(\.report), hosts.map { _ in "" })
    }

    /// Shows what will happen, and asks if that cannot be undone. `more` names the command's other changes.
    func confirm(_ isAgreed: Bool, more: [String] = []) throws(CommandError) {
        var table = Table(["HOST", "SYSTEM", "NAME", "ROLE", "ADDRESS", "ERASES"])
        for (host, machine) in zip(hosts, machines) {
            table.add([
                machine.host, host.report.systemName, machine.name, machine.role.rawValue,
                machine.address ?? "behind NAT",
                host.state.isAssigned ? "-" : host.disk?.description ?? "-",
            ])
        }
        if !hosts.isEmpty { session.terminal.printError(table.text) }
        let disks = hosts.count { $0.disk != nil && !$0.state.isAssigned }
        let images = hosts.count { $0.state == .image }
        let changes =
            (disks > 0 ? ["erase \(Formatting.count(disks, "disk")) with all data"] : [])
            + (images > 0 ? ["reset \(Formatting.count(images, "machine"))"] : []) + more
        if !changes.isEmpty { try session.confirm(isAgreed, changes.joined(separator: ", and ")) }
    }

    /// `commit` is called before the first machine gets its cloud-config, which lists `members`.
    func run(
        in directory: String, members: [ClusterMember],
        commit: () throws(CommandError) -> OperatorFolder
    )
        throws(CommandError)
    {
        try record(in: directory, isPending: true)
        events = hosts.indices.map { ($0, .observed(reports[$0])) }
        while true {
            while !events.isEmpty {
                let (host, event) = events.removeFirst()
                for order in installation.step(event, of: host, at: session.loop.now) {
                    try perform(order, members, commit)
                }
            }
            show()
            if installation.isOver { break }
            _ = session.loop.run(for: Limits.poll) { !events.isEmpty }
        }
        session.terminal.eraseBar()
        guard installation.hasFailed else { return try record(in: directory, isPending: false) }
        let lines = zip(machines, installation.hosts).map {
            "  '\($0.host)': \($1.failure ?? $1.state).".printable
        }
        throw .failed(
            (["not all machines have joined:"] + lines + ["Run the same command again to continue."])
                .joined(separator: "\n"))
    }

    private func record(in directory: String, isPending: Bool) throws(CommandError) {
        try KnownMachines.update(in: directory) { known in
            for var machine in machines {
                machine.isPending = isPending
                known.record(machine)
            }
        }
    }

    private func perform(
        _ order: Installation.Order, _ members: [ClusterMember],
        _ commit: () throws(CommandError) -> OperatorFolder
    ) throws(CommandError) {
        let (index, kit) = (order.host, files.kit)
        switch order.action {
        case .observe(let pause):
            Timer(on: session.loop) { timer in
                timer.close()
                self.observe(index)
            }.start(after: pause)
        case .upload: send(order, ["receive", kit?.digest ?? ""], path: files.payload)
        case .jump(let method):
            let arguments = hosts[index].disk.flatMap { kit?.kernelArguments(for: $0) } ?? ""
            send(
                order, ["jump", method.rawValue, arguments],
                input: KeptFiles(of: hosts[index].report).input)
        case .install(let disk):
            send(order, ["install_on", disk], input: try keptFiles(of: index, members, commit))
        case .join: send(order, ["join"], input: try keptFiles(of: index, members, commit))
        }
    }

    private func observe(_ index: Int) {
        hosts[index].remote.run(["status"]) { [self] outcome in
            guard let report = HostReport(outcome.output) else {
                return events.append((index, .silent(outcome.error ?? "its answer is cut short")))
            }
            reports[index] = report
            events.append((index, .observed(report)))
        }
    }

    private func send(
        _ order: Installation.Order, _ words: [String], input: [UInt8] = [], path: String? = nil
    ) {
        let step = ["in_boot", reports[order.host].bootID] + words
        hosts[order.host].remote.run(step, input: input, path: path) { [self] in
            events.append(
                (order.host, .performed(order.action, error: $0.error, isLost: $0.isLost)))
        }
    }

    private func keptFiles(
        of index: Int, _ members: [ClusterMember],
        _ commit: () throws(CommandError) -> OperatorFolder
    ) throws(CommandError) -> [UInt8] {
        if folder == nil { folder = try commit() }
        installation.authorities = folder!.authorities
        let (report, machine) = (hosts[index].report, machines[index])
        let (own, token) = try folder!.cloudConfig(of: machine, listing: members)
        try onToken(token, machine)
        let parts =
            (report.cloudConfig.map { [$0] } ?? []) + [
                own,
                Array("#cloud-config\nhostname: \(JSON.string(machine.hostName).line)\n".utf8),
            ]
        do throws(Diagnostic) {
            let text = try CombinedUserData.message(of: parts)
            if let error = Validation.read(text).diagnostics.first(where: { $0.kind == .error }) {
                throw error
            }
            return KeptFiles(of: report, as: machine, userData: text).input
        } catch {
            throw .failed(
                "the cloud-config for '\(machine.host)' is invalid: \(error.message). Its disk is not erased. "
                    + "Correct '\(folder!.path)/\(machine.role.rawValue).yaml', and run the same command again"
            )
        }
    }

    private func show() {
        let lines = zip(machines, installation.hosts).map { "\($0.name): \($1.activity)".printable }
        guard session.terminal.canRedraw else {
            for (line, last) in zip(lines, shown) where line != last {
                session.terminal.printError(line)
            }
            shown = lines
            return
        }
        let bars = hosts.indices.map { index in
            guard installation.hosts[index].stage == .uploading, let size = files.kit?.size,
                let sent = hosts[index].remote.call?.sent, sent > 0
            else { return lines[index] }
            return "\(lines[index]), \(min(100, sent * 100 / size))%"
        }
        session.terminal.show(bars: bars)
    }
}
