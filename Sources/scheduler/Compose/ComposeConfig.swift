package import Base
internal import YAML

/// A project as `martlet compose config` prints it: one file that means the same.
package struct ComposeConfig {
    private let project: ComposeProject
    private let services: [Service]

    /// The keys whose values Docker prints as numbers or booleans.
    private static let typedKeys: Set = [
        "attachable", "create_host_path", "disable", "external", "hard", "init", "internal",
        "max_attempts", "nocopy", "parallelism", "pids_limit", "privileged", "read_only",
        "replicas",
        "required", "restart", "retries", "scale", "soft", "stdin_open", "target", "tty",
    ]
    /// The keys below which all names and values are the user's.
    private static let textKeys: Set = [
        "annotations", "args", "build", "driver_opts", "environment", "labels", "options",
        "sysctls",
    ]

    /// With `names`, it has only these services and their dependencies.
    package init(_ project: ComposeProject, only names: [String]) {
        let wanted = names + names.flatMap(project.dependencies)
        self.project = project
        services = project.active.filter { names.isEmpty || wanted.contains($0.name) }
    }

    package var serviceNames: [String] { services.map(\.name) }

    package func names(of kind: String) -> [String] {
        (project.root[kind]?.mapping?.entries ?? []).map(\.key).sorted()
    }

    package var profiles: [String] {
        let all = project.root["services"]?.mapping?.entries ?? []
        return Set(all.flatMap { $0.value["profiles"]?.list ?? [] }.compactMap(\.scalar)).sorted()
    }

    package var images: [String] {
        services.compactMap { service in
            service.node["image"]?.scalar
                ?? project.builds.first { $0.service == service.name }.map(project.imageName)
        }
    }

    package var json: JSON {
        let members = (project.model.members ?? []).map { member in
            guard member.name == "services" else { return member }
            let kept = member.value.members?.filter { serviceNames.contains($0.name) }
            return JSON.Member(member.name, .object(kept ?? []))
        }
        return ComposeConfig.typed(.object(members), under: "", isText: false)
    }

    package var yaml: [UInt8] { YAML.file([ComposeConfig.yaml(json)]) }

    /// `$` is doubled, because whoever reads the result interpolates it again.
    private static func typed(_ value: JSON, under key: String, isText: Bool) -> JSON {
        switch value {
        case .string(let text):
            let isTyped = !isText && typedKeys.contains(key)
            if isTyped, let number = Int64(text) { return .integer(number) }
            if isTyped, let flag = Bool(text) { return .bool(flag) }
            return .string(text.replacing("$", with: "$$"))
        case .array(let items): return .array(items.map { typed($0, under: key, isText: isText) })
        case .object(let members):
            let isText = isText || textKeys.contains(key)
            return .object(
                members.map { .init($0.name, typed($0.value, under: $0.name, isText: isText)) })
        case .null, .bool, .integer, .number: return value
        }
    }

    private static func yaml(_ value: JSON) -> YAML {
        switch value {
        case .string(let text): .text(text)
        case .array(let items): .list(items.map(yaml))
        case .object(let members): .map(members.map { YAML.Entry($0.name, yaml($0.value)) })
        case .null, .bool, .integer, .number: .word(value.line)
        }
    }
}
