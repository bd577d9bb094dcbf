internal import Base
internal import CommandBase
internal import KeyImport

/// `store import --from-etcd`: copies what etcd serves, compares, and reports.
final class EtcdImport {
    private let session: CommandContext
    private let options: EtcdOptions
    private let hiddenPaths: [[UInt8]]
    private let writer: ImportWriter
    private let etcd: EtcdClient
    private var tree: EtcdTreeCopy?
    private var keys: EtcdKeysCopy?

    init(
        _ session: CommandContext, _ url: String, _ options: EtcdOptions, window: Int
    ) throws(CommandError) {
        self.session = session
        self.options = options
        guard options.etcdApi != .v3 || options.etcdHidden.isEmpty else {
            throw .usage("--etcd-hidden is for v2 keys, and cannot be combined with --etcd-api v3")
        }
        hiddenPaths = try options.etcdHidden.map(TreePath.parse).map { path in
            Array(path.split(separator: UInt8(ascii: "/")).flatMap { [UInt8(ascii: "/")] + $0 })
        }
        writer = try ImportWriter(session, window: window)
        etcd = try EtcdClient(session, url, options)
    }

    func run() throws(CommandError) {
        defer { etcd.close() }
        try findAPIs()
        if let tree {
            try tree.copy()
            session.note(
                "copied \(Formatting.count(tree.nodes, "v2 node")). etcd does not list names that "
                    + "start with '_': copy those with --etcd-hidden PATH")
        }
        if let keys {
            try keys.copy()
            session.note(
                "copied \(Formatting.count(keys.keys, "v3 key")) at revision \(keys.revision), with "
                    + Formatting.count(keys.leases, "lease"))
        }
        try tree?.compare()
        try keys?.compare()
        try report()
    }

    private func findAPIs() throws(CommandError) {
        if options.etcdApi != .v3, try etcd.servesTree() {
            tree = EtcdTreeCopy(etcd, writer, hiddenPaths: hiddenPaths)
        }
        if options.etcdApi != .v2, try etcd.servesKeys() { keys = EtcdKeysCopy(etcd, writer) }
        let noTree = "the v2 API is off (etcd --enable-v2), so no v2 keys are copied"
        let noKeys =
            "the v3 JSON gateway is off (etcd --enable-grpc-gateway), so no v3 keys are copied; "
            + "import those from 'etcdctl get \"\" --prefix -w json'"
        switch (options.etcdApi, tree, keys) {
        case (nil, nil, nil):
            throw etcd.failure("it serves neither /v2/keys nor /v3; check that it is a client URL")
        case (_, nil, _) where options.etcdApi == .v2 || !hiddenPaths.isEmpty:
            throw etcd.failure(noTree)
        case (.v3, _, nil): throw etcd.failure(noKeys)
        case (nil, nil, _): session.note(noTree)
        case (nil, _, nil): session.note(noKeys)
        default: break
        }
    }

    private var comparisons: [(api: String, result: Comparison)] {
        [tree.map { ("v2", $0.comparison) }, keys.map { ("v3", $0.comparison) }].compactMap { $0 }
    }

    private func total(_ count: (Comparison) -> Int) -> Int {
        comparisons.reduce(0) { $0 + count($1.result) }
    }

    private func report() throws(CommandError) {
        for (api, result) in comparisons { noteFindings(result, noun: "\(api) key") }
        let (imported, differing) = ((tree?.nodes ?? 0) + (keys?.keys ?? 0), total(\.differing))
        let number = { (count: Int?) in count.map { JSON.integer(Int64($0)) } ?? .null }
        let json = Rendering.object([
            ("imported", number(imported)), ("v2_nodes", number(tree?.nodes)),
            ("v3_keys", number(keys?.keys)), ("leases", number(keys?.leases)),
            ("etcd_revision", keys.map { .integer($0.revision) } ?? .null),
            ("matching", number(total(\.matching))), ("differing", number(differing)),
            ("expired", number(total(\.expired))), ("only_in_store", number(total(\.extra))),
        ])
        let verdict = differing == 0 ? "; the comparison found no differences" : ""
        session.print(json, or: "imported \(Formatting.count(imported, "key")) from etcd\(verdict)")
        guard differing == 0 else {
            throw .failed(
                "the comparison with etcd failed for \(Formatting.count(differing, "key")). Stop "
                    + "the writers on both sides, and run the import again")
        }
    }

    private func noteFindings(_ result: Comparison, noun: String) {
        for difference in result.differences {
            session.note("\(noun) \(Formatting.quoted(difference.key)) \(difference.reason)")
        }
        if result.expired > 0 {
            session.note("\(Formatting.count(result.expired, noun)) expired during the import")
        }
        if result.extra > 0 {
            session.note(
                "the store also has \(Formatting.count(result.extra, noun)) that etcd does not have"
            )
        }
    }
}
