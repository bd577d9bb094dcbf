package import NetworkModel
package import ServiceRegistration
package import Wire

extension IngressRule {
    /// No service has this name, so a release that reads only `targets` finds no instance.
    private static let placeholder = IngressTarget(service: "needs-a-newer-release-of-martlet")

    /// The services that get its requests.
    package var services: [IngressTarget] {
        restrictedTargets.isEmpty ? targets : restrictedTargets
    }

    /// Nil if it has one that this release does not know. Such a rule must not be served.
    package var knownOptions: DomainOptions? {
        try? DomainOptions(options, among: DomainOptions.Name.allCases)
    }

    /// Of two claims that set one option, the first counts.
    mutating func add(_ claim: DomainClaim) {
        let merged = (knownOptions ?? DomainOptions()).completed(by: claim.options)
        let all = services + (services.contains(claim.target) ? [] : [claim.target])
        options = merged.words
        (targets, restrictedTargets) =
            merged.isRestricted ? ([IngressRule.placeholder], all) : (all, [])
    }
}

extension DomainOptions {
    /// The secret with the passwords, by its name in the whole cluster.
    package func secret(in namespace: String) -> String? {
        password.map { namespace.isEmpty ? $0 : "\(namespace):\($0)" }
    }
}

extension IngressRecords {
    /// TLS belongs to the host, so one of its paths says it for all.
    package func endsTLSInFront(of host: String) -> Bool {
        domains[host]?.rules.contains { $0.knownOptions?.endsTLSInFront == true } == true
    }
}
