package import Base
package import Client
package import ClusterModel
package import Daemon
package import EventLoop
package import TLS
internal import Wire

/// What a command runs with: the global options, the event loop, the terminal and the store client.
package final class CommandContext {
    package let terminal: Terminal
    package let loop: Loop
    package let globalOptions: GlobalOptions
    package let daemonParsers: DaemonParsers
    let environment: [String: String]
    /// The last word of the command's name.
    package var verbName = ""
    package var clusterCheck = ClusterCheck.Policy.refuse
    /// The check has failed, and the command goes on.
    package private(set) var isClusterInDoubt = false
    /// The store has denied a call that the command needs.
    package private(set) var wasRefused = false
    /// What the last refusal lacked, if it was one of Martlet's own keys.
    package private(set) var lastMissing: MissingPermission?
    private var cachedClient: Client?
    /// Those that `client` has authenticated with.
    package private(set) var usedCredentials: Client::Credentials?

    package init(
        _ terminal: Terminal, _ globalOptions: GlobalOptions, environment: [String: String],
        daemonParsers: DaemonParsers, on loop: Loop
    ) {
        self.terminal = terminal
        self.globalOptions = globalOptions
        self.daemonParsers = daemonParsers
        self.environment = environment
        self.loop = loop
    }

    package var isJSON: Bool { globalOptions.json }

    /// An environment variable; nil if it is unset or empty.
    package func variable(_ name: String) -> String? {
        environment[name].flatMap { $0.isEmpty ? nil : $0 }
    }

    // MARK: Connecting

    package func client() throws(CommandError) -> Client {
        if let client = cachedClient { return client }
        let access = ClusterAccess(try hosts(), try keyring())
        usedCredentials = try credentials()
        var cluster: UInt64 = 0
        if usesConfiguredHosts, let config = try ClientConfig.find(globalOptions, environment),
            let check = try ClusterCheck(config, access, self)
        {
            do throws(CommandError) { cluster = try check.cluster() } catch {
                guard clusterCheck == .note else { throw error }
                note(error.message)
                isClusterInDoubt = true
            }
        }
        let client = access.client(on: loop, as: usedCredentials)
        if clusterCheck == .refuse { client.firstCluster = cluster }
        Lockout.watch(client, terminal)
        cachedClient = client
        return client
    }

    package func tlsFiles() throws(CommandError) -> ClientTLSFiles? {
        try ClientTLSFiles(
            globalOptions, environment, ClientConfig.find(globalOptions, environment))
    }

    package func keyring() throws(CommandError) -> Keyring? { try tlsFiles()?.keyring() }

    /// The store's addresses: from `--host`, `MARTLET_HOST` or the config file, in that order.
    /// Without any of them, the local socket.
    package func hosts() throws(CommandError) -> [Address] {
        if let host = globalOptions.host { return try CommandContext.hosts(host, from: "--host") }
        if let host = environment["MARTLET_HOST"], !host.isEmpty {
            return try CommandContext.hosts(host, from: "MARTLET_HOST")
        }
        if let config = try ClientConfig.find(globalOptions, environment), let store = config.store
        {
            return try CommandContext.hosts(store, from: "'store' in '\(config.path)'")
        }
        return [.unix(Program.socket)]
    }

    /// Whether `hosts` come from a config file.
    package var usesConfiguredHosts: Bool {
        globalOptions.host ?? variable("MARTLET_HOST") == nil
            && (try? ClientConfig.find(globalOptions, environment))?.store != nil
    }

    private static func hosts(_ list: String, from source: String) throws(CommandError) -> [Address]
    {
        var addresses: [Address] = []
        for part in list.split(separator: ",", omittingEmptySubsequences: false) {
            let text = part.drop { $0 == " " }
            do throws(Address.Fault) {
                addresses.append(try Address(String(text)))
            } catch {
                throw .usage("invalid address '\(text)' in \(source): \(error)")
            }
        }
        guard addresses.count <= Client.maximumEndpoints else {
            throw .usage(
                "\(source) lists \(addresses.count) addresses; the limit is \(Client.maximumEndpoints)"
            )
        }
        return addresses
    }

    /// A client with the same certificates for the cluster in `flag`. The caller closes it.
    package func client(of list: String, from flag: String, as credentials: Client::Credentials?)
        throws(CommandError) -> Client
    {
        let hosts = try CommandContext.hosts(list, from: flag)
        return ClusterAccess(hosts, try keyring()).client(on: loop, as: credentials)
    }

    /// The next call connects again, with the config file as it is then.
    package func close() { cachedClient.take()?.close() }

    /// The environment for a child process: that of the CLI, and `more`.
    package func environment(adding more: [(String, String)]) -> [String] {
        var all = environment
        for (name, value) in more { all[name] = value }
        return all.keys.sorted().map { "\($0)=\(all[$0]!)" }
    }

    // MARK: Timeouts

    package var retryPolicy: CallPolicy {
        CallPolicy(timeout: globalOptions.timeout?.span ?? Limits.timeout)
    }

    // MARK: Requests

    /// Sends a request and waits for the response. The error reads "cannot `what`: …".
    package func call<Answer>(
        _ what: String, _ begin: (Client, @escaping Client.Then<Answer>) -> Void
    ) throws(CommandError) -> Answer {
        let client = try client()
        let outcome: Result<Answer, ClientFailure> = client.wait { begin(client, $0) }
        switch outcome {
        case .success(let answer): return answer
        case .failure(let failure): throw commandError(what, failure)
        }
    }

    /// Sends a write and waits for the response. With `isOnce`, it retries if the response is lost,
    /// and the store applies the write only once.
    package func callOnce<Answer>(
        _ isOnce: Bool, _ what: String, _ begin: (Client, @escaping Client.Then<Answer>) -> Void
    ) throws(CommandError) -> Answer {
        guard isOnce else { return try call(what, begin) }
        let client = try client()
        client.writeOnce()
        let answer = try call(what, begin)
        // The result does not matter: the write session also expires.
        var isDone = false
        client.endWriteOnce(CallPolicy(timeout: Limits.releaseTimeout)) { isDone = true }
        _ = loop.run(for: Limits.releaseTimeout) { isDone }
        return answer
    }

    package func commandError(_ what: String, _ failure: ClientFailure) -> CommandError {
        var message = "cannot \(what): \(failure.message)"
        if failure.code == .notPermitted { wasRefused = true }
        if case .unreachable = failure, globalOptions.host == nil, variable("MARTLET_HOST") == nil,
            let config = try? ClientConfig.find(globalOptions, environment), config.store != nil
        {
            message += ". The addresses are from '\(config.path)'"
        } else if case .unreachable = failure, let path = skippedConfig {
            message +=
                ". With a host given, '\(path)' is not read: add --config to use its certificates"
        } else if failure.code == .notPermitted, cachedClient?.workerName != nil {
            message +=
                ". A worker's certificate gives access only to that worker's data: run this on a "
                + "member, or use the config file written by 'martlet cluster init'"
        } else if failure.code == .notPermitted, let missing = MissingPermission(failure.message) {
            lastMissing = missing
            message = "cannot \(what): \(missing.sentences)"
        } else if let advice = CommandContext.advice(
            failure, usesDefault: globalOptions.host == nil)
        {
            message += ". \(advice)"
        }
        return .failed(message)
    }

    /// The default config file, if it exists and nothing else supplies certificates.
    private var skippedConfig: String? {
        guard globalOptions.host ?? variable("MARTLET_HOST") != nil,
            globalOptions.config ?? variable("MARTLET_CONFIG") == nil,
            globalOptions.ca ?? variable("MARTLET_CA") == nil
        else { return nil }
        return [(try? UserContext(self))?.path, ClientConfig.machinePath].compactMap { $0 }
            .first(where: Descriptor.exists)
    }

    private static func advice(_ failure: ClientFailure, usesDefault: Bool) -> String? {
        switch failure {
        case .unreachable:
            return usesDefault
                ? "Start martlet-store, or set its address with --host or MARTLET_HOST"
                : "Try 'martlet status' with another --host"
        case .refused(let error, _):
            switch error.code {
            case .noLeader, .deadlineExceeded: return "Try 'martlet status'"
            case .noSpace: return "To free space, delete keys and run 'martlet store compact'"
            case .leaseNotFound: return "Try 'martlet store lease list'"
            case .memberNotFound: return "Try 'martlet store member list'"
            case .unauthenticated: return "Authenticate with --user or MARTLET_USER"
            case .notPermitted: return "Try 'martlet store auth status'"
            case .userNotFound: return "Try 'martlet user list'"
            case .roleNotFound: return "Try 'martlet role list'"
            case .quotaExceeded: return "Try 'martlet store quota list'"
            case .membershipBusy: return "Try again when that change has finished"
            default: return nil
            }
        case .timedOut: return "Try 'martlet status', or a longer --timeout"
        default: return nil
        }
    }

    /// Prompts for confirmation unless `--yes` was given. Without a terminal, throws a usage error.
    package func confirm(_ isAgreed: Bool, _ question: String) throws(CommandError) {
        if isAgreed { return }
        guard terminal.canAsk else {
            throw .usage("refusing to \(question): there is no terminal to confirm on. Add --yes")
        }
        guard terminal.confirm("\(question)?") else {
            throw .failed("not confirmed: nothing was changed")
        }
    }

    // MARK: Output

    package func print(_ json: JSON) { terminal.print(json: Array(json.line.utf8) + [0x0A]) }

    /// Prints the JSON with `--json`, and otherwise the text.
    package func print(_ json: @autoclosure () -> JSON, or text: @autoclosure () -> String) {
        if isJSON { print(json()) } else { terminal.print(text()) }
    }

    /// Prints a diagnostic to standard error.
    package func note(_ message: String) { terminal.printError("martlet: \(message)") }

    /// Flushes standard output, and throws if any write to it failed.
    package func finish() throws(CommandError) {
        terminal.flush()
        terminal.eraseBar()
        guard let reason = terminal.writeError else { return }
        throw reason.isEmpty
            ? CommandError(.silent, "") : .failed("cannot write to standard output: \(reason)")
    }
}
