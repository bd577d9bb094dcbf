import ArgumentParser
import Base
import Daemon
import DaemonMain
import Join
import Roff

/// martlet-provision: the daemon that joins this machine to its cluster and renews its certificate
/// (`JoinService`). The subcommands `boot` and `change` apply cloud-configs, and `recover`
/// changes a member's data in a recovery.
@main
struct MartletProvision: DaemonCommand {
    static let configuration = CommandConfiguration(
        commandName: "martlet-provision",
        abstract: "Join this machine to its cluster and renew its certificate.",
        discussion: """
            Its settings come from the cloud-config, by way of /etc/martlet/provision.conf. Without a role it joins nothing. \
            It also passes on the requests of 'martlet provision --machines'.

            The first listed member founds the cluster, and all other machines join it. On a member it then admits \
            other machines, and keeps each worker's permissions in step with the units that are assigned to it.

            Exit codes: 0 stopped by a signal, 1 could not start, 2 usage error.
            """,
        version: DaemonMain.version,
        subcommands: [
            BootCommand.self, NetworkCommand.self, ChangeCommand.self, AdoptCommand.self,
            FoundCommand.self,
            RecoverCommand.self,
        ])

    @OptionGroup var daemon: DaemonFlags

    @Option(help: ArgumentHelp("Whether this machine runs a store.", valueName: "member|worker"))
    var role: String?

    @Option(
        help: ArgumentHelp(
            "One of the cluster's first members. May be repeated.", valueName: "[name=]address"))
    var member: [String] = []

    @Option(help: "The join token. Set it in the config file, where other users cannot see it.")
    var token: String?

    @Option(
        help: ArgumentHelp(
            "A setting of martlet-store(8) for this member. May be repeated.",
            valueName: "key=value"))
    var storeOption: [String] = []

    @Option(
        help: ArgumentHelp(
            "How long the certificates that this member signs are valid. Default: 2160h (90 days).",
            valueName: "duration"))
    var certificateLifetime: String?

    @Option(
        help: ArgumentHelp(
            "Instead of --role: join a cluster without TLS, as 'coreos.etcd2' describes it.",
            valueName: "member|proxy"))
    var etcdRole: String?
    @Option(
        help: ArgumentHelp(
            "One of that cluster's first members. May be repeated.", valueName: "host"))
    var etcdMember: [String] = []
    @Option(
        help: ArgumentHelp(
            "Where its members reach this machine. Default: the machine's address.",
            valueName: "host"))
    var etcdAddress: String?
    @Option(
        help: ArgumentHelp("Instead of --etcd-member: an etcd discovery token.", valueName: "url"))
    var etcdDiscovery: String?

    var configName: String { "provision" }
    var metricsPort: UInt16? { 4407 }
    static var manPage: RoffPage { ManPage.page }

    func start(_ context: DaemonContext) throws -> any Service {
        ChangeWatcher(context, membership: try membership(context))
    }

    private func membership(_ context: DaemonContext) throws -> any Service {
        let lifetime = try lifetime()
        let reporter = StatusReporter(context)
        if role == nil, let etcdRole {
            guard ["member", "proxy"].contains(etcdRole) else {
                throw ValidationError("--etcd-role must be member or proxy")
            }
            context.ready("starting")
            let settings = EtcdJoinService.Settings(
                isProxy: etcdRole == "proxy", members: etcdMember, address: etcdAddress,
                discoveryURL: etcdDiscovery)
            return EtcdJoinService(context, settings, reporter)
        }
        guard let role else {
            reporter.clear()
            context.ready("idle: no cluster is configured")
            return IdleService(healthFailure: nil)
        }
        do throws(JoinFailure) {
            let settings = try JoinSettings(
                role: role, members: member, token: token ?? "", storeOptions: storeOption)
            context.ready("starting")
            return JoinService(context, settings, certificateLifetime: lifetime, reporter)
        } catch {
            // Staying up keeps the reason in 'systemctl status' and /health.
            context.ready("starting")
            reporter.report(JoinStatus(.refused, error.description))
            return IdleService(healthFailure: error.description)
        }
    }

    /// In seconds.
    private func lifetime() throws -> Int64 {
        guard let certificateLifetime else { return Join.defaultCertificateLifetime }
        guard let span = Quantity.span(certificateLifetime), span >= Limits.shortestLifetime else {
            throw ValidationError(
                "--certificate-lifetime '\(certificateLifetime)': use 20s or more, as in 720h")
        }
        return Int64(span.nanoseconds / 1_000_000_000)
    }
}

/// A daemon with nothing that it can do.
private final class IdleService: Service {
    let healthFailure: String?

    init(healthFailure: String?) { self.healthFailure = healthFailure }
}
