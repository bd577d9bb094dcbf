internal import Base
internal import Client
internal import CommandBase
internal import EventLoop
internal import Fetch
internal import KeyImport

/// Reads from one etcd member through its v2 API and its v3 JSON gateway. It never writes.
final class EtcdClient {
    private let loop: Loop
    private let url: String
    private let http: HTTPClient
    private let credentials: Client::Credentials?
    /// The path of the gateway, which depends on etcd's version.
    private var gateway = ""
    private var token: String?

    init(_ session: CommandContext, _ url: String, _ options: EtcdOptions) throws(CommandError) {
        loop = session.loop
        self.url = url
        credentials = try options.credentials(session)
        http = HTTPClient(on: loop, try options.httpSettings(session))
    }

    func close() { http.close() }

    // MARK: v2

    func servesTree() throws(CommandError) -> Bool {
        // etcd names a missing key in JSON, and a missing API in plain text.
        let response = try getNode(Array("/".utf8), recursive: false)
        if response.status == 404 { return false }
        _ = try decode(response, EtcdNode.all)
        return true
    }

    /// The node at `path` and all that etcd lists below it; nil if it does not exist.
    func tree(at path: [UInt8]) throws(CommandError) -> [EtcdNode]? {
        let response = try getNode(path, recursive: true)
        if response.status == 404 { return nil }
        if response.status == 200, let json = try? JSON(parsing: response.body) {
            return try decode(json, EtcdNode.all)
        }
        // The JSON parser limits nesting, so a very deep tree is read one level at a time.
        var nodes: [EtcdNode] = []
        for node in try decode(getNode(path, recursive: false), EtcdNode.all) {
            let isBelow = node.isDirectory && node.path.count > path.count
            nodes += isBelow ? try tree(at: node.path) ?? [] : [node]
        }
        return nodes
    }

    private func getNode(_ path: [UInt8], recursive: Bool) throws(CommandError)
        -> HTTPClient.Response
    {
        try send(
            "/v2/keys\(Escape.path(path))?quorum=true&sorted=true&recursive=\(recursive)",
            authorization: credentials.map {
                "Basic " + Base64.encode(Array("\($0.user):\($0.password)".utf8))
            })
    }

    // MARK: v3

    /// Finds the gateway, and authenticates there.
    func servesKeys() throws(CommandError) -> Bool {
        for path in ["/v3", "/v3beta", "/v3alpha"] {
            guard try send(path + "/kv/range", body: #"{"key":"AA=="}"#).status != 404 else {
                continue
            }
            gateway = path
            try authenticate()
            return true
        }
        return false
    }

    /// Passes all keys to `each` in pages, with the first key that each page covers. Returns the
    /// revision at which they were read.
    func readKeys(_ each: (EtcdRange, _ start: [UInt8]) throws(CommandError) -> Void)
        throws(CommandError) -> Int64
    {
        var (start, limit, revision) = ([0] as [UInt8], Limits.etcdPageKeys.lowerBound, Int64(0))
        while true {
            let response = try post(
                "/kv/range",
                [
                    ("key", .string(Base64.encode(start))), ("range_end", .string("AA==")),
                    ("limit", .integer(Int64(limit))), ("revision", .integer(revision)),
                ], mayBeTooLarge: limit > Limits.etcdPageKeys.lowerBound)
            guard let response else {
                limit = Limits.etcdPageKeys.lowerBound
                continue
            }
            let page = try decode(response, EtcdRange.init)
            if revision == 0 { revision = page.revision }
            try each(page, start)
            guard page.hasMore else { return revision }
            guard let last = page.pairs.last?.key, !last.lexicographicallyPrecedes(start) else {
                throw failure("it announces more keys, but does not send them")
            }
            start = last + [0]
            limit = EtcdClient.nextLimit(after: limit, bytes: response.body.count)
        }
    }

    /// etcd counts the rest of the range for every page, so pages are as large as is comfortable.
    private static func nextLimit(after limit: Int, bytes: Int) -> Int {
        let fitting = min(limit * 8, limit * Limits.etcdPageBytes / bytes)
        return min(max(fitting, Limits.etcdPageKeys.lowerBound), Limits.etcdPageKeys.upperBound)
    }

