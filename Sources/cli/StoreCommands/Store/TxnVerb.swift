package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import Wire

package struct TxnVerb: Verb {
    package static let examples = [
        Example("Run a transaction from a file", "martlet store txn --file move.txn"),
        Example(
            "Create a key unless it exists",
            "printf 'version(\"k\") = 0\\n\\nput k v\\n' | martlet store txn"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "txn", "Run several operations atomically, depending on comparisons.",
            more: """
                The input has three sections separated by blank lines: the comparisons, the \
                operations to run if all of them succeed, and the operations to run otherwise. All \
                writes happen at one revision.

                A comparison is value("key"), version(…), create(…), mod(…) or lease(…), followed \
                by =, !=, < or > and an operand. With ("from", "end") it must be true for every \
                key in that range. The operations are put, get, range and delete, with the options \
                of those commands. Lines starting with # are comments. Arguments can be in "double \
                quotes", with the escapes \\n, \\t, \\" and \\xNN, or in 'single quotes'.

                Input that starts with { is parsed as JSON: {"compare": [{"target", "key", \
                "result", "number" or "value"}], "success": [{"put": {"key", "value"}}], \
                "failure": [{"range": {"key", "end"}}, {"delete": {"key"}}]}.

                Exits with 0 whether or not the comparisons succeed; with --json, the field \
                "succeeded" has the result.
                """)
    }

    @Option(
        help: ArgumentHelp(
            "Read the transaction from this file. Default: standard input.", valueName: "path"))
    package var file: String?
    @OptionGroup package var exactlyOnce: ExactlyOnceOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = try Transaction.parse(try text(session))
        let answer: TxnResponse = try session.callOnce(exactlyOnce.once, "run the transaction") {
            $0.transact(request, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }

    private func text(_ session: CommandContext) throws(CommandError) -> [UInt8] {
        if let file { return try Descriptor.readAll(path: file) }
        if session.terminal.canAsk {
            session.note(
                "enter comparisons, success operations and failure operations, separated "
                    + "by blank lines; finish with Ctrl-D"
            )
        }
        return try Descriptor.readAll(from: session.terminal.input, name: "standard input")
    }
}
