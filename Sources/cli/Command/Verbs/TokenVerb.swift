package import ArgumentParser
internal import Base
internal import Client
internal import EventLoop
internal import Wire

package struct TokenNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "token", "Where the members of a new etcd cluster find each other.",
            [
                TokenNewVerb.self
            ])
    }
    @OptionGroup package var reach: Reach
    package init() {}
}

package struct TokenNewVerb: Verb {
    package static let examples = [
        Example("For five members", "martlet token new --size 5"),
        Example(
            "For members on other machines",
            "martlet token new --at 10.0.0.1:4003"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "new", "Print an address that etcd takes with --discovery.",
            more: """
                martlet-discovery serves it on every machine of this cluster, and with --registry \
                for others. A token stays until it is deleted: martlet keys rm --recursive \
                /_etcd/registry/TOKEN. A member that lost its data may come back with the same name \
                and addresses.
                """)
    }

    @Option(help: ArgumentHelp("How many members found the cluster.", valueName: "count"))
    package var size = Registry.usualSize
    @Option(help: ArgumentHelp("Where martlet-discovery is asked.", valueName: "host:port"))
    package var at = "127.0.0.1:4001"
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        guard Registry.sizes.contains(size) else {
            throw .misused("--size is \(size); it must be 1 to \(Registry.sizes.upperBound)")
        }
        let token = Registry.token(Loop.seed(), Loop.seed())
        _ = try session.askTree("make a token") {
            $0.tree(Registry.founding(token, size: size), session.patience, then: $1)
        }
        let address = "http://\(at)/\(token)"
        session.print(
            Rendering.object([
                ("token", .string(token)), ("size", .integer(Int64(size))),
                ("url", .string(address)),
            ]), or: address)
    }
}
