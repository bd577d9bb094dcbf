package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import IngressKeys
internal import IngressModel
internal import NetworkModel
internal import Records
internal import ServiceRegistration
internal import TLS
internal import Wire

package struct IngressCertificateNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "certificate", "Manage the certificates of domains.",
            [CertificateAddVerb.self, CertificateListVerb.self, CertificateRemoveVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct CertificateAddVerb: Verb {
    package static let examples = [
        Example(
            "Serve a certificate of your own",
            "martlet ingress certificate add fullchain.pem privkey.pem")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "add", "Add or replace a certificate of your own.",
            more: """
                It is served for every domain that it is valid for, and none is ordered for those. \
                It is stored under its first DNS name, in place of the certificate that has that \
                name. Its key is a secret. The files may be PEM, DER, PKCS #7 or PKCS #12, without \
                a password.
                """)
    }
    @Argument(help: "The certificate with its intermediates.") package var chain: String
    @Argument(help: "Its private key. Default: the first file.") package var key: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let certificate = try read()
        let (record, name) = (certificate.record, certificate.record.names[0])
        let records = try IngressRecords(readBy: session)
        let index = CertificateIndex([name: record])
        let dropped = records.certificates[name].map { old in
            let before = CertificateIndex([name: old])
            return records.hosts.filter { before.hasOwn(for: $0) && !index.hasOwn(for: $0) }
        }
        if let host = dropped?.first {
            throw .failed(
                "the certificate '\(name)' is also for '\(host)', and its replacement is not. To "
                    + "replace it all the same, run 'martlet ingress certificate remove \(name)' first"
            )
        }
        try store(certificate, as: name, session)
        if certificate.lacksIssuer {
            session.note(
                "warning: the file has no intermediate certificate; clients must trust "
                    + "'\(record.issuer.printable)' itself")
        }
        let hosts = records.hosts.filter(index.hasOwn)
        session.print(
            record.json,
            or: "stored the certificate '\(name)', valid until \(record.end.utcText), for "
                + (hosts.isEmpty ? "no domain yet" : hosts.joined(separator: ", ")))
    }

    private func read() throws(CommandError) -> ServerCertificate {
        var files: [CertificateFile] = []
        for path in [chain, key].compactMap(\.self) {
            let bytes = try Descriptor.readAll(path: path)
            do { files.append(try CertificateFile(bytes)) } catch {
                throw .failed("cannot use '\(path.printable)': \(error)")
            }
        }
        let opening =
            "cannot use '\(chain.printable)'" + (key.map { " and '\($0.printable)'" } ?? "")
        let certificate: ServerCertificate
        do { certificate = try ServerCertificate(files: files) } catch {
            throw .failed("\(opening): \(error)")
        }
        let (start, end) = (
            Instant(nanoseconds: certificate.record.notBefore), certificate.record.end
        )
        guard (start..<max(start, end)).contains(Loop.wallClock) else {
            throw .failed("\(opening): it is valid only from \(start.utcText) to \(end.utcText)")
        }
        return certificate
    }
}

package struct CertificateListVerb: Verb {
    package static let examples = [
        Example("List all certificates", "martlet ingress certificate list")
    ]
    package static var configuration: CommandConfiguration {
        entry("list", "List the stored certificates.", aliases: ["ls"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let all = try IngressRecords(readBy: session).certificates.sorted { $0.key < $1.key }
        var table = Table(["NAME", "SOURCE", "ISSUER", "EXPIRES", "VALID FOR"])
        for (name, record) in all {
            table.add([
                name, record.isOwn ? "own" : "acme", record.issuer, record.end.utcText,
                record.names.joined(separator: ", "),
            ])
        }
        session.print(
            .array(all.map { $0.value.json.adding([JSON.Member("name", .string($0.key))]) }),
            or: all.isEmpty ? "no certificates found" : table.text)
    }
}

package struct CertificateRemoveVerb: Verb {
    package static let examples = [
        Example("Delete a certificate", "martlet ingress certificate remove shop.example.com --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Delete a certificate and its key.",
            more: "Its domains have a self-signed certificate until one has been ordered.",
            aliases: ["rm"])
    }
    @Argument(help: "The name of the certificate.") package var name: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let name = (try? ServiceDomain(name))?.description ?? name.printable
        guard try IngressRecords(readBy: session).certificates[name] != nil else {
            throw .failed("certificate '\(name)' not found. Try 'martlet ingress certificate list'")
        }
        try session.confirm(yes, "delete the certificate '\(name)'")
        try store(nil, as: name, session)
        session.print(.string(name), or: "deleted the certificate '\(name)'")
    }
}

private func store(_ certificate: ServerCertificate?, as name: String, _ session: CommandContext)
    throws(CommandError)
{
    let writes = ServerCertificate.writes(certificate, as: name).map {
        GuardedWrite(key: $0.key, operation: .write($0.key, $0.value))
    }
    _ = try session.commit("write the certificate '\(name)'", writes)
}
