package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import Wire

package struct PutVerb: Verb {
    package static let examples = [
        Example("Write a key", "martlet store put greeting hello"),
        Example("Read the value from a file", "martlet store put config --file app.conf"),
        Example("Read the value from standard input", "date | martlet store put now -"),
        Example("Attach the key to a lease", "martlet store put me here --lease 694d77aa9e38260f"),
    ]
    package static var configuration: CommandConfiguration {
        entry("put", "Set the value of a key.")
    }

    @OptionGroup package var options: PutOptions
    @Option(help: ArgumentHelp("Read the value from this file.", valueName: "path"))
    package var file: String?
    @OptionGroup package var exactlyOnce: ExactlyOnceOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = try options.request(value: try value(session))
        let what = "put \(Formatting.quoted(request.key))"
        let answer: PutResponse = try session.callOnce(exactlyOnce.once, what) {
            $0.put(request, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }

    private func value(_ session: CommandContext) throws(CommandError) -> [UInt8]? {
        guard let file else {
            guard let value = options.value else { return nil }
            guard value == "-" else { return try options.notation.bytes(value, "value") }
            return try Descriptor.readAll(from: session.terminal.input, name: "standard input")
        }
        guard options.value == nil else {
            throw .usage("a value argument and --file are mutually exclusive")
        }
        return try Descriptor.readAll(path: file)
    }
}

package struct GetVerb: Verb {
    package static let examples = [
        Example("Read a key", "martlet store get greeting"),
        Example("Read a key at an earlier revision", "martlet store get greeting --revision 5"),
        Example("Save a binary value to a file", "martlet store get logo.png --raw > logo.png"),
    ]
    package static var configuration: CommandConfiguration {
        entry("get", "Get the value of a key.", more: "Exits with 1 if the key does not exist.")
    }

    @Argument(help: "The key.") package var key: String
    @OptionGroup package var notation: EncodingOptions
    @Option(
        help: ArgumentHelp(
            "Read the key at this revision. Default: the latest.", valueName: "revision"))
    package var revision: Int64?
    @Flag(help: "Read from the contacted member without a quorum check; faster, but may be stale.")
    package var serializable = false
    @Flag(help: "Print the value without a trailing newline.") package var raw = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let key = try notation.key(key)
        let request = RangeRequest(
            key: key, revision: try positiveRevision(revision), serializable: serializable)
        let name = Formatting.quoted(key)
        let answer: RangeResponse = try session.call("get \(name)") {
            $0.range(request, session.retryPolicy, then: $1)
        }
        guard let pair = answer.kvs.first else {
            let readAt = revision ?? answer.header?.revision ?? 0
            throw .failed("key \(name) not found at revision \(readAt)")
        }
        if session.isJSON { return session.print(Rendering.json(pair, keysOnly: false)) }
        session.terminal.print(raw ? pair.value : pair.value + [0x0A])
    }
}

package struct RangeVerb: Verb {
    package static let examples = [
        Example("Read all keys with a prefix", "martlet store range packages/ --prefix"),
        Example("Read the keys from 'a' up to, but not including, 'c'", "martlet store range a c"),
        Example("Count all keys", "martlet store range --all --count-only"),
        Example("List the first ten keys", "martlet store range --all --keys-only --limit 10"),
        Example(
            "Show the most recently modified key",
            "martlet store range --all --sort-by mod --descending --limit 1"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "range", "Get a range of keys at a single revision.",
            more: """
                Prints one line per key, sorted by key by default: the key, a tab and the value. \
                Newlines, tabs, backslashes and non-printable bytes are escaped as \\n, \\t, \\\\ \
                and \\xNN.
                """)
    }

    @OptionGroup package var options: RangeOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = try options.request()
        let printer = RangePrinter(session, request)
        let what = "read \(KeyInterval(key: request.key, end: request.rangeEnd).description)"
        let end: RangeResponse = try session.call(what) { client, then in
            client.scan(request, session.retryPolicy, onPart: printer.part, then: then)
        }
        printer.end(end)
    }
}

package struct DeleteVerb: Verb {
    package static let examples = [
        Example("Delete a key", "martlet store delete greeting"),
        Example("Delete all keys with a prefix", "martlet store delete packages/ --prefix --yes"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "delete", "Delete a key or a range of keys.",
            more: "A range is deleted atomically, at one revision, and requires confirmation.",
            aliases: removalAliases)
    }

    @OptionGroup package var options: DeleteOptions
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var exactlyOnce: ExactlyOnceOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = try options.request()
        let interval = KeyInterval(key: request.key, end: request.rangeEnd)
        if !interval.isSingle { try confirm(interval, session) }
        let what = "delete \(interval.description)"
        let answer: DeleteRangeResponse = try session.callOnce(exactlyOnce.once, what) {
            $0.delete(request, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: Rendering.plainText(answer))
    }

    private func confirm(_ interval: KeyInterval, _ session: CommandContext) throws(CommandError) {
        guard !yes, session.terminal.canAsk else {
            return try session.confirm(yes, "delete \(interval.description)")
        }
        let request = RangeRequest(key: interval.key, rangeEnd: interval.end, countOnly: true)
        let found: RangeResponse = try session.call("count \(interval.description)") {
            $0.range(request, session.retryPolicy, then: $1)
        }
        try session.confirm(
            false, "delete \(interval.description) (\(Formatting.count(found.count, "key")))")
    }
}

package struct CompactVerb: Verb {
    package static let examples = [
        Example("Discard the history before revision 1000", "martlet store compact 1000 --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "compact", "Compact the key history up to a revision.",
            more:
                "Discards values that were overwritten or deleted before the revision. "
                + "Earlier revisions can no longer be read or watched."
        )
    }

    @Argument(help: "The oldest revision to keep.") package var revision: Int64
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard revision > 0 else { throw .usage("the revision must be greater than 0") }
        try session.confirm(yes, "discard the history before revision \(revision)")
        let answer: CompactResponse = try session.call("compact to revision \(revision)") {
            $0.compact(CompactRequest(revision: revision), session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.object([
                ("compacted", .integer(revision)),
                ("revision", .integer(answer.header?.revision ?? 0)),
            ]), or: "compacted up to revision \(revision)")
    }
}
