/// The equivalents of fleet's commands, flags and settings, for martlet-unit(1).
enum FleetEquivalents {
    typealias Tool = EtcdEquivalents.Tool
    typealias Row = EtcdEquivalents.Row

    static let tools = [
        Tool(
            name: "fleetctl",
            rows: [
                Row("submit", "martlet unit submit"),
                Row("load", "martlet unit load"),
                Row("start", "martlet unit start"),
                Row("stop", "martlet unit stop"),
                Row("restart", "martlet unit restart"),
                Row("unload", "martlet unit unload"),
                Row("destroy", "martlet unit destroy"),
                Row("status", "martlet unit status"),
                Row("journal", "martlet unit journal"),
                Row("cat", "martlet unit cat"),
                Row("ssh", "martlet machine shell, or unit exec: neither needs SSH"),
                Row("list-machines", "martlet machine list"),
                Row("list-unit-files", "martlet unit list-files"),
                Row("list-units", "martlet unit list"),
                Row("verify", "martlet unit verify"),
                Row("fd-forward", "not needed: the CLI connects to the store over TCP with TLS"),
                Row("version", "martlet --version"),
                Row("help", "martlet --help"),
            ]),
        Tool(
            name: "fleetctl flags",
            rows: [
                Row("--endpoint", "--host, with the store's addresses"),
                Row("--driver", "not needed: there is only one driver"),
                Row(
                    "--etcd-key-prefix", "--namespace, to keep groups of units under separate names"
                ),
                Row("--cert-file, --key-file, --ca-file", "--cert, --key, --ca"),
                Row("--tunnel, --ssh-username, --ssh-port, --ssh-timeout", "--host with --ca"),
                Row("--known-hosts-file, --strict-host-key-checking", "--ca"),
                Row("--request-timeout", "--timeout"),
                Row("--no-block", "--no-block"),
                Row("--block-attempts", "--timeout"),
                Row("--replace", "--replace"),
                Row("--fields, --no-legend", "--json"),
                Row(
                    "--full",
                    "not needed: machine names are never truncated, and --json has the ids"),
                Row(
                    "--lines, --follow, --output",
                    "unit journal has --lines and --follow; use --json for --output"),
                Row("--sign", "not needed: the store's access control decides who may write units"),
            ]),
        Tool(
            name: "fleet.conf",
            rows: [
                Row("etcd_servers", "martlet-scheduler --store"),
                Row("metadata", "martlet-scheduler --label, martlet machine label"),
                Row("public_ip", "not needed: the address is detected"),
                Row("units_directory", "martlet-scheduler --units"),
                Row("systemd_user", "martlet-scheduler --user"),
                Row("disable_engine", "not needed: the schedulers elect a leader"),
                Row(
                    "agent_ttl, engine_reconcile_interval",
                    "not needed: the scheduler watches the store for changes"),
            ]),
    ]

    /// For the manual page of `martlet unit`.
    static func manual(_ escape: (String) -> String) -> [String] {
        [".SH FROM FLEET"] + tools.flatMap { $0.manual(escape) }
    }
}
