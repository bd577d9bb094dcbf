package import ArgumentParser
internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
package import CommandBase
internal import EventLoop
internal import Plans
internal import Templates
internal import UnitFiles
internal import Wire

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
                the unit runs. A deprecated setting that systemd still applies is a warning. A \
                missing podman is reported as a note, because all units from \
                'martlet unit import' need it.
                """)
    }
    @Argument(help: "Unit files, or directories of unit files.") package var paths: [String] = []
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        var isValid = true
        for draft in try session.localUnitFiles(paths) {
            let warnings = try session.admit(draft).map(\.description)
            let messages = try SystemdAnalyzer(session).messages(about: draft)
            let notices = messages.filter(SystemdAnalyzer.isNotice).prefix(Limits.verifyMessages)
            let problems = messages.filter { !SystemdAnalyzer.isNotice($0) }
                .prefix(Limits.verifyMessages)
            for notice in notices { session.note("warning: \(draft.path): \(notice.printable)") }
            isValid = isValid && problems.isEmpty
            let missing = draft.podman.flatMap { Descriptor.exists($0) ? nil : $0 }
            session.print(
                Rendering.object([
                    ("unit", .string(draft.name.description)), ("sound", .bool(problems.isEmpty)),
                    ("valid", .bool(problems.isEmpty)),
                    ("complaints", .array(problems.map { .string($0) })),
                    ("errors", .array(problems.map { .string($0) })),
                    ("warnings", .array((warnings + Array(notices)).map { .string($0) })),
                    ("missing", .array(missing.map { [.string($0)] } ?? [])),
                ]),
                or: problems.isEmpty
                    ? "\(draft.path) is valid"
                        + (missing.map {
                            "; it needs '\($0)', which is not installed on this machine"
                        } ?? "")
                    : Rendering.escapedLines(problems.map { "\(draft.path): \($0)" }))
        }
        if !isValid { throw .failed("verification failed: systemd-analyze reported problems") }
    }
}

/// Runs `systemd-analyze verify` on a copy of a unit file in a temporary directory.
private struct SystemdAnalyzer {
    private let session: CommandContext
    private static let program = "/usr/bin/systemd-analyze"

    init(_ session: CommandContext) { self.session = session }

    /// Whether systemd only advises against a setting, and still applies it.
    static func isNotice(_ message: String) -> Bool {
        let text = message.lowercased()
        return ["please use", "please update", "is not safe!"].contains { text.contains($0) }
            && !text.contains("ignor")
    }

    /// What systemd reports; empty if systemd is not installed.
    func messages(about draft: LocalUnitFile) throws(CommandError) -> [String] {
        guard Descriptor.exists(SystemdAnalyzer.program) else { return [] }
        var text = draft.text
        if Quadlet(UnitFile(text), of: draft.name) != nil {
            // systemd checks its own sections, and the lines keep their numbers.
            text = text.replacing("[Container]", with: "[X-Container]")
                .replacing("[Quadlet]", with: "[X-Quadlet]")
            // It refuses some characters of a path in a section's name.
            text = text.split(separator: "\n", omittingEmptySubsequences: false)
                .map { $0.hasPrefix("[X-File ") ? "[X-File]" : $0 }.joined(separator: "\n")
            text += "\n[Service]\nExecStart=/bin/true\n"
        }
        let folder = try Descriptor.makeTemporaryFolder()
        // A template is verified as its first instance.
        let name = draft.name.isTemplate ? draft.name.instance(1) : draft.name
        let file = "\(folder)/\(name)"
        defer {
            Descriptor.remove(file)
            Descriptor.removeFolder(folder)
        }
        try Descriptor.writeNew(file, Array(text.utf8), mode: 0o644)
        let printed = try session.output(
            of: SystemdAnalyzer.program, ["verify", "--man=no", "--recursive-errors=no", file])
        let lines = printed.split(separator: "\n").map(String.init).filter {
            $0.contains(name.description) && !$0.contains(" is not executable: No such file")
        }
        return lines.map { SystemdAnalyzer.short($0, file) }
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
            let known = try session.storedUnit(draft.name)?.spec.text
            let isSame = known.map(draft.isSame) ?? false
            let changes = Difference.unified(
                LocalUnitFile.normalized(known ?? ""), LocalUnitFile.normalized(draft.text),
                names: ("cluster/\(draft.name)", draft.path))
            if session.isJSON {
                session.print(
                    Rendering.object([
                        ("unit", .string(draft.name.description)), ("changed", .bool(!isSame)),
                        Rendering.bytes("diff", isSame ? [] : changes),
                    ]))
            } else if !isSame {
                session.terminal.print(
                    Array(TerminalText.escape(changes, keepingLayout: true).utf8))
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
                new file by a rolling update, which the command waits for. Unchanged units are \
                not touched.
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
        let known = try session.storedUnits()
        let pruned = prune ? UnitChange.pruning(known, keeping: Set(drafts.map(\.name))) : []
        let changes = try session.changes(drafts, known) + pruned
        session.printChanges(changes, of: drafts.count)
        let unfinished = UnfinishedUpdates.note(of: drafts, besides: changes, session)
        guard !dryRun else { return }
        let lost = changes.filter { $0.new == nil }.map(\.name)
        if !lost.isEmpty { try session.confirm(yes, "stop and delete \(Formatting.names(lost))") }
        try session.applyChanges(changes, unfinished, noBlock: noBlock)
    }
}

extension CommandContext {
    /// Creates or updates the cluster's units from these files, and returns how many it changed.
    @discardableResult
    func apply(_ drafts: [LocalUnitFile], noBlock: Bool) throws(CommandError) -> Int {
        let changes = try changes(drafts, try storedUnits())
        printChanges(changes, of: drafts.count)
        let unfinished = UnfinishedUpdates.note(of: drafts, besides: changes, self)
        try applyChanges(changes, unfinished, noBlock: noBlock)
        return changes.count
    }

    /// The changes for the files that are new or differ from the stored ones.
    fileprivate func changes(
        _ drafts: [LocalUnitFile], _ known: [String: StoredUnitSpec]
    ) throws(CommandError) -> [UnitChange] {
        var changes: [UnitChange] = []
        for draft in drafts {
            let old = known[draft.name.description]
            if let old, draft.isSame(as: old.spec.text) { continue }
            try admit(draft, count: old?.spec.count ?? 0)
            changes.append(.applying(draft.text, to: draft.name, stored: old))
        }
        try checkPorts(in: changes)
        return changes
    }

    fileprivate func printChanges(_ changes: [UnitChange], of count: Int) {
        print(
            .array(
                changes.map {
                    Rendering.object([
                        ("unit", .string($0.name.description)), ("deed", .string($0.action)),
                        ("action", .string($0.action)),
                    ])
                }),
            or: changes.isEmpty
                ? "\(Formatting.count(count, "unit")): nothing to change"
                : changes.map { "\($0.action) \($0.name)" }.joined(separator: "\n"))
    }

    fileprivate func applyChanges(
        _ changes: [UnitChange], _ unfinished: [UnitGoal], noBlock: Bool
    ) throws(CommandError) {
        if !changes.isEmpty, try !commit("apply the unit files", changes.map(\.write)) {
            throw .failed(
                "cannot apply the unit files: another client changed the same units. "
                    + "Check 'martlet unit diff' and try again")
        }
        guard !noBlock else { return }
        let started = changes.filter { $0.new?.target == .launched }.map { UnitGoal($0, .started) }
        try waitForArrival(started + unfinished)
        try wait(for: changes.filter { $0.new == nil }.map { UnitGoal($0, .destroyed) }) {
            _, _, _ in
        }
    }
}

extension CommandContext {
    /// Runs a program and returns its standard output and standard error together.
    fileprivate func output(of program: String, _ arguments: [String]) throws(CommandError)
        -> String
    {
        var printed: [UInt8] = []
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
                printed += bytes.array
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
        return String(decoding: printed, as: UTF8.self)
    }
}
