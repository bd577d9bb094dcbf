package import Wire

/// What is told to a client of the HTTP API.
package struct KeysAnswer: Equatable, Sendable {
    package var status: Int
    package var headers: [Header]
    package var body: [UInt8]

    package struct Header: Equatable, Sendable {
        package var name: String
        package var value: String
    }

    init(_ status: Int, _ headers: [(String, String)] = [], _ body: [UInt8] = []) {
        self.status = status
        self.headers = headers.map { Header(name: $0.0, value: $0.1) }
        self.body = body
    }

    static let json = ("Content-Type", "application/json")

    package static let notFound = plain(404, "404 page not found")

    /// As net/http says it.
    static func plain(_ status: Int, _ words: String, _ more: [(String, String)] = []) -> KeysAnswer
    {
        KeysAnswer(
            status,
            more + [
                ("Content-Type", "text/plain; charset=utf-8"),
                ("X-Content-Type-Options", "nosniff"),
            ], Array("\(words)\n".utf8))
    }
}

extension KeysAnswer {
    /// A failure with etcd's number, as the tree gives it.
    package init(_ failure: TreeFailure, cluster: UInt64) {
        var body = GoJSON()
        body.object {
            $0.field("errorCode", Int64(failure.code))
            $0.field("message", text: Array(failure.message.utf8))
            if !failure.cause.isEmpty { $0.field("cause", text: failure.cause) }
            $0.field("index", Int64(clamping: failure.index))
        }
        self.init(
            KeysAnswer.status(of: failure.code),
            [
                KeysAnswer.json, ("X-Etcd-Cluster-Id", GoJSON.hex(cluster)),
                ("X-Etcd-Index", String(failure.index)),
            ], body.line)
    }

    static func status(of code: UInt32) -> Int {
        switch code {
        case 100: 404
        case 102, 108: 403
        case 101, 105: 412
        case 110: 401
        case 300, 301: 500
        default: 400
        }
    }

    /// An event or a listing.
    package init(_ response: TreeResponse, hidesNodes: Bool = false) {
        if let failure = response.failure {
            self.init(failure, cluster: response.clusterID)
            return
        }
        let isNew =
            response.action == .create || response.action == .createInOrder
            || (response.action == .set && response.previous == nil)
        self.init(
            isNew ? 201 : 200, KeysAnswer.headers(response),
            KeysAnswer.event(response, hidesNodes: hidesNodes))
    }

    package static func headers(_ response: TreeResponse) -> [(String, String)] {
        [
            KeysAnswer.json, ("X-Etcd-Cluster-Id", GoJSON.hex(response.clusterID)),
            ("X-Etcd-Index", String(response.index)),
            ("X-Raft-Index", String(response.raftIndex)),
            ("X-Raft-Term", String(response.raftTerm)),
        ]
    }

    /// One line of JSON.
    package static func event(_ response: TreeResponse, hidesNodes: Bool = false) -> [UInt8] {
        var json = GoJSON()
        json.object {
            $0.field("action", text: Array(name(of: response.action).utf8))
            guard !hidesNodes else { return }
            if let node = response.node {
                var rest = response.nodes[...]
                $0.field("node") { $0.node(node, within: &rest) }
            }
            if let previous = response.previous {
                var none: ArraySlice<TreeNode> = []
                $0.field("prevNode") { $0.node(previous, within: &none) }
            }
        }
        return json.line
    }

    static func name(of action: TreeAction) -> String {
        switch action {
        case .get: "get"
        case .set: "set"
        case .create, .createInOrder: "create"
        case .update: "update"
        case .compareAndSwap: "compareAndSwap"
        case .compareAndDelete: "compareAndDelete"
        case .delete: "delete"
        case .expire: "expire"
        case .unrecognized(let number): "\(number)"
        }
    }
}
