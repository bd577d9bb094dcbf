package import Base
internal import ServiceRegistration

/// A Compose project that has been read: its files merged, and its profiles applied.
package struct ComposeProject {
    /// The project's name, which is its namespace.
    package let name: String
    package let directory: String
    /// The services that run, each after those that it depends on.
    package var services: [String] { active.map(\.name) }
    /// The services whose profiles are not active.
    package let inactiveServices: [String]
    /// The images to build before `convert`.
    package private(set) var builds: [ComposeBuild] = []
    /// One for each service.
    package private(set) var images: [ComposeImage] = []
    /// The secrets that the services use.
    package private(set) var secrets: [ComposeSecret] = []
    /// Those of reading the files. `convert` has its own.
    package private(set) var warnings: [ComposeMessage] = []

    let active: [Service]
    /// The merged files.
    let root: Node
    /// Nobody has chosen its name, so another project may have it by chance.
    package let isNamedByDirectory: Bool
    /// The name as Docker has it.
    let dockerName: String
    let workstation: Workstation
    private let scopes: [String: Loader.Scope]

    package static func load(_ request: ComposeRequest, from workstation: Workstation)
        throws(ComposeError) -> ComposeProject
    {
        try ComposeError.catching { try ComposeProject(request, Loader(workstation)) }
    }

    /// Finds only the name. If the request has one, no file is read.
    package static func name(_ request: ComposeRequest, from workstation: Workstation)
        throws(ComposeError) -> String
    {
        try ComposeError.catching {
            try ProjectFiles.namespace(
                of: request.name ?? ProjectFiles(request, Loader(workstation)).name().text)
        }
    }

    /// The project's directory, if that gives it its name.
    package static func namingDirectory(_ request: ComposeRequest, from workstation: Workstation)
        throws(ComposeError) -> String?
    {
        try ComposeError.catching {
            guard request.name == nil else { return nil }
            let files = try ProjectFiles(request, Loader(workstation))
            return try files.name().isOfDirectory ? files.scope.directory : nil
        }
    }

    private init(_ request: ComposeRequest, _ loader: Loader) throws {
        let files = try ProjectFiles(request, loader)
        try files.requireFile()
        var scope = files.scope
        (dockerName, isNamedByDirectory) = try files.name()
        scope.variables["COMPOSE_PROJECT_NAME"] = dockerName
        name = try ProjectFiles.namespace(of: dockerName)
        directory = scope.directory
        workstation = loader.workstation
        root = try loader.project(files.paths, scope).scaled(request.scale)
        scopes = loader.scopes
        let selection = try ServiceSelection(
            root, profiles: files.profiles, named: request.services, loader)
        (active, inactiveServices) = (selection.active, selection.inactive)
        builds = try active.compactMap { try ComposeBuild($0, in: self, loader.messages) }
        images = try active.map { try ComposeImage($0, in: self) }
        secrets = try usedSecrets()
        LikelyMistakes.report(in: active, root, loader.messages)
        warnings = loader.messages.warnings
    }

    /// The variables and the directory that apply to a service, a secret or a config.
    func scope(_ kind: String, _ name: String) -> Loader.Scope {
        scopes["\(kind)/\(name)"] ?? Loader.Scope(directory: directory, variables: [:])
    }

    /// The top-level definition of what `reference` names.
    func definition(_ name: String, in kind: String, at reference: Node) throws -> Node {
        if let found = root[kind]?.mapping?[name] { return found }
        let advice = Suggestion.question(name, among: try root.entries(kind).map(\.key))
        throw reference.error(
            "'\(name)' is not defined in the top-level '\(kind)'"
                + (advice.isEmpty ? "; add it there" : advice))
    }

    private func usedSecrets() throws -> [ComposeSecret] {
        var found: [String: ComposeSecret] = [:]
        for service in active {
            let mounted = try service.node.items("secrets") + service.node.items("configs")
            for reference in mounted + service.options.domains.compactMap(\.password) {
                let source = try FileSource(reference, in: self)
                guard reference.key == "secrets" || source.isExternal else { continue }
                let secret = try ComposeSecret(source)
                if let other = found.updateValue(secret, forKey: secret.name),
                    other.isExternal != secret.isExternal
                {
                    throw reference.error("two secrets have the name '\(secret.name)'; rename one")
                }
                guard found.count <= Limits.secrets else {
                    throw reference.error(
                        "the services have more than \(Limits.secrets) different 'secrets'")
                }
            }
        }
        return found.values.sorted { $0.name < $1.name }
    }

    /// The arguments, as `NAME=VALUE`, override those of the files.
    package mutating func addToBuilds(arguments: [String], options: [String]) {
        for index in builds.indices { builds[index].add(arguments: arguments, options: options) }
    }

    package func imageName(of build: ComposeBuild) -> String {
        build.image ?? "localhost/\(name)-\(build.service.lowercased())"
    }

    /// Reads a secret's value. Nil for an external one.
    package func content(of secret: ComposeSecret) throws(ComposeError) -> [UInt8]? {
        try ComposeError.catching {
            let value = try secret.source.content(limit: Limits.secret, workstation)
            // The ingress would close the domain, which no health check of the deployment notices.
            let names = try active.flatMap(\.options.domains).compactMap(\.password)
                .map { try FileSource($0, in: self).name }
            if let value, names.contains(secret.name), case .unusable(let reason) = Passwords(value)
            {
                throw secret.source.place.error("the secret '\(secret.name)' \(reason)")
            }
            return value
        }
    }

    /// The services and their resources after interpolation and merging, in their long forms.
    package var model: JSON {
        let services = active.sorted { $0.name < $1.name }.map {
            JSON.Member($0.name, $0.node.json)
        }
        let resources = ["configs", "networks", "secrets", "volumes"].compactMap { kind in
            root[kind].map { JSON.Member(kind, $0.json) }
        }
        return .object(
            [JSON.Member("name", .string(name)), JSON.Member("services", .object(services))]
                + resources)
    }
}

extension Node {
    /// A project with these numbers of replicas.
    fileprivate func scaled(_ counts: [String: Int]) throws -> Node {
        var root = self
        for (name, count) in counts.sorted(by: { $0.key < $1.key }) {
            guard var services = root["services"], var service = services[name] else {
                throw Place().error("there is no service '\(name)' to scale")
            }
            var deploy = service["deploy"] ?? service.child("deploy", .null)
            deploy.set("replicas", deploy.child("replicas", .text("\(count)")))
            service.set("deploy", deploy)
            service.update("scale") { $0.with(text: "\(count)") }
            services.set(name, service)
            root.set("services", services)
        }
        return root
    }
}
