package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import UnitFiles
internal import Wire

extension CommandContext {
    /// The store key of `[NAMESPACE:]NAME`. Throws unless `Secret=` would accept each part.
    fileprivate func key(ofSecret name: String) throws(CommandError) -> [UInt8] {
        let words = name.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        guard words.allSatisfy({ SecretMount.isName(String($0)) }) else {
            throw .usage(
                "invalid secret name '\(name)': use \(SecretMount.nameSyntax), optionally after "
                    + "'NAMESPACE:'")
        }
        return SystemKeys.secrets + Array(name.utf8)
    }

    func putSecret(_ name: String, _ value: [UInt8]) throws(CommandError) {
        let key = try key(ofSecret: name)
        guard (1...Limits.secret).contains(value.count) else {
            throw .failed(
                "cannot store secret '\(name)': its size must be 1 to \(Limits.secret) bytes, "
                    + "not \(value.count)")
        }
        let _: PutResponse = try call("store secret '\(name)'") {
            $0.put(PutRequest(key: key, value: value), retryPolicy, then: $1)
        }
    }
}

package struct SecretPutVerb: Verb {
    package static let examples = [
        Example("Read a secret from a file", "martlet secret put db-password password.txt"),
        Example(
            "Read a secret from standard input", "pwgen -s 32 1 | martlet secret put db-password"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "put", "Create or replace a secret.",
            more: """
                A unit with 'Secret=NAME' in its [X-Martlet] section reads the exact bytes from \
                the file $CREDENTIALS_DIRECTORY/NAME. A running unit gets a new value when it is \
                next started. Each namespace has its own secrets: 'shop:web.service' uses \
                'shop:db-password'.
                """)
    }
    @Argument(help: "The name of the secret, such as 'db-password' or 'shop:db-password'.")
    package var name: String
    @Argument(help: "The file with the value. Default: standard input.") package var file: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        _ = try session.key(ofSecret: name)
        let value: [UInt8]
        if let file {
            value = try Descriptor.readAll(path: file)
        } else {
            value = try Descriptor.readAll(from: 0, name: "standard input")
        }
        try session.putSecret(name, value)
        session.print(.string(name), or: "stored secret '\(name)'")
    }
}

package struct SecretListVerb: Verb {
    package static let examples = [Example("List all secrets", "martlet secret list")]
    package static var configuration: CommandConfiguration {
        entry("list", "List the names of all secrets.", aliases: ["ls"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let prefix = SystemKeys.secrets
        let request = RangeRequest(
            key: prefix, rangeEnd: SystemKeys.end(of: prefix), keysOnly: true)
        let answer: RangeResponse = try session.call("list secrets") {
            $0.range(request, session.retryPolicy, then: $1)
        }
        let names = answer.kvs.filter {
            // Martlet's own secrets begin with a dot, also in a namespace.
            !$0.key.starts(with: prefix + ".".utf8) && !$0.key.contains(Array(":.".utf8))
        }.map {
            String(decoding: $0.key.dropFirst(prefix.count), as: UTF8.self)
        }
        session.print(
            .array(names.map { .string($0) }),
            or: names.isEmpty
                ? "no secrets found" : names.map { TerminalText.escape($0) }.joined(separator: "\n")
        )
        if !names.isEmpty { noteIfNotEncrypted(session) }
    }

    private func noteIfNotEncrypted(_ session: CommandContext) {
        let status: StatusResponse? = try? session.call("get the cluster version") {
            $0.status(of: nil, session.retryPolicy, then: $1)
        }
        guard let version = status?.clusterVersion, version < 3 else { return }
        session.note(
            "secrets are not encrypted yet: that needs cluster version 0.3, and the cluster is at "
                + "0.\(max(1, version)). Upgrade and start all members; see 'martlet store version'"
        )
    }
}

package struct SecretRemoveVerb: Verb {
    package static let examples = [
        Example(
            "Delete a secret; running units keep their copy",
            "martlet secret remove db-password --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry("remove", "Delete a secret.", aliases: ["rm"])
    }
    @Argument(help: "The name of the secret.") package var name: String
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let key = try session.key(ofSecret: name)
        try session.confirm(yes, "delete secret '\(name)'")
        let answer: DeleteRangeResponse = try session.call("delete secret '\(name)'") {
            $0.delete(DeleteRangeRequest(key: key), session.retryPolicy, then: $1)
        }
        guard answer.deleted > 0 else {
            throw .failed("secret '\(name)' not found. Try 'martlet secret list'")
        }
        session.print(.string(name), or: "deleted secret '\(name)'")
    }
}
