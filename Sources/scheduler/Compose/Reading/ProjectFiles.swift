internal import YAML

/// Which project to read: the options of `martlet compose`.
package struct ComposeRequest: Equatable, Sendable {
    package var files: [String] = []
    package var name: String?
    package var environmentFiles: [String] = []
    package var profiles: [String] = []
    package var directory: String?
    /// Services that the user has named. Their profiles are active.
    package var services: [String] = []
    /// Numbers of replicas that override those of the files, by service.
    package var scale: [String: Int] = [:]

    package init() {}
}

/// Finds a project's files, directory, variables and name.
struct ProjectFiles {
    /// Empty if there is no Compose file.
    private(set) var paths: [String]
    private(set) var scope: Loader.Scope
    private let request: ComposeRequest
    private let loader: Loader

    private static let names = [
        "compose.yaml", "compose.yml", "docker-compose.yml", "docker-compose.yaml",
    ]
    private static let overrides = [
        "compose.override.yml", "compose.override.yaml", "docker-compose.override.yml",
        "docker-compose.override.yaml",
    ]

    init(_ request: ComposeRequest, _ loader: Loader) throws {
        (self.request, self.loader) = (request, loader)
        let workstation = loader.workstation
        let resolve = { (path: String) in
            path == Workstation.standardInput ? path : Path.resolve(path, in: workstation.directory)
        }
        let load = { (directory: String) in
            try loader.scope(
                in: directory, files: request.environmentFiles.map(resolve),
                outer: workstation.environment)
        }
        let start = resolve(request.directory ?? ".")
        let first = request.files.isEmpty ? try load(start) : nil
        let listed = first.flatMap { ProjectFiles.listed(in: $0.variables) } ?? request.files
        paths = listed.isEmpty ? ProjectFiles.search(from: start, loader) : listed.map(resolve)
        let beside = paths.first { $0 != Workstation.standardInput }.map(Path.parent)
        let directory = request.directory == nil ? beside ?? start : start
        scope = try first.flatMap { $0.directory == directory ? $0 : nil } ?? load(directory)
        scope.variables.merge(first?.variables ?? [:]) { $1 }
    }

    private static func listed(in variables: [String: String]) -> [String]? {
        let separator = variables["COMPOSE_PATH_SEPARATOR"]?.unicodeScalars.first ?? ":"
        return variables["COMPOSE_FILE"]?.fields(separator).filter { !$0.isEmpty }
    }

    /// The usual file and its override, in this directory or the nearest one above it.
    private static func search(from directory: String, _ loader: Loader) -> [String] {
        let found = [names, overrides].map { names in
            names.map { Path.resolve($0, in: directory) }.filter(loader.workstation.isFile)
        }
        guard !found[0].isEmpty else {
            return directory == "/" ? [] : search(from: Path.parent(directory), loader)
        }
        for paths in found where paths.count > 1 {
            loader.messages.warn(
                "this file is ignored, because '\(Path.name(paths[0]))' comes first",
                at: Place(file: loader.workstation.display(paths[1])))
        }
        return found.compactMap(\.first)
    }

    func requireFile() throws {
        guard paths.isEmpty else { return }
        throw Place().error(
            "there is no compose.yaml or docker-compose.yml in '\(scope.directory)' or above it; "
                + "name the file with -f")
    }

    var profiles: [String] {
        request.profiles.isEmpty
            ? scope.variables["COMPOSE_PROFILES"]?.fields(",").map(\.trimmed) ?? []
            : request.profiles
    }

    /// The name as Docker has it, which `$COMPOSE_PROJECT_NAME` expands to.
    func name() throws -> (text: String, isOfDirectory: Bool) {
        let given = [request.name, scope.variables["COMPOSE_PROJECT_NAME"]].compactMap { $0 }
        if let name = given.first(where: { !$0.isEmpty }) { return (name, false) }
        try requireFile()
        var name: String?
        for path in paths {
            for document in try loader.documents(in: path, at: Place()) {
                guard let value = document["name"] else { continue }
                let place = Place(file: loader.workstation.display(path), line: value.line)
                let written = try loader.node(value, key: "name", at: place, scope)
                if !written.isNull, try !written.text().isEmpty { name = try written.text() }
            }
        }
        let text = (name ?? Path.name(scope.directory)).lowercased().unicodeScalars
            .filter { $0.isAlphanumeric || $0.isOne(of: "_-") }.drop { !$0.isAlphanumeric }
        return (text.string, name == nil)
    }

    /// A namespace is a label in DNS, so `My_Shop` becomes `my-shop`.
    static func namespace(of name: String) throws -> String {
        let label = name.lowercased().unicodeScalars.split { $0.isOne(of: "_.") }.map(\.string)
            .joined(separator: "-")
        guard label.isWord(with: "-"), !label.hasPrefix("-"), label.utf8.count <= Limits.name else {
            throw Place().error(
                "invalid project name '\(name)': give one with -p, of up to \(Limits.name) "
                    + "letters, "
                    + "digits and '-'")
        }
        return label
    }
}
