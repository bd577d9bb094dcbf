internal import Base
internal import CTLS

/// The certificates and the key in a file as CAs and other servers hand it out: PEM, DER, PKCS #7
/// (.p7b) or PKCS #12 (.pfx). The content decides, and not the file's name.
package struct CertificateFile {
    package let certificates: [Certificate]
    /// The first one in the file.
    package let key: PrivateKey?

    /// The file must have a certificate or a key. FILE in an error stands for its name.
    package init(_ bytes: [UInt8]) throws(CertificateError) {
        let pem = try CertificateFile.pem(of: bytes)
        certificates = try CertificateFile.certificates(in: pem)
        do { key = try PrivateKey(pem: pem.span) } catch .noKey { key = nil } catch {
            throw .rejected(
                "the key is encrypted. Remove its password with 'openssl pkey -in FILE -out key.pem'"
            )
        }
        guard certificates.isEmpty, key == nil else { return }
        if pem.contains(Array("CERTIFICATE REQUEST-----".utf8)) {
            throw .rejected("it is a certificate request (CSR). Give the CA's answer to it")
        }
        throw .rejected(
            pem.contains(Array("PRIVATE KEY-----".utf8))
                ? "the key is malformed, or of a kind that TLS does not use"
                : "it has no certificate and no key as PEM, DER, PKCS #7 or PKCS #12")
    }

    /// A file that is not DER, nor DER in Base64 without PEM's first and last lines, stays as it is.
    private static func pem(of bytes: [UInt8]) throws(CertificateError) -> [UInt8] {
        let text = String(decoding: PEMText.normalize(bytes), as: UTF8.self)
        let der = Base64.decode(text.filter { !$0.isWhitespace }) ?? bytes
        let memory = MemoryBIO()
        defer { ERR_clear_error() }
        let archive = unsafe ctls_write_pkcs12(memory.raw, der, der.count)
        guard archive >= 0 else {
            throw .rejected(
                "it is a PKCS #12 file with a password or an old cipher. Convert it with "
                    + "'openssl pkcs12 -in FILE -nodes -out both.pem', and add -legacy if that fails"
            )
        }
        if archive == 1 { return memory.content }
        return unsafe ctls_write_der(memory.raw, der, der.count) == 1
            ? memory.content : PEMText.normalize(bytes)
    }

    /// Windows labels a PKCS #7 bundle as a certificate, which OpenSSL allows for.
    private static func certificates(in pem: [UInt8]) throws(CertificateError) -> [Certificate] {
        let (input, bundled) = (MemoryBIO(reading: pem.span), MemoryBIO())
        let isBundle = withExtendedLifetime(input) {
            unsafe ctls_write_pkcs7(bundled.raw, PEM_read_bio_PKCS7(input.raw, nil, nil, nil)) == 1
        }
        ERR_clear_error()
        let isLabelled = pem.contains(Array("-----BEGIN PKCS7-----".utf8))
        let text = bundled.content + (isBundle && !isLabelled ? [] : pem)
        do { return try Certificate.all(pem: text.span) } catch .noCertificate { return [] }
    }
}
