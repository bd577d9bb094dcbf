package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct KeysNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "keys", "Manage the keys and directories of the etcd v2 keys API.",
            [
                TreeGetVerb.self, TreeListVerb.self, TreeSetVerb.self, TreeMakeVerb.self,
                TreeMakeDirectoryVerb.self, TreeUpdateVerb.self, TreeDeleteVerb.self,
                TreeDeleteDirectoryVerb.self, TreeWatchVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

/// Flags of etcdctl v2 that are accepted for compatibility and have no effect.
package struct EtcdctlCompatibilityFlags: ParsableArguments {
    @Flag(help: "Ignored: listings are always sorted.") package var sort = false
    @Flag(name: [.long, .short], help: "Ignored: reads are linearizable by default.") package
        var quorum = false
    @Flag(name: .customShort("p"), help: "Ignored: directories always end with '/'.") package
        var slash =
        false

    package init() {}
}

extension CommandContext {
    /// Writes a node and says where; `verb` follows "cannot".
    func changeTree(_ verb: String, _ request: TreeRequest) throws(CommandError) {
        let answer = try askTree("\(verb) \(Formatting.quoted(request.path))") {
            $0.tree(request, self.retryPolicy, then: $1)
        }
        print(
            Rendering.json(answer),
            or: "\(Formatting.line(answer.node?.key ?? [])) at index \(answer.index)")
    }
}

package struct TreeGetVerb: Verb {
    package static let examples = [
        Example("Get a value", "martlet keys get /app/name"),
        Example("Include the indexes and the TTL", "martlet keys get /app/name --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry("get", "Get the value of a key.")
    }

    @Argument(help: "The path, such as '/a/b'.") package var path: String
    @Flag(help: "Read from the contacted member without a quorum check; faster, but may be stale.")
    package var serializable = false
    @OptionGroup(visibility: .hidden) package var compatibility: EtcdctlCompatibilityFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = TreeRequest(path: try TreePath.parse(path), serializable: serializable)
        let what = "get '\(path)'"
        let answer = try session.askTree(what) { $0.tree(request, session.retryPolicy, then: $1) }
        let node = answer.node ?? TreeNode()
        if session.isJSON { return session.print(Rendering.json(node)) }
        guard !node.directory else {
            throw .failed("cannot \(what): it is a directory. Try 'martlet keys ls'")
        }
        session.terminal.print(node.value + [0x0A])
    }
}

package struct TreeListVerb: Verb {
    package static let examples = [
        Example("List the root directory", "martlet keys ls"),
        Example("List a directory recursively", "martlet keys ls /app --recursive"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "ls", "List a directory, sorted by name.",
            more: """
                Directories end with '/'. Names that start with '_' are hidden and can be read \
                only by their full path. A recursive listing is a consistent view at a single \
                index.
                """, aliases: ["list"])
    }

    @Argument(help: "The directory to list.") package var path = "/"
    @Flag(help: "List subdirectories recursively.") package var recursive = false
    @Flag(help: "Read from the contacted member without a quorum check; faster, but may be stale.")
    package var serializable = false
    @OptionGroup(visibility: .hidden) package var compatibility: EtcdctlCompatibilityFlags
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = TreeRequest(
            path: try TreePath.parse(path), recursive: recursive, serializable: serializable)
        let answer = try session.askTree("list '\(path)'") {
            $0.list(request, session.retryPolicy, then: $1)
        }
        var nodes = answer.nodes
        if let node = answer.node, !node.directory { nodes = [node] }
        for node in nodes {
            session.print(
                Rendering.json(node),
                or: Formatting.line(node.key) + (node.directory ? "/" : ""))
        }
    }
}

