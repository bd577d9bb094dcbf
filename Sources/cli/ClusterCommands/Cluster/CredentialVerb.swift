package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Join
internal import TLS
internal import Wire

package struct ClusterCredentialVerb: Verb {
    package static let examples = [
        Example(
            "Make a credential that can deploy only 'shop'",
            "martlet cluster credential --project shop"),
        Example("Make one for the user 'ci'", "martlet cluster credential --name ci"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "credential", "Print a credential as one value for MARTLET_CREDENTIAL.",
            more: """
                The value has the store's addresses, the CA, a certificate and its private key. With \
                it, 'martlet' needs no file. Keep it secret. Print it again when the CA has been \
                rotated, or when all members that it lists have been replaced.

                The certificate is a new one, which ends; 'martlet health' warns of that. With \
                --project, the project is confined as by 'martlet compose confine', and the user may \
                manage only that project. 'martlet user delete' revokes it.
                """)
    }

    @Option(help: ArgumentHelp("Make a credential for this project alone.", valueName: "name"))
    package var project: String?
    @Option(
        help: ArgumentHelp(
            "Its user, who must exist unless --project is given. Default: deploy-PROJECT.",
            valueName: "user"))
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
        guard let user = name ?? project.map({ "deploy-\($0)" }) else {
            throw .usage("say whose credential it is: --project NAME, or --name USER")
        }
        if let days { try check(days: days) }
        guard let authorities = try session.tlsFiles()?.authorities() else {
            throw .failed("a credential needs a cluster with a CA. Use --config")
        }
        let key = try issue(for: user, from: try authority(among: authorities, session), session)
        try record(key.certificate, of: user, session)
        let credential = PackedCredential(
            store: try session.hosts().map(\.description).joined(separator: ","),
            ca: authorities.flatMap(\.pem), certificate: key.chain.flatMap(\.pem), key: key.key.pem)
        session.print(
            Rendering.object([("credential", .string(credential.text))]), or: credential.text)
    }

    private func issue(for user: String, from authority: CADirectory, _ session: CommandContext)
        throws(CommandError) -> CertifiedKey
    {
        if let project {
            return try DeployerCredential(project: project, user: user, session: session)
                .issue(from: authority, days: days, isAgreed: yes)
        }
        guard !user.contains(":") else {
            throw .usage("invalid --name '\(user.printable)': it is a machine's")
        }
        let _: UserResponse = try session.call("look up the user '\(user.printable)'") {
            $0.user(UserGetRequest(name: user), session.retryPolicy, then: $1)
        }
        return try authority.sign(
            .client(user), days: days, orElse: DeployerCredential.defaultDays, from: Validity.now)
    }

    private func record(_ certificate: Certificate, of user: String, _ session: CommandContext)
        throws(CommandError)
    {
        let end = PutRequest(
            key: SystemKeys.credentialEnds + user.utf8, value: Array("\(certificate.notAfter)".utf8)
        )
        let _: PutResponse = try session.call("record the credential") {
            $0.put(end, session.retryPolicy, then: $1)
        }
        let command = user == Join.root ? "cluster rotate-ca" : "user delete \(user)"
        session.note(
            "this credential is valid until \(Day.text(certificate.notAfter)). To revoke it: "
                + "martlet \(command)")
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
