/// `martlet ingress`: the domains, their requests, the settings of the ingress, and its certificates.
///
/// Imports: `IngressModel`, `IngressKeys`, the `cluster` group, `ClusterQueries`, `CommandBase`.
/// Never: the other commands.
package import ArgumentParser
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import NetworkModel

package struct IngressNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "ingress", "Manage the domains that are served over HTTPS, and their certificates.",
            [
                IngressListVerb.self, IngressLogsVerb.self, IngressConfigureVerb.self,
                IngressRenewVerb.self,
                IngressCertificateNoun.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

extension IngressRecords {
    init(readBy session: CommandContext) throws(CommandError) {
        self = try session.read(ClusterReader([.network]), "read the ingress").view.ingress
    }
}
