package import ArgumentParser
internal import Base
internal import Client
internal import CommandBase
internal import Fetch

/// The options of `store import` for reading from a running etcd.
package struct EtcdOptions: ParsableArguments {
    package enum API: String, ExpressibleByArgument, CaseIterable, Sendable {
        case v2, v3
    }

    @Option(help: ArgumentHelp("Copy from the etcd member with this client URL.", valueName: "url"))
    package var fromEtcd: String?
    @Option(
        help: ArgumentHelp(
            "Copy only the keys of this API. Default: all that etcd serves.", valueName: "api"))
    package var etcdApi: API?
    @Option(
        help: ArgumentHelp(
            "Also copy this hidden v2 node, such as /_coreos.com. etcd does not list names that "
                + "start with '_'. May be repeated.", valueName: "path"))
    package var etcdHidden: [String] = []
    @Option(
        help: ArgumentHelp(
            "The etcd user. Prompts for the password if none is given.",
            valueName: "name[:password]"))
    package var etcdUser: String?
    @Option(
        help: ArgumentHelp(
            "Read the etcd user's password from the first line of this file.", valueName: "file"))
    package var etcdPasswordFile: String?
    @Option(
        help: ArgumentHelp(
            "CA certificates (PEM) to verify etcd with. Default: the system's.", valueName: "file"))
    package var etcdCacert: String?
    @Option(help: ArgumentHelp("Client certificate (PEM) for etcd.", valueName: "file"))
    package var etcdCert: String?
    @Option(help: ArgumentHelp("Private key for --etcd-cert.", valueName: "file"))
    package var etcdKey: String?

    package init() {}

    private var usesTLS: Bool { etcdCacert ?? etcdCert ?? etcdKey != nil }

    /// The URL with its scheme and without a final slash. Nil without `--from-etcd`.
    func url() throws(CommandError) -> String? {
        guard var url = fromEtcd else {
            guard !usesTLS, etcdApi == nil, etcdHidden.isEmpty, etcdUser ?? etcdPasswordFile == nil
            else { throw .usage("the --etcd-… options need --from-etcd URL") }
            return nil
        }
        guard !url.contains("@") else {
            throw .usage("--from-etcd must not contain a user; use --etcd-user")
        }
        if !url.contains("://") { url = (usesTLS ? "https://" : "http://") + url }
        let parts = url.split(separator: "/")
        guard parts.count >= 2, ["http:", "https:"].contains(parts[0].lowercased()),
            !url.contains(where: { ",?# ".contains($0) })
        else {
            throw .usage(
                "invalid --from-etcd '\(fromEtcd!)': expected one URL, such as http://10.0.0.9:2379"
            )
        }
        guard !usesTLS || parts[0].lowercased() == "https:" else {
            throw .usage("--etcd-cacert, --etcd-cert and --etcd-key need a URL with https://")
        }
        return parts[0] + "//" + parts.dropFirst().joined(separator: "/")
    }

    func httpSettings(_ session: CommandContext) throws(CommandError) -> HTTPClient.Settings {
        guard (etcdCert == nil) == (etcdKey == nil) else {
            throw .usage("--etcd-cert and --etcd-key must be set together")
        }
        var settings = HTTPClient.Settings(
            agent: "martlet/\(Program.version)",
            timeout: session.globalOptions.timeout?.span ?? Limits.importTimeout)
        settings.authorityPEM = try etcdCacert.map(Descriptor.readText)
        settings.certificatePEM = try etcdCert.map(Descriptor.readText)
        settings.keyPEM = try etcdKey.map(Descriptor.readText)
        return settings
    }

    func credentials(_ session: CommandContext) throws(CommandError) -> Credentials? {
        try session.credentials(user: etcdUser, passwordFile: etcdPasswordFile, flags: "--etcd-")
    }
}
