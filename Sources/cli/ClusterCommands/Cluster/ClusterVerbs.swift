package import ArgumentParser
internal import Base
internal import Client
internal import CloudConfig
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Daemon
internal import Join
internal import Provisioner
internal import Records
internal import TLS
internal import Wire

package struct ClusterInitVerb: Verb {
    package static let examples = [
        Example(
            "Set up a cluster of three members",
            "martlet cluster init --member m1=10.0.0.1 --member m2=10.0.0.2 --member m3=10.0.0.3"),
        Example(
            "Set up one member with SSH access",
            "martlet cluster init ./lab --member 10.0.0.1 --ssh-key id_ed25519.pub"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "init", "Write the CA, your credentials and the cloud-configs of a new cluster.",
            more: """
                Machines that boot with member.yaml form the cluster, and machines that boot with \
                worker.yaml join it. No file is ever overwritten. If there is no \
                ~/.config/martlet/config, your credentials are also installed there; with --context, as \
                that context. 'martlet cluster create' does all this for running machines.

                Without --member, on a machine that has begun a cluster by itself, it writes the \
                directory of that cluster. Run it there as root.
                """)
    }

    @Argument(
        help: ArgumentHelp(
            "Where to keep the cluster's keys. Default: ~/martlet-cluster, or ~/martlet-cluster-CONTEXT.",
            valueName: "dir"))
    package var folder: String?

    @Option(
        help: ArgumentHelp(
            "The IP address of a member and, optionally, its host name. Repeat for each member.",
            valueName: "[name=]address"))
    package var member: [String] = []

    @Option(
        help: ArgumentHelp(
            "Public SSH keys that may log in as 'core'. May be repeated.", valueName: "file"))
    package var sshKey: [String] = []

    @Option(
        help: ArgumentHelp(
            "A setting of martlet-store(8) for all members. May be repeated.",
            valueName: "key=value"))
    package var storeOption: [String] = []

    @Flag(help: "Leave the machines' firewall off, so that every port is open to the outside.")
    package var noFirewall = false

    @Flag(help: "Do not install the credentials as ~/.config/martlet/config.")
    package var noInstall = false

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let isAdopting = member.isEmpty && Descriptor.exists(Paths.selfFounded)
        let files = try isAdopting ? adopt() : prepare()
        if let error = session.daemonParsers.errors(in: files.storeOptions).first {
            throw .usage(error.message)
        }
        let (context, dir) = (try UserContext(session), try OperatorFolder.place(folder, session))
        try files.write(into: dir)
        let installed = noInstall ? nil : context.path.flatMap { install(dir, as: $0, session) }
        if files.members.count.isMultiple(of: 2) {
            session.note(
                "\(files.members.count) members tolerate no more failures than "
                    + "\(files.members.count - 1); an odd number is better")
        }
        session.print(
            Rendering.object([
                ("member_config", .string("\(dir)/member.yaml")),
                ("worker_config", .string("\(dir)/worker.yaml")),
                ("config", .string("\(dir)/config")),
                ("installed", installed.map { .string($0) } ?? .null),
                ("ca_sha256", .string(files.token.caHash)),
            ]), or: nextSteps(files, in: dir, installed: installed, isRunning: isAdopting))
    }

    private func prepare() throws(CommandError) -> ClusterFiles {

        guard !member.isEmpty else {
            throw .usage("specify each member with --member [NAME=]ADDRESS")
        }
        if member.contains(where: { $0.contains(",") }) {
            let flags = member.flatMap { $0.split { $0 == "," || $0 == " " } }.map {
                "--member \($0)"
            }
            throw .usage(
                "--member takes one member; repeat the flag: \(flags.joined(separator: " "))")
        }
        let keys = try sshKey.map(ClusterInitVerb.publicKeys).flatMap { $0 }
        do {
            return ClusterFiles(
                members: try ClusterMember.list(member), sshKeys: keys,
                storeOptions: try StoreOption.list(storeOption), hasFirewall: !noFirewall,
                issuer: .makeClusterCA(at: Validity.now))
        } catch {
            throw .usage(error.description)
        }
    }

    /// The files of the cluster that this machine has begun by itself.
    private func adopt() throws(CommandError) -> ClusterFiles {
        guard sshKey.isEmpty, storeOption.isEmpty, !noFirewall else {
            throw .usage(
                "without --member, this writes the directory of this machine's cluster, which has its settings already"
            )
        }
        let endpoints =
            try ClientConfig(path: Paths.clusterSettings).store?.split(separator: ",") ?? []
        let hosts = endpoints.compactMap { Join.host(of: String($0)) }.filter { $0 != "127.0.0.1" }
        guard hosts.count == 1, let address = hosts.first else {
            throw .failed("this cluster has grown, so its directory has been written already")
        }
        let (authorities, key) = (
            try Certificate.read(path: Paths.caCertificate),
            try Descriptor.readAll(path: Paths.caKey)
        )
        guard let issuer = try? Issuer(among: authorities, key: PrivateKey(pem: key.span)) else {
            throw .failed("'\(Paths.caKey)' is not the key of '\(Paths.caCertificate)'")
        }
        return ClusterFiles(
            members: [ClusterMember(name: ThisMachine.name, address: address)], sshKeys: [],
            storeOptions: [],
            hasFirewall: true, issuer: issuer)
    }

    private static func publicKeys(in path: String) throws(CommandError) -> [String] {
        let lines = try Descriptor.readText(path: path).split(separator: 0x0A)
            .map { String(decoding: $0.drop { $0 == 0x20 || $0 == 0x09 }, as: UTF8.self) }
            .filter { !$0.isEmpty && !$0.hasPrefix("#") }
        guard !lines.isEmpty, lines.allSatisfy(Names.isSSHKey) else {
            throw .usage(
                "'\(path)' is not a file of public SSH keys, such as id_ed25519.pub, or a key in it is cut off"
            )
        }
        return lines
    }

    /// The path of the installed config; nil if it was not installed.
    private func install(_ dir: String, as path: String, _ session: CommandContext) -> String? {
        guard !Descriptor.exists(path) else {
            session.note("'\(path)' already exists and was not changed")
            return nil
        }
        do {
            try ClusterFiles.install(from: OperatorFolder(dir), as: path)
            return path
        } catch {
            session.note("your credentials were not installed as '\(path)': \(error.message)")
            return nil
        }
    }

    private func nextSteps(
        _ files: ClusterFiles, in dir: String, installed: String?, isRunning: Bool
    ) -> String {
        let addresses = files.members.map(\.address).joined(separator: ", ")
        let config = installed == nil ? " --config \(dir)/config" : ""
        let lines = [
            "Wrote the CA, your credentials and two cloud-configs to \(dir).",
            installed.map { "Installed your credentials as \($0)." },
            "Keep the directory secret: member.yaml and pki/ give full control of the cluster.",
            "Keep a copy of it: with one backup, it is all that a recovery needs, secrets included.",
            "The members take backups every hour; 'martlet backup target set' sends them elsewhere.",
        ]
        let steps = [
            "", "Next:",
            "  1. Boot the members (\(addresses)) with \(dir)/member.yaml as their cloud-config.",
            "  2. Run: martlet status --wait\(config)",
            "  3. Boot any number of workers with \(dir)/worker.yaml. Its token lasts a day.",
            "On a Debian host with the package, run 'martlet provision apply FILE' instead of booting.",
        ]
        return (lines.compactMap { $0 } + (isRunning ? [] : steps)).joined(separator: "\n")
    }
}

