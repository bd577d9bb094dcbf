internal import UnitFiles

/// What comes from `.env`, `env_file` or the shell, and so may be secret.
extension ComposeProject {

    /// A warning for each value that looks like a password, and that a unit has in plain text.
    package var exposedPasswords: [ComposeMessage] {
        let messages = Messages()
        for service in active {
            let entries = (service.node.mapping?.entries ?? []).filter {
                !["environment", "build"].contains($0.key)
                    && (!$0.key.hasPrefix("x-") || $0.key == "x-martlet")
            }
            for (key, node) in entries + configs(of: service) {
                for (name, place) in node.passwords {
                    messages.warn(
                        "service '\(service.name)': '\(key)' has the value of \(name) in plain text, "
                            + "for all who may read the units. " + remedy(for: name, in: key),
                        at: place)
                }
            }
        }
        return messages.warnings
    }

    private func remedy(for name: String, in key: String) -> String {
        ["command", "entrypoint", "healthcheck", "post_start", "pre_stop"].contains(key)
            ? "Put it into the service's 'environment', and let a shell in the container expand $$\(name)"
            : "Use 'environment' or 'secrets' instead"
    }

    private func configs(of service: Service) -> [(key: String, value: Node)] {
        (service.node["configs"]?.children ?? []).compactMap { reference in
            guard let name = reference["source"]?.scalar, let config = root["configs"]?[name]
            else { return nil }
            guard let variable = config["environment"]?.scalar else { return ("configs", config) }
            let value = scope("configs", name).variables[variable] ?? ""
            return ("configs", config.variable(variable, value))
        }
    }
}

extension Service {
    private var environment: [(key: String, value: Node)] {
        (node["environment"]?.mapping?.entries ?? []).filter { $0.value.scalar != nil }
    }

    var variables: Set<String> { Set(environment.map(\.key)) }

    /// Those whose values come from outside, in whole or in part.
    var outsideVariables: Set<String> {
        Set(environment.filter { !$0.value.variables.isEmpty }.map(\.key))
    }
}

extension Node {
    fileprivate var passwords: [(name: String, place: Place)] {
        variables.filter(Node.isPassword).map { ($0.name, place) } + children.flatMap(\.passwords)
    }

    private static func isPassword(_ name: String, _ value: String) -> Bool {
        let authority = value.split(separator: "://").dropFirst().first?.prefix { $0 != "/" } ?? ""
        let hasLogin = authority.contains("@") && authority.prefix { $0 != "@" }.contains(":")
        let isNamed =
            SecretVariable.isSecret(name: name)
            || ["_PASS", "_PWD", "_KEY"].contains(where: name.uppercased().hasSuffix)
        return !value.isEmpty && (isNamed || hasLogin)
    }
}
