package import Base
internal import ServiceRegistration
package import TLS
package import Wire

/// A key and a chain that haproxy can serve.
package struct ServerCertificate: Equatable, Sendable {
    /// The key, and then the chain from the leaf upwards.
    package let pem: [UInt8]
    /// Its `directory` is empty.
    package let record: DomainCertificate
    /// The chain is only a leaf, and not one that has signed itself.
    package let lacksIssuer: Bool
    /// How its CA is asked about it (RFC 9773, 4.1). Nil if it does not name its issuer's key.
    package let renewalIdentifier: String?

    /// The bytes of `pem`, and the DNS names of a certificate.
    package static let limit = (bytes: 64 << 10, names: 200)

    /// The certificates may be in any order, and both arguments may be the same file.
    package init(chain text: [UInt8], key keyText: [UInt8]) throws(CertificateError) {
        let key = try PrivateKey(pem: keyText.span)
        try self.init(try Certificate.all(pem: text.span), key)
    }

    /// From an operator's files, in any order. If several have a key, the last one's counts.
    package init(files: [CertificateFile]) throws(CertificateError) {
        let (all, keys) = (files.flatMap(\.certificates), files.compactMap(\.key))
        guard !all.isEmpty else { throw .rejected("there is a key, but no certificate") }
        guard let key = keys.last else {
            throw .rejected("there is no private key. Give the certificate's file and the key's")
        }
        do { self = try ServerCertificate(all, key) } catch {
            // The key's file may also have another certificate, such as the previous one.
            guard files.last?.key != nil, let first = files.first, !first.certificates.isEmpty
            else { throw error }
            self = try ServerCertificate(first.certificates, key)
        }
    }

    private init(_ certificates: [Certificate], _ key: PrivateKey) throws(CertificateError) {
        let chain = try ServerCertificate.chain(of: key, in: certificates)
        // OpenSSL refuses weak keys and signatures here, as it would in haproxy.
        _ = try TLSContext(
            certifiedKey: try CertifiedKey(chain: chain, key: key), authorities: chain)
        let leaf = chain[0]
        let names = leaf.otherNames.compactMap { name -> String? in
            guard case .dns(let host) = name else { return nil }
            return ServiceDomain(host: host.lowercased())?.host
        }
        guard (1...ServerCertificate.limit.names).contains(names.count) else {
            throw .rejected(
                "it must have 1 to \(ServerCertificate.limit.names) DNS names among its subject "
                    + "alternative names")
        }
        guard leaf.servesClients || leaf.isAuthority else {
            throw .rejected("its extended key usage does not allow a TLS server")
        }
        pem = key.pem + chain.flatMap(\.pem)
        guard pem.count <= ServerCertificate.limit.bytes else {
            throw .rejected(
                "with its chain it is larger than \(ServerCertificate.limit.bytes) bytes")
        }
        lacksIssuer = chain.count == 1 && !leaf.isSigned(by: leaf)
        renewalIdentifier = leaf.authorityKeyID.map {
            ServerCertificate.renewalIdentifier(issuerKey: $0, serial: leaf.serial)
        }
        record = DomainCertificate(
            names: names.withoutRepeats, id: String(leaf.fingerprint.prefix(16)),
            notBefore: ServerCertificate.time(leaf.notBefore),
            notAfter: ServerCertificate.time(leaf.notAfter), issuer: leaf.issuerName ?? "")
    }

    /// What a host without a certificate is served with. No client trusts it.
    package static func selfSigned(at now: Instant) -> [UInt8] {
        let seconds = Int64(now.nanoseconds / 1_000_000_000)
        let validity = Issuer.Validity(from: seconds - 86_400, to: seconds + 3_650 * 86_400)
        let name = "Martlet ingress without a certificate"
        let made = Issuer.makeCA(named: name, validity)
            .issue(.server("Martlet ingress", addresses: ["ingress.invalid"]), validity)
        return made.key.pem + made.certificate.pem
    }

    /// The operations that store it under this name; with nil, those that delete the name.
    package static func writes(
        _ certificate: ServerCertificate?, as name: String, from directory: String = ""
    )
        -> [(key: [UInt8], value: [UInt8]?)]
    {
        var record = certificate?.record
        record?.directory = directory
        return [
            (SystemKeys.ingressKeys + name.utf8, certificate?.pem),
            (SystemKeys.domainCertificates + name.utf8, record?.encoded),
        ]
    }

    /// The serial number is hexadecimal. DER puts a zero before one whose first bit is set.
    package static func renewalIdentifier(issuerKey: [UInt8], serial: String) -> String {
        let digits = serial.utf8.compactMap(Hex.value)
        let bytes = stride(from: 1, to: digits.count, by: 2).map {
            digits[$0 - 1] << 4 | digits[$0]
        }
        return base64URL(issuerKey) + "."
            + base64URL(((bytes.first ?? 0x80) < 0x80 ? [] : [0]) + bytes)
    }

    private static func chain(of key: PrivateKey, in all: [Certificate]) throws(CertificateError)
        -> [Certificate]
    {
        let publicKey = key.publicKey.pem
        guard var last = all.first(where: { $0.publicKey?.pem == publicKey }) else {
            throw .keyMismatch
        }
        var (chain, rest) = ([last], all.filter { $0.fingerprint != last.fingerprint })
        while let issuer = rest.first(where: last.isSigned) {
            rest.removeAll { $0.fingerprint == issuer.fingerprint }
            chain.append(issuer)
            last = issuer
        }
        // A second certificate of an issuer, signed by another root, is a part of the chain too.
        let alternatives = rest.filter { other in chain.contains { $0.isSigned(by: other) } }
        if let stranger = rest.first(where: { one in !alternatives.contains { $0 === one } }) {
            throw .rejected("the certificate of \(stranger.holder) is not a part of its chain")
        }
        return chain + alternatives
    }

    private static func time(_ seconds: Int64) -> UInt64 {
        min(UInt64(clamping: seconds), .max / 1_000_000_000) * 1_000_000_000
    }
}
