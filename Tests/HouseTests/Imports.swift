/// The groups of `Sources/`, and the direction of imports between them.
enum Layers {
    /// A target may import its own group and groups of a lower rank.
    static let ranks = [
        "c": 0, "base": 1, "protocol": 2, "host": 3, "cluster": 4,
        "store": 5, "discovery": 5, "scheduler": 5, "update": 5, "provision": 5,
        "cli": 6, "compat": 6, "testing": 6,
    ]

    /// Targets without IO. They import no system module.
    static let pure: Set = [
        "Base", "StoreWire", "Wire", "DNS", "YAML", "XML", "Raft", "MVCC", "WAL", "Archive",
        "Catalog",
        "KeysAPI",
        "GatewayAPI", "Names", "ServiceRegistration", "Balance", "Templates", "UnitFiles",
        "Placement",
        "Readiness",
        "Records", "Plans", "Tickets", "Fleet", "Kubernetes", "Compose", "Store", "RPC", "Client",
        "Passwords",
        "Simulation", "ClusterSimulation", "KeyImport",
        "CloudConfig", "Prometheus", "TOML", "BootSlots", "Scheduling", "Omaha", "OmahaServer",
        "UpdateEngine", "UpdateSimulation", "Containers", "Compat", "Timeline", "Dashboard",
        "UserOperations", "Projects", "VolumeControl", "Leading",
        "ImageCatalog", "ImageFormat", "PlatformData",
        "Volumes", "ClusterModel", "ClusterOperations", "Problems", "Backups", "NetworkModel",
        "NetworkAllocation", "HostNetwork", "IngressModel", "IngressKeys", "Ingress", "Membership",
        "Takeover", "ActiveRollouts", "Patches", "PatchKey", "AccessLog",
    ]

    /// The system modules that all other targets may import.
    static let system: Set = ["Glibc", "Synchronization"]

    /// Targets whose values are replayed: they iterate no `Dictionary` or `Set`.
    static let cores: Set = ["Raft", "MVCC", "WAL", "Store"]
}

/// What Package.swift declares.
struct Manifest {
    struct Target: Equatable {
        var kind: String
        var group: String
        var name: String
        var imports: [String]
    }
    var targets: [Target] = []

    init(_ file: SourceFile) {
        let text = file.text.split(separator: "\n")
            .map { $0.split(separator: "//", maxSplits: 1, omittingEmptySubsequences: false)[0] }
            .joined(separator: " ")
        let declaration = #/(library|program)\(\s*"(\w+)\/([^"]+)"(?:\s*,\s*\[(.*?)\]\s*)?,?\s*\)/#
        let quoted = #/"([^"]+)"/#
        targets = text.matches(of: declaration).map { found in
            let list = (found.4.map(String.init) ?? "")
                .replacing("argumentParser", with: #""ArgumentParser""#)
            return Target(
                kind: String(found.1), group: String(found.2), name: String(found.3),
                imports: list.matches(of: quoted).map { String($0.1) })
        }
    }

    var programs: [String] { targets.filter { $0.kind == "program" }.map(\.name) }
}

/// Sources import what Package.swift lists for their target, and that list follows the layers.
enum ImportRule {
    static func imports(in file: SourceFile) -> [(line: Int, module: String)] {
        let statement =
            #/^\s*(?:@\w+(?:\([^)]*\))?\s+)*(?:(?:public|package|internal|private|fileprivate)\s+)?import\s+(?:(?:struct|class|enum|protocol|func|var|let|typealias)\s+)?(\w+)/#
        return file.lines(of: file.code, with: "import").compactMap { line in
            line.text.firstMatch(of: statement).map { (line.number, String($0.1)) }
        }
    }

    static func violations(_ files: [SourceFile], manifest: Manifest) -> [String] {
        files.filter(\.isSwift).flatMap { file -> [String] in
            guard let target = manifest.targets.first(where: { $0.name == file.targetName }) else {
                return [
                    file.violation(1, "the target '\(file.targetName)' is not in Package.swift")
                ]
            }
            let system = Layers.pure.contains(target.name) ? [] : Layers.system
            let allowed = system.union(target.imports + [target.name])
            return imports(in: file).filter { !allowed.contains($0.module) }
                .map {
                    file.violation($0.line, "'\(file.targetName)' may not import '\($0.module)'")
                }
        }
    }

    static func violations(_ manifest: Manifest) -> [String] {
        manifest.targets.flatMap { target -> [String] in
            guard let rank = Layers.ranks[target.group] else {
                return ["Package.swift: the group '\(target.group)' is not known"]
            }
            let upward = manifest.targets.filter {
                target.imports.contains($0.name) && $0.group != target.group
                    && Layers.ranks[$0.group, default: rank] >= rank
            }
            let loop = target.name == "EventLoop" ? [] : target.imports.filter { $0 == "CUV" }
            return (upward.map(\.name) + loop)
                .map { "Package.swift: '\(target.name)' may not depend on '\($0)'" }
        }
    }
}

/// The main file of a library explains it, and says what it imports and what it never does.
enum MainFileRule {
    static func violations(_ files: [SourceFile]) -> [String] {
        let swift = files.filter { $0.isSwift && $0.path.hasPrefix("Sources/") }
        let targets = Set(swift.map(\.targetName)).filter { $0.first?.isUppercase == true }.sorted()
        return targets.flatMap { target -> [String] in
            let path = "\(target)/\(target).swift"
            guard let main = swift.first(where: { $0.path.hasSuffix("/" + path) }) else {
                return ["\(path): the target has no main file"]
            }
            let comment = openingComment(of: main.text)
            return ["Imports:", "Never:"].filter { !comment.contains($0) }
                .map { "\(path):1: the opening comment does not say '\($0)'" }
        }
    }

    static func openingComment(of text: String) -> String {
        text.split(separator: "\n", omittingEmptySubsequences: false)
            .prefix { $0.hasPrefix("///") }.joined(separator: "\n")
    }
}
