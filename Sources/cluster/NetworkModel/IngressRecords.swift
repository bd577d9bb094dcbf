internal import Base
package import UnitFiles
package import Wire

/// The records of the ingress besides its head and its secrets; see proto/ingress.proto.
package struct IngressRecords: Equatable, Sendable {
    /// By host. That of a port is such as "2222/tcp".
    package var domains: [String: DomainRecord] = [:]
    package var settings = IngressSettings()
    package var account: AcmeAccount?
    package var orders: [String: OrderRecord] = [:]
    package var renewalWindows: [String: RenewalWindow] = [:]
    package var certificates: [String: DomainCertificate] = [:]
    /// The machine that has the floating address.
    package var floatingHolder: String?
    package var statuses: [String: IngressStatus] = [:]

    package init() {}

    package static func owns(_ key: [UInt8]) -> Bool {
        key.starts(with: SystemKeys.ingress) || key.starts(with: SystemKeys.ingressStatuses)
    }

    /// Ports have keys of their own, so that an earlier release orders no certificate for them.
    package static func key(ofHost host: String) -> [UInt8] {
        (isPort(host) ? SystemKeys.ingressPorts : SystemKeys.domains) + host.utf8
    }

    package static func isPort(_ host: String) -> Bool { host.utf8.contains(UInt8(ascii: "/")) }

    /// `value` is nil for a deleted key.
    package mutating func apply(_ key: [UInt8], _ value: [UInt8]?) {
        func name(_ prefix: [UInt8]) -> String? {
            key.starts(with: prefix)
                ? String(decoding: key.dropFirst(prefix.count), as: UTF8.self) : nil
        }
        func message<Message: WireMessage>() -> Message? {
            guard let value else { return nil }
            return try? Message(decoding: value.span)
        }
        if key == SystemKeys.ingressSettings {
            settings = message() ?? IngressSettings()
        } else if key == SystemKeys.acmeAccount {
            account = message()
        } else if key == SystemKeys.floatingAddress {
            floatingHolder = value.map { String(decoding: $0, as: UTF8.self) }
        } else if let host = name(SystemKeys.domains) ?? name(SystemKeys.ingressPorts) {
            domains[host] = message()
        } else if let host = name(SystemKeys.certificateOrders) {
            orders[host] = message()
        } else if let host = name(SystemKeys.renewalWindows) {
            renewalWindows[host] = message()
        } else if let name = name(SystemKeys.domainCertificates) {
            certificates[name] = message()
        } else if let machine = name(SystemKeys.ingressStatuses) {
            statuses[machine] = message()
        }
    }
}

/// The names and paths through which a machine's daemons run the ingress together.
package enum IngressHost {
    package static let unit = "martlet-discovery@ingress.service"
    package static let proxyUnit = "martlet-haproxy.service"
    /// Each starts the service of its name when there is work for it.
    package static let pathUnits = ["martlet-discovery@ingress.path", "martlet-haproxy.path"]
    /// haproxy's files and the certificates.
    package static let stateFolder = "/var/lib/martlet/ingress"
    /// For a start without the store. It starts `unit` at boot.
    package static let recordsFile = stateFolder + "/records"
    package static let ports: [UInt16] = [80, 443]
    /// Discovery keeps this file while the head names the machine. It starts `unit`.
    package static let wantedFile = "/run/martlet/ingress"
    /// The label of the floating address ends in this, so that it is not taken for the machine's own.
    package static let addressLabel = ":vip"
}

extension IngressHead {
    /// Whether the machine serves domains or orders their certificates.
    package func involves(_ machine: String) -> Bool {
        orderer == machine || machines.contains(machine)
    }
}

extension IngressPort {
    /// Nil if its name is invalid.
    package var port: PortRange? {
        (try? PortRange(name)).flatMap { $0.numbers.count == 1 ? $0 : nil }
    }
}
