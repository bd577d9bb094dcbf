package import Base
package import ClusterModel
internal import IngressModel
package import Wire

/// The state of a project's domains. A role that is limited to the project cannot read the ingress, so
/// the leading scheduler copies that state into the project's record.
extension ClusterView {
    /// The view needs the kind `network`. `time` counts from 1970.
    package func domains(ofProject project: String, at time: Instant) -> [ProjectDomain] {
        domainStatuses(in: project, at: time).map(ProjectDomain.init)
    }

    /// For a view without the kind `network`. Nil if the leader has reported none of the domains, as
    /// one of an earlier release does.
    package func reportedDomains(ofProject project: String) -> [ProjectDomain]? {
        // The step that ends a deployment still reports the domains of the units that it removes.
        let named = Set(domainStatuses(in: project, at: .zero).map(\.url))
        let reported = (projects[project]?.domains ?? []).filter { named.contains($0.url) }
        return reported.isEmpty && !named.isEmpty ? nil : reported
    }

    /// What the project's record is to have.
    func domainReport(ofProject project: String, at time: Instant) -> [ProjectDomain] {
        ProjectDomain.report(domainStatuses(in: project, at: time))
    }

    /// The writes that bring the records up to date. That of an active project has its state from
    /// `ProjectController`, whose steps these must not disturb.
    package func domainReportWrites(at time: Instant) -> [TxnRequest] {
        let settled = projects.filter { [.deployed, .rolledBack].contains($1.phase) }
        guard !settled.isEmpty else { return [] }
        let statuses = Dictionary(grouping: domainStatuses(in: nil, at: time), by: \.namespace)
        return settled.sorted { $0.key < $1.key }.compactMap { project, record in
            var next = record
            next.domains = ProjectDomain.report(statuses[project] ?? [])
            return next == record ? nil : ProjectKeys(project: project).report(next, after: self)
        }
    }
}

extension ProjectDomain {
    fileprivate init(_ status: DomainStatus) {
        self.init(url: status.url, isSettled: status.isSettled)
        isStopped = status.serving == .stopped
        if case .selfSigned = status.certificate { isSelfSigned = true }
        switch (status.serving, status.certificate) {
        case (.failed(let reason), _), (.pending(let reason), _):
            trouble = "is not served: \(reason)"
        case (_, .failed(let reason)), (_, .pending(let reason)):
            trouble = "has no valid certificate: \(reason)"
        case (.served, _), (.stopped, _): break
        }
    }

    /// If there are too many, those in trouble are kept.
    fileprivate static func report(_ statuses: [DomainStatus]) -> [ProjectDomain] {
        let all = statuses.map(ProjectDomain.init)
        guard all.count > Limits.reportedDomains else { return all }
        let ordered = all.filter { !$0.trouble.isEmpty } + all.filter(\.trouble.isEmpty)
        return Array(ordered.prefix(Limits.reportedDomains))
    }

    /// One line for a terminal.
    package var summary: String {
        let name = url.hasPrefix("https://") ? url : "port \(url) of the ingress machines"
        let remark =
            isStopped
            ? " (its service is stopped)" : isSelfSigned ? " (self-signed certificate)" : ""
        return TerminalText.escape(trouble.isEmpty ? name + remark : "\(name) \(trouble)")
    }
}
