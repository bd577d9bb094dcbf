package import ArgumentParser
internal import Base
package import CommandBase
internal import Join
internal import TLS

package struct CertNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "cert", "Create, inspect and revoke TLS certificates (works offline).",
            [
                CertAuthorityVerb.self, CertMemberVerb.self, CertMachineVerb.self,
                CertServerVerb.self,
                CertClientVerb.self, CertShowVerb.self, CertRevokeVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

/// The options of the commands that issue a certificate: the CA's directory and the lifetime.
package struct CertificateOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The directory with ca.crt and ca.key. The new files are written there too.",
            valueName: "dir"))
    package var dir = "."

    @Option(
        help: ArgumentHelp(
            "The validity in days. Default: 365, or until the CA expires if that is sooner.",
            valueName: "count"))
    package var days: Int?

    package init() {}

    func issue(
        _ subject: Issuer.Subject, as name: String
    ) throws(CommandError) -> CADirectory.Issued {
        if let days { try check(days: days) }
        return try CADirectory(path: dir).issue(subject, as: name, days: days, from: Validity.now)
    }
}

func check(days: Int) throws(CommandError) {
    guard (1...TLS::Limits.days).contains(days) else {
        throw .usage("--days must be from 1 to \(TLS::Limits.days)")
    }
}

extension CommandContext {
    fileprivate func print(_ made: CADirectory.Issued) {
        let kind = Rendering.kind(made.certificate)
        print(
            Rendering.object(
                Rendering.members(made.certificate) + [
                    ("certificate", .string(made.certificatePath)), ("key", .string(made.keyPath)),
                ]),
            or: "created \(kind) \(made.certificate.holder), valid until "
                + "\(Day.text(made.certificate.notAfter)): \(made.certificatePath), "
                + made.keyPath)
    }
}

package struct CertAuthorityVerb: Verb {
    package static let examples = [
        Example("Create a CA in a new directory", "martlet cert ca ./pki"),
        Example(
            "Create a CA that is valid for five years",
            "martlet cert ca ./pki --name 'Example Inc.' --days 1825"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "ca", "Create a certificate authority (CA): ca.crt and ca.key.",
            more: """
                Members and clients trust every certificate that this CA signs, so keep ca.key \
                off the machines that use the certificates. Copy ca.crt to all of them.
                """)
    }

    @Argument(help: "The output directory. It is created if it does not exist.") package var dir:
        String
    @Option(help: "The common name of the CA.") package var name = "Martlet"
    @Option(help: ArgumentHelp("The validity in days.", valueName: "count"))
    package var days = Limits.authorityDays
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try check(days: days)
        let validity = Validity.of(days, from: Validity.now)
        session.print(try CADirectory(path: dir).createCA(named: name, validity))
    }
}

package struct CertMemberVerb: Verb {
    package static let examples = [
        Example(
            "Issue a certificate for a member with two addresses",
            "martlet cert member m1 --dir ./pki --address 10.0.0.1 --address m1.example.com")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "member", "Issue a certificate for a store member.",
            more: """
                The member uses it on all its listeners and when it connects to its peers. Peers \
                verify the member's name (the URI urn:martlet:member:NAME). Clients verify the \
                address that they connect to, so list every address with --address.

                Install the key with owner root:martlet and mode 0640, so that all daemons of the \
                machine can read it.
                """)
    }

    @Argument(help: "The member's name, as in martlet-store --name.") package var name: String
    @Option(help: "A DNS name or IP address to include in the certificate. May be repeated.")
    package var address: [String] = []
    @OptionGroup package var options: CertificateOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        session.print(
            try options.issue(.member(name, addresses: address), as: "member-\(name)"))
    }
}

package struct CertMachineVerb: Verb {
    package static let examples = [
        Example(
            "Issue a certificate for a machine that runs units",
            "martlet cert machine w1 --dir ./pki --address 10.0.0.4")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "machine", "Issue a certificate for a machine without a store member.",
            more: """
                It is for clusters that were set up without 'martlet cluster init'. The machine's \
                scheduler and discovery use it as the store user machine:NAME, who needs a role \
                from 'martlet role add --machine NAME'. Install the key with owner \
                root:martlet and mode 0640.
                """)
    }

    @Argument(help: "The machine's name, as in martlet-scheduler --machine.")
    package var name: String
    @Option(help: "A DNS name or IP address to include in the certificate. May be repeated.")
    package var address: [String] = []
    @OptionGroup package var options: CertificateOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let fault = Join.fault(inName: name) { throw .usage(fault) }
        session.print(try options.issue(.machine(name, addresses: address), as: "machine-\(name)"))
    }
}

package struct CertServerVerb: Verb {
    package static let examples = [
        Example(
            "Issue a certificate for the client listener",
            "martlet cert server store --dir ./pki --address store.example.com")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "server", "Issue a server certificate for a client listener.",
            more: "It is not valid between peers. A certificate from 'martlet cert member' "
                + "is valid for both.")
    }

    @Argument(help: "The common name. Clients do not verify it.") package var name: String
    @Option(help: "A DNS name or IP address to include in the certificate. May be repeated.")
    package var address: [String] = []
    @OptionGroup package var options: CertificateOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        session.print(
            try options.issue(.server(name, addresses: address), as: "server-\(name)"))
    }
}

