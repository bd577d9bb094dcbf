package import ArgumentParser
internal import Base
internal import Client
internal import EventLoop
internal import Fleet
internal import Wire

package struct UpdateNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "update", "Install releases of the operating system, and roll them back.",
            [
                UpdateStatusVerb.self, UpdateInstallVerb.self, UpdateRebootVerb.self,
                UpdateRollbackVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct UpdateStatusVerb: Verb {
    package static let examples = [
        Example("Show the slots of this machine", "martlet update status"),
        Example("Show the slots of all machines", "martlet update status --all"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "Show the releases in a machine's two slots.",
            more: "With --all, the exit code is 1 if a machine does not respond.")
    }

    @Flag(help: "Show every machine of the cluster.") package var all = false
    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if all { return try showAll(session) }
        let target = try target.resolve(session)
        let status = try session.callUpdate(target, "read the slots of \(target.name)") {
            $0.updateStatus
        }
        session.print(status.json, or: status.text)
    }

    private func showAll(_ session: CommandContext) throws(CommandError) {
        guard target.machine == nil, target.address == nil else {
            throw .usage("--all cannot be combined with --machine or --address")
        }
        let book = try session.clusterSnapshot(allNamespaces: true)
        let results = try query(book.machines, session)
        var table = Table(UpdateStatusResponse.columns)
        var rows: [JSON] = []
        var silent: [String] = []
        for name in book.machineNames {
            switch results[name] ?? .failure(.failed("the machine is offline")) {
            case .success(let status):
                table.add([name.printable] + status.row)
                rows.append(status.json)
            case .failure(let error):
                table.add([name.printable, error.message])
                rows.append(
                    Rendering.object([
                        ("machine", .string(name)), ("error", .string(error.message)),
                    ]))
                silent.append("'\(name.printable)'")
            }
        }
        session.print(.array(rows), or: table.text)
        guard silent.isEmpty else {
            throw .failed("no status from \(silent.joined(separator: ", "))")
        }
    }

    /// Asks all machines at once.
    private func query(
        _ machines: [String: MachineRecord], _ session: CommandContext
    ) throws(CommandError) -> [String: Result<UpdateStatusResponse, CommandError>] {
        let timeout = globalOptions.timeout?.span ?? UpdateLimits.request
        var results: [String: Result<UpdateStatusResponse, CommandError>] = [:]
        var lines: [MachineConnection] = []
        defer { for line in lines { line.close() } }
        for (name, record) in machines {
            let target = UpdateTarget(name, record)
            lines.append(try target.connect(session))
            lines.last?.updateStatus(within: timeout) { result in
                results[name] = result.map { status in
                    var named = status
                    named.machine = name
                    return named
                }.mapError { .failed(target.reason($0)) }
            }
        }
        // Each call ends by its own timeout.
        _ = session.loop.run(for: Limits.maximumTimeout) { results.count == machines.count }
        return results
    }
}

package struct UpdateRollbackVerb: Verb {
    package static let examples = [
        Example("Return to the previous release", "martlet update rollback --machine m1")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rollback", "Make the release in the other slot boot next.",
            more: """
                It takes effect with 'martlet update reboot'. If an installed release still waits \
                for its reboot, that release is withdrawn instead.
                """)
    }

    @OptionGroup package var target: UpdateTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let target = try target.resolve(session)
        let status = try session.callUpdate(target, "roll back \(target.name)") { $0.rollback }
        let next = status.nextSlot?.title ?? "the other slot"
        session.print(
            status.json,
            or: status.nextSlot?.running == true
                ? "withdrew the pending update; \(target.name) stays on \(next)"
                : "\(target.name) boots \(next) next. Apply it with "
                    + "'martlet update reboot\(self.target.arguments)'")
    }
}
