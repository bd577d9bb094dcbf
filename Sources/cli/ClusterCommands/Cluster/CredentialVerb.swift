package import ArgumentParser
internal import Base
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Join
internal import TLS

package struct ClusterCredentialVerb: Verb {
    package static let examples = [
        Example(
            "Make a credential that can deploy only 'shop'",
            "martlet cluster credential --project shop"),
        Example("Pack your own credentials", "martlet cluster credential"),
        Example(
            "Pack those of the user 'ci'",
            "martlet cluster credential --cert pki/client-ci.crt --key pki/client-ci.key"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "credential", "Print a credential as one value for MARTLET_CREDENTIAL.",
            more: """
                The value has the store's addresses, the CA, a certificate and its private key. With \
                it, 'martlet' needs no file. Keep it secret. Print it again when the CA has been \
                rotated, or when all members that it lists have been replaced.

                Without --project, the certificate is the one in use. With it, the project is \
                confined as by 'martlet compose confine', and the certificate is a new one for a \
                user who may manage only that project. 'martlet user delete' revokes it.
                """)
    }

    @Option(help: ArgumentHelp("Make a credential for this project alone.", valueName: "name"))
    package var project: String?
    @Option(help: ArgumentHelp("Its user. Default: deploy-PROJECT.", valueName: "user"))
    package var name: String?
    @Option(help: ArgumentHelp("Its validity. Default: 90.", valueName: "count"))
    package var days: Int?
    @Option(
        help: ArgumentHelp(
            "The cluster's folder, which has the CA's key. Default: that of the config file.",
            valueName: "dir"))
    package var dir: String?
    @Flag(help: "Do not ask before the project's containers restart.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard project != nil || name == nil && days == nil && dir == nil else {
            throw .usage("--name, --days and --dir need --project")
        }
        guard let files = try session.tlsFiles(),
            var key = try session.keyring()?.context.certifiedKey
        else {
            throw .failed(
                "there is no certificate to pack. Use --config, or --ca, --cert and --key")
        }
        let authorities = try files.authorities()
        if let project { key = try issue(for: project, among: authorities, session) }
        let credential = PackedCredential(
            store: try session.hosts().map(\.description).joined(separator: ","),
            ca: authorities.flatMap(\.pem), certificate: key.chain.flatMap(\.pem), key: key.key.pem)
        session.print(
            Rendering.object([("credential", .string(credential.text))]), or: credential.text)
    }

    private func issue(for project: String, among trusted: [Certificate], _ session: CommandContext)
        throws(CommandError) -> CertifiedKey
    {
        if let days { try check(days: days) }
        let user = name ?? "deploy-\(project)"
        let key = try DeployerCredential(project: project, user: user, session: session)
            .issue(from: try authority(among: trusted, session), days: days, isAgreed: yes)
        session.note(
            "this credential is valid until \(Day.text(key.certificate.notAfter)). To revoke it: "
                + "martlet user delete \(user)")
        return key
    }

    /// The folder of another cluster would give a certificate that nothing accepts.
    private func authority(among trusted: [Certificate], _ session: CommandContext)
        throws(CommandError) -> CADirectory
    {
        let folder = dir ?? OperatorFolder.find(session)?.path ?? "."
        for path in ["\(folder)/pki", folder] {
            let directory = CADirectory(path: path)
            let own = try? directory.issuer().certificate.pem
            if trusted.contains(where: { $0.pem == own }) { return directory }
        }
        throw .failed(
            "the key of this cluster's CA is not in '\(folder)'. "
                + "Name the folder of 'martlet cluster create' or 'init' with --dir")
    }
}
