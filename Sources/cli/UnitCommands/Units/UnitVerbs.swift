package import ArgumentParser
internal import Base
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import Plans
internal import Records
internal import UnitFiles
internal import Wire

package struct UnitNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "unit", "Run and manage systemd units in the cluster.",
            [
                UnitStartVerb.self, UnitStopVerb.self, UnitRestartVerb.self, UnitSubmitVerb.self,
                UnitLoadVerb.self, UnitUnloadVerb.self, UnitDestroyVerb.self, UnitListVerb.self,
                UnitListFilesVerb.self, UnitStatusVerb.self, UnitCatVerb.self, UnitVerifyVerb.self,
                UnitDiffVerb.self, UnitApplyVerb.self, UnitScaleVerb.self, UnitWhyVerb.self,
                UnitUpdateVerb.self, UnitRevertVerb.self, UnitJournalVerb.self, UnitExecVerb.self,
                UnitImportVerb.self, UnitExportNoun.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct UnitArguments: ParsableArguments {
    @Argument(
        help: ArgumentHelp(
            "Unit names, such as 'web.service' or 'web@1.service', or paths of unit files. "
                + "The suffix '.service' is optional, and 'web' means 'web@.service' if there is no "
                + "'web.service'. The Quadlet file 'web.container' is 'web.service'.",
            valueName: "unit"))
    package var units: [String] = []
    package init() {}

    /// The unit names, each with the path at which its local file may exist.
    func named(_ session: CommandContext) throws(CommandError) -> [(name: UnitName, path: String)] {
        guard !units.isEmpty else { throw .usage("specify at least one unit") }
        var named: [(UnitName, String)] = []
        var seen: Set<UnitName> = []
        for word in units {
            var unit = try session.unitFile(word)
            if !word.contains("/"), !Descriptor.exists(unit.path),
                try UnitLookup.storedName(word, session) != unit.name
            {
                unit = try session.unitFile(word + "@")
            }
            if seen.insert(unit.name).inserted { named.append(unit) }
        }
        return named
    }
}

extension CommandContext {
    /// The unit name and local path for an argument. The file's `Namespace=` applies if no other
    /// namespace is given.
    func unitFile(_ word: String) throws(CommandError) -> (name: UnitName, path: String) {
        try ForeignFile.refuse(at: word)
        let base = word.split(separator: "/").last.map(String.init) ?? word
        let plain = try CommandContext.unitName(base, of: nil)
        let path = LocalUnitFile.preferringQuadlet(
            String(word.dropLast(base.count)) + plain.description,
            isAsked: word.hasSuffix(Quadlet.suffix))
        guard namespace == nil, plain.namespace == nil, Descriptor.exists(path) else {
            return (try unitName(base), path)
        }
        let file = UnitFile(try LocalUnitFile.text(at: path))
        return (try CommandContext.unitName(base, of: file.value("X-Martlet", "Namespace")), path)
    }
}

extension UnitName {
    /// The name without its namespace, which is the name of the local file.
    fileprivate var own: Substring {
        description[
            (description.firstIndex(of: ":").map(description.index(after:))
                ?? description.startIndex)...]
    }
}

/// The options that `unit start`, `unit load` and `unit submit` share.
package struct UnitSubmitOptions: ParsableArguments {
    @Flag(help: "Do not wait for the operation to finish.") package var noBlock = false
    @Flag(help: "Replace the unit file stored in the cluster with the local file.")
    package var replace = false
    package init() {}
}

// MARK: Desired state

extension CommandContext {
    /// The unit file to use, in fleet's order: the cluster's, the local one, the cluster's template,
    /// the local template.
    private func text(
        _ name: UnitName, _ path: String, _ known: DesiredUnitRecord?, replace: Bool
    ) throws(CommandError) -> String {
        if Descriptor.exists(path) {
            let file = try LocalUnitFile(path, as: name)
            guard let known, !replace else {
                if file.text != known?.text { try admit(file, count: known?.count ?? 0) }
                return file.text
            }
            if !file.isSame(as: known.text) {
                note(
                    "ignoring '\(path)', which differs from the unit file in the cluster. "
                        + "Add --replace to use it")
            }
        }
        if let known { return known.text }
        if let text = try templateText(name, path) { return text }
        throw .failed(
            "unit '\(name)' not found in the cluster, and there is no file '\(path)'. "
                + "Try 'martlet unit list-files'")
    }

    /// The file of an instance's template, checked with `%i` expanded.
    private func templateText(_ name: UnitName, _ path: String) throws(CommandError) -> String? {
        guard let template = name.template else { return nil }
        if let text = try storedUnit(template)?.spec.text {
            _ = try LocalUnitFile(name: name, path: name.description, text: text).check()
            return text
        }
        let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
        let local = LocalUnitFile.preferringQuadlet(folder + template.own)
        guard Descriptor.exists(local) else { return nil }
        let file = try LocalUnitFile(local, as: name)
        try admit(file)
        return file.text
    }

    /// Sets the desired state of the units in one transaction, and waits until it is reached.
    fileprivate func setDesiredState(
        _ target: UnitTarget, _ units: UnitArguments, _ options: UnitSubmitOptions
    ) throws(CommandError) {
        let named = try units.named(self)
        var changes: [UnitChange] = []
        try commit("change \(Formatting.names(named.map(\.name)))") { () throws(CommandError) in
            var (own, inherited) = ([UnitChange](), [UnitChange]())
            for (name, path) in named {
                let stored = try storedUnit(name)
                let hasOwnFile = stored != nil || Descriptor.exists(path)
                let template = hasOwnFile ? nil : try storedTemplate(of: name)
                let following = try planned { () throws(PlanRefusal) in
                    try UnitChange.following(template, as: name, target)
                }
                if let following {
                    inherited.append(following)
                    continue
                }
                let file = try text(name, path, stored?.spec, replace: options.replace)
                own.append(
                    try planned { () throws(PlanRefusal) in
                        try UnitChange.setting(target, of: name, text: file, stored: stored)
                    })
            }
            let repeated = own.filter(\.isRepeatedStart).map(\.name)
            if target == .launched, !repeated.isEmpty {
                let view = try clusterSnapshot(of: try scope(of: repeated))
                own = own.map { $0.restartingIfExited(in: view) }
            }
            changes = own + inherited
            try checkPorts(in: changes)
            return own.map(\.write)
        }
        guard target == .inactive || options.noBlock else {
            return try waitForArrival(
                changes.map { UnitGoal($0, target == .loaded ? .loaded : .started) })
        }
        print(
            .array(changes.map { .string($0.name.description) }),
            or: changes.map { "\($0.name) " + ($0.isNoOp ? "unchanged" : target.acknowledgement) }
                .joined(separator: "\n"))
    }
}

extension UnitTarget {
    /// The desired state in text output.
    var label: String { self == .launched ? "started" : word }

    /// What a command reports when it sets this state and does not wait for it.
    fileprivate var acknowledgement: String {
        self == .inactive ? label : "will be \(label)"
    }

    /// The desired state in JSON.
    var word: String {
        switch self {
        case .inactive: "submitted"
        case .loaded: "loaded"
        case .launched: "launched"
        case .unrecognized(let number): "target \(number)"
        }
    }
}

package struct UnitStartVerb: Verb {
    package static let examples = [
        Example(
            "Start a unit from a file in the current directory", "martlet unit start web.service"),
        Example("Start two instances of a template", "martlet unit start worker@1 worker@2"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "start", "Start units in the cluster and wait until they are active.",
            more: """
                All units are changed in one transaction. For a template, the command waits for \
                every instance. \(UnitChangeArguments.waiting)
                """)
    }
    @OptionGroup package var units: UnitArguments
    @OptionGroup package var options: UnitSubmitOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.setDesiredState(.launched, units, options)
    }
}

