internal import Base
internal import ClusterModel
internal import IngressModel
internal import NetworkModel
internal import Wire

/// Finds the hosts for which an ingress machine mostly gets errors.
struct RequestRules {
    private typealias Report = (path: Substring, machine: String)

    let view: ClusterView
    /// One of these may explain the errors already: the machine's own ingress or tunnel, or a service
    /// that is down or cannot be reached.
    let others: [Finding]

    /// A planned reboot may take away what the service needs, such as its database.
    func findings(_ reboots: PlannedReboots) -> [Finding] {
        let machines = subjects(of: [.ingressDown, .tunnelDown])
        let services = subjects(of: [.serviceUnavailable, .serviceUnreachable])
        var reports: [String: [Report]] = [:]
        for machine in view.ingressMachines where !machines.contains(machine) {
            let status = view.ingress.statuses[machine] ?? IngressStatus()
            for domain in status.failing where !status.unavailable.contains(domain) {
                let host = String(domain.prefix { $0 != "/" })
                let path = domain.dropFirst(host.count)
                guard !services.isSuperset(of: self.services(of: host, path)) else { continue }
                reports[host, default: []].append((path, machine))
            }
        }
        return reports.sorted { $0.key < $1.key }.map {
            Finding(problem(of: $0, $1), after: Limits.reaction)
                .excused(if: !reboots.machines.isEmpty)
        }
    }

    private func subjects(of kinds: Set<Problem.Kind>) -> Set<String> {
        Set(others.lazy.map(\.problem).filter { kinds.contains($0.kind) }.map(\.subject.name))
    }

    /// Empty if the domain has gone.
    private func services(of host: String, _ path: Substring) -> [String] {
        let record = view.ingress.domains[host] ?? DomainRecord()
        return (record.rules.first { $0.path == path }?.services ?? []).map {
            ServiceID(namespace: record.namespace, name: $0.service).description
        }
    }

    private func problem(of host: String, _ reports: [Report]) -> Problem {
        let paths = Set(reports.map(\.path)).sorted()
        let which = paths.contains("") ? "" : " for '\(paths.joined(separator: "', '"))'"
        let names = reports.map(\.machine).withoutRepeats
        let place = names.count == 1 && view.ingressMachines.count > 1 ? " on '\(names[0])'" : ""
        return Problem(
            "domain-errors/\(host)", .domainFailing, .error, .init(.domain, host),
            "answers most requests\(which) with an error (5xx)\(place)",
            run: "martlet ingress logs \(host.shellWord)")
    }
}
