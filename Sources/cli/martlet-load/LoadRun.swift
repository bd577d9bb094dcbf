import Base
import Client
import CommandBase
import Daemon
import EventLoop
import Glibc
import RPC
import TLS
import Wire

/// One run of the program: it finds the stores as the CLI does, and removes its keys from them.
final class LoadRun {
    private let session: CommandContext
    /// Empty if the keys are to stay.
    private let prefix: [UInt8]
    private let interrupt: Interrupt
    private var hangUp: Signals?
    private var isHungUp = false
    /// The plans that may have written, with the session of each Martlet store.
    private var targets: [(plan: Plan, session: CommandContext?)] = []

    /// Keys in one deletion, so that no revision is large.
    private static let batch: Int64 = 10_000
    private static let timeout = Instant.Span.seconds(30)

    init(_ options: GlobalOptions, keepsKeys: Bool) {
        session = LoadRun.session(options, on: Loop())
        prefix = keepsKeys ? [] : LoadRun.prefix(seed: Loop.seed())
        interrupt = Interrupt(session)
        // nohup(1) has it ignored.
        var action = sigaction()
        unsafe sigaction(SIGHUP, nil, &action)
        guard unsafe action.__sigaction_handler.sa_handler == nil else { return }
        hangUp = try? Signals(on: session.loop, SIGHUP) { [weak self] in self?.isHungUp = true }
    }

    var loop: Loop { session.loop }
    var isInterrupted: Bool { interrupt.came || isHungUp }

    /// Each run has its own, and so deletes no key of anybody else.
    static func prefix(seed: UInt64) -> [UInt8] {
        Array("martlet-load/\(Hex.id(seed).suffix(8))/".utf8)
    }

    private static func session(_ options: GlobalOptions, on loop: Loop) -> CommandContext {
        let environment = Descriptor.environment()
        // Only commands that read a cloud-config use these.
        let parsers = DaemonParsers(
            store: { _ in [] }, scheduler: { _ in [] }, discovery: { _ in [] }, update: { _ in [] })
        return CommandContext(
            Terminal.standard(environment: environment), options, environment: environment,
            daemonParsers: parsers, on: loop)
    }

    /// Adds a store's addresses and credentials to the plan. `hosts` stands in for `--host`.
    func connect(_ plan: Plan, hosts: String? = nil) throws -> Plan {
        var plan = plan
        var options = session.globalOptions
        options.host = hosts ?? options.host
        let store = LoadRun.session(options, on: loop)
        plan.prefix = prefix
        plan.addresses = try store.hosts()
        plan.isInterrupted = { [unowned self] in isInterrupted }
        switch plan.codec {
        case .martlet:
            plan.keyring = try store.keyring()
            plan.transport = ClusterAccess(plan.addresses, plan.keyring, isDirect: true).transport
            // A wrong cluster, address or role gets the CLI's explanation before any load.
            _ = try firstKeys(of: plan, store, "reach the store")
            plan.authentication = store.usedCredentials?.initialCall
        case .etcd:
            // The certificates of a config file are for Martlet.
            guard options.ca ?? options.cert != nil, let own = try store.keyring()?.context
            else { break }
            plan.keyring = Keyring(
                try TLSContext(
                    certifiedKey: own.certifiedKey, authorities: own.authorities, offering: "h2"))
        }
        targets.append((plan, plan.codec == .martlet ? store : nil))
        return plan
    }

    /// It tries every store, and returns what has failed.
    func removeKeys() -> [String] {
        guard !prefix.isEmpty else { return [] }
        return targets.compactMap { plan, store in
            let failure = if let store { remove(plan, from: store) } else { removeFromEtcd(plan) }
            let name = Formatting.line(plan.writtenPrefix)
            return failure.map { "\($0). Keys that begin with '\(name)' may be left" }
        }
    }

    private var policy: CallPolicy {
        CallPolicy(timeout: session.globalOptions.timeout?.span ?? Self.timeout, mayRepeat: true)
    }

    private func firstKeys(of plan: Plan, _ store: CommandContext, _ what: String)
        throws(CommandError) -> [KeyValue]
    {
        let start = plan.writtenPrefix
        let request =
            prefix.isEmpty
            ? RangeRequest(key: [0x30], keysOnly: true)
            : RangeRequest(
                key: start, rangeEnd: SystemKeys.end(of: start), limit: Self.batch, keysOnly: true)
        let answer: RangeResponse = try store.call(what) { $0.range(request, policy, then: $1) }
        return answer.kvs
    }

    private func remove(_ plan: Plan, from store: CommandContext) -> String? {
        let what = "remove the test keys"
        do throws(CommandError) {
            while let last = try firstKeys(of: plan, store, what).last {
                let request = DeleteRangeRequest(key: plan.writtenPrefix, rangeEnd: last.key + [0])
                let _: DeleteRangeResponse = try store.call(what) {
                    $0.delete(request, policy, then: $1)
                }
            }
            return nil
        } catch {
            return error.message
        }
    }

    private func removeFromEtcd(_ plan: Plan) -> String? {
        var failure: String? = "no response"
        var isDone = false
        var connection: (any LoadClient)?
        let finish = { (reason: String?) in
            if !isDone { failure = reason }
            isDone = true
        }
        let request = LoadRequest.delete(from: prefix, below: SystemKeys.end(of: prefix))
        let use = { (client: any LoadClient) in
            connection = client
            client.onResponse = { finish($1) }
            client.onLost = { finish($0) }
            client.onReady = { [unowned client] in _ = client.send(request) }
            if client.isReady { client.onReady() }
        }
        plan.dial(0, on: loop, then: use) { finish($0) }
        _ = loop.run(for: Self.timeout) { isDone }
        isDone = true
        connection?.close()
        return failure.map { "cannot remove the test keys from etcd: \($0)" }
    }
}
