package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Daemon
internal import EventLoop
internal import Wire

enum UpdateLimits {
    static let port: UInt16 = 2387
    static let socket = "/run/martlet-update/update.sock"
    /// Bytes of a bundle in one request.
    static let part = 1 << 20
    /// Defaults of --timeout. They leave room for an emulated machine.
    static let request = Instant.Span.seconds(30)
    /// Longer than a source may stay silent.
    static let check = Instant.Span.seconds(90)
    /// For one part; the answer to some waits until the whole slot is read back.
    static let installPart = Instant.Span.seconds(600)
    /// For `reboot --wait`: three tries and the fallback.
    static let reboot = Instant.Span.seconds(1_200)
    static let poll = Instant.Span.milliseconds(250)
    /// For one poll of a machine that may be down.
    static let pollTimeout = Instant.Span.seconds(10)
}

/// The flags that choose a machine, or all.
package struct UpdateTargetFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "A machine of the cluster. Default: the machine that runs this command.",
            valueName: "name"))
    package var machine: String?

    @Option(
        help: ArgumentHelp(
            "Connect directly to martlet-update at this address, without a lookup in the "
                + "store: 'host', 'host:port' or 'unix:/path'.", valueName: "address"))
    package var address: String?

    @Flag(help: "Every machine of the cluster.") package var all = false

    package init() {}

    /// The same flags for a suggested command, after a space.
    var arguments: String {
        machine.map { " --machine \($0)" } ?? address.map { " --address \($0)" }
            ?? (all ? " --all" : "")
    }

    func resolve(_ session: CommandContext) throws(CommandError) -> UpdateTarget {
        switch (machine, address) {
        case (nil, nil):
            return UpdateTarget(name: "this machine", address: .unix(UpdateLimits.socket))
        case (_?, _?): throw .usage("specify --machine or --address, not both")
        case (nil, let text?):
            do {
                let address = try Address(text, defaultPort: UpdateLimits.port)
                return UpdateTarget(name: "'\(text)'", address: address)
            } catch {
                throw .usage("invalid --address '\(text)': \(error)")
            }
        case (let name?, nil):
            let view = try session.clusterSnapshot(of: nil)
            let known = try session.resolveMachineOrRecord(name, view)
            guard let record = view.machines[known] else {
                throw .failed(
                    "machine '\(known)' is offline. To connect to it directly, use --address")
            }
            return UpdateTarget(known, record)
        }
    }
}

/// One machine's martlet-update.
struct UpdateTarget {
    /// For messages: "this machine", or a name in quotes.
    var name: String
    /// Nil for a machine that is offline.
    var address: Address?
    /// Its name in the cluster, if it was found there.
    var machine = ""

    var isLocal: Bool { if case .unix? = address { true } else { false } }

    /// The unix socket needs no certificates, so it works even if they cannot be loaded.
    func connect(_ session: CommandContext) throws(CommandError) -> MachineConnection {
        guard let address else { throw .failed("the machine is offline") }
        guard isLocal else { return try session.client().machine(at: address) }
        let client = Client(on: session.loop, [address], software: "martlet/\(Program.version)")
        defer { client.close() }
        return client.machine(at: address)
    }

    func reason(_ failure: ClientFailure) -> String {
        switch failure {
        case .refused(let error, _): error.message.printable
        case .unreachable(let tried) where isLocal && tried.contains(where: \.isPermissionDenied):
            "permission denied on \(address!). Run this command as root"
        case .unreachable where isLocal:
            "\(failure.message). Check that martlet-update is running on this machine, "
                + "or choose another with --machine"
        case .unreachable:
            "\(failure.message). Check 'systemctl status martlet-update' on that machine; it opens its "
                + "port only in a cluster with certificates"
        default: failure.message
        }
    }
}

extension UpdateTarget {
    /// Uses the address that the machine's scheduler gives to others. A machine without certificates
    /// gives its loopback address, and can only be reached from itself.
    init(_ machine: String, _ record: MachineRecord?) {
        self.init(name: "'\(machine.printable)'", machine: machine)
        guard let record else { return }
        let isOwn = (try? Address(record.listen))?.isLoopback == true && record.id == ThisMachine.id
        address =
            isOwn
            ? .unix(UpdateLimits.socket) : .host(record.reachableHost, port: UpdateLimits.port)
    }
}

extension ClientFailure.Unreached {
    fileprivate var isPermissionDenied: Bool {
        why.contains(LoopFailure.Reason.notPermitted.description)
    }
}

typealias UpdateResult = Result<UpdateStatusResponse, ClientFailure>

extension CommandContext {
    /// Runs the loop until the call, which has a timeout of its own, has ended.
    func awaitUpdate(_ call: (@escaping (UpdateResult) -> Void) -> Void) -> UpdateResult {
        var result: UpdateResult?
        call { result = $0 }
        while result == nil, !loop.isStopping {
            _ = loop.run(for: .seconds(3_600)) { result != nil }
        }
        return result ?? .failure(.cancelled)
    }
}
