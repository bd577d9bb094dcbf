package import ArgumentParser
internal import Base
internal import Client
internal import Daemon
internal import EventLoop
internal import Fleet
internal import Templates
internal import UnitFiles
internal import Wire

/// A unit file that was read locally and has passed validation.
struct LocalUnitFile {
    var name: UnitName
    var path: String
    var text: String

    /// The path of podman in `ExecStart=`; nil if the unit does not run podman.
    var podman: String? {
        UnitFile(text).settings.lazy.filter { $0.section == "Service" && $0.key == "ExecStart" }
            .compactMap { $0.value.drop { "-@:+!".contains($0) }.split(separator: " ").first }
            .first { $0.hasSuffix("/podman") }.map(String.init)
    }
}

extension CommandContext {
    /// Reads the given files, and all unit files in the given directories.
    func localUnitFiles(_ paths: [String]) throws(CommandError) -> [LocalUnitFile] {
        guard !paths.isEmpty else { throw .usage("specify at least one file or directory") }
        var drafts: [LocalUnitFile] = []
        for path in paths {
            for file in try CommandContext.unitFiles(at: path) {
                let name = try unitFile(file).name
                if let other = drafts.first(where: { $0.name == name }) {
                    throw .failed(
                        "unit '\(name)' is defined twice: in '\(other.path)' and in '\(file)'")
                }
                drafts.append(
                    LocalUnitFile(
                        name: name, path: file, text: try CommandContext.read(file, as: name)))
            }
        }
        return drafts
    }

    private static func unitFiles(at path: String) throws(CommandError) -> [String] {
        guard let names = try? SmallFile.names(in: path) else { return [path] }
        let units = names.sorted().filter { name in
            UnitName.kinds.contains { name.hasSuffix("." + $0) }
        }
        guard !units.isEmpty else { throw .failed("no unit files found in '\(path)'") }
        return units.map { path.hasSuffix("/") ? path + $0 : "\(path)/\($0)" }
    }
}

// MARK: verify

package struct UnitVerifyVerb: Verb {
    package static let examples = [
        Example("Check a unit file before submitting it", "martlet unit verify web.service"),
        Example("Check all unit files in a directory", "martlet unit verify units/"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "verify", "Check unit files for errors without submitting them.",
            more: """
                If systemd is installed, this also runs 'systemd-analyze verify'. An executable \
                that is missing on this machine is not an error, because it is only needed where \
                the unit runs. A missing podman is reported as a note, because all units from \
                'martlet unit import' need it.
                """)
    }
    @Argument(help: "Unit files, or directories of unit files.") package var paths: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var isSound = true
        for draft in try session.localUnitFiles(paths) {
            let complaints = try SystemdAnalyzer(session).problems(of: draft)
            isSound = isSound && complaints.isEmpty
            let missing = draft.podman.flatMap { Descriptor.exists($0) ? nil : $0 }
            session.print(
                Rendering.object([
                    ("unit", .string(draft.name.description)), ("sound", .bool(complaints.isEmpty)),
                    ("complaints", .array(complaints.map { .string($0) })),
                    ("missing", .array(missing.map { [.string($0)] } ?? [])),
                ]),
                or: complaints.isEmpty
                    ? "\(draft.path) is valid"
                        + (missing.map {
                            "; it needs '\($0)', which is not installed on this machine"
                        } ?? "")
                    : complaints.map { "\(draft.path): \($0)" }.joined(separator: "\n"))
        }
        if !isSound { throw .failed("verification failed: systemd-analyze reported problems") }
    }
}

/// Runs `systemd-analyze verify` on a copy of a unit file in a temporary directory.
private struct SystemdAnalyzer {
    private let session: CommandContext
    private static let program = "/usr/bin/systemd-analyze"

    init(_ session: CommandContext) { self.session = session }

    /// The problems that systemd reports; empty if systemd is not installed.
    func problems(of draft: LocalUnitFile) throws(CommandError) -> [String] {
        guard Descriptor.exists(SystemdAnalyzer.program) else { return [] }
        let folder = try Descriptor.makeTemporaryFolder()
        // A template is verified as its first instance.
        let name = draft.name.isTemplate ? draft.name.instance(1) : draft.name
        let file = "\(folder)/\(name)"
        defer {
            Descriptor.remove(file)
            Descriptor.removeFolder(folder)
        }
        try Descriptor.writeNew(file, Array(draft.text.utf8), mode: 0o644)
        let said = try session.output(
            of: SystemdAnalyzer.program, ["verify", "--man=no", "--recursive-errors=no", file])
        let lines = said.split(separator: "\n").map(String.init).filter {
            $0.contains(name.description) && !$0.contains(" is not executable: No such file")
        }
        return lines.prefix(Limits.verifyMessages).map { SystemdAnalyzer.short($0, file) }
    }

