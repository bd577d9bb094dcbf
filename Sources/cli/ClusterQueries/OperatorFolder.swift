internal import Base
package import CommandBase
internal import EventLoop
internal import Glibc
package import Join
internal import TLS
package import Takeover

/// The folder of `martlet cluster init`, as far as the cluster's machines are concerned.
package struct OperatorFolder {
    package let path: String
    /// The fingerprints of its CAs. The one that signs comes first.
    package let authorities: [String]

    package static let standardName = "martlet-cluster"
    /// This file beside an installed config file has the path of its folder.
    package static let pointerName = "config.folder"

    package init(_ path: String) throws(CommandError) {
        guard ["config", "member.yaml"].allSatisfy({ Descriptor.exists("\(path)/\($0)") }) else {
            throw .failed("'\(path)' is not a directory from 'martlet cluster create' or 'init'")
        }
        self.path = path
        authorities = try Certificate.read(path: "\(path)/pki/ca.crt").map(\.fingerprint)
    }

    /// The folder of the cluster that the command uses: that of its config file, or the one that the file
    /// was installed from.
    package static func find(_ session: CommandContext) -> OperatorFolder? {
        guard let config = try? ClientConfig.find(session), config.isUsersFile else { return nil }
        let directory = config.path.lastIndex(of: "/").map { String(config.path[..<$0]) } ?? "."
        let pointer = try? Descriptor.readFirstLine(path: "\(directory)/\(pointerName)")
        return [directory, pointer.map { String(decoding: $0, as: UTF8.self) }].lazy
            .compactMap { $0.flatMap { try? OperatorFolder($0) } }.first { $0.belongs(to: session) }
    }

    package func belongs(to session: CommandContext) -> Bool {
        isTrusted(by: (try? session.tlsFiles()?.authorities()) ?? [])
    }

    /// Whether the config file at this path is for the same cluster.
    package func isCluster(ofConfig path: String) -> Bool {
        isTrusted(by: (try? ClientConfig(path: path).ca.map(Certificate.read)) ?? [])
    }

    private func isTrusted(by certificates: [Certificate]) -> Bool {
        certificates.contains { authorities.contains($0.fingerprint) }
    }

    /// Where a new folder is made. That is not the present directory, where a build or a commit could
    /// pick up its keys.
    package static func place(_ given: String?, _ session: CommandContext) throws(CommandError)
        -> String
    {
        guard given != "" else { throw .usage("the directory name is empty") }
        if let given { return given }
        guard let home = session.variable("HOME") else {
            throw .usage("HOME is not set; name the directory")
        }
        return "\(home)/\(standardName)\(try UserContext(session).name.map { "-\($0)" } ?? "")"
    }

    package var config: String { "\(path)/config" }

    package var pointer: [UInt8] {
        var buffer = [CChar](repeating: 0, count: Int(PATH_MAX))
        _ = unsafe getcwd(&buffer, buffer.count)
        let directory = buffer.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }
        return (path.hasPrefix("/") ? [] : directory + [0x2F]) + Array("\(path)\n".utf8)
    }

    // MARK: Cloud-configs

    private func path(of role: MachineRole) -> String { "\(path)/\(role.rawValue).yaml" }

    package func cloudConfig(of role: MachineRole, listing members: [ClusterMember])
        throws(CommandError) -> [UInt8]
    {
        var text = CloudConfigText(try Descriptor.readAll(path: path(of: role)))
        guard text.replaceMembers(with: members) else {
            throw .failed(
                "cannot update '\(path(of: role))': it needs one line that starts with 'members:'")
        }
        return text.bytes
    }

    /// The same with a token that admits only this machine.
    package func cloudConfig(of machine: PlannedMachine, listing members: [ClusterMember])
        throws(CommandError) -> (text: [UInt8], token: JoinToken)
    {
        let keys = CloudConfigText(try Descriptor.readAll(path: path(of: .member))).issuers
        guard let issuer = keys.first(where: { authorities.contains($0.certificate.fingerprint) })
        else { throw .failed("'\(path(of: .member))' does not have the key of this cluster's CA") }
        let token = JoinToken(
            for: machine.name, signedBy: issuer,
            at: Int64(Loop.wallClock.nanoseconds / 1_000_000_000))
        var text = CloudConfigText(try cloudConfig(of: machine.role, listing: members))
        text.setToken(token, of: issuer.certificate)
        return (text.bytes, token)
    }

    package func list(_ members: [ClusterMember]) throws(CommandError) {
        for role in [MachineRole.member, .worker] where Descriptor.exists(path(of: role)) {
            try Descriptor.replace(
                path(of: role), cloudConfig(of: role, listing: members), mode: 0o600)
        }
    }
}

extension KnownMachines {
    package init(in folder: String) throws(CommandError) {
        let path = "\(folder)/\(KnownMachines.fileName)"
        self.init()
        guard Descriptor.exists(path) else { return }
        guard let stored = KnownMachines(decoding: try Descriptor.readText(path: path)) else {
            throw .failed(
                "'\(path)' is damaged, or from a newer release. Delete it to go on without it")
        }
        self = stored
    }

    package static func update(in folder: String, _ change: (inout KnownMachines) -> Void)
        throws(CommandError)
    {
        var known = try KnownMachines(in: folder)
        change(&known)
        try Descriptor.replace("\(folder)/\(fileName)", known.encoded, mode: 0o644)
    }
}
