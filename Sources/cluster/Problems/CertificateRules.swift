internal import Base
internal import ClusterModel
internal import Wire

extension ClusterView {
    func certificateFindings(at now: Instant) -> [Finding] {
        let ofMachines = machines.compactMap { name, record in
            record.health?.certificate.flatMap { certificate(of: name, $0, at: now) }
        }
        let cas = (machines.values.compactMap(\.health) + [clientCertificates].compactMap { $0 })
            .compactMap(\.ca)
        let firstToEnd = cas.min { $0.notAfter < $1.notAfter }
        return ofMachines + [ca(firstToEnd, at: now), rotation, client(at: now)].compactMap { $0 }
    }

    /// Only the command moves a rotation on, and the old key gives full control until it ends.
    private var rotation: Finding? {
        guard isRotatingCA else { return nil }
        let problem = Problem(
            "ca-rotation", .caRotationUnfinished, .warning, .init(.cluster, "cluster"),
            "still trusts its old CA, because the rotation has not finished",
            run: "martlet cluster rotate-ca")
        return Finding(problem)
    }

    /// A provisioned machine renews its certificate after half of its life, however short that is.
    private func certificate(of name: String, _ validity: CertificateValidity, at now: Instant)
        -> Finding?
    {
        var margins = Expiry.margins(days: Limits.certificateDays)
        if provisioning[name] != nil {
            let life = max(0, validity.notAfter &- validity.notBefore &- Limits.backdating)
            margins = (min(margins.warning, life / 3), min(margins.error, life / 10))
        }
        return Expiry(validity, margins, at: now)?.finding(
            "certificate/\(name)", .certificateExpiring, .init(.machine, name),
            "has a certificate that",
            run: "martlet provision status --machines \(name.shellWord)")
    }

    private func ca(_ validity: CertificateValidity?, at now: Instant) -> Finding? {
        validity.flatMap { Expiry($0, Expiry.margins(days: Limits.caDays), at: now) }?.finding(
            "ca", .caExpiring, .init(.cluster, "cluster"), "has a CA that",
            run: "martlet cluster rotate-ca")
    }

    private func client(at now: Instant) -> Finding? {
        clientCertificates?.certificate.flatMap {
            Expiry($0, Expiry.margins(days: Limits.certificateDays), at: now)
        }?.finding(
            "client-certificate", .certificateExpiring, .init(.cluster, "cluster"),
            "is reached with a client certificate that", run: "martlet cert client --help")
    }
}

/// A certificate that is near its end.
private struct Expiry {
    /// In seconds before the end.
    typealias Margins = (warning: Int64, error: Int64)

    private let end: UInt64
    private let remaining: Int64
    private let margins: Margins

    static func margins(days: Margins) -> Margins { (days.warning * 86_400, days.error * 86_400) }

    init?(_ validity: CertificateValidity, _ margins: Margins, at now: Instant) {
        end = UInt64(clamping: validity.notAfter)
        remaining = Int64(end) - Int64(now.seconds)
        self.margins = margins
        guard remaining < margins.warning else { return nil }
    }

    /// `opening` precedes "expires".
    func finding(
        _ id: String, _ kind: Problem.Kind, _ subject: Problem.Subject, _ opening: String,
        run command: String
    ) -> Finding {
        let time = UTC.text(seconds: end)
        let cause =
            remaining < 0
            ? "expired at \(time)" : "expires in \(counted(remaining / 86_400, "day")), at \(time)"
        return Finding(
            Problem(
                id, kind, remaining < margins.error ? .error : .warning, subject,
                "\(opening) \(cause)",
                run: command))
    }
}
