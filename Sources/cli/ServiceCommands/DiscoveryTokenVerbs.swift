package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct TokenNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "token", "Create discovery tokens for bootstrapping etcd clusters.",
            [
                TokenNewVerb.self
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct TokenNewVerb: Verb {
    package static let examples = [
        Example("Create a token for five members", "martlet token new --size 5"),
        Example(
            "Create a token for members on other machines",
            "martlet token new --endpoint 10.0.0.1:4003"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "new", "Create a discovery token and print its URL for 'etcd --discovery'.",
            more: """
                martlet-discovery serves the URL locally on every machine of this cluster, and to \
                other machines if it runs with --registry. A token does not expire; delete it \
                with 'martlet keys rm --recursive /_etcd/registry/TOKEN'. A member that has lost \
                its data can register again with the same name and addresses.
                """)
    }

    @Option(help: ArgumentHelp("The initial number of members.", valueName: "count"))
    package var size = Registry.usualSize
    @Option(
        help: ArgumentHelp(
            "The address of martlet-discovery in the URL. Default: 127.0.0.1:4001.",
            valueName: "host:port"))
    package var endpoint: String?
    /// A hidden alias of `--endpoint`.
    @Option(help: .private) package var at: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    func url(of token: String) -> String { "http://\(endpoint ?? at ?? "127.0.0.1:4001")/\(token)" }

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard Registry.sizes.contains(size) else {
            throw .usage("--size is \(size); it must be 1 to \(Registry.sizes.upperBound)")
        }
        let token = Registry.token(Loop.seed(), Loop.seed())
        _ = try session.askTree("create a token") {
            $0.tree(Registry.founding(token, size: size), session.retryPolicy, then: $1)
        }
        let address = url(of: token)
        session.print(
            Rendering.object([
                ("token", .string(token)), ("size", .integer(Int64(size))),
                ("url", .string(address)),
            ]), or: address)
    }
}
