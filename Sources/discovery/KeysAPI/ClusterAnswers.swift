package import Wire

/// What is told about the cluster itself.
extension KeysAnswer {
    /// Clients choose their requests by etcd's version, so Martlet's has a field of its own.
    package init(etcdVersion: String, martletVersion: String) {
        let cluster = etcdVersion.split(separator: ".").prefix(2).joined(separator: ".") + ".0"
        var json = GoJSON()
        json.object {
            $0.field("etcdserver", text: Array(etcdVersion.utf8))
            $0.field("etcdcluster", text: Array(cluster.utf8))
            $0.field("martlet", text: Array(martletVersion.utf8))
        }
        self.init(200, [KeysAnswer.json], json.bytes)
    }

    /// The response to OPTIONS on any path.
    package static let options = KeysAnswer(200)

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

    /// The request exceeds a limit or is malformed, so repeating it cannot help.
    package init(invalid why: String, cluster: UInt64) {
        self.init(
            TreeFailure(code: 209, message: "Invalid field", cause: Array(why.utf8)),
            cluster: cluster)
    }

    /// The store's refusal of a request to `/v2/keys`; nil if a later attempt may succeed.
    package init?(keys error: WireError, cluster: UInt64) {
        switch error.code {
        case .notPermitted, .unauthenticated: self.init(unauthorized: cluster)
        case .invalidArgument, .keyEmpty, .keyTooLong, .valueTooLarge, .frameTooLarge, .badMessage:
            self.init(invalid: error.message, cluster: cluster)
        case .quotaExceeded:
            self.init(invalid: error.message, cluster: cluster)
            status = 403
        default: return nil
        }
    }

    /// The same response with the cluster's ID, which `/v2/members` and `/v2/auth` send to all
    /// authorized clients.
    package func identifying(cluster: UInt64) -> KeysAnswer {
        let name = "X-Etcd-Cluster-Id"
        guard status != 401, !headers.contains(where: { $0.name == name }) else { return self }
        var answer = self
        answer.headers.append(Header(name: name, value: GoJSON.hex(cluster)))
        return answer
    }

    /// The refusal outside of `/v2/keys`.
    package static let insufficientCredentials = KeysAnswer(
        message: "Insufficient credentials", 401)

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
        self.init(200, [KeysAnswer.json], json.line)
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
