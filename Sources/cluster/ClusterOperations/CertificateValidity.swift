package import TLS
package import Wire

extension MachineHealth {
    /// Only the certificate and the CA. Of several CAs, the one that expires last counts.
    package init(certificatesOf context: TLSContext?) {
        let validity = { (certificate: Certificate) in
            CertificateValidity(notBefore: certificate.notBefore, notAfter: certificate.notAfter)
        }
        self.init(
            certificate: context?.certifiedKey.map { validity($0.certificate) },
            ca: context?.authorities.map(validity).max { $0.notAfter < $1.notAfter })
    }
}
