internal import Base
internal import ClusterModel
internal import IngressModel
internal import NetworkModel
internal import ServiceRegistration
internal import Wire

extension ClusterView {
    func ingressFindings(_ reboots: PlannedReboots, at now: Instant) -> [Finding] {
        guard !ingress.domains.isEmpty else { return [] }
        let index = CertificateIndex(ingress.certificates)
        let ofMachines = ingressMachines.compactMap { name in
            outage(on: name)?.excused(if: reboots.machines.contains(name))
        }
        let ofCluster = [noIngressMachine, floatingAddress].compactMap {
            $0?.excused(if: !reboots.machines.isEmpty)
        }
        return ofMachines + ofCluster + refusedDomains + ingress.unserved(on: ingressMachines)
            + ingress.hosts.compactMap { certificate(ofHost: $0, index, at: now) }
    }

    private func outage(on name: String) -> Finding? {
        let status = ingress.statuses[name] ?? IngressStatus()
        guard !status.isServing || !status.failure.isEmpty else { return nil }
        let cause = status.isServing ? "serves an outdated ingress" : "cannot serve the domains"
        let reason = status.failure.isEmpty ? "its ingress has not started" : status.failure
        let problem = Problem(
            "ingress/\(name)", .ingressDown, .error, .init(.machine, name), "\(cause): \(reason)",
            run: "martlet machine shell \(name.shellWord) -- systemctl status \(IngressHost.unit) "
                + IngressHost.proxyUnit)
        return Finding(problem, after: status.failure.isEmpty ? Limits.reaction : Limits.unitDown)
    }

    private var noIngressMachine: Finding? {
        guard ingressMachines.isEmpty, ingress.domains.values.contains(where: { !$0.rules.isEmpty })
        else { return nil }
        let labels = ingress.settings.selector.joined(separator: ", ")
        let problem = Problem(
            "ingress", .ingressDown, .error, .init(.cluster, "cluster"),
            "has domains, but no ingress machine is online"
                + (labels.isEmpty ? "" : "; one needs the labels \(labels)"),
            run: "martlet machine list")
        return Finding(problem, after: Limits.unitDown)
    }

    private var floatingAddress: Finding? {
        let address = ingress.settings.floatingAddress
        guard !address.isEmpty, !ingressMachines.isEmpty, ingress.floatingHolder == nil else {
            return nil
        }
        let reason = ingressMachines.lazy.compactMap { name in
            ingress.statuses[name].flatMap {
                $0.floatingFailure.isEmpty
                    ? nil : "; '\(name)' cannot take it: \($0.floatingFailure)"
            }
        }.first
        let problem = Problem(
            "floating-address", .floatingAddressDown, .error, .init(.cluster, "cluster"),
            "has no machine with the floating address \(address)\(reason ?? "")",
            run: "martlet ingress configure")
        return Finding(problem, after: Limits.reaction)
    }

    private var refusedDomains: [Finding] {
        ingress.domains.flatMap { host, record in
            record.refused.map { claim in
                Finding(
                    Problem(
                        "domain/\(host)/\(claim.unit)", .domainRefused, .error,
                        .init(.unit, claim.unit),
                        "cannot have \(ServiceDomain.title(of: host)): \(claim.reason)",
                        run: "martlet ingress list"))
            }
        }
    }

    private func certificate(ofHost host: String, _ index: CertificateIndex, at now: Instant)
        -> Finding?
    {
        let problem = { (kind: Problem.Kind, severity: Problem.Severity, cause: String) in
            let isOrdered = ingress.refusalToOrder(host, index) == nil
            return Problem(
                "domain-certificate/\(host)", kind, severity, .init(.domain, host), cause,
                run: isOrdered
                    ? "martlet ingress renew \(host.shellWord)"
                    : "martlet ingress certificate add --help")
        }
        switch certificateState(of: host, index, at: now) {
        case .selfSigned, .external, .unneeded: return nil
        case .failed(let reason):
            return Finding(
                problem(.certificateMissing, .error, "has no valid certificate: \(reason)"))
        case .pending(let reason):
            return Finding(
                problem(.certificateMissing, .error, "has no valid certificate: \(reason)"),
                after: Limits.firstCertificate)
        case .valid(let certificate, let failure):
            guard let severity = certificate.urgency(at: now) ?? failure.map({ _ in .warning })
            else { return nil }
            let reason =
                failure
                ?? ingress.refusalToOrder(host, index).map { "it is not renewed, because \($0)" }
            let cause =
                "has a certificate that expires at \(certificate.end.utcText); "
                + (reason ?? "its renewal is overdue")
            return Finding(problem(.certificateExpiring, severity, cause))
        }
    }
}

extension PortOwners.Sharing {
    /// It is a warning, so that it does not hold up the rollout of the release that finds it.
    var finding: Finding {
        Finding(
            Problem(
                "port/\(project)/\(other)", .portShared, .warning, .init(.project, project), text,
                run: "martlet firewall"))
    }
}

extension IngressRecords {
    fileprivate func unserved(on machines: [String]) -> [Finding] {
        domainFailures(on: machines).compactMap { name, reason in
            let host = domains[name] == nil ? String(name.prefix { $0 != "/" }) : name
            guard domains[host] != nil else { return nil }
            let problem = Problem(
                "domain-unserved/\(name)", .domainUnserved, .error, .init(.domain, host),
                "is not served\(name == host ? "" : " at \(name)"): \(reason)",
                run: "martlet ingress list")
            return Finding(problem, after: Limits.reaction)
        }
    }
}

extension DomainCertificate {
    /// Nil unless it is near its end. A renewal begins well before that, however short its life is.
    fileprivate func urgency(at now: Instant) -> Problem.Severity? {
        let (life, remaining) = (lifetime.nanoseconds, end.since(now).nanoseconds)
        let days = { (count: Int64) in Instant.Span.seconds(UInt64(count) * 86_400).nanoseconds }
        if remaining < min(days(Limits.certificateDays.error), life / 10) { return .error }
        return remaining < min(days(Limits.certificateDays.warning), life / 4) ? .warning : nil
    }
}