package struct ClusterForgetVerb: Verb {
    package static let examples = [
        Example(
            "Forget a worker before its replacement boots with the same name",
            "martlet cluster forget w1 --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "forget", "Free the name of a worker, and delete its store user.",
            more: """
                The worker's certificate is revoked. Another machine that has the token can then \
                join with this name.
                """)
    }

    @Argument(help: "The worker's name.") package var name: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let fault = Join.fault(inName: name) { throw .usage(fault) }
        let key = Identity.key(of: name)
        let found: RangeResponse = try session.call("look up '\(name)'") {
            $0.range(RangeRequest(key: key), session.retryPolicy, then: $1)
        }
        guard let record = found.kvs.first else {
            throw .failed("no machine has joined as '\(name)'")
        }
        guard Identity(decoding: record.value)?.role != .member else {
            throw .failed("'\(name)' is a member. Try 'martlet store member remove \(name)'")
        }
        try session.confirm(yes, "forget the worker '\(name)'")
        let revocation = try TrustQueries(session).revocationWrites(of: name, record)
        let request = TxnRequest(success: [.delete(key)] + revocation.compactMap(\.operation))
        let _: TxnResponse = try session.call("forget '\(name)'") {
            $0.transact(request, session.retryPolicy, then: $1)
        }
        KeptRevocations.keep(revocation, session)
        session.print(
            Rendering.object([("forgotten", .string(name))]), or: "forgot the worker '\(name)'")
    }
}
