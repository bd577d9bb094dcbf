internal import Base
internal import ClusterModel
internal import UnitFiles
internal import Wire

/// A service that has no running container for a part of a deployment.
package struct Outage: Equatable {
    package let service: String
    /// Those that it serves now.
    package let domains: [String]
    /// The change to the file that avoids it, if there is one.
    package let remedy: String?
    /// Its unit gets another name.
    let isReplaced: Bool
    /// The other members of its cluster keep running meanwhile.
    let hasPeers: Bool

    package var text: String {
        let sites = domains.isEmpty ? "" : " (\(domains.joined(separator: ", ")))"
        let cause =
            isReplaced
            ? ", because its unit gets another name"
            : hasPeers ? "; the members of its cluster restart one at a time" : ""
        return "'\(service)'\(sites) is down until its new container is healthy\(cause)"
            + (remedy.map { ". To avoid that, \($0)" } ?? "")
    }
}

extension DeploymentPlan {
    /// Nil also for a service that does not run now, or that is not meant to keep running.
    func outage(of request: DeploymentRequest.Service, _ view: ClusterView) -> Outage? {
        guard let entry = entries.first(where: { $0.name == request.unit }),
            let wanted = entry.wanted?.applied(to: nil), wanted.target == .launched
        else { return nil }
        var spec = UnitSpec(wanted.text, of: entry.name).keeping(where: existing.contains)
        spec.count = wanted.instanceCount(spec)
        let replaced = entries.first { entry.service.replaces.contains($0.service.unit) }
        let running = view.runningInstances(of: (replaced ?? entry).service)
        let instances = spec.isGlobal ? running.count : spec.count ?? 1
        let restartsAll =
            [.update, .restart].contains(entry.action) && instances <= spec.update.parallel
            && (!entry.name.isTemplate || spec.surplus == 0)
        guard replaced != nil || restartsAll, !running.isEmpty, !spec.isJob,
            spec.lifecycle.ending != .onExit, view.jobState(of: entry.service.unit) == nil
        else { return nil }
        let domains = UnitFile((replaced ?? entry).stored?.text ?? "").settings.filter {
            $0.section.hasPrefix("X-Service") && $0.key == "Domain"
        }
        let hasPeers = domains.isEmpty && entries.contains { $0.service.isPeer(of: entry.service) }
        return Outage(
            service: request.name, domains: domains.flatMap { IngressWords($0.value).names },
            remedy: replaced != nil || hasPeers ? nil : request.remedy,
            isReplaced: replaced != nil, hasPeers: hasPeers)
    }
}
