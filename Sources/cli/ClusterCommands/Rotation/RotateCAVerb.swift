package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Join
internal import TLS
internal import Wire

package struct RotateCAVerb: Verb {
    package static let examples = [
        Example("Replace the CA", "martlet cluster rotate-ca ./cluster"),
        Example(
            "Stop in time to give users new certificates",
            "martlet cluster rotate-ca ./cluster --prepare"),
        Example(
            "Continue without a worker that is switched off",
            "martlet cluster rotate-ca ./cluster --skip w3"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rotate-ca", "Replace the cluster's CA while everything runs.",
            more: """
                All machines trust a new CA beside the old one, get new certificates, and then drop the \
                old CA. The directory and the installed ~/.config/martlet/config get the new credentials. \
                The old cloud-configs, join tokens and certificates stop working, and the secrets and \
                later backups get new keys.

                It uses the config file in the directory. If it is interrupted, the cluster keeps \
                working; run it again to continue.
                """)
    }

    @Argument(
        help: """
            The directory that 'martlet cluster init' wrote. Default: martlet-cluster, or else the one \
            that your credentials came from.
            """)
    package var dir: String?
    @Flag(help: "Stop when all machines trust both CAs, and the directory issues with the new one.")
    package var prepare = false
    @Option(
        help: ArgumentHelp(
            "Do not wait for this machine while it is offline; it catches up when it returns. May be repeated.",
            valueName: "machine"))
    package var skip: [String] = []
    @Option(
        help: ArgumentHelp(
            "How long to wait for the machines. Default: without limit.", valueName: "duration"))
    package var wait: DurationArgument?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let standard = OperatorFolder.standardName
        let path = dir ?? (Descriptor.exists(standard) ? nil : OperatorFolder.find(session)?.path)
        let folder = ClusterFolder(
            path: path ?? standard, installedConfigs: try UserContext(session).allPaths)
        try folder.check()
        let run = RotationRun(
            Rotation(skipping: skip, onlyPrepares: prepare), folder,
            connect: { connect(session, folder) },
            confirm: { () throws(CommandError) in
                try session.confirm(
                    yes, "replace the CA, and with it all certificates and join tokens")
            })
        defer { run.session.close() }
        let authorities = try run.run(until: wait.map { Loop.clock + $0.span } ?? .never)
        for file in run.unchangedConfigs {
            session.note(
                "warning: '\(file)' does not have the new credentials. Put the files of '\(folder.pki)' into its "
                    + "'ca-cert' and 'ca-key', and set 'token' from 'martlet cluster token create'")
        }
        if authorities.phase == .done { try rotateSecretsKey(run.session) }
        let users = try outdatedUsers(run.session, folder, authorities.newest)
        session.print(
            Rendering.object([
                ("phase", .string(authorities.phase.rawValue)),
                ("generation", .integer(authorities.newest.generation)),
                ("ca_sha256", .string(authorities.newest.fingerprint)),
                ("users", .array(users.map { .string($0) })),
            ]), or: summary(authorities, folder, users))
    }

    /// Earlier backups have it sealed for the old CA.
    private func rotateSecretsKey(_ session: CommandContext) throws(CommandError) {
        do throws(CommandError) {
            _ = try SecretsKeyRun(session).rotate()
        } catch {
            throw .failed(
                "the CA is replaced, but not the key of the secrets: \(error.message). Finish with "
                    + "'martlet secret rotate-key'")
        }
    }

    /// Only the folder's credentials are replaced in time, so no others are used.
    private func connect(_ session: CommandContext, _ folder: ClusterFolder) -> CommandContext {
        var options = globalOptions
        (options.config, options.host) = (
            folder.config, options.host ?? session.variable("MARTLET_HOST")
        )
        (options.ca, options.cert, options.key) = (
            folder.root.ca, folder.root.certificate, folder.root.key
        )
        (options.user, options.passwordFile, options.context) = (nil, nil, nil)
        return CommandContext(
            session.terminal, options, environment: [:], daemonParsers: session.daemonParsers,
            on: session.loop)
    }

    /// The users without a password, or with a certificate in the folder, unless that is a new one.
    private func outdatedUsers(_ session: CommandContext, _ folder: ClusterFolder, _ ca: Authority)
        throws(CommandError) -> [String]
    {
        let list: UserListResponse = try session.call("list the users") {
            $0.users(session.retryPolicy, then: $1)
        }
        let isRenewed = folder.users(of: ca.certificate)
        var users: [String] = []
        for name in list.names where MachineRole(ofUser: name) == nil && isRenewed[name] != true {
            let user: UserResponse = try session.call("look up '\(name)'") {
                $0.user(UserGetRequest(name: name), session.retryPolicy, then: $1)
            }
            if !user.hasPassword || isRenewed[name] != nil { users.append(name) }
        }
        return users
    }

    private func summary(_ authorities: Authorities, _ folder: ClusterFolder, _ users: [String])
        -> String
    {
        let end = Day.text(authorities.newest.certificate.notAfter)
        let state =
            authorities.phase == .done
            ? [
                "Replaced the CA, and the keys of the secrets and of new backups. The CA is valid until \(end).",
                "\(folder.path) has the new credentials and cloud-configs. Replace your copies of them.",
                "Keep \(folder.pki)/previous for as long as you keep earlier backups.",

            ]
            : ["All machines trust both CAs. To finish, run this command without --prepare."]
        let needs = [
            "These users need new certificates: \(users.joined(separator: ", ").printable)",
            "  Delete their old files, and run: martlet cert client NAME --dir \(folder.pki)",
        ]
        let clients = "Every other client needs the new \(folder.root.ca)."
        return (state + (users.isEmpty ? [] : needs) + [clients]).joined(separator: "\n")
    }
}
