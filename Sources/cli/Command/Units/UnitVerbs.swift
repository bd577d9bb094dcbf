package import ArgumentParser
internal import Base
internal import Client
internal import Fleet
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
                + "The suffix '.service' is optional.",
            valueName: "unit"))
    package var units: [String] = []
    package init() {}

    /// The unit names, each with the path at which its local file may exist.
    func named(_ session: CommandContext) throws(CommandError) -> [(name: UnitName, path: String)] {
        guard !units.isEmpty else { throw .usage("specify at least one unit") }
        var named: [(UnitName, String)] = []
        for word in units { named.append(try session.unitFile(word)) }
        return named
    }
}

extension CommandContext {
    /// The default namespace for unit names that have none.
    var namespace: String? { globalOptions.namespace ?? variable("MARTLET_NAMESPACE") }

    func unitName(_ text: String) throws(CommandError) -> UnitName {
        try CommandContext.unitName(text, of: namespace)
    }

    private static func unitName(
        _ text: String, of namespace: String?
    ) throws(CommandError) -> UnitName {
        do throws(UnitFault) {
            return try UnitName(text, of: namespace?.isEmpty == true ? nil : namespace)
        } catch {
            throw .usage(error.message)
        }
    }

    /// The unit name and local path for an argument. The file's `Namespace=` applies if no other
    /// namespace is given.
    func unitFile(_ word: String) throws(CommandError) -> (name: UnitName, path: String) {
        let base = word.split(separator: "/").last.map(String.init) ?? word
        let plain = try CommandContext.unitName(base, of: nil)
        let path = String(word.dropLast(base.count)) + plain.description
        guard namespace == nil, plain.namespace == nil, Descriptor.exists(path) else {
            return (try unitName(base), path)
        }
        let file = UnitFile(String(decoding: try Descriptor.readAll(path: path), as: UTF8.self))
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
    static func read(_ path: String, as name: UnitName) throws(CommandError) -> String {
        let bytes = try Descriptor.readAll(path: path)
        guard let text = String(validating: bytes, as: UTF8.self) else {
            throw .failed("invalid unit file '\(path)': it is not valid UTF-8")
        }
        var faults: [UnitFault] = []
        _ = UnitSpec(UnitFile(text), of: name, &faults)
        guard faults.isEmpty else {
            throw .failed(
                "invalid unit file '\(path)': " + faults.map { "\($0)" }.joined(separator: "; ")
            )
        }
        return text
    }

    /// The unit file to use, in fleet's order: the cluster's, the local one, the cluster's template,
    /// the local template.
    fileprivate func text(
        _ name: UnitName, _ path: String, _ known: UnitWish?, replace: Bool
    ) throws(CommandError) -> String {
        let isFile = Descriptor.exists(path)
        if let known, !replace {
            if isFile, try CommandContext.read(path, as: name) != known.text {
                note(
                    "ignoring '\(path)', which differs from the unit file in the cluster. "
                        + "Add --replace to use it")
            }
            return known.text
        }
        if isFile { return try CommandContext.read(path, as: name) }
        if let known { return known.text }
        if let template = name.template {
            if let wish = try unitSpec(template) { return wish.text }
            let folder = path.lastIndex(of: "/").map { String(path[...$0]) } ?? ""
            let file = folder + template.own
            if Descriptor.exists(file) { return try CommandContext.read(file, as: name) }
        }
        throw .failed(
            "unit '\(name)' not found in the cluster, and there is no file '\(path)'. "
                + "Try 'martlet unit list-files'")
    }

    func unitSpec(_ name: UnitName) throws(CommandError) -> UnitWish? {
        let key = SystemKeys.units + Array(name.description.utf8)
        let answer: RangeResponse = try call("read unit '\(name)'") {
            $0.range(RangeRequest(key: key), retryPolicy, then: $1)
        }
        return answer.kvs.first.flatMap { try? UnitWish(decoding: $0.value.span) }
    }

    /// The spec of the instance's template, if its file has `Count=`. Throws if the template does
    /// not run this instance.
    private func countedTemplate(of name: UnitName) throws(CommandError) -> UnitWish? {
        guard let template = name.template, let spec = try unitSpec(template),
            UnitFile(spec.text).value("X-Martlet", "Count") != nil
        else { return nil }
        let count = spec.target == .inactive ? 0 : spec.instanceCount(of: template)
        guard (0..<count).contains(where: { template.instance($0 + 1) == name }) else {
            throw .failed(
                "'\(template)' has Count=, and '\(name)' is not one of its running instances. "
                    + "Use 'martlet unit scale \(template) COUNT'")
        }
        return spec
    }

    fileprivate func put(_ name: UnitName, _ wish: UnitWish) throws(CommandError) {
        let key = SystemKeys.units + Array(name.description.utf8)
        let _: PutResponse = try call("set the desired state of '\(name)'") {
            $0.put(PutRequest(key: key, value: wish.encoded), retryPolicy, then: $1)
        }
    }

    /// Sets the desired state of each unit and waits until it is reached. Nothing changes if one of
    /// the units is invalid.
    fileprivate func setDesiredState(
        _ target: UnitTarget, _ units: UnitArguments, _ block: UnitSubmitOptions
    ) throws(CommandError) {
        var wishes: [(name: UnitName, known: UnitWish?, wish: UnitWish)] = []
        for (name, path) in try units.named(self) {
            let known = try unitSpec(name)
            if known == nil, !Descriptor.exists(path), let spec = try countedTemplate(of: name) {
                // The instance follows its template. A copy of the file would be invalid for it.
                wishes.append((name, spec, spec))
                continue
            }
            var wish = known ?? UnitWish()
            wish.text = try text(name, path, known, replace: block.replace)
            if name.isTemplate, target != .inactive, wish.count == 0 {
                var faults: [UnitFault] = []
                let unitSpec = UnitSpec(UnitFile(wish.text), of: name, &faults)
                guard unitSpec.count != nil else {
                    throw .usage(
                        "'\(name)' is a template: specify an instance, such as '\(name.instance(1))', "
                            + "or set the number of instances with Count= or 'martlet unit scale'")
                }
            }
            // Submitting again does not stop what runs.
            if target != .inactive || known == nil { wish.target = target }
            wishes.append((name, known, wish))
        }
        for (name, known, wish) in wishes where wish != known { try put(name, wish) }
        let names = wishes.map(\.name.description)
        guard target != .inactive, !block.noBlock else {
            return print(
                .array(names.map { .string($0) }),
                or: wishes.map { name, known, wish in
                    "\(name) " + (wish == known ? "unchanged" : target.acknowledgement)
                }.joined(separator: "\n"))
        }
        try waitFor(names, target)
    }

    func waitFor(_ names: [String], _ target: UnitTarget) throws(CommandError) {
        let span = globalOptions.timeout?.span ?? Limits.units
        var shown = ""
        let (book, isOver) = try watchUnits(for: span) { book in
            let open = names.filter { book.outcome($0, target) == nil }
            let bar =
                "\(names.count - open.count) of \(names.count) \(target.label); waiting for \(open.first ?? "")"
            if bar != shown, !open.isEmpty { terminal.show(bar: bar) }
            shown = bar
            return open.isEmpty
        }
        var failures: [String] = []
        for name in names {
            switch book.outcome(name, target) {
            case .success(let words)?:
                terminal.print(isJSON ? Rendering.json(name, book).line : words)
            case .failure(let failure)?: failures.append(failure.message)
            case nil: failures.append("'\(name)' is not \(target.label) yet")
            }
        }
        guard failures.isEmpty else {
            let advice =
                isOver ? "" : ". Timed out, but the cluster keeps trying: see 'martlet unit status'"
            throw .failed(failures.joined(separator: "; ") + advice)
        }
    }
}

private struct UnitFailure: Error { var message: String }

extension UnitTarget {
    /// The desired state in text output.
    fileprivate var label: String { self == .launched ? "started" : word }

