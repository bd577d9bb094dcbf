internal import AttachedFiles
internal import Base
internal import ClusterModel
internal import CommandBase
internal import Daemon
internal import Fleet
internal import UnitFiles
internal import Wire

/// A unit file that was read locally and has passed validation.
struct LocalUnitFile {
    var name: UnitName
    var path: String
    var text: String

    /// Whether `other` is this file, but for a byte order mark and the kind of line ends.
    func isSame(as other: String) -> Bool {
        other == text
            || LocalUnitFile.normalized(other) == LocalUnitFile.normalized(text)
                && UnitFile(other).settings == UnitFile(text).settings
            || isEarlierJob(other)
    }

    /// An earlier release stored no `[X-Mounts]`. That alone must not run again what has finished.
    private func isEarlierJob(_ other: String) -> Bool {
        guard text.hasPrefix("\(other)\n[\(RelativeMount.section)]\n") else { return false }
        let (file, spec) = (UnitFile(text), UnitSpec(text, of: name))
        return spec.schedule == nil && (spec.isJob || spec.lifecycle.ending != .never)
            && file.settings.filter { $0.section != RelativeMount.section }
                == UnitFile(other).settings
    }

    static func normalized(_ text: String) -> [UInt8] {
        (try? TextFile.decode(Array(text.utf8))) ?? Array(text.utf8)
    }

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
        var seen: [UnitName: String] = [:]
        for path in paths {
            for file in try CommandContext.unitFiles(at: path) {
                let name = try unitFile(file).name
                if let other = seen.updateValue(file, forKey: name) {
                    throw .failed(
                        "unit '\(name)' is defined twice: in '\(other)' and in '\(file)'")
                }
                drafts.append(try LocalUnitFile(file, as: name))
            }
        }
        return drafts
    }

    private static func unitFiles(at path: String) throws(CommandError) -> [String] {
        guard let names = try? SmallFile.names(in: path) else { return [path] }
        let units = names.sorted().filter { name in
            name.hasSuffix(Quadlet.suffix) || UnitName.kinds.contains { name.hasSuffix("." + $0) }
        }
        let folder = path.hasSuffix("/") ? path : path + "/"
        guard !units.isEmpty else {
            for name in names.sorted() { try ForeignFile.refuse(at: folder + name) }
            throw .failed("no unit files found in '\(path)'")
        }
        return units.map { folder + $0 }
    }
}

extension LocalUnitFile {
    /// The Quadlet file for `path`, if it was asked for or there is no `.service` file.
    static func preferringQuadlet(_ path: String, isAsked: Bool = false) -> String {
        guard path.hasSuffix(".service") else { return path }
        let quadlet = path.dropLast(".service".count) + Quadlet.suffix
        return isAsked || !Descriptor.exists(path) && Descriptor.exists(String(quadlet))
            ? String(quadlet) : path
    }

    /// Reads a file and the files that it names, and checks it as the scheduler would.
    init(_ path: String, as name: UnitName) throws(CommandError) {
        self.init(name: name, path: path, text: try LocalUnitFile.text(at: path))
        try attachFiles(in: path.lastIndex(of: "/").map { String(path[..<$0]) } ?? ".")
        var faults: [UnitFault] = []
        _ = UnitSpec(UnitFile(text), of: name, &faults)
        guard faults.isEmpty else {
            throw ForeignFile(Array(text.utf8))?.refusal(of: path) ?? invalid(faults)
        }
    }

    /// Makes the files that the unit names part of its text. Relative ones are in `folder`.
    mutating func attachFiles(in folder: String) throws(CommandError) {
        // An instance has the same volumes whether or not its template is stored.
        let isTemplate = path.hasSuffix("@" + Quadlet.suffix) || path.hasSuffix("@.service")
        let owner = isTemplate ? name.template ?? name : name
        do {
            text = try AttachedFiles.attach(to: text, of: owner, in: folder)
        } catch {
            throw invalid([error])
        }
    }

    /// UTF-16 is converted. UTF-8 keeps its bytes, because systemd reads it as it is.
    static func text(at path: String) throws(CommandError) -> String {
        let bytes = try Descriptor.readAll(path: path)
        do throws(TextFile.Fault) {
            let decoded = try TextFile.decode(bytes)
            return String(decoding: TextFile.isUTF16(bytes) ? decoded : bytes, as: UTF8.self)
        } catch {
            throw .failed("invalid unit file '\(path)': \(error)")
        }
    }

    /// Applies the stricter checks for a file that is about to be stored, and returns its warnings.
    /// `count` is the count from `unit scale`.
    func check(count: UInt32 = 0) throws(CommandError) -> [UnitFault] {
        let submission = UnitSubmission(DesiredUnitRecord(text: text, count: count), as: name)
        guard submission.faults.isEmpty else { throw invalid(submission.faults) }
        return submission.warnings
    }

    private func invalid(_ faults: [UnitFault]) -> CommandError {
        .failed("invalid unit file '\(path)': " + faults.map(\.description).joined(separator: "; "))
    }
}

extension CommandContext {
    /// Checks a file that is about to be stored, and prints its warnings.
    @discardableResult
    func admit(_ file: LocalUnitFile, count: UInt32 = 0) throws(CommandError) -> [UnitFault] {
        let warnings = try file.check(count: count)
        for warning in warnings { note("warning: \(file.path): \(warning)") }
        return warnings
    }
}
