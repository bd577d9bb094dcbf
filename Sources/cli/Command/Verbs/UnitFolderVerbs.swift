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
struct UnitDraft {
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

extension Session {
    /// Reads the given files, and all unit files in the given directories.
    func drafts(_ paths: [String]) throws(Complaint) -> [UnitDraft] {
        guard !paths.isEmpty else { throw .misused("specify at least one file or directory") }
        var drafts: [UnitDraft] = []
        for path in paths {
            for file in try Session.unitFiles(at: path) {
                let name = try unitFile(file).name
                if let other = drafts.first(where: { $0.name == name }) {
                    throw .failed(
                        "unit '\(name)' is defined twice: in '\(other.path)' and in '\(file)'")
                }
                drafts.append(
                    UnitDraft(name: name, path: file, text: try Session.read(file, as: name)))
            }
        }
        return drafts
    }

    private static func unitFiles(at path: String) throws(Complaint) -> [String] {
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
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        var isSound = true
        for draft in try session.drafts(paths) {
            let complaints = try Systemd(session).complaints(of: draft)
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
private struct Systemd {
    private let session: Session
    private static let program = "/usr/bin/systemd-analyze"

    init(_ session: Session) { self.session = session }

    /// The problems that systemd reports; empty if systemd is not installed.
    func complaints(of draft: UnitDraft) throws(Complaint) -> [String] {
        guard Descriptor.exists(Systemd.program) else { return [] }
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
            of: Systemd.program, ["verify", "--man=no", "--recursive-errors=no", file])
        let lines = said.split(separator: "\n").map(String.init).filter {
            $0.contains(name.description) && !$0.contains(" is not executable: No such file")
        }
        return lines.prefix(Limits.complaints).map { Systemd.short($0, file) }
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
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        for draft in try session.drafts(paths) {
            let known = try session.wish(draft.name)?.text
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
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let drafts = try session.drafts(file)
        let known = try session.wishes()
        var steps: [UnitStep] = []
        for draft in drafts {
            if let step = UnitStep(draft, known[draft.name.description]) { steps.append(step) }
        }
        if prune { steps += gone(drafts, known, session) }
        session.tell(steps, of: drafts.count)
        guard !dryRun, !steps.isEmpty else { return }
        let lost = steps.filter { $0.wish == nil }.map { "'\($0.name)'" }
        if !lost.isEmpty {
            try session.confirm(yes, "stop and delete \(lost.joined(separator: ", "))")
        }
        try session.carryOut(steps, noBlock: noBlock)
    }

    private func gone(
        _ drafts: [UnitDraft], _ known: [String: KnownWish], _ session: Session
    ) -> [UnitStep] {
        let owners = Set(drafts.map(\.name.namespace))
        return known.keys.sorted().compactMap { text in
            guard let name = try? UnitName(text), owners.contains(name.namespace),
                !drafts.contains(where: { $0.name == name })
            else { return nil }
            return UnitStep(name: name, wish: nil, revision: known[text]!.revision, isNew: false)
        }
    }
}

extension Session {
    /// Creates or updates the cluster's units from these files.
    func apply(_ drafts: [UnitDraft], noBlock: Bool) throws(Complaint) {
        let known = try wishes()
        let steps = drafts.compactMap { UnitStep($0, known[$0.name.description]) }
        tell(steps, of: drafts.count)
        try carryOut(steps, noBlock: noBlock)
    }

    fileprivate func tell(_ steps: [UnitStep], of count: Int) {
        print(
            .array(steps.map(\.json)),
            or: steps.isEmpty
                ? "\(Spelling.count(count, "unit")): nothing to change"
                : steps.map(\.words).joined(separator: "\n"))
    }

    fileprivate func carryOut(_ steps: [UnitStep], noBlock: Bool) throws(Complaint) {
        for start in stride(from: 0, to: steps.count, by: Limits.unitsTogether) {
            try take(Array(steps[start..<min(steps.count, start + Limits.unitsTogether)]))
        }
        let started = steps.filter { $0.wish?.target == .launched }.map(\.name.description)
        if !noBlock, !started.isEmpty { try waitFor(started, .launched) }
    }
}

/// A unit's stored spec, and the revision at which it was last modified.
struct KnownWish {
    var wish: UnitWish
    var revision: Int64
}

/// One change that `unit apply` makes.
private struct UnitStep {
    var name: UnitName
    /// The new spec; nil to destroy the unit.
    var wish: UnitWish?
    /// The mod revision that was read; 0 if the unit did not exist.
    var revision: Int64
    var isNew: Bool

    init(name: UnitName, wish: UnitWish?, revision: Int64, isNew: Bool) {
        self.name = name
        self.wish = wish
        self.revision = revision
        self.isNew = isNew
    }

    /// Fails if the unit file is unchanged.
    init?(_ draft: UnitDraft, _ known: KnownWish?) {
        guard known?.wish.text != draft.text else { return nil }
        var wish = known?.wish ?? UnitWish()
        wish.text = draft.text
        if known == nil {
            var faults: [UnitFault] = []
            let demand = Demand(UnitFile(draft.text), of: draft.name, &faults)
            let canRun = !draft.name.isTemplate || demand.count != nil
            wish.target = canRun ? .launched : .inactive
        }
        self.init(
            name: draft.name, wish: wish, revision: known?.revision ?? 0, isNew: known == nil)
    }

    private var deed: String { wish == nil ? "destroy" : isNew ? "add" : "change" }

    var words: String { "\(deed) \(name)" }

    var json: JSON {
        Rendering.object([("unit", .string(name.description)), ("deed", .string(deed))])
    }

    var key: [UInt8] { SystemKeys.units + Array(name.description.utf8) }

    var operation: Operation {
        let choice: Operation.Choice =
            wish.map { .put(PutRequest(key: key, value: $0.encoded)) }
            ?? .deleteRange(DeleteRangeRequest(key: key))
        return Operation(operation: choice)
    }
}

extension Session {
    func wishes() throws(Complaint) -> [String: KnownWish] {
        let prefix = UnitBook.sources(of: namespace)[0]
        var known: [String: KnownWish] = [:]
        let _: RangeResponse = try ask("read the unit files") { client, then in
            client.scan(
                RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix)), patience,
                onPart: { part in
                    for pair in part.kvs {
                        guard let wish = try? UnitWish(decoding: pair.value.span) else { continue }
                        let name = pair.key.dropFirst(SystemKeys.units.count)
                        known[String(decoding: name, as: UTF8.self)] = KnownWish(
                            wish: wish, revision: pair.modRevision)
                    }
                }, then: then)
        }
        return known
    }

    /// Commits the changes in one transaction, which fails if another client has changed any unit.
    fileprivate func take(_ steps: [UnitStep]) throws(Complaint) {
        let request = TxnRequest(
            compare: steps.map { Compare(target: .mod, key: $0.key, number: $0.revision) },
            success: steps.map(\.operation))
        let answer: TxnResponse = try ask("apply the unit files") {
            $0.transact(request, patience, then: $1)
        }
        guard answer.succeeded else {
            throw .failed(
                "cannot apply the unit files: another client changed the same units. "
                    + "Check 'martlet unit diff' and try again")
        }
    }
}

extension Session {
    /// Runs a program and returns its standard output and standard error together.
    fileprivate func output(of program: String, _ arguments: [String]) throws(Complaint) -> String {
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
