internal import Base

/// The `command`s that have succeeded since the machine booted. Each runs once per boot, and again
/// when its unit's definition changes.
package struct CommandLog: Equatable, Sendable {
    fileprivate var digests: [String: String] = [:]

    /// Reads what `text` wrote.
    package init(_ text: String = "") {
        for words in text.split(separator: "\n").map({ $0.split(separator: " ") })
        where words.count == 2 {
            digests[String(words[0])] = String(words[1])
        }
    }

    package var text: String { digests.map { "\($0) \($1)\n" }.sorted().joined() }

    package mutating func record(_ unit: CloudConfig.Unit) { digests[unit.name] = unit.digest }
}

/// What systemd is asked to do, in this order: the `commands`, then all of `starts` in one
/// transaction, so that `Before=` and `After=` hold whatever the order in the text.
package struct UnitRequests: Equatable, Sendable {
    package struct Command: Equatable, Sendable {
        package var verb: CloudConfig.UnitCommand
        package var unit: String
    }

    package private(set) var commands: [Command] = []
    package private(set) var starts: [String] = []
    /// The units that the requests are for.
    package private(set) var units: [CloudConfig.Unit] = []

    /// `changed` names the units whose files were just written.
    package init(_ all: [CloudConfig.Unit], changed: Set<String>, log: CommandLog) {
        for unit in all {
            let done = log.digests[unit.name]
            let isChanged =
                changed.contains(unit.name) || changed.contains(unit.template)
                || done != nil && done != unit.digest
            guard let command = unit.command, isChanged || done == nil else { continue }
            units.append(unit)
            let (verb, isStarted) = UnitRequests.steps(command, isChanged: isChanged)
            if let verb { commands.append(Command(verb: verb, unit: unit.name)) }
            if isStarted { starts.append(unit.name) }
        }
        commands = commands.filter { $0.verb == .stop } + commands.filter { $0.verb != .stop }
    }

    /// Those of `units` that are ordered after a daemon that needs the cluster, directly or through
    /// each other. `after` has the `After=` list of each unit.
    package static func orderedAfterDaemons(_ units: [String], after: [[String]]) -> [String] {
        let daemons =
            ["martlet.target", "martlet-store", "martlet-discovery", "martlet-scheduler"]
            + LegacyUnits.needingCluster
        var found = Set(after.joined().filter { name in daemons.contains(where: name.hasPrefix) })
        while let (unit, _) = zip(units, after).first(where: {
            !found.contains($0) && !found.isDisjoint(with: $1)
        }) {
            found.insert(unit)
        }
        return units.filter(found.contains)
    }

    /// Splits a command into its effect on a running unit and whether it starts a stopped one.
    private static func steps(
        _ command: CloudConfig.UnitCommand, isChanged: Bool
    ) -> (CloudConfig.UnitCommand?, isStarted: Bool) {
        switch command {
        case .start: (isChanged ? .tryRestart : nil, true)
        case .restart: (.tryRestart, true)
        case .reloadOrRestart: (.tryReloadOrRestart, true)
        case .stop, .reload, .tryRestart, .tryReloadOrRestart: (command, false)
        }
    }
}

extension CloudConfig.Unit {
    fileprivate var digest: String {
        let parts =
            [command?.rawValue ?? "", content ?? ""] + dropIns.flatMap { [$0.name, $0.content] }
        return String(Hash64.of(Array(parts.joined(separator: "\0").utf8) + script), radix: 16)
    }

    /// `web@.service` for `web@1.service`; otherwise the name itself.
    package var template: String {
        name.firstIndex(of: "@").map { "\(name[...$0]).\(Names.type(ofUnit: name))" } ?? name
    }
}