package struct CertClientVerb: Verb {
    package static let examples = [
        Example("Issue a certificate for a user", "martlet cert client alice --dir ./pki"),
        Example(
            "Issue one that is valid for 30 days",
            "martlet cert client backup --dir ./pki --days 30"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "client", "Issue a client certificate for a user.",
            more: "The store uses the certificate's common name as the user name.")
    }

    @Argument(help: "The user's name.") package var name: String
    @OptionGroup package var options: CertificateOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !name.hasPrefix("member:") else {
            throw .usage("the prefix 'member:' is reserved for members; choose another name")
        }
        session.print(try options.issue(.client(name), as: "client-\(name)"))
    }
}

package struct CertRevokeVerb: Verb {
    package static let examples = [
        Example(
            "Revoke a certificate whose key was lost",
            "martlet cert revoke ./pki/client-alice.crt --dir ./pki --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "revoke", "Revoke a certificate.",
            more: """
                If you are connected to a cluster from 'martlet cluster init' that uses this CA, all its \
                machines reject the certificate at once, and close its connections.

                The certificate is also added to the revocation list ca.crl, for members that use that \
                file as --crl-file or --peer-crl-file.
                """, aliases: removalAliases)
    }

    @Argument(help: "The certificate file.") package var file: String
    @Option(
        help: ArgumentHelp(
            "The directory with ca.crt and ca.key.", valueName: "dir"))
    package var dir = "."
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let certificate = try Certificate.read(path: file)[0]
        let folder = CADirectory(path: dir)
        try session.confirm(yes, "revoke the certificate of \(certificate.holder)")
        try folder.revoke(certificate, at: Validity.now)
        let isPublished = Revoking(session).publishRevocation(of: certificate)
        let effect = isPublished ? " on all machines" : "; copy '\(folder.crlPath)' to all members"
        session.print(
            Rendering.object([
                ("revoked", .string(certificate.serial)), ("list", .string(folder.crlPath)),
                ("published", .bool(isPublished)),
            ]), or: "revoked the certificate of \(certificate.holder)\(effect)")
    }
}

package struct CertShowVerb: Verb {
    package static let examples = [
        Example("Show a certificate's subject and expiry", "martlet cert show ./pki/member-m1.crt")
    ]
    package static var configuration: CommandConfiguration {
        entry("show", "Show the certificates in a PEM file.")
    }

    @Argument(help: "The PEM file.") package var file: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let found = try Certificate.read(path: file)
        let now = Validity.now
        session.print(
            Rendering.object([("certificates", .array(found.map { Rendering.json($0) }))]),
            or: found.map { Rendering.plainText($0, at: now) }.joined(separator: "\n\n"))
    }
}

extension Rendering {
    /// The words that precede the certificate's subject in a message.
    static func kind(_ certificate: Certificate) -> String {
        if certificate.isAuthority { return "CA" }
        if certificate.memberName != nil { return "certificate for" }
        if certificate.servesClients, certificate.isForUnitsOnly {
            return "certificate for machine"
        }
        return certificate.servesClients ? "certificate for server" : "certificate for client"
    }

    private static func use(_ certificate: Certificate) -> String {
        if certificate.isAuthority { return "authority" }
        if certificate.memberName != nil { return "member" }
        if certificate.servesClients { return "server" }
        return certificate.callsServers ? "client" : "other"
    }

    static func json(_ certificate: Certificate) -> JSON { object(members(certificate)) }

    static func members(_ certificate: Certificate) -> [(String, JSON)] {
        let names = certificate.otherNames.map { name in
            switch name {
            case .dns(let text), .ip(let text), .uri(let text): JSON.string(text)
            }
        }
        return [
            ("kind", .string(use(certificate))), ("name", .string(certificate.commonName ?? "")),
            ("member", certificate.memberName.map { .string($0) } ?? .null),
            ("names", .array(names)), ("issuer", .string(certificate.issuerName ?? "")),
            ("not_before", .integer(certificate.notBefore)),
            ("not_after", .integer(certificate.notAfter)),
            ("serial", .string(certificate.serial)),
            ("sha256", .string(certificate.fingerprint)),
        ]
    }

    static func plainText(_ certificate: Certificate, at now: Int64) -> String {
        let names = certificate.otherNames.map { name in
            switch name {
            case .dns(let text), .ip(let text), .uri(let text): text
            }
        }
        let days = (certificate.notAfter - now) / Validity.day
        let left = certificate.notAfter <= now ? "EXPIRED" : Formatting.count(days, "day") + " left"
        var lines = [
            "\(use(certificate)) \(certificate.commonName ?? "(no common name)")",
            "  issuer  \(certificate.issuerName ?? "?")",
            "  valid   \(Day.text(certificate.notBefore)) to \(Day.text(certificate.notAfter))"
                + " (\(left))",
        ]
        if !names.isEmpty { lines.append("  names   \(names.joined(separator: ", "))") }
        lines.append("  serial  \(certificate.serial)")
        lines.append("  sha256  \(certificate.fingerprint)")
        return lines.joined(separator: "\n")
    }
}
