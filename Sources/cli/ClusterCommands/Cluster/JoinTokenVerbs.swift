package import ArgumentParser
internal import Base
internal import Client
internal import ClusterQueries
package import CommandBase
internal import Join
internal import Records
internal import TLS
internal import Wire

package struct JoinTokenNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "token", "Manage the tokens with which machines join.",
            [JoinTokenCreateVerb.self, JoinTokenListVerb.self, JoinTokenRevokeVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct JoinTokenCreateVerb: Verb {
    package static let examples = [
        Example("Create a token that is valid for a day", "martlet cluster token create"),
        Example(
            "Write a cloud-config for new workers",
            "martlet cluster token create --ttl 1h --worker-config new.yaml"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "create", "Create a join token that expires.",
            more:
                "Put it in place of 'token' in a cloud-config. It is shown only once: the store keeps its hash."
        )
    }
    @Option(
        help: ArgumentHelp(
            "How long it admits machines, such as 30m or 720h; or 'never'.", valueName: "duration"))
    package var ttl = "24h"
    @Option(help: ArgumentHelp("What it is for.", valueName: "text")) package var note = ""
    @Option(
        help: ArgumentHelp(
            "Write a worker's cloud-config with the token, instead of printing it.",
            valueName: "file"))
    package var workerConfig: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let workerConfig, Descriptor.exists(workerConfig) {
            throw .failed("'\(workerConfig)' already exists; move or delete it first")
        }
        let now = Validity.now
        let expires = ttl == "never" ? nil : now + (try JoinTokenRevokeVerb.seconds(ttl, "--ttl"))
        guard let authority = try session.keyring()?.context.authorities.first else {
            throw .failed(
                "join tokens need a cluster with a CA. Use the config file written by 'martlet cluster init'"
            )
        }
        let signer = try TrustQueries(session).authorities()?.signer ?? Authority(authority)
        let token = JoinToken(caHash: signer.fingerprint)
        var record = TokenRecord(token, note: note, created: now, expires: expires)
        record.generation = signer.generation
        let hosts = try session.members().members.compactMap {
            $0.clientAddresses.first.flatMap(Join.host)
        }
        let _: PutResponse = try session.call("create a token") {
            $0.put(
                PutRequest(key: TokenRecord.key(of: record.id), value: record.encoded),
                session.retryPolicy, then: $1)
        }
        guard let workerConfig else {
            return session.print(
                record.json(at: now).adding([.init("token", .string(token.text))]), or: token.text)
        }
        let lines =
            [
                "#cloud-config", "martlet:", "  cluster:", "    role: worker",
                "    token: \(token.text)", "    members:",
            ]
            + hosts.map { "      - \(JSON.string($0).line)" }
        try Descriptor.writeNew(
            workerConfig, Array(lines.map { $0 + "\n" }.joined().utf8), mode: 0o600)
        session.print(
            record.json(at: now), or: "wrote '\(workerConfig)' with the token \(record.id)")
    }
}

package struct JoinTokenListVerb: Verb {
    package static let examples = [Example("List all tokens", "martlet cluster token list")]
    package static var configuration: CommandConfiguration {
        entry("list", "List the join tokens, without their secrets.", aliases: ["ls"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var records: [TokenRecord] = []
        try session.scan(SystemKeys.joinTokens, "list the tokens") {
            records += TokenRecord(decoding: $0.value).map { [$0] } ?? []
        }
        let authorities = try TrustQueries(session).authorities()
        let rows = records.sorted { ($0.created, $0.id) < ($1.created, $1.id) }.map {
            $0.json(at: Validity.now, in: authorities)
        }
        var table = Table(["ID", "STATE", "CREATED", "EXPIRES", "NOTE"])
        for row in rows {
            table.add(
                ["id", "state", "created", "expires", "note"].map { row[$0]?.text ?? "never" })
        }
        session.print(.array(rows), or: rows.isEmpty ? "no tokens found" : table.text)
    }
}

package struct JoinTokenRevokeVerb: Verb {
    package static let examples = [
        Example("Admit no more machines with a token", "martlet cluster token revoke 3fa9c27d10be"),
        Example("Let it expire in an hour", "martlet cluster token revoke 3fa9c27d10be --after 1h"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "revoke", "Stop a join token from admitting machines.",
            more:
                "Machines that have joined with it stay, and renew their certificates. This cannot be undone.",
            aliases: removalAliases)
    }
    @Argument(help: "The ID from 'martlet cluster token list'.") package var id: String
    @Option(
        help: ArgumentHelp("Let it expire after this time, at the latest.", valueName: "duration"))
    package var after: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    fileprivate static func seconds(_ text: String, _ flag: String) throws(CommandError) -> Int64 {
        guard let span = Quantity.span(text), span >= .seconds(1) else {
            throw .usage("invalid \(flag) '\(text.printable)': use 1s or more, as in 30m or 720h")
        }
        return Int64(span.nanoseconds / 1_000_000_000)
    }

    package func perform(_ session: CommandContext) throws(CommandError) {
        let delay = try after.map { (text) throws(CommandError) in try Self.seconds(text, "--after")
        }
        let id = JoinToken(id)?.id ?? id
        let key = TokenRecord.key(of: id)
        guard let stored = try session.readKey(key, "read the token"),
            var record = TokenRecord(decoding: stored.value)
        else {
            throw .failed("there is no token '\(id.prefix(12))'. Try 'martlet cluster token list'")
        }
        if let delay {
            record.expires = min(record.expires ?? .max, Validity.now + delay)
        } else {
            record.isRevoked = true
        }
        let put = Operation(operation: .put(PutRequest(key: key, value: record.encoded)))
        let writes = [GuardedWrite(key: key, revision: stored.modRevision, operation: put)]
        guard try session.commit("revoke the token", writes) else {
            throw .failed("the token was changed at the same time; try again")
        }
        KeptRevocations.keep(writes, session)
        let json = record.json(at: Validity.now)
        session.print(
            json,
            or: record.isRevoked
                ? "revoked the token \(id)"
                : "the token \(id) expires at \(json["expires"]?.text ?? "")")
    }
}

extension TokenRecord {
    fileprivate func json(at now: Int64, in authorities: Authorities? = nil) -> JSON {
        let time = { (seconds: Int64) in JSON.string(UTC.text(seconds: UInt64(clamping: seconds))) }
        return Rendering.object([
            ("id", .string(id)), ("state", .string(state(at: now, in: authorities))),
            ("created", time(created)),
            ("expires", expires.map(time) ?? .null), ("note", .string(note)),
        ])
    }
}
