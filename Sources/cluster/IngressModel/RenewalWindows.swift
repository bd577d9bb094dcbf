package import Base
package import NetworkModel
package import Wire

/// ACME Renewal Information (RFC 9773), by which a CA announces an early revocation.
///
/// uacme can ask too, but only from 1.7.6 on, and it does not say when the window begins.
extension RenewalWindow {
    /// Where the CA has the certificate's window; nil if its directory offers none.
    package static func url(of identifier: String, inDirectory body: [UInt8]) -> String? {
        guard let base = (try? JSON(parsing: body))?["renewalInfo"]?.text,
            base != AcmeDirectory.off, AcmeDirectory.isValid(base)
        else { return nil }
        return base + (base.hasSuffix("/") ? "" : "/") + identifier
    }

    /// Reads the CA's answer. A window that ends before it begins is invalid (section 4.2).
    package init?(of certificate: DomainCertificate, answer body: [UInt8]) {
        let window = (try? JSON(parsing: body))?["suggestedWindow"]
        guard let start = window?["start"]?.text.flatMap(RenewalWindow.time),
            let end = window?["end"]?.text.flatMap(RenewalWindow.time), start <= end
        else { return nil }
        self.init(certificate: certificate.id, start: start, end: end)
    }

    /// Reads RFC 3339, and drops the fraction of a second. Go writes its zero time as the year 1.
    private static func time(_ text: String) -> UInt64? {
        let pattern = #/(\d{4}-.{14})(?:\.\d+)?(?:Z|([+-])(\d\d):(\d\d))/#.asciiOnlyDigits()
        guard
            let (_, local, sign, hours, minutes) = text.uppercased().wholeMatch(of: pattern)?
                .output,
            let seconds = local < "1970" ? 0 : UTC.seconds(String(local))
        else { return nil }
        let offset = (Int64(hours ?? "0") ?? 0) * 3_600 + (Int64(minutes ?? "0") ?? 0) * 60
        let utc = UInt64(clamping: Int64(seconds) + (sign == "-" ? offset : -offset))
        return min(utc, .max / 1_000_000_000) * 1_000_000_000
    }

    /// The CA wants its clients spread over the window. The id is a hash, so it serves as the
    /// random number, and every machine finds the same time.
    fileprivate var chosenTime: Instant {
        let length = end > start ? end - start : 0
        return Instant(nanoseconds: start + (Hex.number(certificate) ?? 0) % max(length, 1))
    }
}

extension IngressRecords {
    /// The host's certificate, if it is from the present directory.
    package func orderedCertificate(of host: String) -> DomainCertificate? {
        certificates[host].flatMap { $0.directory == directory.url ? $0 : nil }
    }

    /// The CA's window for that certificate, if it has named one.
    package func renewalWindow(of host: String) -> RenewalWindow? {
        renewalWindows[host].flatMap {
            $0.certificate == orderedCertificate(of: host)?.id ? $0 : nil
        }
    }

    /// When that certificate is renewed. No window delays this until health would warn, which is
    /// after three quarters of its life.
    package func renewal(of host: String) -> Instant? {
        guard let certificate = orderedCertificate(of: host) else { return nil }
        let latest = certificate.notAfter - certificate.lifetime.nanoseconds / 10 * 3
        return renewalWindow(of: host).map { min($0.chosenTime, Instant(nanoseconds: latest)) }
            ?? certificate.renewal
    }
}
