/// What the verbs and flags of fleetctl are called here: a table in the manual, for those who come from
/// there.
enum FleetVerbs {
    typealias Tool = EtcdVerbs.Tool
    typealias Row = EtcdVerbs.Row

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
                Row("ssh", "martlet machine shell, or unit exec: no SSH is needed"),
                Row("list-machines", "martlet machine list"),
                Row("list-unit-files", "martlet unit list-files"),
                Row("list-units", "martlet unit list"),
                Row("verify", "martlet unit verify"),
                Row("fd-forward", "not needed: the store is reached by TCP and TLS"),
                Row("version", "martlet --version"),
                Row("help", "martlet --help"),
            ]),
        Tool(
            name: "Flags of fleetctl",
            rows: [
                Row("--endpoint", "--host, which names the store"),
                Row("--driver", "not needed: there is one way"),
                Row("--etcd-key-prefix", "--namespace parts the units of several owners"),
                Row("--cert-file, --key-file, --ca-file", "--cert, --key, --ca"),
                Row("--tunnel, --ssh-username, --ssh-port, --ssh-timeout", "--host with --ca"),
                Row("--known-hosts-file, --strict-host-key-checking", "--ca"),
                Row("--request-timeout", "--timeout"),
                Row("--no-block", "--no-block"),
                Row("--block-attempts", "--timeout"),
                Row("--replace", "--replace"),
                Row("--fields, --no-legend", "--json"),
                Row("--full", "names of machines are never cut; ids in --json"),
                Row("--lines, --follow, --output", "the same with unit journal"),
                Row("--sign", "not needed: who may write units is the store's access control"),
            ]),
        Tool(
            name: "fleet.conf",
            rows: [
                Row("etcd_servers", "martlet-scheduler --store"),
                Row("metadata", "martlet-scheduler --label, martlet machine label"),
                Row("public_ip", "found by itself"),
                Row("units_directory", "martlet-scheduler --units"),
                Row("systemd_user", "martlet-scheduler --user"),
                Row("disable_engine", "not needed: one of all that run is elected"),
                Row("agent_ttl, engine_reconcile_interval", "not needed: changes are heard of"),
            ]),
    ]

    /// For the manual page of `martlet unit`.
    static func manual(_ escape: (String) -> String) -> [String] {
        [".SH FROM FLEET"] + tools.flatMap { $0.manual(escape) }
    }
}