    /// What a command reports when it sets this state and does not wait for it.
    fileprivate var acknowledgement: String {
        self == .inactive ? label : "will be \(label)"
    }

    /// The desired state in JSON.
    fileprivate var word: String {
        switch self {
        case .inactive: "submitted"
        case .loaded: "loaded"
        case .launched: "launched"
        case .unrecognized(let number): "target \(number)"
        }
    }
}

extension SchedulerState {
    /// Whether the unit has reached the desired state or failed to; nil while that is undecided.
    fileprivate func outcome(_ name: String, _ target: UnitTarget) -> Result<String, UnitFailure>? {
        if name.contains("@.") {
            let instances = locations.keys.filter {
                (try? UnitName($0))?.template?.description == name
            }
            guard !instances.isEmpty else { return nil }
            return .success("\(name) has \(Formatting.count(instances.count, "instance"))")
        }
        if let reason = pendingReasons[name] {
            return .failure(UnitFailure(message: "'\(name)' is pending: \(reason)"))
        }
        let hash = desiredState(of: name).map { Hash64.of(Array($0.text.utf8)) }
        for place in currentLocations(name) {
            guard let report = place.report, report.hash == hash else { continue }
            if report.hopeless || !report.trouble.isEmpty {
                let why = report.trouble.isEmpty ? "it keeps failing" : report.trouble
                return .failure(UnitFailure(message: "'\(name)' on '\(place.machine)': \(why)"))
            }
            if target == .loaded { return .success("\(name) loaded on \(place.machine)") }
            if report.active == "active" {
                return .success("\(name) started on \(place.machine)")
            }
            if report.active == "failed" {
                return .failure(
                    UnitFailure(
                        message: "'\(name)' failed on '\(place.machine)' and will be retried"))
            }
        }
        return nil
    }
}

package struct UnitStartVerb: Verb {
    package static let examples = [
        Example(
            "Start a unit from a file in the current directory", "martlet unit start web.service"),
        Example("Start two instances of a template", "martlet unit start worker@1 worker@2"),
    ]
    package static var configuration: CommandConfiguration {
        entry("start", "Start units in the cluster and wait until they are active.")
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

extension CommandContext {
    fileprivate func requireUnitSpec(_ name: UnitName) throws(CommandError) -> UnitWish {
        if let wish = try unitSpec(name) { return wish }
        if let template = name.template, let spec = try unitSpec(template),
            spec.instanceCount(of: template) > 0
        {
            throw .failed(
                "'\(name)' is managed by its template. Use 'martlet unit scale \(template) COUNT', "
                    + "or run this command for '\(template)'")
        }
        throw .failed("unit '\(name)' not found. Try 'martlet unit list-files'")
    }

    /// Modifies the specs of existing units. Nothing changes if one of them is not found.
    fileprivate func change(
        _ units: UnitArguments, _ done: String, _ body: (inout UnitWish) -> Void
    ) throws(CommandError) {
        var wishes: [(name: UnitName, wish: UnitWish)] = []
        for (name, _) in try units.named(self) { wishes.append((name, try requireUnitSpec(name))) }
        for (name, wish) in wishes {
            var wish = wish
            body(&wish)
            try put(name, wish)
        }
        let names = wishes.map(\.name.description)
        print(
            .array(names.map { .string($0) }),
            or: names.map { "\($0) \(done)" }.joined(separator: "\n"))
    }
}

extension UnitWish {
    /// The number of instances of a template: from `unit scale`, or else from `Count=`.
    fileprivate func instanceCount(of template: UnitName) -> Int {
        var faults: [UnitFault] = []
        return count > 0 ? Int(count) : UnitSpec(UnitFile(text), of: template, &faults).count ?? 0
    }

    fileprivate var isJob: Bool {
        let file = UnitFile(text)
        return ["Job", "Schedule"].contains { file.value("X-Martlet", $0) != nil }
    }
}

package struct UnitStopVerb: Verb {
    package static let examples = [
        Example("Stop a unit", "martlet unit stop web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("stop", "Stop units and leave them loaded on their machines.")
    }
    @OptionGroup package var units: UnitArguments
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.change(units, "will be stopped") {
            // systemd may have started a loaded unit as a dependency; its machine needs a new assignment.
            // A job would take that for a new run.
            if $0.target == .loaded, !$0.isJob { $0.restarts += 1 }
            $0.target = .loaded
        }
    }
}

package struct UnitUnloadVerb: Verb {
    package static let examples = [
        Example("Unload a unit; its file stays in the cluster", "martlet unit unload web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("unload", "Stop units and remove them from their machines.")
    }
    @OptionGroup package var units: UnitArguments
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.change(units, "will be unloaded") { $0.target = .inactive }
    }
}

package struct UnitRestartVerb: Verb {
    package static let examples = [
        Example("Restart a unit", "martlet unit restart web.service")
    ]
    package static var configuration: CommandConfiguration {
        entry("restart", "Restart units on their current machines.")
    }
    @OptionGroup package var units: UnitArguments
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        try session.change(units, "will be restarted") {
            $0.target = .launched
            $0.restarts += 1
        }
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
        let name = try session.unitName(template)
        guard name.isTemplate else {
            throw .usage("'\(template)' is not a template: use a name such as 'worker@.service'")
        }
        guard count <= UnitFiles.Limits.count else {
            throw .usage("a template can have at most \(UnitFiles.Limits.count) instances")
        }
        guard var wish = try session.unitSpec(name) else {
            throw .failed(
                "unit '\(name)' not found. Submit it first: 'martlet unit submit \(name)'")
        }
        var faults: [UnitFault] = []
        guard !UnitSpec(UnitFile(wish.text), of: name, &faults).isGlobal else {
            throw .failed(
                "cannot scale '\(name)': it runs on every machine (Global=)")
        }
        wish.count = count
        wish.target = count == 0 ? .inactive : .launched
        try session.put(name, wish)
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
        entry("destroy", "Stop units and delete them from the cluster.")
    }
    @OptionGroup package var units: UnitArguments
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let names = try units.named(session).map(\.name)
        let all = names.map { "'\($0)'" }.joined(separator: ", ")
        try session.confirm(yes, "stop and delete \(all)")
        let keys = names.map { SystemKeys.units + Array($0.description.utf8) }
        let request = TxnRequest(
            compare: keys.map { Compare(result: .greater, target: .version, key: $0) },
            success: keys.map { Operation(operation: .deleteRange(DeleteRangeRequest(key: $0))) })
        let answer: TxnResponse = try session.call("destroy \(all)") {
            $0.transact(request, session.retryPolicy, then: $1)
        }
        guard answer.succeeded else {
            for name in names { _ = try session.requireUnitSpec(name) }
            throw .failed(
                "cannot destroy \(all): another client made a conflicting change. Try again")
        }
        session.print(
            .array(names.map { .string($0.description) }),
            or: names.map { "\($0) destroyed" }.joined(separator: "\n"))
    }
}

// MARK: Inspection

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
        entry("list", "List units and where they run.", aliases: ["ls"])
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
        let book = try session.clusterSnapshot()
        let machine = try machine.map { name throws(CommandError) in
            try session.resolveMachine(name, book)
        }
        // "waits" is a hidden alias of "pending".
        let wantsPending = [nil, "pending", "waits"].contains(state)
        let names = try filter.names(book.units, session).filter { name in
            let places = book.currentLocations(name).filter {
                (machine ?? $0.machine) == $0.machine
            }
            if places.isEmpty { return machine == nil && wantsPending }
            return state == nil || places.contains { $0.report?.active == state }
        }
        session.print(
            .array(names.map { Rendering.json($0, book) }), or: Rendering.plainText(names, book))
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
        let book = try session.clusterSnapshot()
        let names = try filter.names(book.desiredStates.keys.sorted(), session)
        var table = Table(["UNIT", "HASH", "DESIRED", "INSTANCES"])
        for name in names {
            let wish = book.desiredStates[name]!
            let template = (try? UnitName(name)).flatMap { $0.isTemplate ? $0 : nil }
            table.add([
                name, Rendering.hash(wish.text), wish.target.label,
                template.map { "\(wish.instanceCount(of: $0))" } ?? "-",
            ])
        }
        session.print(
            .array(
                names.map { name in
                    let wish = book.desiredStates[name]!
                    return Rendering.object([
                        ("unit", .string(name)), ("hash", .string(Rendering.hash(wish.text))),
                        ("target", .string(wish.target.word)),
                        ("count", .integer(Int64(wish.count))),
                    ])
                }), or: names.isEmpty ? "no unit files found" : table.text)
    }
}

