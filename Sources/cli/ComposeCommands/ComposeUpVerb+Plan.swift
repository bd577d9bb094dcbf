internal import Base
internal import CommandBase
internal import Compose
internal import Projects
internal import UnitFiles
internal import Wire

/// How `up` presents its plan.
extension ComposeUpVerb {
    func show(
        _ plan: DeploymentPlan, _ ports: [ProjectPort], of project: ComposeProject,
        _ session: CommandContext
    ) {
        if !plan.orphans.isEmpty {
            session.note(
                "warning: \(Formatting.names(plan.orphans)) is no longer in the file, and keeps "
                    + "running. Remove it with --remove-orphans")
        }
        if case let names = plan.addedWithoutVolumes, !names.isEmpty {
            session.note(
                "what is written in '\(names.joined(separator: "', '"))' is lost at each restart"
                    + (dryRun ? ", unless the image has a VOLUME" : "")
                    + "; give a volume to any service that keeps data")
        }
        let (on, off) = plan.switchedAutoUpdates
        for (names, state) in [(on, "on"), (off, "off")] where !names.isEmpty {
            session.note("this turns automatic updates \(state) for \(Formatting.names(names))")
        }
        if dryRun, !noBuild, !project.builds.isEmpty {
            session.note(
                "a build may also change \(Formatting.names(project.builds.map(\.service)))")
        }
        plan.show(session)
        guard !ports.isEmpty, !session.isJSON else { return }
        var table = Table(["PORT", "SERVICE", "REACHABLE FROM"])
        for port in ports { table.add([port.ports, port.service, port.clients].map(\.printable)) }
        session.terminal.print(table.text)
        session.terminal.flush()
    }

    func json(
        _ plan: DeploymentPlan, _ ports: [ProjectPort], _ name: String, _ urls: [String],
        _ warnings: [String]
    )
        -> JSON
    {
        let changes = plan.entries.compactMap { entry in
            entry.action.map {
                Rendering.object([
                    ("service", .string(entry.service.name)), ("unit", .string(entry.service.unit)),
                    ("action", .string($0.rawValue)),
                    ("changes", .array(entry.changes.map(JSON.string))),
                    ("values", .array(plan.values(of: entry).map(\.json))),
                    ("image", entry.imageChange.map { .string($0.new) } ?? .null),
                    ("previous_image", entry.imageChange?.old.map(JSON.string) ?? .null),
                ])
            }
        }
        let outages = plan.outages.map {
            Rendering.object([
                ("service", .string($0.service)), ("domains", .array($0.domains.map(JSON.string))),
                ("remedy", $0.remedy.map(JSON.string) ?? .null),
            ])
        }
        let reach = ports.map {
            Rendering.object([
                ("service", .string($0.service)), ("ports", .string($0.ports)),
                ("reachable_from", .string($0.clients)),
            ])
        }
        return Rendering.object([
            ("project", .string(name)), ("version", .integer(Int64(clamping: plan.record.version))),
            ("changes", .array(changes)), ("urls", .array(urls.map(JSON.string))),
            ("ports", .array(reach)), ("outages", .array(outages)),
            ("warnings", .array(warnings.map(JSON.string))),
        ])
    }
}

extension DeploymentPlan {
    /// Prints its changes and its outages.
    func show(_ session: CommandContext) {
        if !session.isJSON { session.terminal.print(table) }
        for outage in outages { session.note("outage: \(outage.text.printable)") }
        session.terminal.flush()
    }

    private var table: String {
        guard !writes.isEmpty || !record.isActive else {
            return "this version is being deployed already"
        }
        var table = Table(["SERVICE", "ACTION", "CHANGES"])
        let changed = entries.filter { $0.action != nil }
        for entry in changed {
            let name = entry.service.name
            if let other = changed.first(where: { $0.service.name == name && $0.name != entry.name }
            ) {
                guard entry.action != .remove else { continue }
                let unit = "the unit \(other.name) becomes \(entry.name)"
                table.add([name, "replace", ([unit] + entry.details).joined(separator: ", ")])
            } else {
                table.add([
                    name, entry.action?.rawValue ?? "", entry.details.joined(separator: ", "),
                ])
            }
            for value in values(of: entry) { table.add(["", value.text]) }
        }
        return changed.isEmpty ? "nothing to change" : table.text
    }
}
