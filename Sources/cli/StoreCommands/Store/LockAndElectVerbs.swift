package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct LockVerb: Verb {
    package static let examples = [
        Example("Run a command while holding a lock", "martlet store lock nightly -- backup.sh"),
        Example("Hold a lock until interrupted", "martlet store lock deploy"),
        Example(
            "Fail if the lock is already held", "martlet store lock deploy --no-wait -- deploy.sh"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "lock", "Acquire a lock and hold it while a command runs, or until interrupted.",
            more: """
                Waiters acquire the lock in arrival order. The command receives the lock key in \
                MARTLET_LOCK_KEY and the fencing token in MARTLET_LOCK_TOKEN, and martlet exits \
                with the command's exit code. If the lock is lost, the command receives SIGTERM, \
                then SIGKILL after 5 seconds. Without a command, the key and the token are \
                printed.

                A lease-based lock alone cannot guarantee mutual exclusion: a holder that stalls \
                for longer than --ttl (suspended, starved or partitioned) loses the lock and may \
                not know it yet. Each holder's fencing token is higher than the previous one, so \
                the protected resource must reject any token lower than one it has already seen. \
                To protect keys in this store, start a transaction with the comparison \
                'create("KEY") = TOKEN', using the lock key and the token; it succeeds only while \
                the lock is held.
                """)
    }

    @Argument(help: "The lock name.") package var name: String
    @Option(
        help: "The lease TTL in seconds; an unresponsive holder loses the lock after this time.")
    package var ttl: Int64 = 10
    @Flag(name: .customLong("no-wait"), help: "Fail immediately if the lock is already held.")
    package var noWait = false
    @Argument(parsing: .postTerminator, help: "The command to run, after '--'.")
    package var command: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let name = Array(name.utf8)
        let noWait = noWait
        let lock = "lock \(Formatting.quoted(name))"
        let holder = LockHolder(session, "acquire \(lock)", subject: lock, ttl: ttl)
        try holder.hold(running: command) { client, lease, policy, then in
            client.lock(LockRequest(name: name, lease: lease, noWait: noWait), policy) {
                then($0.map { LockHolder.Ownership(key: $0.key, token: $0.token) })
            }
        }
    }
}

package struct ElectVerb: Verb {
    package static let examples = [
        Example("Campaign in an election", "martlet store elect leader 10.0.0.1:8080"),
        Example(
            "Run a command while being the leader", "martlet store elect leader m1 -- serve.sh"),
        Example("Observe the current leader", "martlet store elect leader --listen"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "elect", "Campaign in or observe a leader election.",
            more: """
                Waits until elected, then remains the leader while the command runs, or until \
                interrupted. Observers see VALUE. The command receives MARTLET_LOCK_KEY and \
                MARTLET_LOCK_TOKEN; see 'martlet store lock --help' for how to use the fencing \
                token.

                With --lease, campaigns with a lease that is kept alive elsewhere and exits once \
                elected; campaigning again with the same lease proclaims a new value. With \
                --listen, prints the leader's key and value now and on every change, until \
                interrupted.
                """)
    }

    @Argument(help: "The election name.") package var name: String
    @Argument(help: "The value to publish as the leader.") package var value: String?
    @Option(
        help: "The lease TTL in seconds; an unresponsive leader loses leadership after this time.")
    package var ttl: Int64 = 10
    @Option(
        help: ArgumentHelp(
            "Campaign with this existing lease and exit once elected.", valueName: "lease"))
    package var lease: IDArgument?
    @Flag(help: "Observe the election instead of campaigning.") package var listen = false
    @Argument(parsing: .postTerminator, help: "The command to run, after '--'.")
    package var command: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let name = Array(name.utf8)
        guard !listen else {
            guard value == nil, command.isEmpty, lease == nil else {
                throw .usage("--listen cannot be combined with a value, --lease or a command")
            }
            return try listen(to: name, session)
        }
        guard let value else {
            throw .usage("missing value: specify it after the election name, or use --listen")
        }
        guard lease == nil || command.isEmpty else {
            throw .usage(
                "--lease cannot be combined with a command, because martlet does not "
                    + "renew that lease"
            )
        }
        let holder = LockHolder(
            session, "campaign in election \(Formatting.quoted(name))",
            subject: "leadership of election \(Formatting.quoted(name))", ttl: ttl)
        try holder.hold(lease?.signed, running: command) { client, lease, policy, then in
            let request = CampaignRequest(name: name, lease: lease, value: Array(value.utf8))
            return client.campaign(request, policy) {
                then($0.map { LockHolder.Ownership(key: $0.key, token: $0.token) })
            }
        }
    }

    private func listen(to name: [UInt8], _ session: CommandContext) throws(CommandError) {
        let printer = StreamPrinter(session)
        try printer.run("observe election \(Formatting.quoted(name))") { client, then in
            client.observe(
                ElectionObserveRequest(name: name), session.retryPolicy,
                onAnswer: { printer.show(Rendering.json($0), or: Rendering.plainText($0)) },
                then: then)
        }
    }
}

extension Rendering {
    static func json(_ answer: ElectionLeaderResponse) -> JSON {
        var members: [(String, JSON)] = [("revision", .integer(answer.header?.revision ?? 0))]
        if let leader = answer.leader {
            members.append(bytes("key", leader.key))
            members.append(bytes("value", leader.value))
            members.append(("token", .integer(leader.createRevision)))
        }
        return object(members)
    }

    static func plainText(_ answer: ElectionLeaderResponse) -> String {
        guard let leader = answer.leader else { return "no leader" }
        return "\(Formatting.line(leader.key))\t\(Formatting.line(leader.value))"
    }

    static func json(_ ownership: LockHolder.Ownership) -> JSON {
        object([bytes("key", ownership.key), ("token", .integer(ownership.token))])
    }

    static func plainText(_ ownership: LockHolder.Ownership) -> String {
        "\(Formatting.line(ownership.key))\t\(ownership.token)"
    }
}
