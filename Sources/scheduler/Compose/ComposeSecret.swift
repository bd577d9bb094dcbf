/// A secret that a service uses. `ComposeProject.content` reads its value.
package struct ComposeSecret: Sendable {
    /// Its name in the project's namespace: the key in the file, or an external secret's `name`.
    package let name: String
    /// The operator stores it, with `martlet secret put`.
    package var isExternal: Bool { source.isExternal }
    let source: FileSource

    init(_ source: FileSource) throws {
        (name, self.source) = (source.name, source)
        guard name.isWord(with: "_.-") else {
            throw source.place.error("invalid name '\(name)': use letters, digits and '_.-'")
        }
    }
}

/// Where the content of a secret or a config comes from.
struct FileSource: Sendable {
    private enum Origin {
        case file(String)
        case text(String)
        case unsetVariable(String)
        case external
    }

    private(set) var name: String
    let place: Place
    private let origin: Origin

    var isExternal: Bool { if case .external = origin { true } else { false } }
    var path: String? { if case .file(let path) = origin { path } else { nil } }

    /// `reference` is an entry of a service's `secrets` or `configs`.
    init(_ reference: Node, in project: ComposeProject) throws {
        try reference.allow(["source", "target", "uid", "gid", "mode"])
        name = try reference.text("source")
        let node = try project.definition(name, in: reference.key, at: reference)
        try node.allow([
            "name", "file", "environment", "content", "external", "labels", "driver", "driver_opts",
            "template_driver",
        ])
        place = node.place
        if let driver = node["driver"] ?? node["template_driver"] {
            throw driver.error("'\(driver.key)' is not supported; give the content in a file")
        }
        if try node.isExternal() {
            name = try node.explicitName() ?? name
            origin = .external
        } else if let file = node["file"] {
            origin = .file(try file.text())
        } else if let content = node["content"] {
            origin = .text(try content.text())
        } else if let variable = try node["environment"]?.text() {
            let value = project.scope(reference.key, name).variables[variable]
            origin = value.map { .text($0) } ?? .unsetVariable(variable)
        } else {
            throw node.error("'\(name)' needs 'file', 'content', 'environment' or 'external'")
        }
    }

    /// Nil if it is external.
    func content(limit: Int, _ workstation: Workstation) throws -> [UInt8]? {
        switch origin {
        case .file(let path): return try workstation.bytes(of: path, limit: limit, at: place)
        case .text(let text): return Array(text.utf8)
        case .external: return nil
        case .unsetVariable(let variable):
            throw place.error(
                "'\(name)' needs the variable \(variable); set it in the environment or in '.env'")
        }
    }
}

extension Node {
    /// Whether this definition has `external: true`, or the older `external: {name: …}`.
    func isExternal() throws -> Bool { try self["external"]?.mapping != nil || flag("external") }

    func explicitName() throws -> String? {
        try (self["name"] ?? self["external"]?["name"])?.text()
    }
}
