package import Wire

/// What is told about the cluster itself.
extension KeysAnswer {
    /// As a proxy says it: the server that clients see is this one.
    package init(version: String) {
        var json = GoJSON()
        json.object {
            $0.field("etcdserver", text: Array(version.utf8))
            $0.field("etcdcluster", text: Array(version.utf8))
        }
        self.init(200, [KeysAnswer.json], json.bytes)
    }

    package init(isHealthy: Bool) {
        self.init(
            isHealthy ? 200 : 503, [("Content-Type", "text/plain; charset=utf-8")],
            Array("{\"health\":\"\(isHealthy)\"}".utf8))
    }

    /// The store could not be asked, or does not know what became of it.
    package init(unavailable why: String, cluster: UInt64) {
        self.init(
            TreeFailure(code: 300, message: "Raft Internal Error", cause: Array(why.utf8)),
            cluster: cluster)
        status = 503
        headers.append(Header(name: "Retry-After", value: "1"))
    }

    /// The caller did not say who it is, or is not allowed to.
    package init(unauthorized cluster: UInt64) {
        self.init(
            TreeFailure(
                code: 110, message: "The request requires user authentication",
                cause: Array("Insufficient credentials".utf8)), cluster: cluster)
    }

    /// For web pages, which must not reach programs of this machine behind the back of its people.
    package static let foreign = KeysAnswer.plain(
        403,
        "requests with an 'Origin' header or a dotted host name are rejected because "
            + "they may come from a web page; use 127.0.0.1 or localhost")

    package init(metrics text: [UInt8]) {
        self.init(200, [("Content-Type", "text/plain; version=0.0.4; charset=utf-8")], text)
    }

    package init(machines: [String]) {
        let list = machines.map { "http://\($0)" }.joined(separator: ", ")
        self.init(200, [("Content-Type", "text/plain; charset=utf-8")], Array(list.utf8))
    }

    package init(members list: MemberListResponse) {
        var json = GoJSON()
        json.object {
            $0.field("members") {
                $0.array { for member in list.members { $0.item { $0.member(member) } } }
            }
        }
        self.init(
            200,
            [
                KeysAnswer.json,
                ("X-Etcd-Cluster-Id", GoJSON.hex(list.header?.clusterID ?? 0)),
            ], json.line)
    }

    package init(_ counts: TreeStatisticsResponse) {
        var json = GoJSON()
        json.object {
            for (name, count) in counts.named { $0.field(name, Int64(clamping: count)) }
        }
        self.init(200, [KeysAnswer.json], json.bytes)
    }
}

extension GoJSON {
    mutating func member(_ member: MemberInfo) {
        object {
            $0.field("id", text: Array(GoJSON.hex(member.id).utf8))
            $0.field("name", text: Array(member.name.utf8))
            $0.field("peerURLs") { $0.addresses([member.peerAddress]) }
            $0.field("clientURLs") { $0.addresses(member.clientAddresses) }
        }
    }

    private mutating func addresses(_ addresses: [String]) {
        array { for address in addresses { $0.item { $0.text(Array("http://\(address)".utf8)) } } }
    }
}

extension TreeStatisticsResponse {
    /// As etcd spells and orders them.
    fileprivate var named: [(String, UInt64)] {
        [
            ("getsSuccess", getsSuccess), ("getsFail", getsFail), ("setsSuccess", setsSuccess),
            ("setsFail", setsFail), ("deleteSuccess", deleteSuccess), ("deleteFail", deleteFail),
            ("updateSuccess", updateSuccess), ("updateFail", updateFail),
            ("createSuccess", createSuccess), ("createFail", createFail),
            ("compareAndSwapSuccess", compareAndSwapSuccess),
            ("compareAndSwapFail", compareAndSwapFail),
            ("compareAndDeleteSuccess", compareAndDeleteSuccess),
            ("compareAndDeleteFail", compareAndDeleteFail), ("expireCount", expireCount),
            ("watchers", watchers),
        ]
    }
}
