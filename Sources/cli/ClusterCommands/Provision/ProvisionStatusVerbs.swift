package import ArgumentParser
internal import Base
internal import CloudConfig
internal import ClusterQueries
package import CommandBase
internal import Plans
internal import Provisioner
internal import Wire

package struct ProvisionStatusVerb: Verb {
    package static let examples = [
        Example("Find out why this machine has not joined", "martlet provision status"),
        Example("Compare the machines of the cluster", "martlet provision status --machines all"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "Show the result of provisioning and of joining.",
            more:
                "On a machine it also names each Martlet daemon that cannot start. Exits with 1 if "
                + "provisioning failed, the cluster refused the machine or a daemon has failed for good."
        )
    }

    @OptionGroup package var target: ProvisionTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let all = try target.statuses(session)
        let daemons = target.machines == nil ? try failedDaemons(session) : nil
        if target.machines == nil {
            let status = all[0].adding([
                .init("failed_daemons", daemons.map { .array($0.map(json)) } ?? .null)
            ])
            session.print(
                status,
                or: lines(status, daemons ?? []).map(Diagnostic.printable).joined(separator: "\n"))
        } else {
            session.print(.array(all), or: table(all))
        }
        let hasFailed = all.contains {
            $0["result"]?.text == "failed"
                || ["refused", "removed"].contains($0["join"]?["state"]?.text ?? "")
        }
        if hasFailed || daemons?.contains(where: { !$0.isRestarting }) == true {
            throw CommandError(.exited(1), "")
        }
    }

    /// Nil if systemd does not answer, which must not hide the rest of the status.
    private func failedDaemons(_ session: CommandContext) throws(CommandError) -> [FailedDaemon]? {
        let provisioner = try target.provisioner(session)
        do throws(Diagnostic) {
            return try provisioner.failedDaemons()
        } catch {
            session.terminal.printError("martlet: \(error.message)")
            return nil
        }
    }

    private func json(_ daemon: FailedDaemon) -> JSON {
        Rendering.object([
            ("unit", .string(daemon.unit)), ("restarting", .bool(daemon.isRestarting)),
            ("message", .string(daemon.message)),
        ])
    }

    private func generation(_ status: JSON) -> String {
        (status["generation"]?.line ?? "-") + (status["trial"]?.isTrue == true ? " (on trial)" : "")
    }

    private func lines(_ status: JSON, _ daemons: [FailedDaemon]) -> [String] {
        let join = status["join"]?["state"]?.text.map {
            $0 + (status["join"]?["message"]?.text.map { " (\($0))" } ?? "")
        }
        let run = status["source"]?.text.map { source in
            [
                "source:      \(source)", "time:        \(status["time"]?.text ?? "")",
                "generation:  \(generation(status))",
                "result:      \(status["result"]?.text ?? "")",
            ]
        }
        let failures = daemons.map {
            "daemon:      \($0.unit) \($0.isRestarting ? "is restarting" : "has failed") (\($0.message))"
        }
        return (run ?? ["result:      no cloud-config has been applied"]) + [
            "join:        \(join ?? "not configured")"
        ]
            + failures + ProvisionOutput.messages(of: status).map(\.description)
    }

    private func table(_ all: [JSON]) -> String {
        var table = Table(["MACHINE", "GENERATION", "DIGEST", "RESULT", "TIME", "SOURCE"])
        var notes: [String] = []
        for status in all {
            let name = status["machine"]?.text ?? ""
            table.add(
                [name, generation(status)]
                    + ["digest", "result", "time", "source"].map { status[$0]?.text ?? "-" })
            notes += ProvisionOutput.messages(of: status).filter {
                $0.kind == .error || $0.line == 0
            }
            .map { TerminalText.escape("\(name): \($0)") }
        }
        return ([table.text] + notes).joined(separator: "\n")
    }
}

package struct ProvisionHistoryVerb: Verb {
    package static let examples = [
        Example("List this machine's generations", "martlet provision history")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "history", "List the cloud-configs that a machine has had.",
            more:
                "A machine keeps its last \(CloudConfig::Limits.generations) for 'martlet provision rollback'."
        )
    }

    @OptionGroup package var target: ProvisionTargetFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let rows = try target.statuses(session).flatMap { status in
            (status["generations"]?.items ?? []).map { row in
                row.adding(
                    [.init("current", .bool(row["generation"] == status["generation"]))]
                        + (status["machine"].map { [.init("machine", $0)] } ?? []))
            }
        }
        let skipped = target.machines == nil ? 1 : 0
        var table = Table(
            Array(["MACHINE", "GENERATION", "TIME", "SOURCE", "STATE"].dropFirst(skipped)))
        for row in rows {
            let failure = row["failed"]?.isTrue == true ? "failed" : nil
            let state =
                row["current"]?.isTrue == true
                ? "current" : row["reverted"]?.text.map { "reverted: \($0)" } ?? failure
            let cells = [
                row["machine"]?.text, row["generation"]?.line, row["time"]?.text,
                row["source"]?.text, state,
            ]
            table.add(cells.dropFirst(skipped).map { $0 ?? "-" })
        }
        session.print(
            .array(rows), or: rows.isEmpty ? "no cloud-config has been applied" : table.text)
    }
}

extension ProvisionTargetFlags {
    /// Of this machine or the tree; or what the selected machines have published, with their names.
    fileprivate func statuses(_ session: CommandContext) throws(CommandError) -> [JSON] {
        guard let names = try selected(session)?.map(\.name) else {
            let provisioner = try provisioner(session)
            return [try withCommandError { () throws(Diagnostic) in try provisioner.status() }]
        }
        var published: [String: JSON] = [:]
        try session.scan(SystemKeys.provisioning, "read the state of provisioning") { pair in
            published[
                String(decoding: pair.key.dropFirst(SystemKeys.provisioning.count), as: UTF8.self)] =
                try? JSON(parsing: pair.value)
        }
        return names.map { name in
            .object(
                [.init("machine", .string(name))]
                    + (published[name]?.members ?? [.init("result", .string("none"))]))
        }
    }
}