    /// The remaining whole seconds; negative if the lease has expired.
    func timeToLive(of lease: Int64) throws(CommandError) -> Int64 {
        let response = try post("/kv/lease/timetolive", [("ID", .string(String(lease)))])!
        return try decode(response) { json throws(ImportFault) in try json.etcdInteger("TTL") }
    }

    private func authenticate() throws(CommandError) {
        guard let credentials else { return }
        let request = Rendering.object([
            ("name", .string(credentials.user)), ("password", .string(credentials.password)),
        ])
        let response = try send(gateway + "/auth/authenticate", body: request.line)
        // The two APIs have separate users, and either may have authentication off.
        guard !EtcdClient.message(in: response).contains("authentication is not enabled") else {
            return
        }
        token = try decode(response) { $0["token"]?.text }
    }

    /// Nil only with `mayBeTooLarge`, if the response is too large to be worth reading.
    private func post(
        _ path: String, _ members: [(String, JSON)], mayBeTooLarge: Bool = false
    ) throws(CommandError) -> HTTPClient.Response? {
        let body = Rendering.object(members).line
        let limit = mayBeTooLarge ? 8 * Limits.etcdPageBytes : Limits.etcdResponse
        var result = attempt(gateway + path, body, token, limit)
        if token != nil, (try? result.get())?.status == 401 {
            try authenticate()
            result = attempt(gateway + path, body, token, limit)
        }
        if mayBeTooLarge, case .failure(.tooLarge) = result { return nil }
        return try result.mapError(failure).get()
    }

    // MARK: HTTP

    private func send(
        _ path: String, body: String? = nil, authorization: String? = nil
    ) throws(CommandError) -> HTTPClient.Response {
        try attempt(path, body, authorization, Limits.etcdResponse).mapError(failure).get()
    }

    private func attempt(
        _ path: String, _ body: String?, _ authorization: String?, _ limit: Int
    ) -> Result<HTTPClient.Response, HTTPClient.Failure> {
        var result: Result<HTTPClient.Response, HTTPClient.Failure>?
        let request = HTTPClient.Request(
            url: url + path, body: body, authorization: authorization, limit: limit)
        http.send(request) { result = $0 }
        while result == nil { _ = loop.run(for: .seconds(3600)) { result != nil } }
        return result!
    }

    private func decode<Value>(
        _ response: HTTPClient.Response, _ read: (JSON) throws(ImportFault) -> Value
    ) throws(CommandError) -> Value {
        guard response.status == 200 else { throw refusal(response) }
        guard let json = try? JSON(parsing: response.body) else {
            throw failure("the response is not JSON; check that this is a client URL of etcd")
        }
        return try decode(json, read)
    }

    private func decode<Value>(
        _ json: JSON, _ read: (JSON) throws(ImportFault) -> Value
    ) throws(CommandError) -> Value {
        do {
            return try read(json)
        } catch {
            throw failure("unexpected response: \(error.message)")
        }
    }

    // MARK: Errors

    private static func message(in response: HTTPClient.Response) -> String {
        let json = try? JSON(parsing: response.body)
        return (json?["message"] ?? json?["error"])?.text
            ?? String(decoding: response.body.prefix(200).prefix { $0 != 0x0A }, as: UTF8.self)
    }

    private func refusal(_ response: HTTPClient.Response) -> CommandError {
        let message = EtcdClient.message(in: response)
        var advice = ""
        if [401, 403].contains(response.status) || message.contains("user name is empty") {
            advice = ". Use --etcd-user with a user who may read all keys"
        } else if message.contains("compacted") {
            advice = ". Run the import again, with etcd's compaction paused"
        } else if message.contains("CommonName") {
            advice = ". etcd's gateway needs --etcd-user, and a certificate without a common name"
        }
        return failure("\(message) (HTTP \(response.status))\(advice)")
    }

    private func failure(_ error: HTTPClient.Failure) -> CommandError {
        switch error {
        case .tooLarge:
            failure("a response is larger than \(Limits.etcdResponse >> 30) GiB")
        case .untrustedServer(let message):
            failure("\(message). Use --etcd-cacert, and a host name that its certificate has")
        case .failed(let message): failure(message)
        }
    }

    func failure(_ reason: String) -> CommandError {
        .failed("cannot read from etcd at \(url): \(reason)")
    }
}
