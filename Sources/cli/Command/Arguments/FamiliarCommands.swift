/// Commands that users know from etcdctl, fleetctl, systemctl and kubectl, or from earlier releases.
///
/// A synonym does the same job with the same arguments as one of our commands, and runs it. Any
/// other familiar command gets a hint and exits with 2. Neither appears in help or completions.
enum FamiliarCommands {
    /// The words after `martlet`, and the words that replace them. No entry is a prefix of another.
    static let synonyms: KeyValuePairs<String, String> = [
        "store user": "user",
        "store role": "role",
        "journal": "unit journal",
        "unit logs": "unit journal",
        "list-units": "unit list",
        "unit list-units": "unit list",
        "list-unit-files": "unit list-files",
        "unit list-unit-files": "unit list-files",
        "list-machines": "machine list",
        "store recording": "store dump-recording",
        "snapshot save": "store backup",
        "snapshot restore": "store restore",
        "snapshot status": "store verify",
        "store snapshot save": "store backup",
        "store snapshot restore": "store restore",
        "store snapshot status": "store verify",
        "store del": "store delete",
        "store compaction": "store compact",
        "store lease timetolive": "store lease time-to-live",
        "store move-leader": "store leader move",
        "store leader transfer": "store leader move",
        "unit rollback": "unit revert",
        "endpoint health": "status",
        "endpoint status": "status",
        "store endpoint health": "status",
        "store endpoint status": "status",
        "cluster-health": "status",
        "compose version": "--version",
    ]

    /// Commands, and what to run instead. The first match counts, so longer commands come first.
    static let hints: [(commands: [String], advice: String)] = [
        (
            ["get pods", "get pod", "get po", "get deployments", "get units"],
            "Use 'martlet unit list'"
        ),
        (["get nodes", "get node", "get no", "get machines"], "Use 'martlet machine list'"),
        (["get services", "get service", "get svc"], "Use 'martlet service list'"),
        (["get secrets", "get secret"], "Use 'martlet secret list'"),
        (
            ["get"],
            "Use 'martlet store get' for a key, or 'martlet unit list', 'martlet machine list' "
                + "or 'martlet service list'"
        ),
        (["describe node", "describe nodes", "machine describe"], "Use 'martlet machine show'"),
        (["describe service", "describe svc", "service describe"], "Use 'martlet service show'"),
        (
            ["describe pod", "describe pods", "describe deployment", "unit describe"],
            "Use 'martlet unit status', or 'martlet unit why' for scheduling decisions"
        ),
        (
            ["describe"],
            "Use 'martlet unit status', 'martlet machine show' or 'martlet service show'"
        ),
        (["rollout undo", "unit rollout undo"], "Use 'martlet unit revert'"),
        (["rollout restart", "unit rollout restart"], "Use 'martlet unit restart'"),
        (
            ["unit rollout"],
            "Use 'martlet unit update' for a rolling update, and 'martlet rollout' to control it"
        ),
        (
            ["rm", "remove"],
            "Say what to remove, as in 'martlet unit rm', 'martlet volume rm' or 'martlet compose down'"
        ),
        (
            ["cluster rm", "cluster remove"],
            "Use 'martlet machine retire' for a machine that runs, or 'martlet machine rm' for one that is gone"
        ),
        (["rollout rm", "rollout remove"], "Use 'martlet rollout abort'"),
        (
            ["restore"],
            "Use 'martlet volume restore' for one application's data, or 'martlet backup restore' for a lost cluster"
        ),
        (
            ["ssh", "machine ssh", "unit ssh"],
            "Use 'martlet machine shell' or 'martlet unit exec'; neither needs SSH"
        ),
        (
            ["defrag", "store defrag"],
            "The store reuses free space and needs no defragmentation; 'martlet store compact' "
                + "discards old revisions"
        ),
        (
            ["snapshot", "store snapshot"],
            "Use 'martlet store backup', 'martlet store restore' or 'martlet store verify'"
        ),
        (["endpoint hashkv", "store endpoint hashkv"], "Use 'martlet store digest'"),
        (["endpoint", "store endpoint"], "Use 'martlet status'"),
        (["compose push", "compose create"], "'martlet compose up' does that"),
        (["compose scale"], "Use 'martlet compose up --scale SERVICE=COUNT'"),
        (["compose kill", "compose pause"], "Use 'martlet compose stop'"),
        (["compose images", "compose port"], "'martlet compose ps' shows images and machines"),
        (["compose top"], "Use 'martlet compose exec SERVICE ps'"),
        (["del"], "Use 'martlet store delete'"),
        (["make-mirror", "store make-mirror"], "Use 'martlet store mirror'"),
        (["store alarm disarm"], "Use 'martlet store alarm clear'"),
        (["version"], "Use 'martlet --version', or 'martlet store version' for the members"),
    ]

    /// `arguments` with a synonym replaced by our command. Options stay where they are.
    static func replacingSynonym(in arguments: [String]) -> [String] {
        let positions = CommandLookup.wordPositions(in: arguments)
        let words = positions.map { arguments[$0] }
        guard let match = synonyms.first(where: { words.starts(with: split($0.key)) }) else {
            return arguments
        }
        var result = arguments
        for position in positions.prefix(split(match.key).count).reversed() {
            result.remove(at: position)
        }
        result.insert(contentsOf: split(match.value), at: positions[0])
        return result
    }

    /// The familiar command that `words` start with, and what to run instead.
    static func hint(for words: [String]) -> (command: String, advice: String)? {
        for (commands, advice) in hints {
            if let command = commands.first(where: { words.starts(with: split($0)) }) {
                return (command, advice)
            }
        }
        return nil
    }

    /// What to use instead of an option that the command at `path` does not have.
    static func hint(forOption option: String, of path: String) -> String? {
        switch (option, path) {
        case ("--endpoints", _): "Use --host"
        case ("--cacert", _): "Use --ca"
        case ("--rev", _): "Use --revision"
        case ("--prefix", "martlet store get"): "Use 'martlet store range --prefix'"
        case ("--no-recreate", "martlet compose up"):
            "Only changed services restart; 'martlet compose start' changes none"
        case ("--abort-on-container-exit", "martlet compose up"),
            ("--exit-code-from", "martlet compose up"):
            "Use 'martlet compose run', which exits with the service's code"
        case ("-d", "martlet compose run"), ("--detach", "martlet compose run"):
            "A run ends with this command; 'martlet compose up SERVICE' leaves it to the cluster"
        case ("--publish", "martlet compose run"), ("--service-ports", "martlet compose run"),
            ("-P", "martlet compose run"), ("--use-aliases", "martlet compose run"):
            "A run gets no traffic. To name the project, put -p before 'run'"
        case ("-v", "martlet compose run"), ("--volume", "martlet compose run"):
            "The container runs on another machine; use its standard input and output"
        case ("--rmi", "martlet compose down"): "Machines delete unused images by themselves"
        case ("--restart", "martlet run"): "Instances are always restarted"
        case ("--rm", "martlet run"): "A container is always removed when its unit stops"
        case ("-i", "martlet run"), ("-t", "martlet run"), ("-it", "martlet run"):
            "Instances run in the background; use 'martlet unit exec' for a shell"
        case ("--replicas", "martlet run"): "Use --count"
        default: nil
        }
    }

    private static func split(_ command: String) -> [String] {
        command.split(separator: " ").map(String.init)
    }
}
