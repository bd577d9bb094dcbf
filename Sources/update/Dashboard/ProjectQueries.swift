package import Base
internal import ClusterModel
internal import IngressModel
internal import NetworkModel
internal import Problems
internal import Projects
internal import Timeline
internal import UnitFiles
internal import Volumes
internal import Wire

extension DashboardView {
    /// `visible` is nil for a user who may see all.
    package func projects(_ page: Page, visible: Set<String>? = nil) -> JSON {
        let (problems, applications) = (cluster.problems(at: now), applicationsByName)
        let names = cluster.projects.keys.sorted().filter { name in
            visible?.contains(name) != false
                && page.matches([name] + (cluster.projects[name]?.services.map(\.name) ?? []))
        }
        return page.json(names) {
            summary(of: $0, applications, self.problems(of: $0, among: problems))
        }
    }

    package func project(_ name: String) -> JSON? {
        guard let record = cluster.projects[name] else { return nil }
        let (problems, applications) = (
            problems(of: name, among: cluster.problems(at: now)), applicationsByName
        )
        let images = ProjectImages(of: name, cluster)
        let copies = VolumeList(
            cluster.volumes ?? [], machines: cluster.machines, transfers: cluster.volumeTransfers
        ).copies.filter { $0.namespace == name && $0.state != .standby }
        let services = record.services.sorted { $0.name < $1.name }.map {
            service($0, applications[$0.unit], images, copies)
        }
        let details = JSON([
            "problems": .array(problems.prefix(Page.size).map { DashboardView.json($0) }),
            "domains": .array(cluster.domainStatuses(in: name, at: now).map(DashboardView.json)),
            "services": .array(services), "volumes": .array(copies.map(\.json)),
            "deployments": DeploymentHistory(of: name, cluster).json,
            "events": timeline(project: name, limit: 12, isFolded: true),
        ])
        return .object(
            (summary(of: name, applications, problems).members ?? []) + (details.members ?? []))
    }

    private var applicationsByName: [String: Application] {
        Dictionary(uniqueKeysWithValues: cluster.applications.map { ($0.name, $0) })
    }

    private func problems(of project: String, among all: [Problem]) -> [Problem] {
        let services = cluster.instances.keys.filter { $0.unit.hasPrefix(project + ":") }
            .map(\.serviceID.description)
        let hosts = cluster.domainStatuses(in: project, at: now).map(\.host)
        return all.filter { problem in
            let name = problem.subject.name
            return switch problem.subject.kind {
            case .project: name == project
            case .unit, .volume, .image: name.hasPrefix(project + ":")
            case .service: services.contains(name)
            case .domain: hosts.contains { name == $0 || name.hasPrefix($0 + "/") }
            case .cluster, .store, .member, .machine, .rollout: false
            }
        }
    }

    private func summary(
        of name: String, _ applications: [String: Application], _ problems: [Problem]
    ) -> JSON {
        let record = cluster.projects[name] ?? ProjectRecord()
        let own = record.services.compactMap { applications[$0.unit] }.filter { $0.job == nil }
        let (healthy, desired) = (
            own.reduce(0) { $0 + min($1.healthy, $1.desired) }, own.reduce(0) { $0 + $1.desired }
        )
        let state =
            if record.isActive { record.phaseName } else if problems.hasError {
                "failing"
            } else if !problems.isEmpty { "warning" } else if record.services.isEmpty {
                "down"
            } else if healthy < desired {
                "starting"
            } else if own.contains(where: { $0.state == "stopped" }) && desired == 0 {
                "stopped"
            } else { "healthy" }
        return JSON([
            "project": .string(name), "state": .string(state), "version": .count(record.version),
            "phase": .string(record.phaseName), "summary": .string(record.summary),
            "since": .time(Instant(nanoseconds: record.since)), "healthy": .count(healthy),
            "desired": .count(desired), "service_count": .count(record.services.count),
            "problem_count": .count(problems.count),
            "urls": .strings(
                cluster.domainStatuses(in: name, at: now).filter { !$0.isPort }.map(\.url)),
        ])
    }

    private func service(
        _ service: ProjectService, _ application: Application?, _ images: ProjectImages,
        _ copies: [VolumeList.Copy]
    ) -> JSON {
        let isHealthy = application.map { $0.healthy >= $0.desired } ?? false
        let note = (isHealthy ? nil : cluster.trouble(of: service)) ?? images.note(on: service.name)
        let own = JSON([
            "service": .string(service.name), "machines": .strings(cluster.machines(of: service)),
            "replicas": ServiceScaling.replicas(of: service, cluster).map { .count($0) } ?? .null,
            "has_volumes": .bool(
                copies.contains { $0.units.map(cluster.owner).contains(service.unit) }),
            "note": note.map(JSON.string) ?? .null,
        ])
        let unknown = JSON(["name": .string(service.unit), "state": .string("not-started")])
        return .object(((application?.json ?? unknown).members ?? []) + (own.members ?? []))
    }

    private static func json(_ domain: DomainStatus) -> JSON {
        let serving: (String, String?) =
            switch domain.serving {
            case .served: ("served", nil)
            case .stopped: ("stopped", nil)
            case .pending(let reason): ("pending", reason)
            case .failed(let reason): ("failed", reason)
            }
        let certificate: (state: String, reason: String?, DomainCertificate?) =
            switch domain.certificate {
            case .valid(let certificate, let failure): ("valid", failure, certificate)
            case .selfSigned(let reason): ("self-signed", reason, nil)
            case .external: ("external", nil, nil)
            case .unneeded: ("none", nil, nil)
            case .pending(let reason): ("pending", reason, nil)
            case .failed(let reason): ("failed", reason, nil)
            }
        return JSON([
            "url": .string(domain.url), "services": .strings(domain.services),
            "state": .string(serving.0), "reason": serving.1.map(JSON.string) ?? .null,
            "certificate": .string(certificate.state),
            "certificate_reason": certificate.reason.map(JSON.string) ?? .null,
            "issuer": certificate.2.map { .string($0.issuer) } ?? .null,
            "expires": .time(certificate.2?.end),
        ])
    }
}
