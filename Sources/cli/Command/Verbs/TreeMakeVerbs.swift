package import ArgumentParser
internal import Base
internal import Wire

/// How long a node stays, and nothing else about it.
package struct LifeWords: ParsableArguments {
    @Option(help: ArgumentHelp("Seconds until it ends.", valueName: "seconds"))
    package var ttl: UInt64?

    package init() {}

    func request(
        _ action: TreeAction, _ path: String, _ value: String = "", directory: Bool = false
    ) throws(Complaint) -> TreeRequest {
        TreeRequest(
            action: action, path: try Command.path(path), value: Array(value.utf8),
            directory: directory, expires: ttl != nil, ttl: ttl ?? 0)
    }
}

package struct TreeMakeVerb: Verb {
    package static let examples = [
        Example("A file that is not there yet", "martlet keys mk /app/name web"),
        Example("The next of a queue", "martlet keys mk /queue job --in-order"),
    ]
    package static var configuration: CommandConfiguration {
        entry("mk", "Make a file of the tree that is not there yet.")
    }

    @Argument(help: "The path, as in '/a/b'.") package var path: String
    @Argument(help: "The value; none is an empty one.") package var value = ""
    @Flag(
        name: .customLong("in-order"),
        help: "Make a new file in this directory, named by the tree's index.")
    package var inOrder = false
    @OptionGroup package var life: LifeWords
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let action = inOrder ? TreeAction.createInOrder : .create
        try session.changeTree("make", try life.request(action, path, value))
    }
}

package struct TreeMakeDirectoryVerb: Verb {
    package static let examples = [Example("An empty directory", "martlet keys mkdir /app")]
    package static var configuration: CommandConfiguration {
        entry("mkdir", "Make a directory of the tree that is not there yet.")
    }

    @Argument(help: "The path, as in '/a/b'.") package var path: String
    @OptionGroup package var life: LifeWords
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        try session.changeTree("make", try life.request(.create, path, directory: true))
    }
}

package struct TreeUpdateVerb: Verb {
    package static let examples = [
        Example("A file that is there", "martlet keys update /app/name api"),
        Example("A directory, for a minute more", "martlet keys update /app --dir --ttl 60"),
    ]
    package static var configuration: CommandConfiguration {
        entry("update", "Change a file of the tree that is there, or how long a directory stays.")
    }

    @Argument(help: "The path, as in '/a/b'.") package var path: String
    @Argument(help: "The value; none is an empty one.") package var value = ""
    @Flag(name: [.long, .customLong("dir")], help: "It is a directory.")
    package var directory = false
    @OptionGroup package var life: LifeWords
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        guard !directory || value.isEmpty else { throw .misused("a directory has no value") }
        try session.changeTree(
            "update", try life.request(.update, path, value, directory: directory))
    }
}

package struct TreeDeleteDirectoryVerb: Verb {
    package static let examples = [Example("An empty directory", "martlet keys rmdir /app")]
    package static var configuration: CommandConfiguration {
        entry("rmdir", "Delete an empty directory of the tree.")
    }

    @Argument(help: "The path, as in '/a/b'.") package var path: String
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let request = TreeRequest(
            action: .delete, path: try Command.path(path), directory: true)
        try session.changeTree("delete", request)
    }
}
