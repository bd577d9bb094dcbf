package import Base
package import Client
package import EventLoop
internal import TLS
internal import Wire

/// What a command runs with: the global options, the event loop, the terminal and the store client.
package final class Session {
    package let terminal: Terminal
    package let loop: Loop
    package let reach: Reach
    private let environment: [String: String]
    private var made: Client?

    package init(
        _ terminal: Terminal, _ reach: Reach, environment: [String: String], on loop: Loop
    ) {
        self.terminal = terminal
        self.reach = reach
        self.environment = environment
        self.loop = loop
    }

    package var isJSON: Bool { reach.json }

    /// An environment variable; nil if it is unset or empty.
    func variable(_ name: String) -> String? {
        environment[name].flatMap { $0.isEmpty ? nil : $0 }
    }

    // MARK: Connecting

    package func client() throws(Complaint) -> Client {
        if let client = made { return client }
        let hosts = try hosts()
        let client = Client(
            on: loop, hosts, software: "martlet/\(Command.version)",
            keyring: try keyring(), credentials: try credentials())
        made = client
        return client
    }

    var userConfigPath: String? { ClientConfig.userPath(environment) }

    private func keyring() throws(Complaint) -> Keyring? {
        try Secrecy(reach, environment, ClientConfig.find(reach, environment))?.keyring()
    }

    /// The store's addresses: from `--host`, `MARTLET_HOST` or the config file, in that order.
    /// Without any of them, the local socket.
    package func hosts() throws(Complaint) -> [Address] {
        if let host = reach.host { return try Session.hosts(host, from: "--host") }
        if let host = environment["MARTLET_HOST"], !host.isEmpty {
            return try Session.hosts(host, from: "MARTLET_HOST")
        }
        if let config = try ClientConfig.find(reach, environment), let store = config.store {
            return try Session.hosts(store, from: "'store' in '\(config.path)'")
        }
        return [.unix(Command.socket)]
    }

    private static func hosts(_ list: String, from source: String) throws(Complaint) -> [Address] {
        var addresses: [Address] = []
        for part in list.split(separator: ",", omittingEmptySubsequences: false) {
            let text = part.drop { $0 == " " }
            do throws(Address.Fault) {
                addresses.append(try Address(String(text)))
            } catch {
                throw .misused("invalid address '\(text)' in \(source): \(error)")
            }
        }
        guard addresses.count <= Client.maximumEndpoints else {
            throw .misused(
                "\(source) lists \(addresses.count) addresses; the limit is \(Client.maximumEndpoints)"
            )
        }
        return addresses
    }

    /// A client with the same certificates for the cluster in `flag`. The caller closes it.
    package func client(of list: String, from flag: String) throws(Complaint) -> Client {
        let hosts = try Session.hosts(list, from: flag)
        return Client(
            on: loop, hosts, software: "martlet/\(Command.version)",
            keyring: try keyring())
    }

    package func end() { made?.close() }

    /// The environment for a child process: the variables that the CLI reads, and `more`.
    package func environment(adding more: [(String, String)]) -> [String] {
        var all = environment
        for (name, value) in more { all[name] = value }
        return all.keys.sorted().map { "\($0)=\(all[$0]!)" }
    }

    // MARK: Timeouts

    package var patience: Patience {
        Patience(timeout: reach.timeout?.span ?? Limits.timeout)
    }

    // MARK: Requests

    /// Sends a request and waits for the response. The error reads "cannot `what`: …".
    package func ask<Answer>(
        _ what: String, _ begin: (Client, @escaping Client.Then<Answer>) -> Void
    ) throws(Complaint) -> Answer {
        let client = try client()
        let outcome: Result<Answer, ClientFailure> = client.wait { begin(client, $0) }
        switch outcome {
        case .success(let answer): return answer
        case .failure(let failure): throw complaint(what, failure)
        }
    }

    /// Sends a write and waits for the response. With `isOnce`, it retries if the response is lost,
    /// and the store applies the write only once.
    package func askOnce<Answer>(
        _ isOnce: Bool, _ what: String, _ begin: (Client, @escaping Client.Then<Answer>) -> Void
    ) throws(Complaint) -> Answer {
        guard isOnce else { return try ask(what, begin) }
        let client = try client()
        client.writeOnce()
        let answer = try ask(what, begin)
        // The result does not matter: the write session also expires.
        var isDone = false
        client.endWriteOnce(Patience(timeout: Limits.releasePatience)) { isDone = true }
        _ = loop.run(for: Limits.releasePatience) { isDone }
        return answer
    }

    package func complaint(_ what: String, _ failure: ClientFailure) -> Complaint {
        var message = "cannot \(what): \(failure.message)"
        if case .unreachable = failure, reach.host == nil, variable("MARTLET_HOST") == nil,
            let config = try? ClientConfig.find(reach, environment), config.store != nil
        {
            message += ". The addresses are from '\(config.path)'"
        } else if failure.code == .notPermitted, made?.workerName != nil {
            message +=
                ". A worker's certificate gives access only to that worker's data: run this on a "
                + "member, or use the config file written by 'martlet cluster init'"
        } else if let advice = Session.advice(failure, usesDefault: reach.host == nil) {
            message += ". \(advice)"
        }
        return .failed(message)
    }

    private static func advice(_ failure: ClientFailure, usesDefault: Bool) -> String? {
        switch failure {
        case .unreachable:
            return usesDefault
                ? "Start martlet-store, or set its address with --host or MARTLET_HOST"
                : "Try 'martlet status' with another --host"
        case .refused(let error, _):
            switch error.code {
            case .noLeader: return "Try 'martlet status'"
            case .noSpace: return "To free space, delete keys and run 'martlet store compact'"
            case .leaseNotFound: return "Try 'martlet store lease list'"
            case .memberNotFound: return "Try 'martlet store member list'"
            case .unauthenticated: return "Authenticate with --user or MARTLET_USER"
            case .notPermitted: return "Try 'martlet store auth status'"
            case .userNotFound: return "Try 'martlet store user list'"
            case .roleNotFound: return "Try 'martlet store role list'"
            case .quotaExceeded: return "Try 'martlet store quota list'"
            case .membershipBusy: return "Try again when that change has finished"
            default: return nil
            }
        case .timedOut: return "Try 'martlet status', or a longer --timeout"
        default: return nil
        }
    }

    /// Prompts for confirmation unless `--yes` was given. Without a terminal, throws a usage error.
    package func confirm(_ isAgreed: Bool, _ question: String) throws(Complaint) {
        if isAgreed { return }
        guard terminal.canAsk else {
            throw .misused("refusing to \(question) non-interactively: add --yes to confirm")
        }
        guard terminal.confirm("\(question)?") else {
            throw .failed("not confirmed: nothing was changed")
        }
    }

    // MARK: Output

    package func print(_ json: JSON) { terminal.print(json.line) }

    /// Prints the JSON with `--json`, and otherwise the text.
    package func print(_ json: @autoclosure () -> JSON, or text: @autoclosure () -> String) {
        terminal.print(isJSON ? json().line : text())
    }

    /// Prints a diagnostic to standard error.
    package func note(_ message: String) { terminal.say("martlet: \(message)") }

    /// Flushes standard output, and throws if any write to it failed.
    package func finish() throws(Complaint) {
        terminal.flush()
        terminal.eraseBar()
        guard let reason = terminal.brokenBecause else { return }
        throw reason.isEmpty
            ? Complaint(.silent, "") : .failed("cannot write to standard output: \(reason)")
    }
}
