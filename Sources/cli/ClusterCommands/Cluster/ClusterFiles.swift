internal import Base
internal import CommandBase
internal import Join
internal import TLS

/// The files that `martlet cluster init` writes for a new cluster.
struct ClusterFiles {
    struct File {
        var name: String
        var bytes: [UInt8]
        var isSecret: Bool

        var mode: UInt32 { isSecret ? 0o600 : 0o644 }
    }

    let members: [ClusterMember]
    let sshKeys: [String]
    let storeOptions: [StoreOption]
    let hasFirewall: Bool
    let token: JoinToken
    private let issuer: Issuer
    private let root: CertifiedKey

    init(
        members: [ClusterMember], sshKeys: [String], storeOptions: [StoreOption], hasFirewall: Bool,
        now: Int64
    ) {
        self.members = members
        self.hasFirewall = hasFirewall
        self.sshKeys = sshKeys
        let compacts = storeOptions.contains { $0.key.hasPrefix("auto-compaction-") }
        self.storeOptions = storeOptions + (compacts ? [] : [.defaultCompaction])
        let validity = Issuer.Validity(
            from: now - Join.clockSkew, to: now + Int64(Limits.authorityDays) * Validity.day)
        issuer = Issuer.makeCA(named: "Martlet", validity)
        root = issuer.issue(.client(Join.root), validity)
        token = JoinToken(caHash: issuer.certificate.fingerprint)
    }

    var all: [File] {
        [
            File(name: "pki/ca.key", bytes: issuer.key.pem, isSecret: true),
            File(name: "member.yaml", bytes: cloudConfig(.member), isSecret: true),
            File(name: "worker.yaml", bytes: cloudConfig(.worker), isSecret: true),
        ] + credentials(in: "pki")
    }

    /// What the operator needs. The config comes last, and names the others in `folder` beside it.
    func credentials(in folder: String) -> [File] {
        let endpoints = members.map { Join.endpoint($0.address, Join.storeClientPort) }
        let config = """
            # Client configuration for 'martlet'. Paths are relative to this file.
            store = \(endpoints.joined(separator: ","))
            ca-file = \(folder)/ca.crt
            cert-file = \(folder)/client-root.crt
            key-file = \(folder)/client-root.key

            """
        return [
            File(name: "\(folder)/ca.crt", bytes: issuer.certificate.pem, isSecret: false),
            File(name: "\(folder)/client-root.crt", bytes: root.certificate.pem, isSecret: false),
            File(name: "\(folder)/client-root.key", bytes: root.key.pem, isSecret: true),
            File(name: "config", bytes: Array(config.utf8), isSecret: false),
        ]
    }

    /// Users' text is written as JSON strings, which YAML reads unchanged.
    private func cloudConfig(_ role: MachineRole) -> [UInt8] {
        let quoted = { (text: String) in JSON.string(text).line }
        var lines = ["#cloud-config"]
        if !sshKeys.isEmpty {
            lines += ["ssh_authorized_keys:"] + sshKeys.map { "  - \(quoted($0))" }
        }
        lines += ["martlet:", "  network: true", "  firewall: \(hasFirewall)"]
        lines += ["  cluster:", "    role: \(role.rawValue)", "    members:"]
        lines += members.map { "      - \(quoted($0.description))" }
        lines.append("    token: \(token.text)")
        if role == .member {
            lines.append("    store-options:")
            lines += storeOptions.map { "      \($0.key): \(quoted($0.value))" }
        }
        lines += block("ca-cert", issuer.certificate.pem)
        if role == .member { lines += block("ca-key", issuer.key.pem) }
        return Array((lines.joined(separator: "\n") + "\n").utf8)
    }

    private func block(_ key: String, _ pem: [UInt8]) -> [String] {
        ["    \(key): |"]
            + String(decoding: pem, as: UTF8.self).split(separator: "\n").map { "      \($0)" }
    }

    /// Writes all files or none, and never replaces one.
    static func write(_ files: [File], into folder: String) throws(CommandError) {
        let paths = files.map { "\(folder)/\($0.name)" }
        if let path = paths.first(where: Descriptor.exists) {
            throw .failed("'\(path)' already exists; nothing was written. Choose another directory")
        }
        for (index, file) in files.enumerated() {
            do {
                try makeFolders(above: paths[index])
                try Descriptor.writeNew(paths[index], file.bytes, mode: file.mode)
            } catch {
                for path in paths[..<index] { Descriptor.remove(path) }
                throw error
            }
        }
    }

    private static func makeFolders(above path: String) throws(CommandError) {
        for slash in path.indices.dropFirst() where path[slash] == "/" {
            try Descriptor.makeFolder(String(path[..<slash]))
        }
    }
}
