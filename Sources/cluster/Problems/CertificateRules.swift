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
        return ofMachines + Finding.credentials(ending: credentialEnds, at: now)
            + [ca(firstToEnd, at: now), rotation, .exposure(of: exposedKeys), client(at: now)]
            .compactMap { $0 }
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

extension Finding {
    fileprivate static func exposure(of exposedKeys: some Collection<String>) -> Finding? {
        guard !exposedKeys.isEmpty else { return nil }
        let problem = Problem(
            "ca-key", .caKeyExposed, .warning, .init(.cluster, "cluster"),
            "has left the key of its CA on the disk of \(listed(machines: exposedKeys.sorted())), "
                + "which was not erased", run: "martlet cluster rotate-ca")
        return Finding(problem)
    }

    /// One that nobody has missed for as long after its end was not in use.
    fileprivate static func credentials(ending credentialEnds: [String: Int64], at now: Instant)
        -> [Finding]
    {
        let margin = Problem.credentialNotice
        return credentialEnds.sorted { $0.key < $1.key }.compactMap { user, end in
            guard end > Int64(now.seconds) - margin else { return nil }
            return Expiry(CertificateValidity(notAfter: end), (margin, .min), at: now)?.finding(
                "credential/\(user)", .credentialExpiring, .init(.cluster, "cluster"),
                "has a credential of '\(user)' that",
                run: "martlet cluster credential --name \(user.shellWord)")
        }
    }

}

extension Problem {
    /// How long before its end a credential from `martlet cluster credential` is one, in seconds.
    package static let credentialNotice: Int64 = 30 * 86_400
}