package struct TreeSetVerb: Verb {
    package static let examples = [
        Example("Set a key, creating its parent directories", "martlet keys set /app/name web"),
        Example(
            "Set a key that expires after ten seconds", "martlet keys set /app/alive yes --ttl 10"),
        Example(
            "Compare and swap", "martlet keys set /app/name b --if-value a"),
        Example("Append to a queue", "martlet keys set /queue job --in-order"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "set", "Set the value of a key, or create a directory.",
            more: """
                Missing parent directories are created. Without --ttl, any existing TTL is \
                removed. --refresh resets the TTL without changing the value or notifying \
                watchers.
                """)
    }

    @Argument(help: "The path, such as '/a/b'.") package var path: String
    @Argument(help: "The value. Default: empty.") package var value: String?
    @Flag(name: [.long, .customLong("dir")], help: "Create a directory instead of a key.")
    package var directory = false
    @Flag(help: "Fail if the path already exists.") package var create = false
    @Flag(help: "Fail if the path does not exist.") package var update = false
    @Flag(
        name: .customLong("in-order"),
        help: "Create a key in the directory PATH, named after the current index.")
    package var inOrder = false
    @Flag(help: "Reset the TTL to --ttl without changing the value or notifying watchers.") package
        var refresh = false
    @Option(
        help: ArgumentHelp(
            "The time to live, in seconds. Default: no expiry.", valueName: "seconds"))
    package var ttl: UInt64?
    @Option(
        name: [.customLong("if-value"), .customLong("swap-with-value")],
        help: ArgumentHelp("Fail unless the key has this value.", valueName: "value"))
    package var ifValue: String?
    @Option(
        name: [.customLong("if-index"), .customLong("swap-with-index")],
        help: ArgumentHelp(
            "Fail unless the key was last modified at this index.", valueName: "index"))
    package var ifIndex: UInt64?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let action = try action()
        guard ifValue != "" else {
            throw .usage("--if-value must not be empty")
        }
        let request = TreeRequest(
            action: action, path: try TreePath.parse(path), value: Array((value ?? "").utf8),
            directory: directory, expires: ttl != nil, ttl: ttl ?? 0, refresh: refresh,
            previousValue: Array((ifValue ?? "").utf8), previousIndex: ifIndex ?? 0)
        try session.changeTree("set", request)
    }

    private func action() throws(CommandError) -> TreeAction {
        let compares = ifValue != nil || ifIndex != nil
        let chosen = [create, update || (refresh && !compares), inOrder, compares].count { $0 }
        guard chosen <= 1 else {
            throw .usage(
                "--create, --update, --in-order and --if-value/--if-index are mutually exclusive")
        }
        if create { return .create }
        if inOrder { return .createInOrder }
        if compares { return .compareAndSwap }
        return update || refresh ? .update : .set
    }
}

package struct TreeDeleteVerb: Verb {
    package static let examples = [
        Example("Delete a key", "martlet keys rm /app/name"),
        Example("Delete a directory and its contents", "martlet keys rm /app --recursive"),
    ]
    package static var configuration: CommandConfiguration {
        entry("rm", "Delete a key or a directory.", aliases: ["remove", "delete"])
    }

    @Argument(help: "The path, such as '/a/b'.") package var path: String
    @Flag(
        name: [.long, .customLong("dir")], help: "Also delete the path if it is an empty directory."
    )
    package var directory = false
    @Flag(help: "Delete a directory and all of its contents.") package var recursive = false
    @Option(
        name: [.customLong("if-value"), .customLong("with-value")],
        help: ArgumentHelp("Fail unless the key has this value.", valueName: "value"))
    package var ifValue: String?
    @Option(
        name: [.customLong("if-index"), .customLong("with-index")],
        help: ArgumentHelp(
            "Fail unless the key was last modified at this index.", valueName: "index"))
    package var ifIndex: UInt64?
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let compares = ifValue != nil || ifIndex != nil
        guard !(compares && (directory || recursive)) else {
            throw .usage(
                "--if-value and --if-index cannot be combined with --directory or --recursive")
        }
        guard ifValue != "" else {
            throw .usage("--if-value must not be empty")
        }
        if recursive { try session.confirm(yes, "delete '\(path)' and all of its contents") }
        let request = TreeRequest(
            action: compares ? .compareAndDelete : .delete, path: try TreePath.parse(path),
            directory: directory, recursive: recursive,
            previousValue: Array((ifValue ?? "").utf8), previousIndex: ifIndex ?? 0)
        let answer = try session.askTree("delete '\(path)'") {
            $0.tree(request, session.retryPolicy, then: $1)
        }
        session.print(Rendering.json(answer), or: "deleted '\(path)' at index \(answer.index)")
    }
}

