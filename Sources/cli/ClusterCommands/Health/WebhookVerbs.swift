package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Problems
internal import Wire

package struct WebhookNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "webhook", "Manage the URL that is told when a problem begins and ends.",
            [WebhookSetVerb.self, WebhookShowVerb.self, WebhookRemoveVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

struct WebhookChoice: ParsableArguments {
    @Flag(help: "Act on the heartbeat: a second URL, called every minute while there is no error.")
    var heartbeat = false

    var kind: WebhookKind { heartbeat ? .heartbeat : .problems }
}

package struct WebhookSetVerb: Verb {
    package static let examples = [
        Example(
            "Post problems to a URL", "martlet webhook set https://chat.example.com/hooks/TOKEN"),
        Example("Keep the URL out of the shell's history", "martlet webhook set - < url.txt"),
        Example(
            "Let a monitoring service notice when the cluster falls silent",
            "martlet webhook set --heartbeat https://monitor.example.com/ping/TOKEN"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "set", "Set the webhook's URL, and wait for its first request.",
            more: """
                The leading scheduler posts JSON to it: at once, and then whenever a problem of \
                'martlet health' begins, changes or ends. The URL is stored as a secret. If the \
                first request fails, the command exits with 1, and the cluster keeps trying.

                A cluster that is down cannot post anything. With --heartbeat, the URL gets a GET \
                request every minute while there is no error, for a service that raises an alarm \
                when the requests stop.
                """)
    }
    @Argument(help: "An http or https URL, or '-' to read it from standard input.")
    package var url: String
    @OptionGroup var choice: WebhookChoice
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let (kind, name) = (choice.kind, choice.kind.rawValue)
        let url =
            url == "-"
            ? String(decoding: try Descriptor.readFirstLine(path: "-"), as: UTF8.self) : url
        if let fault = Webhook.fault(in: url) { throw .usage("invalid URL: \(fault)") }
        let _: PutResponse = try session.call("set the \(name)") {
            $0.put(
                PutRequest(key: kind.urlKey, value: Array(url.utf8)), session.retryPolicy,
                then: $1)
        }
        let deadline = session.loop.now + (globalOptions.timeout?.span ?? Limits.webhookWait)
        var state = try WebhookState(kind, url, session)
        while state.status == nil, session.loop.now < deadline {
            _ = session.loop.run(for: CommandBase.Limits.pollInterval) { false }
            state = try WebhookState(kind, url, session)
        }
        try state.show(session)
    }
}

package struct WebhookShowVerb: Verb {
    package static let examples = [Example("Check that it works", "martlet webhook show")]
    package static var configuration: CommandConfiguration {
        entry(
            "show", "Show the webhook's server, and the result of its last request.",
            more: "Exits with 1 if no webhook is set, or if it does not work.")
    }
    @OptionGroup var choice: WebhookChoice
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let (kind, name) = (choice.kind, choice.kind.rawValue)
        guard let pair = try session.readKey(kind.urlKey, "read the \(name)") else {
            throw .failed("no \(name) is set. Use '\(kind.command("set")) URL'")
        }
        try WebhookState(kind, String(decoding: pair.value, as: UTF8.self), session).show(session)
    }
}

package struct WebhookRemoveVerb: Verb {
    package static let examples = [Example("Stop the notifications", "martlet webhook remove")]
    package static var configuration: CommandConfiguration {
        entry("remove", "Remove the webhook.", aliases: ["rm"])
    }
    @OptionGroup var choice: WebhookChoice
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let (kind, name) = (choice.kind, choice.kind.rawValue)
        let answer: DeleteRangeResponse = try session.call("remove the \(name)") {
            $0.delete(DeleteRangeRequest(key: kind.urlKey), session.retryPolicy, then: $1)
        }
        session.print(
            JSON(["removed": .bool(answer.deleted > 0)]),
            or: answer.deleted > 0 ? "removed the \(name)" : "no \(name) was set")
    }
}

/// What the leading scheduler has recorded about a URL.
private struct WebhookState {
    private let kind: WebhookKind
    /// The rest of the URL may hold a password or a token.
    private let server: String
    /// Nil before the first request.
    let status: WebhookStatus?

    init(_ kind: WebhookKind, _ url: String, _ session: CommandContext) throws(CommandError) {
        self.kind = kind
        let parts = url.split { "/?#".contains($0) }
        server =
            "\(parts.first ?? "")//\(parts.dropFirst().first?.split(separator: "@").last ?? "")"
            .printable
        let pair = try session.readKey(kind.statusKey, "read the \(kind.rawValue)'s status")
        status = WebhookStatus(stored: pair?.value).flatMap {
            $0.urlHash == Webhook.hash(of: url) ? $0 : nil
        }
    }

    func show(_ session: CommandContext) throws(CommandError) {
        let condition =
            kind == .heartbeat ? ", and none will while 'martlet health' has an error" : ""
        let failure = status?.failure ?? "no scheduler has tried it yet\(condition)"
        if session.isJSON {
            session.print(
                JSON([
                    "server": .string(server), "working": .bool(failure.isEmpty),
                    "error": .string(failure),
                ]))
        }
        guard failure.isEmpty else {
            throw .failed(
                "the \(kind.rawValue) at \(server) is set, but does not work: \(failure.printable). The cluster keeps trying"
            )
        }
        if !session.isJSON {
            session.terminal.print(
                "the \(kind.rawValue) at \(server) has accepted its last request")
        }
    }
}
