package import ArgumentParser
internal import Base
internal import CloudConfig
internal import ClusterModel
package import ClusterQueries
package import CommandBase
internal import Join
internal import PlatformData
internal import Provisioner

package struct ProvisionNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        CommandConfiguration(
            commandName: "provision",
            abstract: "Validate, apply and roll back cloud-configs.",
            discussion: """
                User data is a YAML file that starts with '#cloud-config', a script that starts with '#!', \
                or a MIME message of these. The keys are those of CoreOS, some of cloud-init, and \
                'martlet'. Other keys cause a warning.

                A cloud-config replaces the previous one: files and units that only the previous one \
                listed are removed. The commands act on this machine, or with --machines on those of \
                the cluster.
                """,
            subcommands: [
                ProvisionValidateVerb.self, ProvisionPlanVerb.self, ProvisionApplyVerb.self,
                ProvisionStatusVerb.self, ProvisionHistoryVerb.self, ProvisionRollbackVerb.self,
                ProvisionRolloutVerb.self, ProvisionPauseVerb.self, ProvisionResumeVerb.self,
                ProvisionAbortVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct ProvisionValidateVerb: Verb {
    package static let examples = [
        Example("Check a file before booting with it", "martlet provision validate member.yaml")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "validate", "Report all errors and warnings in a cloud-config.",
            more: "Needs no cluster and no root. Each finding is a line 'line N: kind: message'. "
                + "Exits with 0, or with \(ProvisionOutput.invalidConfig) if there is an error.")
    }

    @Argument(help: "The cloud-config: a file, a URL, or '-' for standard input.") package var file:
        String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let reading = Validation.read(
            try session.userData(file).text ?? [], parsers: session.daemonParsers)
        if session.isJSON {
            session.print(
                Rendering.object([
                    ("valid", .bool(reading.config != nil)),
                    ("messages", .array(reading.diagnostics.map(\.json))),
                ]))
        } else {
            for diagnostic in reading.diagnostics { session.terminal.print(diagnostic.description) }
            if reading.config != nil { session.note("the cloud-config is valid") }
        }
        if reading.config == nil { throw CommandError(.exited(ProvisionOutput.invalidConfig), "") }
    }
}

package struct ProvisionPlanVerb: Verb {
    package static let examples = [
        Example("See what would change here", "martlet provision plan site.yaml"),
        Example(
            "See what would change on one machine", "martlet provision plan site.yaml --machines w1"
        ),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "plan", "Show what 'apply' would change, with a diff of each file.",
            more:
                "Nothing is written. The content of a file that not all users may read is not shown. "
                + "With --machines it also shows the waves, and what would block them. Exit codes are those of 'apply'."
        )
    }

    @OptionGroup package var source: ProvisionSourceFlags
    @OptionGroup package var target: ProvisionTargetFlags
    @OptionGroup package var waves: WaveFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let data = try source.read(target, session)
        if var rollout = try ChangeRollout(target, waves, nil, session) {
            try session.refuseIfInvalid(data)
            return try rollout.preview(data)
        }
        let preview = try target.checkingProvisioner(session).preview(data)
        try ProvisionOutput(session).finish(
            preview.outcome.json(files: preview.files), isPlan: true)
    }
}

package struct ProvisionApplyVerb: Verb {
    package static let examples = [
        Example("Configure this machine, as root", "martlet provision apply member.yaml"),
        Example(
            "Change the workers, in waves",
            "martlet provision apply worker.yaml --machines 'w*'"),
        Example("Write into a directory tree", "martlet provision apply member.yaml --root /mnt"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "apply", "Apply a cloud-config to this machine, to a directory tree or to the cluster.",
            more: """
                Only what differs is written, and what only the previous cloud-config listed is removed. \
                Later boots use this cloud-config until their own source changes. Unit jobs are awaited \
                for --timeout, by default \(Provisioner::Limits.jobs.nanoseconds / 1_000_000_000)s.

                With --machines it starts a rollout, which goes on if this command ends. A machine reverts \
                by itself if the change fails or cuts it off. Then, or if an application fails on a changed \
                machine, all are rolled back.

                Exits with 0, with \(ProvisionOutput.invalidConfig) if the cloud-config has an error, and \
                with 1 on any other failure.
                """)
    }

    @OptionGroup package var source: ProvisionSourceFlags
    @OptionGroup package var target: ProvisionTargetFlags
    @OptionGroup package var waves: WaveFlags
    @OptionGroup package var trial: TrialFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let data = try source.read(target, session)
        if var rollout = try ChangeRollout(target, waves, trial, session) {
            try session.refuseIfInvalid(data)
            return try rollout.run(data, waits: !trial.noBlock)
        }
        let outcome = try target.checkingProvisioner(session).apply(
            data, timeout: session.jobTimeout)
        try ProvisionOutput(session).finish(outcome.json)
    }
}

package struct ProvisionRollbackVerb: Verb {
    package static let examples = [
        Example("Undo the last apply on this machine", "martlet provision rollback"),
        Example("Undo it on two machines", "martlet provision rollback --machines w1,w2"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rollback", "Apply an earlier cloud-config again.",
            more:
                "Files, units, groups, passwords and store options return to that generation. Accounts, and what "
                + "commands and scripts have done, stay. Exit codes are those of 'apply'.")
    }

    @Argument(
        help:
            "A number from 'martlet provision history'. Default: the last one that was in force and worked."
    )
    package var generation: Int?
    @OptionGroup package var target: ProvisionTargetFlags
    @OptionGroup package var waves: WaveFlags
    @OptionGroup package var trial: TrialFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if var rollout = try ChangeRollout(target, waves, trial, session) {
            return try rollout.run(nil, generation: generation, waits: !trial.noBlock)
        }
        let outcome = try target.provisioner(session).rollback(
            to: generation, timeout: session.jobTimeout)
        try ProvisionOutput(session).finish(outcome.json)
    }
}

extension ProvisionTargetFlags {
    /// A provisioner that refuses what `validate` refuses.
    fileprivate func checkingProvisioner(_ session: CommandContext) throws(CommandError)
        -> Provisioner
    {
        let provisioner = try provisioner(session)
        provisioner.parsers = session.daemonParsers
        return provisioner
    }
}

extension CommandContext {
    /// The machines of a rollout do not run the daemons' parsers, so this is done before it begins.
    fileprivate func refuseIfInvalid(_ data: SourceData) throws(CommandError) {
        guard let text = data.text else { return }
        let reading = Validation.read(text, parsers: daemonParsers)
        guard reading.config == nil else { return }
        var outcome = Provisioner.Outcome(diagnostics: reading.diagnostics)
        outcome.isInvalid = true
        try ProvisionOutput(self).finish(outcome.json)
    }
}