package struct TreeWatchVerb: Verb {
    package static let examples = [
        Example("Watch all keys", "martlet keys watch / --recursive"),
        Example("Wait for the next change to a key", "martlet keys watch /app/name --limit 1"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "watch", "Watch a key or a directory until interrupted.",
            more: """
                Prints one tab-separated line per event: the index, the action, the path and the \
                value. After a lost connection the watch resumes without missing events, provided \
                that they are still in the store's history, which has at least the last 1,000.
                """)
    }

    @Argument(help: "The key or directory to watch.") package var path = "/"
    @Flag(help: "Also watch everything under the directory.") package var recursive = false
    @Option(
        help: ArgumentHelp("Start at this index. Default: the next change.", valueName: "index"))
    package var index: UInt64?
    @Option(help: ArgumentHelp("Exit after this many events.", valueName: "count"))
    package var limit: Int?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard limit ?? 1 > 0 else { throw .usage("--limit must be greater than 0") }
        let request = TreeWatchRequest(
            path: try TreePath.parse(path), recursive: recursive, waitIndex: index ?? 0)
        let client = try session.client()
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        var end: Result<TreeResponse, ClientFailure>?
        var left = limit ?? .max
        let watch = client.watchTree(
            request, session.retryPolicy,
            onNotice: { notice in
                switch notice {
                case .began(let index): session.note("watching from index \(index)")
                case .interrupted(let why): session.note("watch interrupted, retrying: \(why)")
                }
            },
            onAnswer: { answer in
                guard left > 0 else { return }
                session.print(Rendering.json(answer), or: Rendering.plainText(answer))
                session.terminal.flush()
                left -= session.terminal.writeError == nil ? 1 : left
            }, then: { end = $0 })
        while end == nil, left > 0, !interrupt.came {
            _ = session.loop.run(for: .seconds(3600)) { end != nil || left == 0 || interrupt.came }
        }
        watch.cancel()
        switch end {
        case .failure(let failure): throw session.commandError("watch '\(path)'", failure)
        case .success(let last):
            if let failure = last.failure { throw session.commandError("watch '\(path)'", failure) }
        case nil: break
        }
    }
}

/// The path of a node in the v2 tree.
enum TreePath {
    static func parse(_ text: String) throws(CommandError) -> [UInt8] {
        guard text.hasPrefix("/") else {
            throw .usage("invalid path '\(text)': it must start with '/'")
        }
        return Array(text.utf8)
    }
}

extension Rendering {
    static func json(_ node: TreeNode) -> JSON {
        var members = [node.key.isEmpty ? ("key", "/") : bytes("key", node.key)]
        if node.hasValue { members.append(bytes("value", node.value)) }
        if node.directory { members.append(("directory", .bool(true))) }
        if node.expires { members.append(("ttl", .integer(node.ttl))) }
        members.append(("modified_index", .integer(Int64(clamping: node.modifiedIndex))))
        members.append(("created_index", .integer(Int64(clamping: node.createdIndex))))
        return object(members)
    }

    static func json(_ answer: TreeResponse) -> JSON {
        var members: [(String, JSON)] = [
            ("action", .string(name(answer.action))),
            ("index", .integer(Int64(clamping: answer.node?.modifiedIndex ?? answer.index))),
        ]
        if let node = answer.node { members.append(("node", json(node))) }
        if let previous = answer.previous { members.append(("previous", json(previous))) }
        return object(members)
    }

    static func plainText(_ event: TreeResponse) -> String {
        let node = event.node ?? TreeNode()
        var parts = [String(node.modifiedIndex), name(event.action), Formatting.line(node.key)]
        if node.directory { parts[2] += "/" }
        if node.hasValue { parts.append(Formatting.line(node.value)) }
        return parts.joined(separator: "\t")
    }

    private static func name(_ action: TreeAction) -> String {
        switch action {
        case .get: "get"
        case .set: "set"
        case .create, .createInOrder: "create"
        case .update: "update"
        case .compareAndSwap: "compare-and-swap"
        case .compareAndDelete: "compare-and-delete"
        case .delete: "delete"
        case .expire: "expire"
        case .unrecognized(let number): "action \(number)"
        }
    }
}
