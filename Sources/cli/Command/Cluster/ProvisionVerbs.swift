package import ArgumentParser
internal import Base
internal import CloudConfig
internal import Provisioner

package struct ProvisionNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "provision",
            abstract: "Validate and apply a cloud-config on this machine.",
            discussion: """
                A cloud-config is a YAML file that starts with '#cloud-config'. The supported keys \
                are hostname, ssh_authorized_keys, write_files, coreos.units and martlet.cluster. \
                Other keys cause a warning.

                Starting over: a machine that has store data or has joined a cluster keeps its \
                name, its role and its cluster. To change one of them, save the data with 'martlet \
                store backup' and remove the machine from its cluster with 'martlet store member \
                remove'. Then run 'systemctl stop martlet.target', move /var/lib/martlet/store and \
                /etc/martlet elsewhere, run 'systemd-tmpfiles --create' and apply again.
                """,
            subcommands: [
                ProvisionValidateVerb.self, ProvisionApplyVerb.self, ProvisionStatusVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

/// The exit code for a cloud-config that has an error.
private let invalidConfig: Int32 = 4

private func readCloudConfig(_ file: String, _ session: CommandContext) throws(CommandError)
    -> [UInt8]
{
    let descriptor = file == "-" ? session.terminal.input : try Descriptor.openToRead(file)
    defer { if file != "-" { Descriptor.close(descriptor) } }
    return try Descriptor.readAll(
        from: descriptor, name: "'\(file)'", limit: CloudConfig::Limits.text)
}

private func openProvisioner(_ root: String?, _ session: CommandContext) throws(CommandError)
    -> Provisioner
{
    do throws(Diagnostic) {
        return try Provisioner(root: root, on: session.loop)
    } catch {
        throw .failed(error.message)
    }
}

package struct ProvisionValidateVerb: Verb {
    package static let examples = [
        Example("Check a file before booting with it", "martlet provision validate member.yaml")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "validate", "Report all errors and warnings in a cloud-config.",
            more: "Needs no cluster and no root. Each finding is a line 'line N: kind: message'. "
                + "Exits with 0, or with \(invalidConfig) if there is an error.")
    }

    @Argument(help: "The cloud-config, or '-' for standard input.") package var file: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let reading = Validation.read(try readCloudConfig(file, session))
        if session.isJSON {
            session.print(
                Rendering.object([
                    ("valid", .bool(reading.config != nil)),
                    ("messages", .array(reading.diagnostics.map(\.json))),
                ]))
        } else {
            for diagnostic in reading.diagnostics { session.terminal.print(diagnostic.description) }
            if reading.diagnostics.isEmpty { session.note("the cloud-config is valid") }
        }
        if reading.config == nil { throw CommandError(.exited(invalidConfig), "") }
    }
}

package struct ProvisionApplyVerb: Verb {
    package static let examples = [
        Example("Configure this machine, as root", "martlet provision apply member.yaml"),
        Example("Write into a directory tree", "martlet provision apply member.yaml --root /mnt"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "apply", "Apply a cloud-config to this machine or to a directory tree.",
            more: "Only what differs is written. Later boots use this cloud-config until their "
                + "own source changes. Unit jobs are awaited for --timeout, by default "
                + "\(Provisioner::Limits.jobs.nanoseconds / 1_000_000_000)s. Exits with 0, with "
                + "\(invalidConfig) if the cloud-config has an error, and with 1 on any other failure."
        )
    }

    @Argument(help: "The cloud-config, or '-' for standard input.") package var file: String
    @Option(help: ArgumentHelp("Write below this directory and start nothing.", valueName: "dir"))
    package var root: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard globalOptions.host == nil else {
            throw .usage("'provision apply' changes only this machine; omit --host")
        }
        let text = try readCloudConfig(file, session)
        let outcome = try openProvisioner(root, session).apply(
            text, source: "martlet provision apply \(file)",
            timeout: globalOptions.timeout?.span ?? Provisioner::Limits.jobs)
        if session.isJSON { session.print(json(outcome)) } else { print(outcome, session) }
        guard outcome.hasFailed else { return }
        throw CommandError(.exited(outcome.isInvalid ? invalidConfig : 1), "")
    }

    private func json(_ outcome: Provisioner.Outcome) -> JSON {
        let success = outcome.changes.isEmpty ? "unchanged" : "changed"
        let result = outcome.isInvalid ? "invalid" : outcome.hasFailed ? "failed" : success
        return Rendering.object([
            ("result", .string(result)), ("changes", .array(outcome.changes.map(JSON.string))),
            ("messages", .array(outcome.diagnostics.map(\.json))),
        ])
    }

    private func print(_ outcome: Provisioner.Outcome, _ session: CommandContext) {
        for change in outcome.changes { session.terminal.print(change) }
        for diagnostic in outcome.diagnostics {
            session.terminal.printError(diagnostic.description)
        }
        if outcome.hasFailed {
            let effect = outcome.changes.isEmpty ? "not applied" : "applied only in part"
            session.note("the cloud-config was \(effect)")
        } else if outcome.changes.isEmpty {
            session.terminal.print("nothing to change")
        }
    }
}

package struct ProvisionStatusVerb: Verb {
    package static let examples = [
        Example("Find out why a machine has not joined", "martlet provision status")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "status", "Show the result of provisioning and of joining on this machine.",
            more: "Exits with 1 if provisioning failed or the cluster refused the machine.")
    }

    @Option(help: ArgumentHelp("Read the state below this directory.", valueName: "dir"))
    package var root: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard globalOptions.host == nil else {
            throw .usage("'provision status' shows only this machine; omit --host")
        }
        let provisioner = try openProvisioner(root, session)
        let state: ProvisionState?
        let join: Provisioner.JoinState?
        do throws(Diagnostic) {
            state = try provisioner.lastRun()
            join = try provisioner.joinState()
        } catch {
            throw .failed(error.message)
        }
        session.print(json(state, join), or: lines(state, join).joined(separator: "\n"))
        if state?.result == .failed || join?.state == "refused" {
            throw CommandError(.exited(1), "")
        }
    }

    private func json(_ state: ProvisionState?, _ join: Provisioner.JoinState?) -> JSON {
        let joinJSON = join.map {
            Rendering.object([
                ("state", .string($0.state)), ("message", $0.message.map(JSON.string) ?? .null),
            ])
        }
        return Rendering.object([
            ("source", state.map { .string($0.source) } ?? .null),
            ("time", state.map { .string($0.time) } ?? .null),
            ("result", .string(state?.result.rawValue ?? "none")),
            ("messages", .array(state?.diagnostics.map(\.json) ?? [])), ("join", joinJSON ?? .null),
        ])
    }

    private func lines(_ state: ProvisionState?, _ join: Provisioner.JoinState?) -> [String] {
        let run = state.map {
            ["source:  \($0.source)", "time:    \($0.time)", "result:  \($0.result.rawValue)"]
        }
        let joining = join.map { $0.state + ($0.message.map { " (\($0))" } ?? "") }
        let lines =
            (run ?? ["result:  no cloud-config has been applied"])
            + ["join:    \(joining ?? "not configured")"]
            + (state?.diagnostics.map(\.description) ?? [])
        return lines.map(Diagnostic.printable)
    }
}
