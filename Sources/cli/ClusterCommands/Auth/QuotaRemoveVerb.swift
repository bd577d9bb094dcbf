package import ArgumentParser
package import CommandBase

package struct QuotaRemoveVerb: Verb {
    package static let examples = [
        Example("Remove the quota of a prefix", "martlet store quota remove --prefix app/")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "remove", "Remove the quota of a key prefix or a user; the keys stay.", aliases: ["rm"])
    }

    @Option(help: "The quota of the keys with this prefix.") package var prefix: String?
    @Option(
        name: .customLong("for"), help: ArgumentHelp("The quota of this user.", valueName: "user"))
    package var owner: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var set = QuotaSetVerb()
        (set.prefix, set.owner, set.bytes, set.keys, set.none) = (prefix, owner, nil, nil, true)
        try set.perform(session)
    }
}
