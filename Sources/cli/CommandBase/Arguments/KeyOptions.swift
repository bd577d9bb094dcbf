package import ArgumentParser
internal import Base
package import Wire

/// The encoding of keys and values in arguments: UTF-8, or base64.
package struct EncodingOptions: ParsableArguments {
    @Flag(help: "Decode key and value arguments from base64, for binary data.")
    package var base64 = false

    package init() {}

    package func bytes(_ text: String, _ what: String) throws(CommandError) -> [UInt8] {
        guard base64 else { return Array(text.utf8) }
        guard let bytes = Base64.decode(text) else {
            throw .usage("the \(what) '\(text)' is not valid base64 (RFC 4648, with padding)")
        }
        return bytes
    }

    package func key(_ text: String) throws(CommandError) -> [UInt8] {
        let key = try bytes(text, "key")
        guard !key.isEmpty else { throw .usage("the key must not be empty") }
        return key
    }
}

/// The arguments that select keys: one key, a range, a prefix, or all keys.
package struct KeySelectionOptions: ParsableArguments {
    @Argument(help: "The key, the prefix, or the start of the range.")
    package var key: String?

    @Argument(help: ArgumentHelp("The end of the range (exclusive).", valueName: "end"))
    package var end: String?

    @Flag(help: "Select all keys that start with <key>.")
    package var prefix = false

    @Flag(name: .customLong("from-key"), help: "Select <key> and all keys that sort after it.")
    package var fromKey = false

    @Flag(help: "Select all keys.")
    package var all = false

    package init() {}

    /// The selection as `key` and `range_end` of proto/store.proto.
    package func interval(_ notation: EncodingOptions) throws(CommandError) -> KeyInterval {
        let ways = [end != nil, prefix, fromKey].filter { $0 }.count
        guard ways <= 1 else {
            throw .usage("<end>, --prefix and --from-key are mutually exclusive")
        }
        guard !all else {
            guard key == nil, ways == 0 else {
                throw .usage("--all cannot be combined with a key, --prefix or --from-key")
            }
            return .everything
        }
        guard let key else { throw .usage("missing key: specify a key, or --all") }
        if prefix { return KeyInterval(prefix: try notation.bytes(key, "prefix")) }
        let first = try notation.key(key)
        if fromKey { return KeyInterval(key: first, end: [0]) }
        guard let end else { return KeyInterval(key: first, end: []) }
        let last = try notation.bytes(end, "end")
        guard first.lexicographicallyPrecedes(last) else {
            throw .usage("invalid range: the end '\(end)' must sort after the start '\(key)'")
        }
        return KeyInterval(key: first, end: last)
    }
}

/// A key range, as `key` and `range_end` of a request.
package struct KeyInterval: Equatable, Sendable {
    package var key: [UInt8]
    package var end: [UInt8]

    package init(key: [UInt8], end: [UInt8]) {
        self.key = key
        self.end = end
    }

    /// All user keys, which excludes the system keys.
    package static let everything = KeyInterval(key: SystemKeys.users, end: [0])

    /// All keys that start with `prefix`.
    package init(prefix: [UInt8]) {
        guard !prefix.isEmpty else {
            self = .everything
            return
        }
        self.init(key: prefix, end: SystemKeys.end(of: prefix))
    }

    package var isSingle: Bool { end.isEmpty }

    /// The range for a message, such as "key 'a'" or "the keys with prefix 'a'".
    package var description: String {
        if self == .everything { return "all keys" }
        let first = Formatting.quoted(key)
        if isSingle { return "key \(first)" }
        if end == [0] { return "the keys from \(first) onward" }
        if self == KeyInterval(prefix: key) { return "the keys with prefix \(first)" }
        return "the keys from \(first) to \(Formatting.quoted(end)) (exclusive)"
    }
}

/// The arguments of a range request.
package struct RangeOptions: ParsableArguments {
    @OptionGroup package var selection: KeySelectionOptions
    @OptionGroup package var notation: EncodingOptions

    @Option(help: ArgumentHelp("Maximum number of keys to return.", valueName: "count"))
    package var limit: Int64?

    @Option(
        name: .customLong("limit-bytes"),
        help: ArgumentHelp(
            "Maximum total size of the keys and values to return.", valueName: "bytes"))
    package var limitBytes: Int64?

    @Option(
        help: ArgumentHelp("Read at this revision. Default: the latest.", valueName: "revision"))
    package var revision: Int64?

    @OptionGroup package var order: SortOptions

    @Flag(name: .customLong("keys-only"), help: "Return only the keys, without values.")
    package var keysOnly = false

    @Flag(name: .customLong("count-only"), help: "Return only the number of keys.")
    package var countOnly = false

    @Flag(help: "Read the member's local state without a quorum: faster, but may be stale.")
    package var serializable = false

    package init() {}

    package func request() throws(CommandError) -> RangeRequest {
        let interval = try selection.interval(notation)
        guard limit ?? 1 > 0 else { throw .usage("--limit must be greater than 0") }
        guard !(keysOnly && countOnly) else {
            throw .usage("--keys-only and --count-only are mutually exclusive")
        }
        guard limitBytes ?? 1 > 0 else { throw .usage("--limit-bytes must be greater than 0") }
        return RangeRequest(
            key: interval.key, rangeEnd: interval.end, limit: limit ?? 0,
            revision: try positiveRevision(revision), serializable: serializable,
            keysOnly: keysOnly,
            countOnly: countOnly, sortOrder: order.descending ? .descending : .unsorted,
            sortTarget: order.by.target,
            minModRevision: try positiveRevision(order.modifiedSince, "--modified-since"),
            maxModRevision: try positiveRevision(order.modifiedUntil, "--modified-until"),
            minCreateRevision: try positiveRevision(order.createdSince, "--created-since"),
            maxCreateRevision: try positiveRevision(order.createdUntil, "--created-until"),
            limitBytes: limitBytes ?? 0)
    }
}

