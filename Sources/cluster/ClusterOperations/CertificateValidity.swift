package import TLS
package import Wire

extension MachineHealth {
    /// Only the certificate and the CA. Of several CAs, the one that has signed the certificate counts,
    /// or else the one that expires last.
    package init(certificatesOf context: TLSContext?) {
        let validity = { (certificate: Certificate) in
            CertificateValidity(notBefore: certificate.notBefore, notAfter: certificate.notAfter)
        }
        let (own, all) = (context?.certifiedKey?.certificate, context?.authorities ?? [])
        let issuers = all.count > 1 ? all.filter { own?.isSigned(by: $0) == true } : []
        self.init(
            certificate: own.map(validity),
            ca: (issuers.isEmpty ? all : issuers).map(validity).max { $0.notAfter < $1.notAfter })
    }
}
