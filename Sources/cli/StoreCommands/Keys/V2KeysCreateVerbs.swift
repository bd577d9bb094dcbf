package import ArgumentParser
internal import Base
package import CommandBase
internal import Wire

/// The `--ttl` option of the v2 keys commands.
package struct TTLOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "The time to live, in seconds. Default: no expiry.", valueName: "seconds"))
    package var ttl: UInt64?

    package init() {}

    func request(
        _ action: TreeAction, _ path: String, _ value: String = "", directory: Bool = false
    ) throws(CommandError) -> TreeRequest {
        TreeRequest(
            action: action, path: try TreePath.parse(path), value: Array(value.utf8),
            directory: directory, expires: ttl != nil, ttl: ttl ?? 0)
    }
}

package struct TreeMakeVerb: Verb {
    package static let examples = [
        Example("Create a key", "martlet keys mk /app/name web"),
        Example("Append to a queue", "martlet keys mk /queue job --in-order"),
    ]
    package static var configuration: CommandConfiguration {
        entry("mk", "Create a key; fail if it exists.")
    }

    @Argument(help: "The path, such as '/a/b'.") package var path: String
    @Argument(help: "The value. Default: empty.") package var value = ""
    @Flag(
        name: .customLong("in-order"),
        help: "Create a key in the directory PATH, named after the current index.")
    package var inOrder = false
    @OptionGroup package var expiry: TTLOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let action = inOrder ? TreeAction.createInOrder : .create
        try session.changeTree("create", try expiry.request(action, path, value))
    }
}

package struct TreeMakeDirectoryVerb: Verb {
    package static let examples = [Example("Create a directory", "martlet keys mkdir /app")]
    package static var configuration: CommandConfiguration {
        entry("mkdir", "Create a directory; fail if it exists.")
    }

    @Argument(help: "The path, such as '/a/b'.") package var path: String
    @OptionGroup package var expiry: TTLOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.changeTree("create", try expiry.request(.create, path, directory: true))
    }
}

package struct TreeUpdateVerb: Verb {
    package static let examples = [
        Example("Update an existing key", "martlet keys update /app/name api"),
        Example(
            "Set the TTL of a directory to one minute", "martlet keys update /app --dir --ttl 60"),
    ]
    package static var configuration: CommandConfiguration {
        entry("update", "Update an existing key, or the TTL of a directory.")
    }

    @Argument(help: "The path, such as '/a/b'.") package var path: String
    @Argument(help: "The value. Default: empty.") package var value = ""
    @Flag(name: [.long, .customLong("dir")], help: "Update a directory.")
    package var directory = false
    @OptionGroup package var expiry: TTLOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !directory || value.isEmpty else { throw .usage("a directory cannot have a value") }
        try session.changeTree(
            "update", try expiry.request(.update, path, value, directory: directory))
    }
}

package struct TreeDeleteDirectoryVerb: Verb {
    package static let examples = [Example("Delete an empty directory", "martlet keys rmdir /app")]
    package static var configuration: CommandConfiguration {
        entry("rmdir", "Delete an empty directory.")
    }

    @Argument(help: "The path, such as '/a/b'.") package var path: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = TreeRequest(
            action: .delete, path: try TreePath.parse(path), directory: true)
        try session.changeTree("delete", request)
    }
}