/// The sort order and revision filters of a range request.
package struct SortOptions: ParsableArguments {
    package enum Target: String, CaseIterable, ExpressibleByArgument {
        case key, version, create, mod, value

        var target: SortTarget {
            switch self {
            case .key: .byKey
            case .version: .byVersion
            case .create: .byCreate
            case .mod: .byMod
            case .value: .byValue
            }
        }
    }

    @Option(
        name: .customLong("sort-by"),
        help: "Field to sort by; 'create' and 'mod' are the create and modification revisions.")
    package var by = Target.key

    @Flag(help: "Sort in descending order.") package var descending = false

    @Option(
        name: .customLong("modified-since"),
        help: ArgumentHelp(
            "Only keys last modified at or after this revision.", valueName: "revision"))
    package var modifiedSince: Int64?

    @Option(
        name: .customLong("modified-until"),
        help: ArgumentHelp(
            "Only keys last modified at or before this revision.", valueName: "revision"))
    package var modifiedUntil: Int64?

    @Option(
        name: .customLong("created-since"),
        help: ArgumentHelp("Only keys created at or after this revision.", valueName: "revision"))
    package var createdSince: Int64?

    @Option(
        name: .customLong("created-until"),
        help: ArgumentHelp("Only keys created at or before this revision.", valueName: "revision"))
    package var createdUntil: Int64?

    package init() {}
}

/// The arguments of a put request.
package struct PutOptions: ParsableArguments {
    @Argument(help: "The key.")
    package var key: String

    @Argument(help: "The value, or '-' to read it from standard input.")
    package var value: String?

    @OptionGroup package var notation: EncodingOptions

    @Option(
        help: ArgumentHelp("Attach the key to this lease (hexadecimal id).", valueName: "lease"))
    package var lease: IDArgument?

    @Flag(help: "Return the previous key-value pair.")
    package var previous = false

    @Flag(
        name: .customLong("keep-value"),
        help: "Keep the current value and change only the lease. The key must exist.")
    package var keepValue = false

    @Flag(
        name: .customLong("keep-lease"),
        help: "Keep the current lease and change only the value. The key must exist.")
    package var keepLease = false

    package init() {}

    package func request(value: [UInt8]?) throws(CommandError) -> PutRequest {
        guard !(keepLease && lease != nil) else {
            throw .usage("--lease and --keep-lease are mutually exclusive")
        }
        guard keepValue == (value == nil) else {
            throw .usage(
                keepValue
                    ? "--keep-value cannot be combined with a value"
                    : "missing value: specify it after the key, or use '-' for standard input, or --file"
            )
        }
        return PutRequest(
            key: try notation.key(key), value: value ?? [], lease: lease?.signed ?? 0,
            previous: previous, ignoreValue: keepValue, ignoreLease: keepLease)
    }
}

/// The option that makes a write exactly-once.
package struct ExactlyOnceOptions: ParsableArguments {
    @Flag(
        help: ArgumentHelp(
            "Retry if the response is lost. The write is still applied only once."))
    package var exactlyOnce = false

    /// A hidden alias of `--exactly-once`.
    @Flag(name: .customLong("once"), help: .hidden) package var onceAlias = false

    package var once: Bool { exactlyOnce || onceAlias }

    package init() {}
}

/// The arguments of a delete request.
package struct DeleteOptions: ParsableArguments {
    @OptionGroup package var selection: KeySelectionOptions
    @OptionGroup package var notation: EncodingOptions

    @Flag(help: "Return the deleted key-value pairs.")
    package var previous = false

    package init() {}

    package func request() throws(CommandError) -> DeleteRangeRequest {
        let interval = try selection.interval(notation)
        return DeleteRangeRequest(key: interval.key, rangeEnd: interval.end, previous: previous)
    }
}

/// Checks that the revision in `flag` is positive. Returns 0 if the flag was not given.
package func positiveRevision(_ revision: Int64?, _ flag: String = "--revision")
    throws(CommandError)
    -> Int64
{
    guard let revision else { return 0 }
    guard revision > 0 else { throw .usage("\(flag) must be greater than 0") }
    return revision
}
