internal import Base
internal import YAML

/// Reads Compose files into one tree, and follows their `extends` and `include`.
final class Loader {
    /// The directory and the variables of a project. An included project has its own.
    struct Scope {
        var directory: String
        var variables: [String: String]
    }

    let workstation: Workstation
    let messages = Messages()
    let interpolation: Interpolation
    /// The scope that defined each resource, by keys such as "services/web".
    private(set) var scopes: [String: Scope] = [:]
    private var parsed: [String: [YAML]] = [:]
    private var loads = 0

    /// yq writes a merge key as `!!merge <<`.
    private static let tags = Node.Tag.allCases.map(\.rawValue) + ["tag:yaml.org,2002:merge"]
    private static let resources = ["services", "networks", "volumes", "secrets", "configs"]

    init(_ workstation: Workstation) {
        self.workstation = workstation
        interpolation = Interpolation(messages)
    }

    // MARK: Files

    private func text(of path: String, at place: Place) throws -> [UInt8] {
        let bytes = try workstation.bytes(of: path, limit: Limits.file, at: place)
        do throws(TextFile.Fault) {
            return try TextFile.decode(bytes)
        } catch {
            throw Place(file: workstation.display(path)).error(error.description)
        }
    }

    /// The assignments of an environment file, in their order.
    func assignments(
        in path: String, at place: Place, isRaw: Bool = false, lookUp: (String) -> String?
    ) throws -> [(name: String, value: String)] {
        try EnvironmentFile(
            String(decoding: try text(of: path, at: place), as: UTF8.self),
            file: workstation.display(path), isRaw: isRaw, interpolation, lookUp: lookUp
        ).assignments
    }

    /// `outer`, and beneath it the variables of `files`, or else those of the directory's `.env`.
    func scope(
        in directory: String, files: [String], outer: [String: String], at place: Place = Place()
    ) throws -> Scope {
        let usual = [Path.resolve(".env", in: directory)].filter(workstation.isFile)
        var own: [String: String] = [:]
        for path in files.isEmpty ? usual : files {
            let found = try assignments(in: path, at: place) { outer[$0] ?? own[$0] }
            own.merge(found.map { ($0.name, $0.value) }) { $1 }
        }
        return Scope(directory: directory, variables: own.merging(outer) { $1 })
    }

    func documents(in path: String, at place: Place) throws -> [YAML] {
        if let known = parsed[path] { return known }
        let (bytes, file) = (try text(of: path, at: place), workstation.display(path))
        let documents: [YAML]
        do throws(YAML.Fault) {
            documents = try YAML.documents(bytes, localTags: Loader.tags)
        } catch {
            let advice = SyntaxAdvice.advice(
                for: String(decoding: bytes, as: UTF8.self), line: error.line)
            throw Place(file: file, line: error.line).error(
                "invalid YAML: \(error.message)\(advice)")
        }
        if let other = documents.first(where: { $0.entries == nil }) {
            throw Place(file: file, line: other.line)
                .error("this is no Compose file: expected a map with the key 'services'")
        }
        parsed[path] = documents
        return documents
    }

    /// Interpolates the values, but not the keys.
    func node(_ yaml: YAML, key: String, at place: Place, _ scope: Scope) throws -> Node {
        var node = Node(
            content: .null, place: place, key: key, tag: yaml.tag.flatMap(Node.Tag.init))
        let at = { (line: Int) in Place(file: place.file, line: line) }
        switch yaml.content {
        case .scalar(let written, let isPlain):
            guard let text = isPlain ? Scalars.text(ofPlain: written) : written else { break }
            let expanded = try interpolation.expand(text, at: place) { name in
                if let value = scope.variables[name], name != "COMPOSE_PROJECT_NAME" {
                    node.variables.append((name, value))
                }
                return scope.variables[name]
            }
            node.content = .text(expanded)
            if text != written, Double(text) != nil { node.spelling = written }
        case .list(let items):
            node.content = .list(
                try items.map { try self.node($0, key: key, at: at($0.line), scope) })
        case .map(let entries):
            node = node.with(
                entries: try entries.map {
                    ($0.key, try self.node($0.value, key: $0.key, at: at($0.line), scope))
                })
        }
        return node
    }

    private func longForms(of path: String, _ scope: Scope, at place: Place) throws -> [Node] {
        loads += 1
        guard loads <= Limits.files else {
            throw place.error("the project has more than \(Limits.files) Compose files")
        }
        return try documents(in: path, at: place).map { document in
            let start = Place(file: workstation.display(path), line: document.line)
            return try longForm(scope).document(node(document, key: "", at: start, scope))
        }
    }

    private func longForm(_ scope: Scope) -> LongForm {
        LongForm(directory: scope.directory, home: scope.variables["HOME"], messages: messages)
    }

    // MARK: Projects

