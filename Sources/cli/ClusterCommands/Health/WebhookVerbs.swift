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

package struct WebhookSetVerb: Verb {
    package static let examples = [
        Example(
            "Post problems to a URL", "martlet webhook set https://chat.example.com/hooks/TOKEN"),
        Example("Keep the URL out of the shell's history", "martlet webhook set - < url.txt"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "set", "Set the webhook's URL, and wait for its first request.",
            more: """
                The leading scheduler posts JSON to it: at once, and then whenever a problem of \
                'martlet health' begins or ends. The URL is stored as a secret. If the first \
                request fails, the command exits with 1, and the cluster keeps trying.
                """)
    }
    @Argument(help: "An http or https URL, or '-' to read it from standard input.")
    package var url: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let url =
            url == "-"
            ? String(decoding: try Descriptor.readFirstLine(path: "-"), as: UTF8.self) : url
        if let fault = Webhook.fault(in: url) { throw .usage("invalid URL: \(fault)") }
        let _: PutResponse = try session.call("set the webhook") {
            $0.put(
                PutRequest(key: SystemKeys.webhookURL, value: Array(url.utf8)), session.retryPolicy,
                then: $1)
        }
        let deadline = session.loop.now + (globalOptions.timeout?.span ?? Limits.webhookWait)
        var state = try WebhookState(url, session)
        while state.status == nil, session.loop.now < deadline {
            _ = session.loop.run(for: CommandBase.Limits.pollInterval) { false }
            state = try WebhookState(url, session)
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
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard let pair = try session.readKey(SystemKeys.webhookURL, "read the webhook") else {
            throw .failed("no webhook is set. Use 'martlet webhook set URL'")
        }
        try WebhookState(String(decoding: pair.value, as: UTF8.self), session).show(session)
    }
}

package struct WebhookRemoveVerb: Verb {
    package static let examples = [Example("Stop the notifications", "martlet webhook remove")]
    package static var configuration: CommandConfiguration {
        entry("remove", "Remove the webhook.", aliases: ["rm"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let answer: DeleteRangeResponse = try session.call("remove the webhook") {
            $0.delete(DeleteRangeRequest(key: SystemKeys.webhookURL), session.retryPolicy, then: $1)
        }
        session.print(
            JSON(["removed": .bool(answer.deleted > 0)]),
            or: answer.deleted > 0 ? "removed the webhook" : "no webhook was set")
    }
}

/// What the leading scheduler has recorded about a URL.
private struct WebhookState {
    /// The rest of the URL may hold a password or a token.
    private let server: String
    /// Nil before the first request.
    let status: WebhookStatus?

    init(_ url: String, _ session: CommandContext) throws(CommandError) {
        let parts = url.split { "/?#".contains($0) }
        server =
            "\(parts.first ?? "")//\(parts.dropFirst().first?.split(separator: "@").last ?? "")"
            .printable
        let pair = try session.readKey(SystemKeys.webhookStatus, "read the webhook's status")
        status = WebhookStatus(stored: pair?.value).flatMap {
            $0.urlHash == Webhook.hash(of: url) ? $0 : nil
        }
    }

    func show(_ session: CommandContext) throws(CommandError) {
        let failure = status?.failure ?? "no scheduler has tried it yet"
        if session.isJSON {
            session.print(
                JSON([
                    "server": .string(server), "working": .bool(failure.isEmpty),
                    "error": .string(failure),
                ]))
        }
        guard failure.isEmpty else {
            throw .failed(
                "the webhook at \(server) is set, but does not work: \(failure.printable). The cluster keeps trying"
            )
        }
        if !session.isJSON {
            session.terminal.print("the webhook at \(server) has accepted its last request")
        }
    }
}
