package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import ProjectOperations
internal import Projects
internal import UnitFiles
internal import Wire

package struct ComposeStartVerb: Verb {
    package static let examples = [
        Example("Start a stopped service", "martlet compose start worker")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "start", "Start stopped services as they were deployed, after their dependencies.",
            more: "A service that has ended runs again only if it is named.")
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Start only these services and their dependencies.")
    package var services: [String] = []
    /// Docker's flag for what this command does anyway.
    @Flag(help: .hidden) package var wait = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try ProjectClient(project.name(session), session).perform(.start, services)
    }
}

package struct ComposeStopVerb: Verb {
    package static let examples = [Example("Stop one service", "martlet compose stop worker")]
    package static var configuration: CommandConfiguration {
        entry(
            "stop", "Stop services, each after its dependents.",
            more: "They stay stopped until 'start' or 'up', and are no problem in 'martlet health'."
        )
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Stop only these services.") package var services: [String] = []
    @OptionGroup package var grace: GracePeriodOption
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        grace.warn(session)
        try ProjectClient(project.name(session), session).perform(.stop, services)
    }
}

package struct ComposeRestartVerb: Verb {
    package static let examples = [Example("Restart one service", "martlet compose restart web")]
    package static var configuration: CommandConfiguration {
        entry(
            "restart", "Restart services as they were deployed, and wait until they are healthy.",
            more: """
                Replicas restart a few at a time. A job, or a service that has ended, runs again \
                only if it is named. Changes of the file take 'up'.
                """)
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Restart only these services.") package var services: [String] = []
    @OptionGroup package var grace: GracePeriodOption
    /// Docker's flag for what this command does anyway.
    @Flag(help: .hidden) package var noDeps = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        grace.warn(session)
        try ProjectClient(project.name(session), session).perform(.restart, services)
    }
}

package struct ComposeRemoveVerb: Verb {
    package static let examples = [
        Example("Remove a service's containers", "martlet compose rm --stop worker")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "rm", "Remove stopped containers, as scripts for Docker do.",
            more: "A container is removed when it stops, so this changes nothing without --stop. "
                + "To remove a project, use 'martlet compose down'.", aliases: ["remove"])
    }
    @OptionGroup(title: "Project options") package var project: ComposeOptions
    @Argument(help: "Only these services.") package var services: [String] = []
    @Flag(name: .shortAndLong, help: "Stop the services first.") package var stop = false
    /// Docker's flag for what this command does anyway.
    @Flag(name: .shortAndLong, help: .hidden) package var force = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let client = ProjectClient(try project.name(session), session)
        guard !stop else { return try client.perform(.stop, services) }
        session.print(
            Rendering.object([("project", .string(client.name)), ("services", .array([]))]),
            or: "no stopped containers")
    }
}

/// Docker's `-t SECONDS`. A container's grace period is part of its unit, so this only warns.
package struct GracePeriodOption: ParsableArguments {
    @Option(name: .customShort("t"), help: .hidden) package var gracePeriod: UInt32?
    package init() {}

    func warn(_ session: CommandContext) {
        guard let gracePeriod else { return }
        session.note(
            "warning: the timeout of \(gracePeriod) s has no effect: each service gets its "
                + "'stop_grace_period'")
    }
}

extension ProjectClient {
    /// A script may go on to copy the data of what it has stopped.
    private func confirmStop(of names: [String]) throws(CommandError) {
        let view = try read()
        guard view.projects[name]?.services.isEmpty == false else { return }
        let offline = view.offlineMachines(of: try services(names, in: view))
        guard !offline.isEmpty else { return }
        throw .failed(
            "cannot confirm the stop on \(Formatting.names(offline)): containers may keep running on "
                + "a machine that is offline. They stop when it is back")
    }

    fileprivate func perform(_ action: ServiceSwitch.Action, _ names: [String]) throws(CommandError)
    {
        let plan: ServiceSwitch = try run { $0.perform(action, names, then: $1) }
        let changed = plan.changed
        if !changed.isEmpty {
            recordRequest(action.rawValue, units: changed.compactMap { UnitName(exactly: $0.unit) })
            try follow(plan.record)
        }
        if action == .stop { try confirmStop(of: names) }
        let done = action == .stop ? "stopped" : "\(action)ed"
        session.print(
            Rendering.object([
                ("project", .string(name)), ("services", .array(changed.map { .string($0.name) })),
            ]),
            or: changed.isEmpty
                ? "nothing to \(action)" : "\(done) \(Formatting.names(changed.map(\.name)))")
    }
}
