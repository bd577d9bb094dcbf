package import ArgumentParser
internal import Base
internal import CommandBase
internal import IngressModel
internal import Wire

/// The options of `ingress configure` for DNS challenges.
package struct DNSHookOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A running unit and the command in it that sets the records of DNS challenges, such as "
                + "'dns:hook /hook.sh'. Wildcards need it.", valueName: "command"))
    package var acmeDnsHook: String?
    @Option(
        help: ArgumentHelp(
            "A zone whose hosts all use that hook instead of port 80. May be repeated.",
            valueName: "zone"))
    package var acmeDnsZone: [String] = []
    package init() {}

    /// `reset` is the value that resets a setting. The zones go with their hook.
    func apply(to settings: inout IngressSettings, reset: String) throws(CommandError) {
        if acmeDnsHook == reset {
            (settings.dnsHook, settings.dnsZones) = ([], [])
        } else if let text = acmeDnsHook {
            do { settings.dnsHook = try DNSHook(text).words } catch {
                throw .usage("invalid --acme-dns-hook '\(text.printable)': \(error.reason)")
            }
        }
        if !acmeDnsZone.isEmpty { settings.dnsZones = [] }
        for text in acmeDnsZone where acmeDnsZone != [reset] {
            guard let zone = DNSHook.zone(text) else {
                throw .usage(
                    "invalid --acme-dns-zone '\(text.printable)': expected a name such as "
                        + "'example.org'")
            }
            guard !settings.dnsHook.isEmpty else {
                throw .usage("--acme-dns-zone needs a hook. Set one with --acme-dns-hook")
            }
            settings.dnsZones = (settings.dnsZones + [zone]).withoutRepeats
        }
    }
}
