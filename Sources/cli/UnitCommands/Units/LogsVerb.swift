package import ArgumentParser
package import CommandBase

/// `martlet unit journal`, under the name that users of Docker look for.
package struct LogsVerb: Verb {
    package static let examples = [
        Example("Show the most recent logs of an application", "martlet logs web"),
        Example("Follow those of a service of the project 'shop'", "martlet logs -f shop:web"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "logs", "Show the logs of an application from the machines that run it.",
            more: """
                'martlet ps' lists the names. This is the same command as 'martlet unit journal'. For \
                all services of a project at once, use 'martlet compose logs'.
                """)
    }
    @OptionGroup package var journal: UnitJournalVerb
    package var globalOptions: GlobalOptions { journal.globalOptions }
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try journal.perform(session)
    }
}