    /// "/tmp/…/web.service:3: Unknown key" → "line 3: Unknown key"
    private static func short(_ line: String, _ file: String) -> String {
        guard line.hasPrefix(file + ":") else { return line }
        let rest = line.dropFirst(file.count + 1)
        let number = rest.prefix { $0.isNumber }
        return number.isEmpty ? String(rest) : "line \(number)\(rest.dropFirst(number.count))"
    }
}

// MARK: diff

package struct UnitDiffVerb: Verb {
    package static let examples = [
        Example("Show what 'martlet unit apply' would change", "martlet unit diff units/"),
        Example("Compare one file", "martlet unit diff web.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry("diff", "Compare local unit files with those in the cluster.")
    }
    @Argument(help: "Unit files, or directories of unit files.") package var paths: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        for draft in try session.localUnitFiles(paths) {
            let known = try session.unitSpec(draft.name)?.text
            let isSame = known == draft.text
            let changes = Difference.unified(
                Array((known ?? "").utf8), Array(draft.text.utf8),
                names: ("cluster/\(draft.name)", draft.path))
            if session.isJSON {
                session.print(
                    Rendering.object([
                        ("unit", .string(draft.name.description)), ("changed", .bool(!isSame)),
                        Rendering.bytes("diff", isSame ? [] : changes),
                    ]))
            } else if !isSame {
                session.terminal.print(changes)
            }
        }
    }
}

// MARK: apply

package struct UnitApplyVerb: Verb {
    package static let examples = [
        Example("Apply all unit files in a directory", "martlet unit apply -f units/"),
        Example("Preview the changes", "martlet unit apply -f units/ --dry-run"),
        Example(
            "Also destroy units that are not in the directory",
            "martlet unit apply -f units/ --prune"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "apply", "Create or update units from unit files.",
            more: """
                New units are started; new templates only if they set Count=. A unit whose file \
                has changed keeps its desired state and, if it is running, is restarted with the \
                new file. Unchanged units are not touched.
                """)
    }
    @Option(
        name: [.customShort("f"), .long],
        help: ArgumentHelp(
            "A unit file, or a directory of unit files. May be repeated.", valueName: "path")
    )
    package var file: [String] = []
    @Flag(help: "Print the changes without applying them.") package var dryRun = false
    @Flag(help: "Destroy units in the same namespaces that are not among the files.")
    package var prune = false
    @Flag(help: "Do not ask for confirmation.") package var yes = false
    @Flag(help: "Do not wait for the units to start.") package var noBlock = false
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let drafts = try session.localUnitFiles(file)
        let known = try session.unitSpecs()
        var steps: [UnitChange] = []
        for draft in drafts {
            if let step = UnitChange(draft, known[draft.name.description]) { steps.append(step) }
        }
        if prune { steps += gone(drafts, known, session) }
        session.printChanges(steps, of: drafts.count)
        guard !dryRun, !steps.isEmpty else { return }
        let lost = steps.filter { $0.spec == nil }.map { "'\($0.name)'" }
        if !lost.isEmpty {
            try session.confirm(yes, "stop and delete \(lost.joined(separator: ", "))")
        }
        try session.applyChanges(steps, noBlock: noBlock)
    }

    private func gone(
        _ drafts: [LocalUnitFile], _ known: [String: StoredUnitSpec], _ session: CommandContext
    ) -> [UnitChange] {
        let owners = Set(drafts.map(\.name.namespace))
        return known.keys.sorted().compactMap { text in
            guard let name = try? UnitName(text), owners.contains(name.namespace),
                !drafts.contains(where: { $0.name == name })
            else { return nil }
            return UnitChange(name: name, spec: nil, revision: known[text]!.revision, isNew: false)
        }
    }
}

extension CommandContext {
    /// Creates or updates the cluster's units from these files.
    func apply(_ drafts: [LocalUnitFile], noBlock: Bool) throws(CommandError) {
        let known = try unitSpecs()
        let steps = drafts.compactMap { UnitChange($0, known[$0.name.description]) }
        printChanges(steps, of: drafts.count)
        try applyChanges(steps, noBlock: noBlock)
    }

    fileprivate func printChanges(_ steps: [UnitChange], of count: Int) {
        print(
            .array(steps.map(\.json)),
            or: steps.isEmpty
                ? "\(Formatting.count(count, "unit")): nothing to change"
                : steps.map(\.text).joined(separator: "\n"))
    }

