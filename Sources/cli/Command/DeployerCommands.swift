internal import BackupCommands
internal import Base
internal import ClusterCommands
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import ComposeCommands
internal import IngressCommands
internal import ServiceCommands
internal import UnitCommands

/// How commands work for a user whose role covers only a project.
///
/// One that only reads is tried first, so that other users pay nothing for it. One that changes
/// volumes could stop halfway, so the role is checked before it.
struct DeployerCommands {
    fileprivate typealias Request = ProjectRelay.Request

    let session: CommandContext
    let environment: [String: String]

    /// They begin by reading all namespaces, so they have changed nothing when that is refused.
    private static let readingFirst: [any Verb.Type] = [
        ApplicationListVerb.self, ImageListVerb.self, LogsVerb.self, SecretListVerb.self,
        StatsVerb.self, UnitCatVerb.self, UnitExecVerb.self, UnitJournalVerb.self,
        UnitListFilesVerb.self, UnitListVerb.self, UnitStatusVerb.self, UnitWhyVerb.self,
        VolumeListVerb.self, IngressLogsVerb.self,
    ]

    func perform(_ verb: any Verb) throws(CommandError) {
        if changesVolumes(verb), let relay = ProjectRelay(session), try !relay.managesAllVolumes(),
            try relay.project(named: try project(of: verb)) != nil,
            let request = try change(verb), try relay.run(request)
        {
            return
        }
        do { try verb.perform(session) } catch {
            guard session.wasRefused, let relay = ProjectRelay(session) else { throw error }
            if let request = query(verb), try relay.run(request) { return }
            guard Self.readingFirst.contains(where: { $0 == type(of: verb) }),
                session.namespace == nil, let project = try relay.project()
            else { throw naming(relay.projects, in: error) }
            try perform(verb, in: project)
        }
    }

    private func naming(_ projects: [String], in error: CommandError) -> CommandError {
        guard let missing = session.lastMissing else { return error }
        let advice = missing.sentences(forDeployerOf: projects)
        return CommandError(error.kind, error.message.replacing(missing.sentences, with: advice))
    }

    /// The role has these records, but only under the project's name.
    private func perform(_ verb: any Verb, in project: String) throws(CommandError) {
        let scoped = CommandContext(
            session.terminal, session.globalOptions,
            environment: environment.merging(["MARTLET_NAMESPACE": project]) { $1 },
            daemonParsers: session.daemonParsers, on: session.loop)
        defer { scoped.close() }
        try verb.perform(scoped)
    }

    // MARK: Reading

    private func query(_ verb: any Verb) -> Request? {
        switch verb {
        case let verb as EventsVerb:
            Request(
                "events",
                [
                    option("machine", verb.machine), option("unit", verb.unit),
                    flag("steps", verb.steps), flag("follow", verb.follow),
                    option("lines", "\(verb.lines)"),
                ])
        case is IngressListVerb: Request("ingress list")
        case is ServiceListVerb: Request("service list")
        case let verb as ServiceShowVerb: Request("service show", [verb.name])
        case let verb as ServiceCheckVerb: Request("service check", [verb.name])
        case let verb as TraceVerb: Request("trace", [verb.name, option("from", verb.from)])
        default: nil
        }
    }

    // MARK: Changing volumes

    private func volume(of verb: any Verb) -> (name: String, machine: String?)? {
        let choice = { (volume: VolumeChoice) in (volume.name, volume.machine) }
        return switch verb {
        case let verb as VolumeExportVerb: choice(verb.volume)
        case let verb as VolumeImportVerb: choice(verb.volume)
        case let verb as VolumeMoveVerb: choice(verb.volume)
        case let verb as VolumePromoteVerb: choice(verb.volume)
        case let verb as VolumeCancelVerb: choice(verb.volume)
        case let verb as VolumePruneVerb: (verb.name, verb.machine)
        case let verb as VolumeRemoveVerb: (verb.name, verb.machine)
        case let verb as VolumeBackupVerb: verb.name.map { ($0, verb.machine) }
        case let verb as VolumeRestoreVerb: verb.name.map { ($0, verb.machine) }
        default: nil
        }
    }

    private func changesVolumes(_ verb: any Verb) -> Bool {
        volume(of: verb) != nil || (verb as? ComposeDownVerb)?.volumes == true
    }

    private func project(of verb: any Verb) throws(CommandError) -> String? {
        if let verb = verb as? ComposeDownVerb { return try verb.project.name(session) }
        let name = volume(of: verb)?.name ?? ""
        return name.contains(":") ? String(name.prefix { $0 != ":" }) : nil
    }

    private func change(_ verb: any Verb) throws(CommandError) -> Request? {
        guard let (words, yes) = words(of: verb) else { return nil }
        let volume = volume(of: verb)
        var request = Request(
            "\(volume == nil ? "compose" : "volume") \(session.verbName)",
            [volume?.name, option("machine", volume?.machine), flag("yes", yes == true)] + words)
        (request.project, request.asks) = (try project(of: verb), yes == false)
        switch verb {
        case let verb as VolumeExportVerb: request.archive = try ArchiveOutput(verb.output, session)
        case let verb as VolumeRestoreVerb where verb.output != nil:
            request.archive = try ArchiveOutput(verb.output, session)
        case let verb as VolumeImportVerb:
            guard verb.file ?? "-" != "-" || !session.terminal.inputIsTerminal else {
                throw .usage("name an archive, or pipe one in")
            }
            try session.confirm(
                verb.yes,
                "replace the content of '\(verb.volume.name)', and restart its units".printable)
            request.input = verb.file ?? "-"
        default: break
        }
        return request
    }

    /// The words after the volume's name. `yes` is nil for a command that never asks.
    private func words(of verb: any Verb) -> (words: [String?], yes: Bool?)? {
        switch verb {
        case let verb as VolumeExportVerb: ([option("copy", verb.copy)], nil)
        case is VolumeCancelVerb, is VolumeBackupVerb: ([], nil)
        case let verb as VolumeImportVerb:
            ([option("owner", verb.owner), flag("trust", verb.trust)], true)
        case let verb as VolumeMoveVerb:
            (
                [
                    verb.target, option("rate", verb.rate.map { "\($0.bytes)" }),
                    flag("no-block", verb.noBlock),
                ], nil
            )
        case let verb as VolumePromoteVerb:
            ([option("from", verb.from), flag("no-block", verb.noBlock)], verb.yes)
        case let verb as VolumePruneVerb: ([], verb.yes)
        case let verb as VolumeRemoveVerb: ([], verb.yes)
        case let verb as VolumeRestoreVerb:
            (
                [
                    verb.backup, flag("all", verb.all), flag("lost", verb.lost),
                    verb.output.map { _ in "--output=-" },
                ],
                verb.yes
            )
        case let verb as ComposeDownVerb: (["--volumes"], verb.yes)
        default: nil
        }
    }
}

extension HealthVerb {
    /// It hides a refusal behind a note, so it asks a member itself.
    var request: ProjectRelay.Request {
        ProjectRelay.Request("health", [flag("wait", wait), flag("watch", watch)])
    }
}

private func flag(_ name: String, _ isSet: Bool) -> String? { isSet ? "--\(name)" : nil }

private func option(_ name: String, _ value: String?) -> String? { value.map { "--\(name)=\($0)" } }
