import Base
import Compat
import Daemon
import EventLoop
import Fetch
import Glibc

/// `etcdctl` with API version 2, as a client of martlet-discovery or of etcd.
struct Etcdctl {
    private let command: EtcdCommand
    private let loop = Loop()
    private let client: HTTPClient
    private let endpoints: [String]
    private let authorization: String?

    private static let responseLimit = 256 << 20

    static func run(_ words: [String]) throws(Failure) -> Int32 {
        let command = try EtcdCommand(words)
        guard ThisProcess.variable("ETCDCTL_API") != "3" else {
            throw Failure("only API version 2 is supported; for v3 keys use 'martlet store'")
        }
        switch command.verb {
        case "help": ThisProcess.print(EtcdCommand.usage)
        case "version": ThisProcess.print("etcdctl version: 2.3.8 (Martlet)\nAPI version: 2")
        case "cluster-health": return try Etcdctl(command).health()
        case "member" where command.operands == ["list"]: try Etcdctl(command).listMembers()
        case "watch", "exec-watch": try Etcdctl(command).watch()
        default: return try Etcdctl(command).perform()
        }
        return 0
    }

    private init(_ command: EtcdCommand) throws(Failure) {
        func setting(_ option: String, _ variables: String...) -> String? {
            ([command.options[option]] + variables.map { ThisProcess.variable("ETCDCTL_" + $0) })
                .compactMap { $0 }.first { !$0.isEmpty }
        }
        func pem(_ path: String?) throws(Failure) -> [UInt8]? {
            guard let path else { return nil }
            return try ThisProcess.files("read '\(path)'") {
                try SmallFile.read(path, limit: 1 << 20)
            }
        }
        self.command = command
        let listed = setting("endpoints", "ENDPOINTS", "ENDPOINT", "PEERS")
        endpoints = (listed ?? "127.0.0.1:4001,127.0.0.1:2379").split(separator: ",").map {
            ($0.contains("://") ? "" : "http://") + ($0.hasSuffix("/") ? $0.dropLast() : $0)
        }
        authorization = setting("username", "USERNAME").map {
            "Basic " + Base64.encode(Array($0.utf8))
        }
        let total = command.options["total-timeout"].flatMap { Quantity.span($0) } ?? .seconds(5)
        var settings = HTTPClient.Settings(
            agent: "etcdctl",
            timeout: command.verb.hasSuffix("watch") ? .seconds(20 * 86_400) : total)
        settings.authorityPEM = try pem(setting("ca-file", "CA_FILE"))
        settings.certificatePEM = try pem(setting("cert-file", "CERT_FILE"))
        settings.keyPEM = try pem(setting("key-file", "KEY_FILE"))
        client = HTTPClient(on: loop, settings)
    }

    /// Tries the endpoints in order, until one answers.
    private func send(_ method: String, _ path: String, body: String? = nil) throws(Failure) -> (
        status: Int, json: JSON?
    ) {
        var errors: [String] = []
        for endpoint in endpoints {
            var request = HTTPClient.Request(
                url: endpoint + path, body: body, authorization: authorization,
                limit: Etcdctl.responseLimit)
            request.method = method
            var result: Result<HTTPClient.Response, HTTPClient.Failure>?
            client.send(request) { result = $0 }
            while !loop.run(for: .seconds(3_600), until: { result != nil }) {}
            switch result! {
            case .success(let response): return (response.status, try? JSON(parsing: response.body))
            case .failure(.failed(let reason)), .failure(.untrustedServer(let reason)):
                errors.append("; error #\(errors.count): \(reason)")
            case .failure(.tooLarge): errors.append("; the response is too large")
            }
        }
        throw Failure(
            "client: etcd cluster is unavailable or misconfigured" + errors.joined(),
            exitCode: EtcdCommand.serverError)
    }

    private func call(_ method: String, _ path: String, body: String? = nil) throws(Failure) -> JSON
    {
        let (status, json) = try send(method, path, body: body)
        if (200..<300).contains(status), let json { return json }
        var failure = EtcdCommand.failure(status: status, json)
        if status == 401 || status == 403 && json?["errorCode"] == nil, authorization == nil {
            failure.message +=
                "\nThe cluster has access control. Set ETCDCTL_USERNAME=USER:PASSWORD, or "
                + "martlet-discovery's 'anonymous'."
        }
        throw failure
    }

    private func print(_ response: JSON) throws(Failure) {
        // Every error of the v2 API carries the store's index.
        let index = {
            (try? send("GET", "/v2/keys/_etcdctl/missing"))?.json?["index"]?.integer ?? 0
        }
        try command.lines(response, index: index).forEach(ThisProcess.print)
    }

    private func perform() throws(Failure) -> Int32 {
        let (method, path) = try command.request()
        var body: String?
        if command.takesValue {
            let given = command.operands.dropFirst().first.map { Array($0.utf8) }
            let value = given ?? ThisProcess.readStandardInput()
            guard given != nil || !value.isEmpty else { throw Failure("value required") }
            body = "value=" + EtcdCommand.escape(value)
        }
        let response = try call(method, path, body: body)
        do throws(Failure) {
            try print(response)
        } catch {
            ThisProcess.printError(error.message)
            return error.exitCode
        }
        return 0
    }

    private func watch() throws(Failure) {
        let program = Array(command.operands.dropFirst())
        let isExec = command.verb == "exec-watch"
        guard !isExec || !program.isEmpty else { throw Failure("key and command to exec required") }
        var index: Int64?
        while true {
            let (method, path) = try command.request(after: index)
            let event = try call(method, path)
            let node = event["node"]
            index = node?["modifiedIndex"]?.integer
            if node?["dir"]?.isTrue == true { continue }
            guard isExec else {
                try print(event)
                if command.options.has("forever") { continue } else { return }
            }
            let variables = [
                "ACTION": event["action"]?.text, "KEY": node?["key"]?.text,
                "VALUE": node?["value"]?.text, "MODIFIED_INDEX": index.map(String.init),
            ]
            for (name, value) in variables { ThisProcess.set("ETCD_WATCH_" + name, value ?? "") }
            _ = try Subprocess.run(program)
        }
    }

    private func members() throws(Failure) -> [JSON] {
        try call("GET", "/v2/members")["members"]?.items ?? []
    }

    private func listMembers() throws(Failure) {
        let leader = try call("GET", "/v2/members/leader")["id"]
        for member in try members() {
            let urls = ["peerURLs", "clientURLs"].map { name in
                "\(name)=" + (member[name]?.items ?? []).compactMap(\.text).joined(separator: ",")
            }
            ThisProcess.print(
                "\(member["id"]?.text ?? ""): name=\(member["name"]?.text ?? "") "
                    + "\(urls.joined(separator: " ")) isLeader=\(member["id"] == leader)")
        }
    }

    /// The members do not serve HTTP, so only the cluster as a whole is judged.
    private func health() throws(Failure) -> Int32 {
        let health = try send("GET", "/health").json?["health"]
        let isHealthy = health?.text == "true" || health?.isTrue == true
        ThisProcess.print(isHealthy ? "cluster is healthy" : "cluster is unavailable")
        return isHealthy ? 0 : 5
    }
}