package struct UnitLoadVerb: Verb {
    package static let examples = [
        Example("Load a unit without starting it", "martlet unit load web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("load", "Schedule units onto machines without starting them.")
    }
    @OptionGroup package var units: UnitArguments
    @OptionGroup package var options: UnitSubmitOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.setDesiredState(.loaded, units, options)
    }
}

package struct UnitSubmitVerb: Verb {
    package static let examples = [
        Example("Store a template in the cluster", "martlet unit submit worker@.service"),
        Example(
            "Replace the file of an existing unit", "martlet unit submit --replace web.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry("submit", "Store unit files in the cluster without starting them.")
    }
    @OptionGroup package var units: UnitArguments
    @OptionGroup package var options: UnitSubmitOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.setDesiredState(.inactive, units, options)
    }
}

/// The units of `unit stop`, `unload`, `restart` and `destroy`, and whether to wait for them.
package struct UnitChangeArguments: ParsableArguments {
    @OptionGroup package var units: UnitArguments
    @Flag(help: "Do not wait for the operation to finish.") package var noBlock = false
    package init() {}

    static let waiting = """
        Without --timeout, the command waits for as long as an image is being pulled or systemd \
        is starting or stopping the units, and otherwise gives up after 30 seconds without progress.
        """

    /// Edits the units, and waits until they have reached `goal`.
    fileprivate func apply(_ edit: UnitEdit, _ session: CommandContext, until goal: UnitGoal.Kind)
        throws(CommandError)
    {
        let changes = try session.modifyUnits(try units.named(session).map(\.name)) { _ in edit }
        try session.finish(changes, goal, noBlock: noBlock)
    }
}

