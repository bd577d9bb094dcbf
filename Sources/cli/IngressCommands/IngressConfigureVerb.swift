package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import IngressModel
internal import NetworkModel
internal import Records
internal import TLS
internal import UnitFiles
internal import Wire

package struct IngressConfigureVerb: Verb {
    package static let examples = [
        Example("Show the settings", "martlet ingress configure"),
        Example(
            "Serve the domains only on labelled machines",
            "martlet ingress configure --machines role=edge"),
        Example(
            "Trust a load balancer on the private network",
            "martlet ingress configure --trusted-proxies 10.0.0.2"),
        Example(
            "Order from a private CA",
            "martlet ingress configure --acme-directory https://ca.internal/directory --acme-ca ca.pem"
        ),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "configure",
            "Show or change the ingress machines, the CA, trusted proxies and the floating address.",
            more: """
                The value 'default' resets a setting. By default every machine is an ingress \
                machine, and certificates are ordered from Let's Encrypt, whose subscriber \
                agreement is thereby accepted. After a change of the directory, all certificates \
                are ordered again.
                """)
    }

    @Option(
        help: ArgumentHelp(
            "A label that the ingress machines have, such as 'role=edge'. May be repeated.",
            valueName: "requirement"))
    package var machines: [String] = []
    @Option(help: ArgumentHelp("The ACME directory, or 'none' to order nothing.", valueName: "url"))
    package var acmeDirectory: String?
    @Option(help: ArgumentHelp("The contact of the ACME account.", valueName: "email"))
    package var acmeContact: String?
    @Option(
        help: ArgumentHelp(
            "The CA certificates (PEM) with which the directory's server is verified.",
            valueName: "file"))
    package var acmeCa: String?
    @OptionGroup package var dns: DNSHookOptions
    @Option(
        help: ArgumentHelp(
            "An unused IPv4 address on the machines' network, which one healthy ingress machine "
                + "has at a time.", valueName: "address"))
    package var floatingAddress: String?
    @Option(
        help: ArgumentHelp(
            "The load balancers or CDN whose X-Forwarded-For, X-Forwarded-Proto and PROXY protocol "
                + "count: addresses or ranges, separated by commas or spaces. May be repeated.",
            valueName: "ranges"))
    package var trustedProxies: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    private static let reset = "default"

    package func perform(_ session: CommandContext) throws(CommandError) {
        try validateValues()
        var authorities: String?
        if let acmeCa { authorities = try IngressConfigureVerb.authorities(in: acmeCa) }
        let key = SystemKeys.ingressSettings
        var (settings, isChanged) = (IngressSettings(), false)
        try session.commit("configure the ingress") { () throws(CommandError) in
            let stored = try session.readKey(key, "read the settings of the ingress")
            let old = IngressSettings(stored: stored?.value) ?? IngressSettings()
            settings = changing(old, authorities: authorities)
            try dns.apply(to: &settings, reset: IngressConfigureVerb.reset)
            isChanged = settings != old
            let write = GuardedWrite(
                key: key, revision: stored?.modRevision ?? 0, operation: .put(key, settings.encoded)
            )
            return isChanged ? [write] : []
        }
        if isChanged { session.note("changed the settings of the ingress") }
        IngressConfigureVerb.show(settings, session)
    }

    /// Nil if the option is not given. Providers publish their ranges one on a line.
    private var proxies: [String]? {
        guard trustedProxies != [IngressConfigureVerb.reset] else { return [] }
        let words = trustedProxies.flatMap { $0.split { $0.isWhitespace || $0 == "," } }
        return trustedProxies.isEmpty ? nil : words.map { $0.lowercased() }.withoutRepeats
    }

    private func validateValues() throws(CommandError) {
        let given = { (value: String?) in value == IngressConfigureVerb.reset ? nil : value }
        if let url = given(acmeDirectory), !AcmeDirectory.isValid(url) {
            throw .usage(
                "invalid --acme-directory '\(URLText.redacted(url).printable)': expected an https:// URL or 'none'"
            )
        }
        if let contact = given(acmeContact), !AcmeDirectory.isContact(contact) {
            throw .usage("invalid --acme-contact '\(contact.printable)': expected an email address")
        }
        if let address = given(floatingAddress), IPv4Address(address)?.isLoopback != false {
            throw .usage(
                "invalid --floating-address '\(address.printable)': expected an IPv4 address")
        }
        if let range = proxies?.first(where: { AddressFamily(range: $0) == nil }) {
            throw .usage(
                "invalid --trusted-proxies '\(range.printable)': expected an address, or a range "
                    + "such as 10.0.0.0/8")
        }
        guard
            trustedProxies.isEmpty || trustedProxies == [IngressConfigureVerb.reset]
                || (1...IngressLimits.trustedProxies).contains(proxies?.count ?? 0)
        else {
            throw .usage(
                "--trusted-proxies takes 1 to \(IngressLimits.trustedProxies) ranges, or 'default'")
        }
        for text in machines where machines != [IngressConfigureVerb.reset] {
            do { _ = try Requirement(text) } catch { throw .usage(error.message.printable) }
        }
    }

    /// A private CA's certificates must not outlast its directory, or Let's Encrypt would be distrusted.
    private func changing(_ old: IngressSettings, authorities: String?) -> IngressSettings {
        let value = { (given: String?) in given == IngressConfigureVerb.reset ? "" : given }
        var new = old
        new.directory = value(acmeDirectory) ?? old.directory
        new.directoryCa = authorities ?? (new.directory == old.directory ? old.directoryCa : "")
        new.contact = value(acmeContact) ?? old.contact
        new.floatingAddress = value(floatingAddress) ?? old.floatingAddress
        new.trustedProxies = proxies ?? old.trustedProxies
        if !machines.isEmpty { new.selector = machines.filter { $0 != IngressConfigureVerb.reset } }
        return new
    }

    private static func authorities(in path: String) throws(CommandError) -> String {
        guard path != reset else { return "" }
        let bytes = try Descriptor.readAll(path: path)
        do {
            return String(
                decoding: try Certificate.all(pem: bytes.span).flatMap(\.pem), as: UTF8.self)
        } catch {
            throw .failed("cannot use '\(path.printable)': \(error)")
        }
    }

    private static func show(_ settings: IngressSettings, _ session: CommandContext) {
        let pem = Array(settings.directoryCa.utf8)
        let authorities = ((try? Certificate.all(pem: pem.span)) ?? []).map {
            $0.commonName ?? $0.holder
        }
        let rows = [
            ("machines", settings.selector.joined(separator: " "), "all"),
            ("acme-directory", AcmeDirectory(settings).url, ""),
            ("acme-contact", settings.contact, "none"),
            ("acme-ca", authorities.joined(separator: ", "), "the system's"),
            ("acme-dns-hook", settings.dnsHook.joined(separator: " "), "none"),
            ("acme-dns-zone", settings.dnsZones.joined(separator: " "), "none"),
            ("floating-address", settings.floatingAddress, "none"),
            ("trusted-proxies", settings.trustedProxies.joined(separator: " "), "none"),
        ]
        var table = Table(["SETTING", "VALUE"])
        for (name, value, absent) in rows { table.add([name, value.isEmpty ? absent : value]) }
        let text = { (value: String) in value.isEmpty ? JSON.null : .string(value) }
        let json = Rendering.object([
            ("machines", .array(settings.selector.map(JSON.string))),
            ("acme_directory", .string(AcmeDirectory(settings).url)),
            ("acme_contact", text(settings.contact)), ("acme_ca", text(settings.directoryCa)),
            ("acme_dns_hook", text(settings.dnsHook.joined(separator: " "))),
            ("acme_dns_zones", .array(settings.dnsZones.map(JSON.string))),
            ("floating_address", text(settings.floatingAddress)),
            ("trusted_proxies", .array(settings.trustedProxies.map(JSON.string))),
        ])
        session.print(json, or: table.text)
    }
}
