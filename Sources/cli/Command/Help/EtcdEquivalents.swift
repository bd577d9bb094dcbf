/// The equivalents of etcdctl's and etcdutl's commands, for martlet-store(1).
enum EtcdEquivalents {
    struct Row: Equatable, Sendable {
        /// The other tool's command or flag.
        var old: String
        /// Our equivalent, or why none is needed.
        var new: String

        init(_ old: String, _ new: String) {
            self.old = old
            self.new = new
        }
    }

    struct Tool: Sendable {
        var name: String
        var rows: [Row]
    }

    static let tools = [
        Tool(
            name: "etcdctl (API version 3)",
            rows: [
                Row("get", "martlet store get, or range for several keys"),
                Row("put", "martlet store put"),
                Row("del", "martlet store delete"),
                Row("txn", "martlet store txn"),
                Row("compaction", "martlet store compact"),
                Row("watch", "martlet store watch"),
                Row("lease grant", "martlet store lease grant"),
                Row("lease revoke", "martlet store lease revoke"),
                Row("lease timetolive", "martlet store lease time-to-live"),
                Row("lease list", "martlet store lease list"),
                Row("lease keep-alive", "martlet store lease keep-alive"),
                Row("member add", "martlet store member add (always as a learner)"),
                Row("member remove", "martlet store member remove, or replace for a failed member"),
                Row("member update", "martlet store member update"),
                Row("member list", "martlet store member list"),
                Row("member promote", "martlet store member promote (usually automatic)"),
                Row("endpoint health", "martlet status"),
                Row("endpoint status", "martlet status"),
                Row("endpoint hashkv", "martlet store digest"),
                Row("alarm list", "martlet store alarm list"),
                Row("alarm disarm", "martlet store alarm clear"),
                Row("defrag", "not needed: free space is reused"),
                Row("snapshot save", "martlet store backup"),
                Row("snapshot status", "martlet store verify"),
                Row("snapshot restore", "martlet store restore"),
                Row("make-mirror", "martlet store mirror"),
                Row("lock", "martlet store lock"),
                Row("elect", "martlet store elect"),
                Row("auth", "martlet store auth"),
                Row("user", "martlet user"),
                Row("role", "martlet role"),
                Row("move-leader", "martlet store leader move"),
                Row("downgrade", "martlet store version --downgrade-to"),
                Row("check perf", "martlet store check perf"),
                Row("check datascale", "martlet store check datascale"),
                Row("version", "martlet --version"),
                Row("completion", "martlet --generate-completion-script bash"),
                Row("options", "martlet help options"),
            ]),
        Tool(
            name: "etcdutl",
            rows: [
                Row("snapshot status", "martlet store verify"),
                Row("snapshot restore", "martlet store restore"),
                Row("defrag", "not needed: free space is reused"),
                Row("hashkv", "martlet store verify, or digest for a running member"),
                Row("migrate", "not needed: members read the previous version's data"),
                Row("version", "martlet --version"),
                Row("completion", "martlet --generate-completion-script bash"),
            ]),
        Tool(
            name: "etcdctl (API version 2)",
            rows: [
                Row("get", "martlet keys get"),
                Row("ls", "martlet keys ls"),
                Row("mk", "martlet keys mk"),
                Row("mkdir", "martlet keys mkdir"),
                Row("rm", "martlet keys rm"),
                Row("rmdir", "martlet keys rmdir"),
                Row("set", "martlet keys set"),
                Row("setdir", "martlet keys set --dir"),
                Row("update", "martlet keys update"),
                Row("updatedir", "martlet keys update --dir"),
                Row("watch", "martlet keys watch --limit 1"),
                Row("exec-watch", "martlet keys watch, piped to a command"),
                Row("cluster-health", "martlet status"),
                Row("member", "martlet store member"),
                Row("user", "martlet user"),
                Row("role", "martlet role"),
                Row("auth", "martlet store auth"),
                Row("backup", "martlet store backup"),
                Row("import", "martlet store import"),
            ]),
        Tool(
            name: "etcd flags, endpoints and tools",
            rows: [
                Row("etcd --force-new-cluster", "martlet store force-new-cluster"),
                Row("/metrics", "martlet store metrics, or the metrics port"),
                Row("etcd-dump-logs", "martlet store verify"),
            ]),
    ]

    /// For the manual page of `martlet store`.
    static func manual(_ escape: (String) -> String) -> [String] {
        [".SH FROM ETCD"] + tools.flatMap { $0.manual(escape) }
    }
}

extension EtcdEquivalents.Tool {
    func manual(_ escape: (String) -> String) -> [String] {
        [".SS \(escape(name))"]
            + rows.flatMap { [".TP", "\\fB\(escape($0.old))\\fR", escape($0.new)] }
    }
}
