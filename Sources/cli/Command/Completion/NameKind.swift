internal import Base

/// What an argument names, if the cluster or a Compose file can list those names.
enum NameKind: CaseIterable {
    case machine, member, project, volume, unit, rollout
    /// One that `martlet service list` shows.
    case service
    /// Of a Compose project.
    case deployedService, declaredService

    /// The first rule counts whose commands begin the path, and whose arguments include the label.
    /// The empty command begins every path. A nil kind makes an exception.
    static let rules: [(commands: [String], arguments: [String], kind: NameKind?)] = [
        (["ingress configure"], ["--machines"], nil),
        ([""], ["--project-name", "--namespace", "--units-of", "<project>"], .project),
        (["cluster credential"], ["--project"], .project),
        (
            ["compose up", "compose build", "compose pull", "compose run", "compose config"],
            ["<services>", "<service>", "<selected>"], .declaredService
        ),
        (["compose"], ["<services>", "<service>"], .deployedService),
        (["stats", "port-forward"], ["<name>", "<service>"], .unit),
        (["service show", "service watch", "service check", "trace"], ["<name>"], .service),
        (["volume create"], ["<name>"], nil),
        (["volume"], ["<name>"], .volume),
        (["volume"], ["<target>", "--from", "--use"], .machine),
        (["machine replace"], ["<old>"], .machine),
        (["cluster forget"], ["<name>"], .machine),
        (["trace", "cluster recover", "backup restore"], ["--from"], .machine),
        ([""], ["--machine", "<machine>", "--machines", "<machines>", "--skip"], .machine),
        (["store"], ["<member>"], .member),
        (["rollout"], ["<name>"], .rollout),
        (["ps", "unit"], ["<pattern>"], .unit),
        // These take files as well.
        (["unit start", "unit submit", "unit load"], ["<unit>"], nil),
        (["logs", "unit", "service drain", "events"], ["<unit>", "<template>", "--unit"], .unit),
    ]

    init?(of argument: JSON, in path: [String]) {
        let (command, label) = (path.joined(separator: " ") + " ", argument.label)
        let rule = Self.rules.first { rule in
            rule.arguments.contains(label)
                && rule.commands.contains { $0.isEmpty || command.hasPrefix($0 + " ") }
        }
        guard let kind = rule?.kind else { return nil }
        self = kind
    }
}
