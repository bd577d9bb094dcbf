package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Records
internal import Wire

package struct MachineListVerb: Verb {
    package static let examples = [Example("List all machines", "martlet machine list")]
    package static var configuration: CommandConfiguration {
        entry(
            "list", "List machines with their state, version, unit count and labels.",
            aliases: ["ls"])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(of: nil, with: [.updates, .provisioning])
        let names = view.machineNames
        let versions = view.updateRecords.mapValues(\.version)
        session.print(
            .array(
                names.map {
                    Rendering.json(machine: $0, view).adding([
                        .init("version", .string(versions[$0] ?? ""))
                    ])
                }),
            or: Rendering.plainText(machinesOf: view, versions: versions))
    }
}

extension CommandContext {
    func updateMachines(
        _ names: [String], _ done: String, _ body: (inout MachineMark) throws(CommandError) -> Void
    ) throws(CommandError) {
        guard !names.isEmpty else { throw .usage("specify at least one machine") }
        let view = try clusterSnapshot(of: nil)
        var known: [String] = []
        for name in names {
            let machine = try resolveMachine(name, view)
            if !known.contains(machine) { known.append(machine) }
        }
        try commit("update \(Formatting.names(known))") { () throws(CommandError) in
            try known.map { name throws(CommandError) in
                let key = SystemKeys.machineMarks + Array(name.utf8)
                let pair = try readKey(key, "read machine '\(name)'")
                var mark =
                    pair.flatMap { try? MachineMark(decoding: $0.value.span) } ?? MachineMark()
                try body(&mark)
                return GuardedWrite(
                    key: key, revision: pair?.modRevision ?? 0, operation: .put(key, mark.encoded))
            }
        }
        print(
            .array(known.map { .string($0) }),
            or: Rendering.escapedLines(known.map { "'\($0)' \(done)" }))
    }
}

package struct MachineShowVerb: Verb {
    package static let examples = [Example("Show one machine", "martlet machine show m1")]
    package static var configuration: CommandConfiguration {
        entry("show", "Show a machine's state, capacity and units.")
    }
    @Argument(help: "The name of the machine, or a prefix of its id.") package var machine: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(of: nil)
        let machine = try session.resolveMachine(machine, view)
        session.print(
            Rendering.json(machine: machine, view), or: Rendering.plainText(machine: machine, view))
    }
}

package struct MachineWhyVerb: Verb {
    package static let examples = [
        Example("Find out why a machine runs few units", "martlet machine why m1")
    ]
    package static var configuration: CommandConfiguration {
        entry("why", "Explain why units are not scheduled on a machine.")
    }
    @Argument(help: "The name of the machine, or a prefix of its id.") package var machine: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let view = try session.clusterSnapshot(of: nil, with: [.volumes])
        let machine = try session.resolveMachine(machine, view)
        let words = PlacementExplainer(view).lines(machine: machine)
        session.print(
            Rendering.object([
                ("machine", .string(machine)), ("reasons", .array(words.map { .string($0) })),
            ]),
            or: ([Rendering.plainText(machine: machine, view)] + words).joined(separator: "\n"))
    }
}

package struct MachineLabelVerb: Verb {
    package static let examples = [
        Example("Set a label", "martlet machine label m1 disk=ssd"),
        Example("Remove a label", "martlet machine label m1 disk="),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "label", "Set or remove the labels of a machine.",
            more: "Units select machines by label with MachineMetadata=. These labels override "
                + "those set with 'martlet-scheduler --label'.")
    }
    @Argument(help: "The name of the machine, or a prefix of its id.") package var machine: String
    @Argument(help: "Labels as KEY=VALUE. KEY= removes a label.") package var labels: [String]
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var changes: [(name: String, value: String)] = []
        for text in labels {
            let halves = text.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
            guard halves.count == 2, !halves[0].isEmpty else {
                throw .usage(
                    "invalid label '\(text)': use KEY=VALUE, or KEY= to remove a label")
            }
            if halves[0].contains(where: "!<>".contains) {
                session.note(
                    "warning: MachineMetadata= cannot select the label "
                        + "'\(TerminalText.escape(String(halves[0])))': its name has '!', '<' or '>'"
                )
            }
            changes.append((String(halves[0]), String(halves[1])))
        }
        let label = { (mark: inout MachineMark) throws(CommandError) in
            for change in changes where !mark.setLabel(change.name, to: change.value) {
                throw .usage("a machine can have at most \(ClusterModel.Limits.labels) labels")
            }
        }
        let view = try session.clusterSnapshot(of: nil)
        let name = try session.resolveMachine(machine, view)
        var mark = view.marks[name] ?? MachineMark()
        try label(&mark)
        try ClusterConfigDelivery.run(to: name, marked: mark, session)
        try session.updateMachines([name], "labeled", label)
    }
}

package struct MachineCordonVerb: Verb {
    package static let examples = [
        Example("Stop scheduling new units on a machine", "martlet machine cordon m1")
    ]
    package static var configuration: CommandConfiguration {
        entry("cordon", "Mark machines as unschedulable; their units keep running.")
    }
    @Argument(help: "The names of the machines.") package var machines: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.updateMachines(machines, "cordoned") { $0.cordoned = true }
    }
}

package struct MachineUncordonVerb: Verb {
    package static let examples = [
        Example("Return a machine to service after maintenance", "martlet machine uncordon m1")
    ]
    package static var configuration: CommandConfiguration {
        entry("uncordon", "Mark machines as schedulable again after 'cordon' or 'drain'.")
    }
    @Argument(help: "The names of the machines.") package var machines: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.updateMachines(machines, "uncordoned") {
            $0.cordoned = false
            $0.draining = false
            $0.movesVolumes = false
            $0.deadline = 0
        }
    }
}
