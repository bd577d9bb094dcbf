internal import Base
package import ClusterQueries
package import CommandBase
package import Join
package import TLS

/// The files that `martlet cluster init` writes for a new cluster.
package struct ClusterFiles {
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
    package let token: JoinToken
    /// The containers' range; nil for the default.
    package var range: String?

    /// Where the operator reaches the members, if not at their addresses in the cluster.
    package var outsideHosts: [String]?
    private let issuer: Issuer
    private let root: CertifiedKey

    package init(
        members: [ClusterMember], sshKeys: [String], storeOptions: [StoreOption], hasFirewall: Bool,
        issuer: Issuer
    ) {
        self.members = members
        self.hasFirewall = hasFirewall
        self.sshKeys = sshKeys
        self.storeOptions = storeOptions
        self.issuer = issuer
        let ca = issuer.certificate
        root = issuer.issue(.client(Join.root), .init(from: ca.notBefore, to: ca.notAfter))
        token = JoinToken(of: issuer)
    }

    private var all: [File] {
        [
            File(name: ".gitignore", bytes: Array("*\n".utf8), isSecret: false),
            File(name: "pki/ca.key", bytes: issuer.key.pem, isSecret: true),
            File(name: "member.yaml", bytes: cloudConfig(.member), isSecret: true),
            File(name: "worker.yaml", bytes: cloudConfig(.worker), isSecret: true),
        ] + credentials
    }

    /// What the operator needs. The config comes last.
    private var credentials: [File] {
        let endpoints = (outsideHosts ?? members.map(\.address)).map {
            Join.endpoint($0, Join.storeClientPort)
        }
        let config = """
            # Client configuration for 'martlet'. Paths are relative to this file.
            store = \(endpoints.joined(separator: ","))
            ca-file = pki/ca.crt
            cert-file = pki/client-root.crt
            key-file = pki/client-root.key

            """
        return [
            File(name: "pki/ca.crt", bytes: issuer.certificate.pem, isSecret: false),
            File(name: "pki/client-root.crt", bytes: root.certificate.pem, isSecret: false),
            File(name: "pki/client-root.key", bytes: root.key.pem, isSecret: true),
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
        let network = range.map { "{range: \($0)}" } ?? "true"
        lines += ["martlet:", "  network: \(network)", "  firewall: \(hasFirewall)"]
        lines += ["  cluster:", "    role: \(role.rawValue)", "    members:"]
        lines += members.map { "      - \(quoted($0.description))" }
        lines.append("    token: \(token.text)")
        if role == .member, !storeOptions.isEmpty {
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

    package func write(into folder: String) throws(CommandError) {
        try ClusterFiles.write(all, into: folder)
    }

    /// Removes what an interrupted `write` has left.
    package func removeRemains(in folder: String) {
        for file in all { Descriptor.remove("\(folder)/\(file.name)") }
    }

    /// Copies the credentials of a folder to the config file at `path`, which must not exist.
    package static func install(from folder: OperatorFolder, as path: String) throws(CommandError) {
        let pki = "pki-\(folder.authorities[0].prefix(8))"
        var files: [File] = []
        for name in ["ca.crt", "client-root.crt", "client-root.key"] {
            let bytes = try Descriptor.readAll(path: "\(folder.path)/pki/\(name)")
            files.append(
                File(name: "\(pki)/\(name)", bytes: bytes, isSecret: name.hasSuffix(".key")))
        }
        let config = try Descriptor.readAll(path: folder.config)
            .replacing(Array("= pki/".utf8), with: Array("= \(pki)/".utf8))
        files.append(File(name: OperatorFolder.pointerName, bytes: folder.pointer, isSecret: false))
        let directory = String(path.dropLast("/config".count))
        for file in files { Descriptor.remove("\(directory)/\(file.name)") }
        try write(files + [File(name: "config", bytes: config, isSecret: false)], into: directory)
    }

    /// Writes all files or none, and never replaces one.
    private static func write(_ files: [File], into folder: String) throws(CommandError) {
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