package struct UnitStopVerb: Verb {
    package static let examples = [
        Example("Stop a unit", "martlet unit stop web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "stop", "Stop units and leave them loaded on their machines.",
            more: UnitChangeArguments.waiting)
    }
    @OptionGroup package var arguments: UnitChangeArguments
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try arguments.apply(.stop, session, until: .stopped)
    }
}

package struct UnitUnloadVerb: Verb {
    package static let examples = [
        Example("Unload a unit; its file stays in the cluster", "martlet unit unload web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "unload", "Stop units and remove them from their machines.",
            more: UnitChangeArguments.waiting)
    }
    @OptionGroup package var arguments: UnitChangeArguments
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try arguments.apply(.unload, session, until: .unloaded)
    }
}

package struct UnitRestartVerb: Verb {
    package static let examples = [
        Example("Restart a unit", "martlet unit restart web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "restart", "Restart units on their current machines.",
            more: """
                Exits with 1 if a unit fails to start, or fails within 3 seconds of \
                becoming active. \(UnitChangeArguments.waiting)
                """)
    }
    @OptionGroup package var arguments: UnitChangeArguments
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try arguments.apply(.restart, session, until: .restarted)
    }
}

package struct UnitScaleVerb: Verb {
    package static let examples = [
        Example("Run the instances worker@1 to worker@5", "martlet unit scale worker@.service 5")
    ]
    package static var configuration: CommandConfiguration {
        entry("scale", "Set the number of instances of a template.")
    }
    @Argument(help: "The template, such as 'worker@.service'.") package var template: String
    @Argument(help: "The desired number of instances.") package var count: UInt32
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let name = try UnitLookup.storedName(template, session)
        guard name.isTemplate else {
            throw .usage("'\(template)' is not a template: use a name such as 'worker@.service'")
        }
        guard count <= UnitFiles.Limits.count else {
            throw .usage("a template can have at most \(UnitFiles.Limits.count) instances")
        }
        guard try session.storedUnit(name) != nil else {
            throw .failed(
                "unit '\(name)' not found. Submit it first: 'martlet unit submit \(name)'")
        }
        _ = try session.modifyUnits([name]) { _ in .scale(count) }
        session.print(
            Rendering.object([
                ("unit", .string(name.description)), ("count", .integer(Int64(count))),
            ]),
            or: "\(name) scaled to \(Formatting.count(Int(count), "instance"))")
    }
}

package struct UnitDestroyVerb: Verb {
    package static let examples = [
        Example("Destroy a unit without confirmation", "martlet unit destroy web.service --yes")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "destroy", "Stop units and delete them from the cluster.",
            more: UnitChangeArguments.waiting, aliases: removalAliases)
    }
    @OptionGroup package var arguments: UnitChangeArguments
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let names = try arguments.units.named(session).map(\.name)
        try session.confirm(yes, "stop and delete \(Formatting.names(names))")
        var removals: [UnitRemoval] = []
        let what = "destroy \(Formatting.names(names))"
        for name in names { try requirePermission(for: name, what, session) }
        let scope = try session.scope(of: names)
        try session.commit(what) { () throws(CommandError) in
            let view = try session.clusterSnapshot(of: scope)
            removals = []
            for name in names {
                let stored = try session.storedUnit(name)
                let template = stored == nil ? try session.storedTemplate(of: name) : nil
                removals.append(
                    try planned { () throws(PlanRefusal) in
                        try UnitRemoval(
                            of: name, stored: stored, template: template, view,
                            seesAssignments: scope == nil)
                    })
            }
            return removals.flatMap(\.writes)
        }
        // A user who may change only a namespace's units cannot delete the digests.
        for write in removals.flatMap({ [$0.digestDeletion, $0.secretDeletion] }).compactMap({ $0 })
        {
            _ = try? session.commit("delete what the units have left", [write])
        }
        try session.finish(removals.map(\.change), .destroyed, noBlock: arguments.noBlock)
    }

    /// The store audits writes but not reads, so it is a write that must be refused. This one
    /// could delete only a key that does not exist.
    private func requirePermission(
        for name: UnitName, _ what: String, _ session: CommandContext
    ) throws(CommandError) {
        let key = SystemKeys.units + Array(name.description.utf8)
        if try session.mayRead(key, what) { return }
        _ = try session.commit(what, [GuardedWrite(key: key, revision: 0, operation: .delete(key))])
    }
}