    fileprivate func applyChanges(_ steps: [UnitChange], noBlock: Bool) throws(CommandError) {
        for start in stride(from: 0, to: steps.count, by: Limits.unitsTogether) {
            try commitChanges(Array(steps[start..<min(steps.count, start + Limits.unitsTogether)]))
        }
        let started = steps.filter { $0.spec?.target == .launched }.map(\.name.description)
        if !noBlock, !started.isEmpty { try waitFor(started, .launched) }
    }
}

/// A unit's stored spec, and the revision at which it was last modified.
struct StoredUnitSpec {
    var spec: UnitWish
    var revision: Int64
}

/// One change that `unit apply` makes.
private struct UnitChange {
    var name: UnitName
    /// The new spec; nil to destroy the unit.
    var spec: UnitWish?
    /// The mod revision that was read; 0 if the unit did not exist.
    var revision: Int64
    var isNew: Bool

    init(name: UnitName, spec wish: UnitWish?, revision: Int64, isNew: Bool) {
        self.name = name
        self.spec = wish
        self.revision = revision
        self.isNew = isNew
    }

    /// Fails if the unit file is unchanged.
    init?(_ draft: LocalUnitFile, _ known: StoredUnitSpec?) {
        guard known?.spec.text != draft.text else { return nil }
        var wish = known?.spec ?? UnitWish()
        wish.text = draft.text
        if known == nil {
            var faults: [UnitFault] = []
            let unitSpec = UnitSpec(UnitFile(draft.text), of: draft.name, &faults)
            let canRun = !draft.name.isTemplate || unitSpec.count != nil
            wish.target = canRun ? .launched : .inactive
        }
        self.init(
            name: draft.name, spec: wish, revision: known?.revision ?? 0, isNew: known == nil)
    }

    private var action: String { spec == nil ? "destroy" : isNew ? "add" : "change" }

    var text: String { "\(action) \(name)" }

    var json: JSON {
        Rendering.object([("unit", .string(name.description)), ("deed", .string(action))])
    }

    var key: [UInt8] { SystemKeys.units + Array(name.description.utf8) }

    var operation: Operation {
        let choice: Operation.Choice =
            spec.map { .put(PutRequest(key: key, value: $0.encoded)) }
            ?? .deleteRange(DeleteRangeRequest(key: key))
        return Operation(operation: choice)
    }
}

extension CommandContext {
    func unitSpecs() throws(CommandError) -> [String: StoredUnitSpec] {
        let prefix = SchedulerState.prefixes(of: namespace)[0]
        var known: [String: StoredUnitSpec] = [:]
        let _: RangeResponse = try call("read the unit files") { client, then in
            client.scan(
                RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix)), retryPolicy,
                onPart: { part in
                    for pair in part.kvs {
                        guard let wish = try? UnitWish(decoding: pair.value.span) else { continue }
                        let name = pair.key.dropFirst(SystemKeys.units.count)
                        known[String(decoding: name, as: UTF8.self)] = StoredUnitSpec(
                            spec: wish, revision: pair.modRevision)
                    }
                }, then: then)
        }
        return known
    }

    /// Commits the changes in one transaction, which fails if another client has changed any unit.
    fileprivate func commitChanges(_ steps: [UnitChange]) throws(CommandError) {
        let request = TxnRequest(
            compare: steps.map { Compare(target: .mod, key: $0.key, number: $0.revision) },
            success: steps.map(\.operation))
        let answer: TxnResponse = try call("apply the unit files") {
            $0.transact(request, retryPolicy, then: $1)
        }
        guard answer.succeeded else {
            throw .failed(
                "cannot apply the unit files: another client changed the same units. "
                    + "Check 'martlet unit diff' and try again")
        }
    }
}

extension CommandContext {
    /// Runs a program and returns its standard output and standard error together.
    fileprivate func output(of program: String, _ arguments: [String]) throws(CommandError)
        -> String
    {
        var said: [UInt8] = []
        var open = 3
        let child: Child
        do throws(LoopFailure) {
            child = try Child.start(
                on: loop, .init(program, arguments, output: .piped, errors: .piped)
            ) { _ in open -= 1 }
        } catch {
            throw .failed("cannot run '\(program)': \(error)")
        }
        for stream in [child.output, child.errors] {
            stream?.onRead = { bytes in
                said += bytes.array
                return bytes.count
            }
            stream?.onEnd = { _ in open -= 1 }
            stream?.resumeReading()
        }
        let isOver = loop.run(for: Limits.verify) { open == 0 }
        for stream in [child.output, child.errors] { stream?.close() }
        if !isOver {
            child.kill(9)
            throw .failed("timed out waiting for '\(program)'")
        }
        return String(decoding: said, as: UTF8.self)
    }
}
