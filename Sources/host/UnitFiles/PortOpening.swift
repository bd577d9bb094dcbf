internal import Base

/// Ports of a unit's machine, and whom its firewall admits there besides the cluster's machines.
package struct PortOpening: Equatable, Sendable {
    package enum Reach: Equatable, Sendable {
        /// The file says so, with `Public=` or with the address of a publication.
        case everyone
        case privateAddresses
        /// Nobody, because the ports would bypass the `password` or `allow` of this domain.
        case guarded(domain: String)
    }

    package let ports: PortRange
    package let reach: Reach

    package init(ports: PortRange, reach: Reach) {
        self.ports = ports
        self.reach = reach
    }

    /// Those of a unit, or of one instance of a template. Ports on the loopback have none.
    package static func all(in file: UnitFile, of name: UnitName) -> [PortOpening] {
        let declared = file.settings.filter { $0.section == "X-Martlet" && $0.key == "Public" }
            .flatMap { UnitSpec.splitList(name.expand($0.value)) }.compactMap { try? PortRange($0) }
        let publications = Publication.all(in: file, of: name).filter { !$0.isLoopback }
        let open = (declared + publications.filter(\.isPublic).map(\.host)).withoutRepeats
        let others = publications.map(\.host).withoutRepeats.filter { ports in
            !open.contains { $0.covers(ports) }
        }
        let all =
            open.map { PortOpening(ports: $0, reach: .everyone) }
            + others.map { PortOpening(ports: $0, reach: .privateAddresses) }
        guard !all.isEmpty else { return [] }
        let guarded = guardedPorts(in: file, of: name, publications)
        return all.map { opening in
            guarded.first { $0.ports.overlaps(opening.ports) }.map {
                PortOpening(ports: opening.ports, reach: .guarded(domain: $0.domain))
            } ?? opening
        }
    }

    /// The machine's ports that lead to where a domain with `password` or `allow` leads.
    private static func guardedPorts(
        in file: UnitFile, of name: UnitName, _ publications: [Publication]
    ) -> [(ports: PortRange, domain: String)] {
        file.restrictedDomains(of: name).flatMap { domain in
            // `Port=` may name either side of a publication.
            let target = publications.first { $0.host == domain.port }?.container ?? domain.port
            let leading = publications.filter { $0.container?.overlaps(target) == true }
            return ([domain.port] + leading.map(\.host)).map { ($0, domain.name) }
        }
    }

    package var isOpen: Bool { reach == .everyone || reach == .privateAddresses }

    /// The ranges of addresses that it admits; empty for all.
    package var sources: [String] { reach == .everyone ? [] : IPAddress.privateRanges }

    // MARK: The agent's file

    private static let privateSuffix = ",private"

    /// Nil unless it is open.
    package var line: String? {
        isOpen ? "\(ports)" + (reach == .everyone ? "" : PortOpening.privateSuffix) : nil
    }

    package init?(line: String) {
        guard let ports = try? PortRange(String(line.prefix { $0 != "," })) else { return nil }
        let isPrivate = line.hasSuffix(PortOpening.privateSuffix)
        self.init(ports: ports, reach: isPrivate ? .privateAddresses : .everyone)
    }
}

extension UnitFile {
    /// The domains with `password` or `allow`, each with the `Port=` of its section.
    func restrictedDomains(of name: UnitName) -> [(name: String, port: PortRange, needs: [String])]
    {
        settings.filter { $0.isIngressOption && $0.key == "Domain" }.compactMap { setting in
            let words = IngressWords(name.expand(setting.value))
            guard let domain = words.names.first, !words.restrictions.isEmpty,
                let port = value(setting.section, "Port").flatMap({ UInt16(name.expand($0)) })
            else { return nil }
            return (domain, PortRange(port), words.restrictions)
        }
    }

    /// Why a port of the ingress would bypass the restriction of a domain. Such a port can have an
    /// `allow` of its own, but no password.
    package func bypass(of name: UnitName) -> String? {
        let domains = restrictedDomains(of: name)
        for setting in settings where setting.isIngressOption && setting.key == "IngressPort" {
            let words = IngressWords(name.expand(setting.value))
            guard value(setting.section, "Protocol")?.lowercased() != "udp",
                let port = value(setting.section, "Port").flatMap({ UInt16(name.expand($0)) }),
                let domain = domains.first(where: {
                    $0.port == PortRange(port) && $0.needs != words.restrictions
                })
            else { continue }
            return "the port \(words.names.first ?? "") of the ingress would bypass the "
                + "\(domain.needs.joined(separator: " and ")) of '\(domain.name)', because both lead "
                + "to port \(port) of '\(name)'. Remove the port"
                + (domain.needs == ["'allow'"] ? ", or give it an 'allow' too" : "")
        }
        return nil
    }
}

extension IngressWords {
    fileprivate var restrictions: [String] {
        ["password", "allow"].filter { key in options.contains { $0.hasPrefix(key + "=") } }
            .map { "'\($0)'" }
    }
}