extension CommandContext {
    func resolveUnit(_ unit: String, _ book: SchedulerState) throws(CommandError) -> UnitName {
        let name = try unitName(unit)
        let all = Set(book.units).union(book.desiredStates.keys).sorted()
        guard all.contains(name.description) else {
            let near = Suggestion.nearest(to: name.description, among: all)
            throw .failed(
                "unit '\(name)' not found. "
                    + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet unit list'"))
        }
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
        let book = try session.clusterSnapshot()
        let name = try session.resolveUnit(unit, book)
        let said = lines == 0 ? [] : try session.lastLines(name, lines, book)
        session.print(
            Rendering.json(name.description, book, saying: said),
            or: ([Rendering.plainText(name.description, book)] + (said.isEmpty ? [] : [""]) + said)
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
        let book = try session.clusterSnapshot()
        let name = try session.resolveUnit(unit, book).description
        let reasons = [Rendering.reason(name, book)] + PlacementExplainer(book).lines(unit: name)
        let words = reasons.joined(separator: "\n")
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
        let book = try session.clusterSnapshot()
        let name = try session.resolveUnit(unit, book).description
        let text = book.desiredState(of: name)?.text ?? ""
        session.print(
            Rendering.object([("unit", .string(name)), ("text", .string(text))]),
            or: text.hasSuffix("\n") ? String(text.dropLast()) : text)
    }
}