    /// Merges the files in their order. `parents` are the files that include them.
    func project(
        _ paths: [String], _ scope: Scope, at place: Place = Place(), parents: [String] = []
    ) throws -> Node {
        var project = Node(
            content: .map(Node.Mapping()),
            place: Place(file: workstation.display(paths[0]), line: 1))
        for path in paths {
            guard !parents.contains(path) else {
                throw place.error("'\(workstation.display(path))' includes itself")
            }
            guard parents.count < Limits.depth else {
                throw place.error(
                    "'include' is more than \(Limits.depth) levels deep; include "
                        + "'\(workstation.display(path))' from an earlier file")
            }
            for var document in try longForms(of: path, scope, at: place) {
                try resolveExtends(in: &document, of: path, scope)
                for entry in try document.items("include") {
                    try add(
                        included(entry, scope, parents: parents + [path]), to: &project, at: entry)
                }
                project = Merge.settled(Merge.merge(project, document))
            }
        }
        for kind in Loader.resources {
            for (name, _) in try project.entries(kind) where scopes["\(kind)/\(name)"] == nil {
                scopes["\(kind)/\(name)"] = scope
            }
        }
        return project
    }

    private func included(_ entry: Node, _ outer: Scope, parents: [String]) throws -> Node {
        let entry = entry.scalar.map { entry.with(fields: ["path": $0]) } ?? entry
        try entry.allow(["path", "project_directory", "env_file"])
        func paths(_ key: String) throws -> [String] {
            try (entry[key].map { $0.list ?? [$0] } ?? []).map { node in
                guard !LongForm.isRemote(context: try node.text()) else {
                    throw node.error("cannot include a remote file; download it, and name its path")
                }
                return try longForm(outer).path(node).text()
            }
        }
        let files = try paths("path")
        guard let first = files.first else {
            throw entry.error("an entry of 'include' needs 'path'")
        }
        let scope = try scope(
            in: paths("project_directory").first ?? Path.parent(first), files: paths("env_file"),
            outer: outer.variables, at: entry.place)
        return try project(files, scope, at: entry.place, parents: parents)
    }

    private func add(_ included: Node, to project: inout Node, at entry: Node) throws {
        for kind in Loader.resources {
            guard let more = included[kind] else { continue }
            var all = project[kind] ?? more.with(entries: [])
            for (name, value) in try more.entries() {
                if let known = all[name], !value.isNull, known.json != value.json {
                    throw entry.error(
                        "the included file defines '\(name)' in '\(kind)', and so does "
                            + "\(known.place.file):\(known.place.line); rename one of them")
                }
                if all[name] == nil { all.set(name, value) }
            }
            project.set(kind, all)
        }
    }

    // MARK: Extends

    /// The services of one file.
    private struct Source {
        var path: String
        var services: Node?
    }

    private func resolveExtends(in document: inout Node, of path: String, _ scope: Scope) throws {
        var sources: [String: Source] = [:]
        try document.update("services") { services in
            let entries = try services.entries()
            guard entries.count <= Limits.services else {
                throw services.error("there are more than \(Limits.services) services")
            }
            let source = Source(path: path, services: services)
            return services.with(
                entries: try entries.map {
                    ($0.key, try extended($0.value, in: source, scope, &sources, depth: 0))
                })
        }
    }

    private func extended(
        _ service: Node, in source: Source, _ scope: Scope, _ sources: inout [String: Source],
        depth: Int
    ) throws -> Node {
        guard let extends = service["extends"], extends.tag != .reset else { return service }
        guard depth < Limits.depth else {
            throw extends.error("'extends' is circular, or more than \(Limits.depth) deep")
        }
        if extends.scalar == nil { try extends.allow(["service", "file"]) }
        let name = try extends.scalar ?? extends.text("service")
        var source = source
        if let file = extends["file"] {
            let directory = depth == 0 ? scope.directory : Path.parent(source.path)
            let path = Path.resolve(try file.text(), in: directory)
            source = try sources[path] ?? self.source(path, scope, at: file.place)
            sources[path] = source
        }
        guard let base = source.services?.mapping?[name] else {
            throw extends.error(
                "'\(workstation.display(source.path))' has no service '\(name)' to extend")
        }
        let own = service.with(entries: try service.entries().filter { $0.key != "extends" })
        let merged = Merge.merge(
            try extended(base, in: source, scope, &sources, depth: depth + 1), own)
        return service.with(merged.content)
    }

    private func source(_ path: String, _ scope: Scope, at place: Place) throws -> Source {
        let own = Scope(directory: Path.parent(path), variables: scope.variables)
        let documents = try longForms(of: path, own, at: place)
        let whole = documents.first.map { documents.dropFirst().reduce($0, Merge.merge) }
        return Source(path: path, services: whole?["services"])
    }
}
