import Compose
import UnitFiles

extension Workstation {
    /// Files in memory, by paths that are absolute or relative to `directory`. A folder's path ends with "/".
    static func memory(
        _ files: [String: [UInt8]], in directory: String = "/home/me/shop",
        environment: [String: String] = [:]
    ) -> Workstation {
        let all = Dictionary(files.map { ($0.hasPrefix("/") ? $0 : "\(directory)/\($0)", $1) }) {
            $1
        }
        let below = { (folder: String) in
            all.keys.filter { $0.hasPrefix(folder + "/") }.map {
                $0.dropFirst(folder.count + 1).prefix { $0 != "/" }
            }
        }
        return Workstation(
            directory: directory,
            environment: environment.merging(["HOME": "/home/me"]) { first, _ in first },
            kind: { path in
                all[path].map { .file(size: $0.count, isExecutable: path.hasSuffix(".sh")) }
                    ?? (below(path).isEmpty ? .missing : .folder)
            },
            read: { path, limit in
                guard let bytes = all[path] else { return .failure(Failure("no such file")) }
                return bytes.count <= limit ? .success(bytes) : .failure(Failure("too large"))
            },
            names: { .success(Set(below($0).filter { !$0.isEmpty }.map(String.init)).sorted()) })
    }
}

/// What must hold for any bytes; nil if it does. NUL bytes divide them into compose.yaml, .env and
/// other.yaml.
func composeComplaint(_ bytes: [UInt8]) -> String? {
    let parts = bytes.split(separator: 0, maxSplits: 2, omittingEmptySubsequences: false).map(
        Array.init)
    let files = Dictionary(
        uniqueKeysWithValues: zip(["compose.yaml", ".env", "other.yaml"], parts))
    let convert = { () throws(ComposeError) in
        try ComposeProject.load(ComposeRequest(), from: .memory(files)).convert()
    }
    do throws(ComposeError) {
        let conversion = try convert()
        guard try conversion == convert() else { return "a second conversion differs" }
        var earlier: Set<String> = []
        for unit in conversion.units {
            guard unit.dependencies.allSatisfy({ earlier.contains($0.service) }) else {
                return "'\(unit.service)' comes before a dependency"
            }
            earlier.insert(unit.service)
            if let complaint = complaint(about: unit) { return "\(complaint):\n\(unit.text)" }
        }
        return nil
    } catch {
        let hasPlace = error.messages.allSatisfy {
            !$0.file.isEmpty || $0.text.contains("project name")
        }
        return hasPlace && !error.messages.isEmpty ? nil : "an error names no file: \(error)"
    }
}

/// Every line is one setting, and only a template has a count.
private func complaint(about unit: ComposeConversion.Unit) -> String? {
    let file = UnitFile(unit.text)
    let lines = unit.text.utf8.split(separator: 0x0A).filter { $0.first != UInt8(ascii: "[") }
    guard file.faults.isEmpty, file.settings.count == lines.count else {
        return "a line is no setting"
    }
    let counts = file.settings.count { $0.section == "X-Martlet" && $0.key == "Count" }
    return counts == (unit.name.isTemplate ? 1 : 0) ? nil : "it has \(counts) lines with Count="
}
