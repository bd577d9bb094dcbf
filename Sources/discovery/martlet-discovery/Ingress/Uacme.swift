import Base
import Daemon
import EventLoop
import Fetch
import Ingress
import IngressKeys
import IngressModel
import NetworkModel
import ServiceRegistration
import TLS
import Wire

/// One order with uacme, in a folder in memory that is emptied afterwards.
struct Uacme {
    struct Failure: Error {
        let reason: String
    }

    private let loop: Loop
    private let records: IngressRecords
    private let accountKey: [UInt8]
    private let host: String
    /// Nil if the host is proved by HTTP.
    let challenge: DNSChallenge?

    private static let program = "/usr/bin/uacme"
    static let folder = "/run/martlet-ingress"
    /// This drops the capabilities that the daemon has for the floating address.
    static let sandbox = ["setpriv", "--ambient-caps=-all", "--inh-caps=-all"]
    private static let caFile = folder + "/directory-ca.pem"
    /// Not in `folder`, because /run may not allow programs.
    private static let hookFile = IngressHost.stateFolder + "/acme-hook"
    /// haproxy answers every HTTP-01 challenge already, so the hook only chooses that kind.
    private static let hook = "#!/bin/sh\n[ \"$2\" = http-01 ]\n"

    static var isInstalled: Bool { FileStamp(of: program) != nil }

    init(for host: String, on loop: Loop, _ records: IngressRecords, accountKey: [UInt8]) {
        (self.host, self.loop, self.records, self.accountKey) = (host, loop, records, accountKey)
        challenge = DNSHook(for: host, records.settings).map { DNSChallenge($0, for: host) }
    }

    func order(then: @escaping (Result<ServerCertificate, Failure>) -> Void) {
        let (directory, contact) = (records.directory.url, records.settings.contact)
        guard ServiceDomain(host: host) != nil, AcmeDirectory.isValid(directory),
            contact.isEmpty || AcmeDirectory.isContact(contact)
        else { return then(.failure(Failure(reason: "the host, directory or contact is invalid"))) }
        do { try prepare() } catch {
            return then(.failure(Failure(reason: "cannot write uacme's files: \(error)")))
        }
        let deadline = loop.now + IngressLimits.orderTimeout
        // This fails if the CA knows the account, and 'issue' reports any other cause again.
        let email = contact.isEmpty ? [] : [contact]
        run(["new"] + email, until: deadline) { registration in
            let issue = {
                run(["--hook", Uacme.hookFile, "issue", host], until: deadline) { result in
                    let certificate = read(after: result, registration)
                    clean()
                    then(certificate)
                }
            }
            guard registration.status != 0, records.account?.contact != contact else {
                return issue()
            }
            run(["update"] + email, until: deadline) { _ in issue() }
        }
    }

    private func prepare() throws(FileError) {
        try challenge?.prepare()
        try SmallFile.makeFolder(Uacme.folder + "/private", mode: 0o700)
        try SmallFile.replace(Uacme.folder + "/private/key.pem", accountKey, mode: 0o600)
        try SmallFile.replace(Uacme.caFile, Array(records.settings.directoryCa.utf8))
        let script = challenge == nil ? Uacme.hook : DNSChallenge.script
        try SmallFile.replace(Uacme.hookFile, Array(script.utf8), mode: 0o700)
    }

    private func run(
        _ words: [String], until deadline: Instant, then: @escaping (Subprocess) -> Void
    ) {
        let trust = records.settings.directoryCa.isEmpty ? [] : ["UACME_CAINFO=\(Uacme.caFile)"]
        let options = [
            "--yes", "--type", "EC", "--confdir", Uacme.folder, "--acme-url", records.directory.url,
        ]
        let sandbox = Uacme.sandbox + ["env"] + (challenge.map { [$0.variable] } ?? [])
        // The proxy's password must not be an argument, which every user could see.
        let exporting = ["sh", "-c", #"while read -r v; do export "$v"; done; exec "$@""#, "sh"]
        let variables = ProxySettings.current.variables.map { $0 + "\n" }.joined()
        Subprocess.start(
            sandbox + trust + exporting + [Uacme.program] + options + words,
            input: Array(variables.utf8),
            timeout: max(deadline.since(loop.now), .seconds(1)), on: loop, then: then)
    }

    private func read(after result: Subprocess, _ registration: Subprocess)
        -> Result<ServerCertificate, Failure>
    {
        if let reason = challenge?.failure { return .failure(Failure(reason: reason)) }
        guard !result.hasTimedOut else { return .failure(Failure(reason: "the CA took too long")) }
        guard result.status == 0 else {
            let isUnregistered = result.errors.contains("no account") && registration.status != 0
            let errors = isUnregistered ? registration.errors : result.errors
            return .failure(
                Failure(reason: CertificateOrders.failure(in: URLText.redacted(in: errors))))
        }
        do {
            let limit = ServerCertificate.limit.bytes
            let certificate = try ServerCertificate(
                chain: try SmallFile.read("\(Uacme.folder)/\(name)/cert.pem", limit: limit),
                key: try SmallFile.read("\(Uacme.folder)/private/\(name)/key.pem", limit: limit))
            guard !certificate.record.names.contains(host) else { return .success(certificate) }
            return .failure(Failure(reason: "the CA's certificate is for another name"))
        } catch {
            return .failure(Failure(reason: "cannot use the CA's certificate: \(error)"))
        }
    }

    /// uacme names a wildcard's folders without the star.
    private var name: Substring { host.trimmingPrefix("*.") }

    private func clean() {
        try? SmallFile.remove("\(Uacme.folder)/private/key.pem")
        for path in ["\(Uacme.folder)/private/\(name)", "\(Uacme.folder)/\(name)"] {
            try? SmallFile.removeFolder(path)
        }
    }
}
