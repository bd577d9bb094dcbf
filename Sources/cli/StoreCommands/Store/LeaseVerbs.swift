package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct LeaseNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "lease", "Manage leases.",
            [
                LeaseGrantVerb.self, LeaseKeepAliveVerb.self, LeaseRevokeVerb.self,
                LeaseTimeToLiveVerb.self, LeaseListVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct LeaseGrantVerb: Verb {
    package static let examples = [
        Example("Create a lease with a TTL of 60 seconds", "martlet store lease grant 60")
    ]
    package static var configuration: CommandConfiguration { entry("grant", "Create a lease.") }

    @Argument(help: "The time to live (TTL), in seconds.") package var seconds: Int64
    @Option(help: "The lease ID, in hexadecimal. Default: chosen by the store.")
    package var id: IDArgument?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard (1...9_000_000_000).contains(seconds) else {
            throw .usage("the TTL must be between 1 and 9000000000 seconds, got \(seconds)")
        }
        let request = LeaseGrantRequest(ttl: seconds, id: id?.signed ?? 0)
        let answer: LeaseGrantResponse = try session.call("grant a lease") {
            $0.grant(request, session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.object([
                ("lease", .string(Hex.id(answer.id))), ("ttl", .integer(answer.ttl)),
                ("revision", .integer(answer.header?.revision ?? 0)),
            ]), or: "lease \(Hex.id(answer.id)) granted with TTL \(answer.ttl)s")
    }
}

package struct LeaseKeepAliveVerb: Verb {
    package static let examples = [
        Example(
            "Renew a lease until interrupted", "martlet store lease keep-alive 694d77aa9e38260f"),
        Example("Renew a lease once", "martlet store lease keep-alive 694d77aa9e38260f --once"),
        Example("Renew several leases", "martlet store lease keep-alive 694d77aa9e38260f 1b2c3d4e"),
    ]
    package static var configuration: CommandConfiguration {
        entry("keep-alive", "Keep leases alive by renewing them until interrupted.")
    }

    @Argument(help: "The lease IDs.") package var leases: [IDArgument]
    @Flag(help: "Renew once and exit.") package var once = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard leases.count <= Limits.leasesTogether else {
            throw .usage(
                "too many leases: got \(leases.count), the limit is \(Limits.leasesTogether)")
        }
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        var living = leases.map(\.signed)
        while true {
            let ttl = try beat(session, &living)
            if once { return }
            // Thrice in its life, so that one lost beat does not end it.
            let pause = Instant.Span.milliseconds(UInt64(max(1, ttl)) * 1000 / 3)
            if session.loop.run(for: pause, until: { interrupt.came }) { return }
        }
    }

    /// The shortest life among those that live on.
    private func beat(_ session: CommandContext, _ living: inout [Int64]) throws(CommandError)
        -> Int64
    {
        let ttls = living.count == 1 ? [try one(living[0], session)] : try many(living, session)
        var gone: [Int64] = []
        for (lease, ttl) in zip(living, ttls) {
            guard ttl > 0 else {
                gone.append(lease)
                continue
            }
            session.print(
                Rendering.object([("lease", .string(Hex.id(lease))), ("ttl", .integer(ttl))]),
                or: "lease \(Hex.id(lease)) renewed with TTL \(ttl)s")
        }
        session.terminal.flush()
        if session.terminal.writeError != nil { try session.finish() }
        let ended = Set(gone)
        living.removeAll { ended.contains($0) }
        let names =
            (gone.count == 1 ? "lease " : "leases ")
            + gone.map { Hex.id($0) }.joined(separator: ", ")
        if once || living.isEmpty, !gone.isEmpty {
            throw .failed("cannot renew \(names): expired or revoked")
        }
        if !gone.isEmpty { session.note("\(names) expired or revoked") }
        return ttls.filter { $0 > 0 }.min() ?? 1
    }

    private func one(_ lease: Int64, _ session: CommandContext) throws(CommandError) -> Int64 {
        let answer: LeaseKeepAliveResponse = try session.call("renew lease \(Hex.id(lease))") {
            $0.keepAlive(LeaseKeepAliveRequest(id: lease), session.retryPolicy, then: $1)
        }
        return answer.ttl
    }

    private func many(_ leases: [Int64], _ session: CommandContext) throws(CommandError) -> [Int64]
    {
        let answer: LeaseKeepAliveManyResponse = try session.call("renew the leases") {
            $0.keepAlive(LeaseKeepAliveManyRequest(ids: leases), session.retryPolicy, then: $1)
        }
        return answer.ttls
    }
}

package struct LeaseRevokeVerb: Verb {
    package static let examples = [
        Example("Revoke a lease", "martlet store lease revoke 694d77aa9e38260f")
    ]
    package static var configuration: CommandConfiguration {
        entry("revoke", "Revoke a lease and delete its attached keys.", aliases: removalAliases)
    }

    @Argument(help: "The lease ID.") package var lease: IDArgument
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let id = Hex.id(lease.signed)
        let answer: LeaseRevokeResponse = try session.call("revoke lease \(id)") {
            $0.revoke(LeaseRevokeRequest(id: lease.signed), session.retryPolicy, then: $1)
        }
        let revision = answer.header?.revision ?? 0
        session.print(
            Rendering.object([("revoked", .string(id)), ("revision", .integer(revision))]),
            or: "lease \(id) revoked")
    }
}

package struct LeaseTimeToLiveVerb: Verb {
    package static let examples = [
        Example(
            "Show the remaining TTL and the attached keys",
            "martlet store lease time-to-live 694d77aa9e38260f --keys")
    ]
    package static var configuration: CommandConfiguration {
        entry("time-to-live", "Show the remaining TTL of a lease.", aliases: ["ttl"])
    }

    @Argument(help: "The lease ID.") package var lease: IDArgument
    @Flag(help: "Also list the keys attached to the lease.") package var keys = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let id = Hex.id(lease.signed)
        let answer: LeaseTimeToLiveResponse = try session.call("get lease \(id)") {
            $0.timeToLive(
                LeaseTimeToLiveRequest(id: lease.signed, keys: keys), session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.json(answer, keys: keys), or: Rendering.plainText(answer, keys: keys))
    }
}

package struct LeaseListVerb: Verb {
    package static let examples = [Example("List all leases", "martlet store lease list")]
    package static var configuration: CommandConfiguration { entry("list", "List leases.") }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var ids: [JSON] = []
        var page = try page(after: 0, session)
        while true {
            for id in page.ids {
                let id = Hex.id(id)
                if session.isJSON { ids.append(.string(id)) } else { session.terminal.print(id) }
            }
            guard page.more, let last = page.ids.last else { break }
            page = try self.page(after: last, session)
        }
        guard session.isJSON else { return }
        session.print(
            Rendering.object([
                ("leases", .array(ids)), ("revision", .integer(page.header?.revision ?? 0)),
            ]))
    }

    private func page(
        after last: Int64, _ session: CommandContext
    ) throws(CommandError) -> LeaseListResponse {
        try session.call("list leases") {
            $0.leases(LeaseListRequest(after: last), session.retryPolicy, then: $1)
        }
    }
}
