package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Fleet
internal import Records
internal import UnitFiles
internal import Wire

/// Which units a list shows.
package struct UnitFilter: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "List only units that match a glob pattern, such as 'web*'.", valueName: "pattern"))
    package var patterns: [String] = []
    package init() {}

    func names(_ all: [String], _ session: CommandContext) throws(CommandError) -> [String] {
        guard !patterns.isEmpty else { return all }
        var globs: [Glob] = []
        for pattern in patterns {
            let owner = pattern.contains(":") ? nil : session.namespace
            do throws(Glob.Fault) {
                globs.append(try Glob(Array(((owner.map { $0 + ":" } ?? "") + pattern).utf8)))
            } catch {
                throw .usage("invalid pattern '\(pattern)': \(error)")
            }
        }
        return all.filter { name in
            let bytes = Array(name.utf8)
            let stem = Array(name.prefix(upTo: name.lastIndex(of: ".") ?? name.endIndex).utf8)
            return globs.contains { $0.matches(bytes.span) || $0.matches(stem.span) }
        }
    }
}

package struct UnitListVerb: Verb {
    package static let examples = [
        Example("List all units", "martlet unit list"),
        Example(
            "List the failed units of one machine", "martlet unit list --state failed --machine m1"),
    ]
    package static var configuration: CommandConfiguration {
        entry("list", "List units with their machines, health and restarts.", aliases: ["ls"])
    }
    @OptionGroup package var filter: UnitFilter
    @Option(help: "List only units on this machine.") package var machine: String?
    @Option(
        help: ArgumentHelp(
            "List only units in this state: a systemd active state, such as 'active' or "
                + "'failed', or 'pending' (not assigned to a machine)."))
    package var state: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(with: [.jobs, .services])
        let machine = try machine.map { name throws(CommandError) in
            try session.resolveMachine(name, view)
        }
        // "waits" is a hidden alias of "pending".
        let state = state == "waits" ? "pending" : state
        let names = try filter.names(view.listedUnits, session).filter {
            view.isListed($0, state: state, on: machine)
        }
        let renderer = UnitRenderer(view)
        session.print(
            .array(names.map { renderer.json($0) }), or: renderer.table(names))
    }
}

package struct UnitListFilesVerb: Verb {
    package static let examples = [Example("List all unit files", "martlet unit list-files")]
    package static var configuration: CommandConfiguration {
        entry("list-files", "List the submitted unit files and their desired states.")
    }
    @OptionGroup package var filter: UnitFilter
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot()
        let names = try filter.names(view.desiredStates.keys.sorted(), session)
        let counts = names.map { text -> Int? in
            guard let name = try? UnitName(text), name.isTemplate,
                let desired = view.desiredStates[text]
            else { return nil }
            return desired.instanceCount(UnitSpec(desired.text, of: name)) ?? 0
        }
        var table = Table(["UNIT", "HASH", "DESIRED", "INSTANCES"])
        for (name, count) in zip(names, counts) {
            let desired = view.desiredStates[name]!
            table.add([
                name, Rendering.hash(desired.text), desired.target.label,
                count.map(String.init) ?? "-",
            ])
        }
        session.print(
            .array(
                zip(names, counts).map { name, count in
                    let desired = view.desiredStates[name]!
                    return Rendering.object([
                        ("unit", .string(name)), ("hash", .string(Rendering.hash(desired.text))),
                        ("target", .string(desired.target.word)),
                        ("count", .integer(Int64(count ?? 0))),
                    ])
                }), or: names.isEmpty ? "no unit files found" : table.text)
    }
}

extension CommandContext {
    func resolveUnit(_ unit: String, _ view: ClusterView) throws(CommandError) -> UnitName {
        let name = try UnitLookup.name(unit, self, in: view)
        try CommandError.mapping(view.requireUnit(name))
        return name
    }
}

package struct UnitStatusVerb: Verb {
    package static let examples = [
        Example("Show the status of a unit", "martlet unit status web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("status", "Show the state of a unit and its most recent logs.")
    }
    @Argument(help: "The name of the unit.") package var unit: String
    @Option(name: [.customShort("n"), .long], help: "The number of log lines to show.")
    package var lines: UInt32 = 10
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(with: [.jobs, .services])
        let name = try session.resolveUnit(unit, view)
        let log = lines == 0 ? [] : try session.lastLines(name, lines, view)
        session.print(
            UnitRenderer(view).json(name.description, log: log),
            or: ([UnitRenderer(view).status(name.description)] + (log.isEmpty ? [] : [""])
                + log.map { TerminalText.escape($0, keepingLayout: true) })
                .joined(separator: "\n"))
    }
}

package struct UnitWhyVerb: Verb {
    package static let examples = [
        Example("Find out why a unit is pending", "martlet unit why web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "why", "Explain where a unit is scheduled, or why it is pending.",
            more: "Applies the scheduler's rules to each machine and shows what rules it out.")
    }
    @Argument(help: "The name of the unit.") package var unit: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(with: PlacementExplainer.kinds)
        let name = try session.resolveUnit(unit, view).description
        let words = view.explanation(of: name)
        session.print(
            Rendering.object([("unit", .string(name)), ("reason", .string(words))]), or: words)
    }
}

package struct UnitCatVerb: Verb {
    package static let examples = [
        Example("Print the file of a unit", "martlet unit cat web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("cat", "Print a unit file as it is stored in the cluster.")
    }
    @Argument(help: "The name of the unit.") package var unit: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot()
        let name = try session.resolveUnit(unit, view).description
        let text = view.desiredState(of: name)?.text ?? ""
        guard !session.isJSON else {
            return session.print(
                Rendering.object([("unit", .string(name)), ("text", .string(text))]))
        }
        session.terminal.print(Array(text.utf8) + (text.utf8.last == 0x0A ? [] : [0x0A]))
    }
}
