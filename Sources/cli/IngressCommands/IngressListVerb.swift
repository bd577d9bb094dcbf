package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterOperations
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import IngressModel
internal import NetworkModel
internal import Wire

package struct IngressListVerb: Verb {
    package static let examples = [
        Example("List all domains", "martlet ingress list"),
        Example("List those of one namespace", "martlet ingress list --namespace shop"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "list", "List the domains and ports, whether each is served, and its certificate.",
            more:
                "A service gets a domain with Domain=, and a port with IngressPort=, in its [X-Service] section.",
            aliases: ["ls"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let reader = ClusterReader([.units, .machines, .network], in: session.namespace)
        let view = try session.read(reader, "read the domains").view
        let all = view.domainStatuses(in: session.namespace, at: Loop.wallClock)
        session.print(.array(all.map { $0.json(view) }), or: IngressListVerb.text(all, view))
    }

    private static func text(_ all: [DomainStatus], _ view: ClusterView) -> String {
        guard !all.isEmpty else { return "no domains found" }
        var table = Table(["DOMAIN", "SERVICE", "STATE", "CERTIFICATE"])
        var notes: [String] = []
        for status in all {
            let (serving, certificate) = (status.serving.summary, status.certificate.summary)
            let services = status.services.map { ServiceID(namespace: status.namespace, name: $0) }
            let end = certificate.record.map { " until \($0.end.utcText)" } ?? ""
            table.add([
                status.host + status.path, services.map(\.description).joined(separator: ", "),
                serving.state, certificate.state + end,
            ])
            notes += serving.reason.map { ["\(status.host)\(status.path): \($0)"] } ?? []
            notes += certificate.reason.map { ["\(status.host), certificate: \($0)"] } ?? []
        }
        let machines = view.ingressMachines.map { "\($0) (\(view.machines[$0]?.address ?? ""))" }
        notes.append(
            "ingress machines: \(machines.isEmpty ? "none" : machines.joined(separator: ", "))")
        let floating = view.ingress.settings.floatingAddress
        if !floating.isEmpty {
            notes.append(
                "floating address: \(floating), on \(view.ingress.floatingHolder ?? "no machine")")
        }
        return ([table.text, ""] + notes.withoutRepeats.map(\.printable)).joined(separator: "\n")
    }
}

extension DomainStatus {
    fileprivate func json(_ view: ClusterView) -> JSON {
        let text = { (value: String?) in value.map(JSON.string) ?? .null }
        let (serving, certificate) = (serving.summary, certificate.summary)
        let next = view.ingress.nextOrder(of: host)
        let hasOrder = view.ingress.orders[host] != nil && certificate.record?.isOwn != true
        return Rendering.object([
            ("host", .string(host)), ("path", .string(path)), ("url", .string(url)),
            ("namespace", .string(namespace)), ("services", .array(services.map(JSON.string))),
            ("state", .string(serving.state)), ("reason", text(serving.reason)),
            ("certificate_state", .string(certificate.state)),
            ("certificate_reason", text(certificate.reason)),
            ("certificate", certificate.record?.json ?? .null),
            ("next_order", text(hasOrder && next > .zero ? next.utcText : nil)),
        ])
    }
}

extension DomainStatus.Serving {
    fileprivate var summary: (state: String, reason: String?) {
        switch self {
        case .served: ("served", nil)
        case .stopped: ("stopped", nil)
        case .pending(let reason): ("pending", reason)
        case .failed(let reason): ("failed", reason)
        }
    }
}

extension DomainStatus.Certificate {
    fileprivate var summary: (state: String, reason: String?, record: DomainCertificate?) {
        switch self {
        case .valid(let record, let failure): ("valid", failure, record)
        case .pending(let reason): ("pending", reason, nil)
        case .failed(let reason): ("failed", reason, nil)
        case .selfSigned(let reason): ("self-signed", reason + "; HTTP is served too", nil)
        case .external: ("external", nil, nil)
        case .unneeded: ("none", nil, nil)
        }
    }
}

extension DomainCertificate {
    var json: JSON {
        Rendering.object([
            ("id", .string(id)), ("names", .array(names.map(JSON.string))),
            ("issuer", .string(issuer)), ("directory", isOwn ? .null : .string(directory)),
            ("not_before", .string(Instant(nanoseconds: notBefore).utcText)),
            ("not_after", .string(end.utcText)),
        ])
    }
}
