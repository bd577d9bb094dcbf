internal import ArgumentParser
internal import Base
package import Daemon
package import DaemonMain
package import EventLoop
internal import Glibc
package import RPC
internal import Raft
package import Store
internal import Wire

/// The command-line flags. The configuration file uses the same names; flags take precedence.
package struct Flags: ParsableArguments {
    @Option(help: "Member name, unique in the cluster. Default: 'default'.")
    var name: String?

    @Option(
        help: ArgumentHelp(
            "Data directory. Default: /var/lib/martlet/store/NAME.", valueName: "directory"))
    var data: String?

    @Option(
        help: ArgumentHelp(
            "Configuration file of 'key = value' lines, with flag names as keys. Default: "
                + "/etc/martlet/store/NAME.conf, if it exists.", valueName: "file"))
    var config: String?

    @Option(
        help: ArgumentHelp(
            "File with the key that secrets are encrypted with (mode 0600). It is created if "
                + "needed, and members pass the key to each other. Default: "
                + "/var/lib/martlet/keys/NAME/secrets.key for a data directory in "
                + "/var/lib/martlet/store, otherwise DIRECTORY.secrets-key.", valueName: "file"))
    var secretsKeyFile: String?

    @Option(
        help: ArgumentHelp(
            "Unix socket to listen on for local clients. May be repeated. Default: "
                + "/run/martlet/store.sock, if there is no other client listener.",
            valueName: "path"))
    var listenUnix: [String] = []

    @Option(
        help: ArgumentHelp(
            "Group that owns the Unix socket (mode 0660). Default: 'martlet', if that group "
                + "exists and the daemon runs as root or belongs to it.",
            valueName: "group"))
    var socketGroup: String?

    @Option(
        help: ArgumentHelp(
            "TCP address to listen on for client traffic. May be repeated.", valueName: "host:port")
    )
    var listen: [String] = []

    @Option(
        help: ArgumentHelp(
            "TCP address to listen on for peer traffic. Default: 127.0.0.1:2380.",
            valueName: "host:port"))
    var peerListen: String?

    @Option(
        help: ArgumentHelp(
            "Server certificate (PEM) for TCP clients; enables TLS 1.3. A member certificate is "
                + "also used for peer traffic.", valueName: "file"))
    var certFile: String?

    @Option(
        help: ArgumentHelp(
            "Private key for --cert-file (owner root:martlet, mode 0640).", valueName: "file"))
    var keyFile: String?

    @Option(
        help: ArgumentHelp(
            "CA certificates (PEM) used to verify client certificates.", valueName: "file"))
    var caFile: String?

    @Option(
        help: ArgumentHelp(
            "Certificate revocation list (PEM) for client certificates; see 'martlet cert "
                + "revoke'.",
            valueName: "file"))
    var crlFile: String?

    @Option(
        help: ArgumentHelp(
            "Require TLS clients to present a certificate. Default: on.",
            valueName: "on|off"))
    var clientCertAuth: String?

    @Option(
        help: ArgumentHelp(
            "Certificate (PEM) for peer traffic, if different from --cert-file. It must be issued "
                + "for this member ('martlet cert member NAME').", valueName: "file"))
    var peerCertFile: String?

    @Option(
        help: ArgumentHelp(
            "Private key for --peer-cert-file (owner root:martlet, mode 0640).", valueName: "file"))
    var peerKeyFile: String?

    @Option(
        help: ArgumentHelp(
            "CA certificates (PEM) used to verify peer certificates. Certificate files are "
                + "reloaded without a restart.",
            valueName: "file"))
    var peerCaFile: String?

    @Option(
        help: ArgumentHelp(
            "Certificate revocation list (PEM) for peer certificates.", valueName: "file"))
    var peerCrlFile: String?

    @Option(
        help: ArgumentHelp(
            "Initial members, as a comma-separated list of name=host:port. Append /host:port to "
                + "an entry to set its client address. Only needed on the first start. Default: "
                + "this member alone.",
            valueName: "members"))
    var initialCluster: String?

    @Option(
        help: ArgumentHelp(
            "Token that distinguishes clusters bootstrapped with the same --initial-cluster.",
            valueName: "token"))
    var clusterToken: String?

    @Option(
        help: ArgumentHelp(
            "Join an existing cluster as a learner, through the client address of any member. "
                + "Only used on the first start.", valueName: "address"))
    var join: String?

    @Flag(help: "With --join, stay a learner until 'martlet store member promote'.")
    var learner = false

    @Option(
        help: ArgumentHelp(
            "With --join, only join the cluster with this ID, as shown by 'martlet status'.",
            valueName: "id"))
    var cluster: String?

    @Option(
        help: ArgumentHelp(
            "Peer address to advertise to the cluster. A member that restarts with a different "
                + "address updates its membership entry automatically. Default: --peer-listen, "
                + "unless --initial-cluster gives an address.", valueName: "host:port"))
    var advertisePeer: String?

    @Option(
        help: ArgumentHelp(
            "Client address to advertise. May be repeated. Default: --listen, unless "
                + "--initial-cluster gives an address.", valueName: "host:port"))
    var advertise: [String] = []

    @Option(
        help: ArgumentHelp(
            "Highest cluster version to advertise, so that an upgrade can still be rolled back: 1 "
                + "for 0.1, 2 for 0.2. Secrets are encrypted from 3. Default: the highest "
                + "supported.",
            valueName: "n"))
    var highestVersion: UInt32?

    @Option(
        help: ArgumentHelp(
            "Storage quota, in bytes or with KiB, MiB or GiB. Above it, writes that add data are "
                + "rejected. Default: limited only by disk space.", valueName: "bytes"))
    var quota: String?

    @Option(
        help: ArgumentHelp(
            "Compact history older than this, such as 30m or 12h, or 'never'. Default: 48h, "
                + "unless --auto-compaction-revisions is set.",
            valueName: "duration"))
    var autoCompactionAge: String?

    @Option(
        help: ArgumentHelp(
            "Compact history, keeping this many recent revisions. Default: disabled.",
            valueName: "n"))
    var autoCompactionRevisions: UInt64?

    @Option(
        help: ArgumentHelp(
            "With --join, the user to authenticate as if authentication is enabled. It needs the "
                + "cluster permission 'members'.",
            valueName: "user"))
    var joinUser: String?

    @Option(
        help: ArgumentHelp(
            "File whose first line is the password for --join-user.", valueName: "file"))
    var joinPasswordFile: String?

    @Option(
        help: ArgumentHelp(
            "Election timeout in milliseconds; the actual timeout is randomized up to twice this "
                + "value. Default: 250.", valueName: "ms"))
    var electionMs: UInt64?

    @Option(
        help: ArgumentHelp(
            "Heartbeat interval in milliseconds. Default: 50.", valueName: "ms"))
    var heartbeatMs: UInt64?

    @Option(
        help: ArgumentHelp(
            "Maximum bytes per second for sending snapshots to lagging members, such as 10MiB; 0 "
                + "means unlimited. Entries written during a transfer are retained for them, "
                + "using up to 1/8 of memory. Default: 256MiB.",
            valueName: "size"))
    var snapshotRate: String?

    @Option(
        help: ArgumentHelp(
            "HTTP address for /metrics, /health, /livez and /readyz, or 'none' to disable them. "
                + "They are unauthenticated, so use a loopback address. Default: 127.0.0.1:4403, "
                + "if available.",
            valueName: "host:port"))
    var metricsAddress: String?

    @Option(
        help: ArgumentHelp(
            "Log operations that take at least this long, with the cause; 'none' disables this. "
                + "Default: 100ms.", valueName: "duration"))
    var slowOperation: String?

    @Option(
        help: ArgumentHelp(
            "Memory limit for the flight recorder, from 1MiB to 128MiB; 'none' disables it. "
                + "Default: 16MiB.",
            valueName: "bytes"))
    var recording: String?

    @Option(
        help: ArgumentHelp(
            "Maximum size of scattered writes to buffer, for up to 30 seconds, before a "
                + "checkpoint; 0 disables buffering. Buffering makes writes spread over many keys "
                + "cheaper. Buffered writes are durable in the WAL, use up to four times this "
                + "much memory and are replayed on restart. Default: 1/24 of the machine's memory "
                + "or the unit's memory limit.", valueName: "bytes"))
    var writeBuffer: String?

    @Option(
        help: ArgumentHelp(
            "Log level: error, warning, notice, info or debug. Default: info.",
            valueName: "level"))
    var logLevel: String?

    @Option(
        help: ArgumentHelp(
            "Client actions to write to the audit log, one line each: none, admin (changes to the "
                + "cluster, units, users, roles and quotas, and logins) or all (also every "
                + "write). Default: admin.",
            valueName: "level"))
    var audit: String?

    @Option(
        help: ArgumentHelp(
            "Authenticate Unix socket clients with this UID as this user. May be repeated.",
            valueName: "uid=user"))
    var unixUser: [String] = []

    @Flag(
        help: ArgumentHelp(
            "Do not automatically authenticate Unix socket clients running as root or as this "
                + "daemon's UID as the user 'root'."))
    var noUnixRoot = false

    @Option(
        help: ArgumentHelp(
            "How to handle a corrupt WAL or database at startup: 'auto' recovers the missing data "
                + "from other members, 'never' refuses to start. 'truncate' is like 'auto', but "
                + "also lets the only member of a cluster discard its WAL from the corruption on, "
                + "which loses acknowledged writes. Default: auto.",
            valueName: "auto|never|truncate"))
    var repair: String?

    @Option(
        help: ArgumentHelp(
            "Rate at which to scan the disk for corruption: 'daily' for one full pass per day, "
                + "'off', or bytes per second. Default: daily.", valueName: "rate"))
    var scrubRate: String?

    @Flag(help: "Start even if the system clock is earlier than this member's last write.")
    var acceptClock = false

    package init() {}
}

/// Looks up a setting on the command line first, then in the configuration file.
private struct SettingLookup {
    let file: ConfigFile?

    func callAsFunction(_ flag: String?, _ key: String) -> String? {
        flag ?? file?[key]?.value
    }

    func callAsFunction(_ flags: [String], _ key: String) -> [String] {
        flags.isEmpty ? file?.all(key).map(\.value) ?? [] : flags
    }

    func callAsFunction(isOn flag: Bool, _ key: String) throws -> Bool {
        do throws(ConfigFile.Fault) {
            return try file?.isOn(key) == true || flag
        } catch {
            throw ValidationError(error.description)
        }
    }

    func callAsFunction(_ flag: UInt64?, _ key: String) throws -> UInt64? {
        if let flag { return flag }
        do throws(ConfigFile.Fault) {
            return try file?.value(key, wanted: "a whole number") { UInt64($0) }
        } catch {
            throw ValidationError(error.description)
        }
    }
}

/// What flags and config file come to.
package struct Options {
    package var name: String
    package var data: String
    package var secretsKeyFile: String?
    package var listenUnix: [String]
    package var socketGroup: String?
    package var listen: [Address]
    package var peerListen: Address
    package var initialCluster: String?
    package var clusterToken: String
    package var join: Address?
    /// Who asks to be taken in.
    package var joinLogin: InitialCall?
    package var isLearner: Bool
    package var cluster: UInt64
    package var clientTLSFiles: TLSFiles?
    package var peerTLSFiles: TLSFiles?
    package var clientCertAuth: Bool
    package var settings: Store::Settings
    package var metrics: MetricsAddress
    package var logLevel: LogLevel
    package var acceptClock: Bool
    package var repair: RepairPolicy

    package static let version = DaemonMain.version
    package static let software = "martlet-store/\(version)"

    static let keys =
        [
            "name", "data", "socket-group", "peer-listen", "initial-cluster", "snapshot-rate",
            "metrics-address", "slow-operation", "recording", "cluster-token", "join", "join-user",
            "join-password-file", "election-ms", "heartbeat-ms", "log-level", "audit",
            "no-unix-root", "cluster", "advertise-peer", "highest-version", "quota",
            "auto-compaction-age", "auto-compaction-revisions", "repair", "scrub-rate", "cert-file",
            "key-file", "ca-file", "client-cert-auth", "peer-cert-file", "peer-key-file",
            "peer-ca-file", "crl-file", "peer-crl-file", "write-buffer", "secrets-key-file",
        ].map { ConfigFile.Key($0) }
        + ["listen-unix", "listen", "unix-user", "advertise"].map {
            ConfigFile.Key($0, repeats: true)
        }

    /// With the config file that the flags name.
    package init(_ flags: Flags) throws { try self.init(flags, file: try Options.load(flags)) }

    init(_ flags: Flags, file: ConfigFile?) throws {
        let lookup = SettingLookup(file: file)
        name = lookup(flags.name, "name") ?? "default"
        guard !name.isEmpty, name.utf8.count <= 64, !name.utf8.contains(where: { $0 <= 0x20 })
        else {
            throw ValidationError(
                "invalid --name: it must be 1 to 64 bytes long, without whitespace")
        }
        data = lookup(flags.data, "data") ?? "/var/lib/martlet/store/\(name)"
        secretsKeyFile = lookup(flags.secretsKeyFile, "secrets-key-file")
        listenUnix = lookup(flags.listenUnix, "listen-unix")
        socketGroup = lookup(flags.socketGroup, "socket-group") ?? Options.usualGroup
        listen = try lookup(flags.listen, "listen").map(Options.address)
        peerListen = try Options.address(
            lookup(flags.peerListen, "peer-listen") ?? "127.0.0.1:2380")
        initialCluster = lookup(flags.initialCluster, "initial-cluster")
        clusterToken = lookup(flags.clusterToken, "cluster-token") ?? ""
        join = try lookup(flags.join, "join").map(Options.address)
        clientTLSFiles = try Options.tlsFiles(
            lookup, "", flags.certFile, flags.keyFile, flags.caFile, flags.crlFile)
        peerTLSFiles = try Options.tlsFiles(
            lookup, "peer-", flags.peerCertFile, flags.peerKeyFile, flags.peerCaFile,
            flags.peerCrlFile)
        clientCertAuth = try Options.isOn(
            lookup(flags.clientCertAuth, "client-cert-auth") ?? "on")
        joinLogin = try Options.joinLogin(
            lookup(flags.joinUser, "join-user"),
            lookup(flags.joinPasswordFile, "join-password-file"))
        let election = try lookup(flags.electionMs, "election-ms") ?? 250
        let heartbeat = try lookup(flags.heartbeatMs, "heartbeat-ms") ?? 50
        settings = try Options.settings(election: election, heartbeat: heartbeat)
        if let rate = lookup(flags.snapshotRate, "snapshot-rate") {
            settings.snapshotRate = try Options.rate(rate)
        }
        settings.slowOperation = try Options.slowOperation(
            lookup(flags.slowOperation, "slow-operation") ?? "100ms")
        settings.recordingBytes = try Options.recording(
            lookup(flags.recording, "recording") ?? "16MiB")
        metrics = try MetricsAddress(lookup(flags.metricsAddress, "metrics-address"))
        settings.audit = try Options.audit(lookup(flags.audit, "audit"))
        settings.unixUsers = try lookup(flags.unixUser, "unix-user")
            .map(Options.unixUser)
        let isOff = try lookup(isOn: flags.noUnixRoot, "no-unix-root")
        settings.unixRoots = isOff ? [] : [0, getuid()]
        isLearner = flags.learner
        cluster = try Options.cluster(lookup(flags.cluster, "cluster"))
        settings.scrub = try Options.scrubbing(
            lookup(flags.scrubRate, "scrub-rate") ?? "daily")
        logLevel = try LogLevel(flag: lookup(flags.logLevel, "log-level") ?? "info")
        acceptClock = flags.acceptClock
        repair = try Options.repair(lookup(flags.repair, "repair") ?? "auto")
        guard initialCluster == nil || join == nil else {
            throw ValidationError(
                "cannot use both --initial-cluster and --join: the first creates a cluster, the "
                    + "second joins an existing one")
        }
        // Without it a cluster would be founded where one was to be entered. A config file may stay.
        guard join != nil || (flags.cluster == nil && !flags.learner) else {
            throw ValidationError(
                "\(flags.learner ? "--learner" : "--cluster") requires --join with the address of "
                    + "an existing member")
        }
        try advertise(flags, lookup)
        try resolveMaintenance(flags, lookup)
    }

    /// What the membership is to say of us, if anything. A listed founder keeps what the list says.
    private mutating func advertise(_ flags: Flags, _ lookup: SettingLookup) throws {
        let isListed = initialCluster != nil
        let peer = lookup(flags.advertisePeer, "advertise-peer")
        let clients = lookup(flags.advertise, "advertise")
        if let peer {
            settings.peerAddress = try Options.address(peer).description
        } else if !isListed, !peerListen.isWildcard {
            settings.peerAddress = peerListen.description
        }
        if !clients.isEmpty {
            settings.clientAddresses = try clients.map { try Options.address($0).description }
        } else if !isListed, !listen.contains(where: \.isWildcard), !clientAddresses.isEmpty {
            settings.clientAddresses = clientAddresses
        } else {
            settings.clientAddresses = founderClientAddresses
        }
    }

    private mutating func resolveMaintenance(_ flags: Flags, _ lookup: SettingLookup) throws {
        if let highest = try lookup(
            flags.highestVersion.map(UInt64.init), "highest-version")
        {
            guard (1...UInt64(ClusterVersion.newest.rawValue)).contains(highest) else {
                throw ValidationError(
                    "invalid --highest-version \(highest): expected 1 to "
                        + "\(ClusterVersion.newest.rawValue)")
            }
            settings.supportedVersion = ClusterVersion(rawValue: UInt32(highest))
        }
        if let text = lookup(flags.quota, "quota") {
            guard let bytes = Quantity.bytes(text) else {
                throw ValidationError("invalid --quota '\(text)': expected a size such as 4GiB")
            }
            settings.quotaBytes = UInt64(bytes)
        }
        let memory = ProcessFacts.memoryLimit
        settings.catchUpBytes = memory / Store::Limits.catchUpShare
        settings.writeBuffer =
            try lookup(flags.writeBuffer, "write-buffer").map(Options.writeBuffer)
            ?? min(memory / Store::Limits.writeBufferShare, Options.largestWriteBuffer)
        settings.compactionRevisions = try lookup(
            flags.autoCompactionRevisions, "auto-compaction-revisions")
        // The default leaves a daily incremental backup one day to spare.
        let usual = settings.compactionRevisions == nil ? "48h" : "never"
        if case let text = lookup(flags.autoCompactionAge, "auto-compaction-age") ?? usual,
            text != "never"
        {
            guard let age = Quantity.span(text), age >= .seconds(1) else {
                throw ValidationError(
                    "invalid --auto-compaction-age '\(text)': expected a duration of at least 1s, "
                        + "such as 12h, or 'never'")
            }
            settings.compactionAge = age
        }
        guard settings.compactionRevisions != 0 else {
            throw ValidationError(
                "invalid --auto-compaction-revisions 0: at least 1 revision must be kept")
        }
    }

    private static func cluster(_ text: String?) throws -> UInt64 {
        guard let text else { return 0 }
        guard let id = UInt64(text, radix: 16), id != 0 else {
            throw ValidationError(
                "invalid --cluster '\(text)': expected a cluster ID of 16 hexadecimal digits")
        }
        return id
    }

    /// Where members reach this one, as far as flags say.
    package var peerAddress: String { settings.peerAddress ?? peerListen.description }

    private static func load(_ flags: Flags) throws -> ConfigFile? {
        let usual = "/etc/martlet/store/\(flags.name ?? "default").conf"
        guard let path = flags.config ?? (unsafe access(usual, R_OK) == 0 ? usual : nil) else {
            return nil
        }
        // The member that is named after the host works without a config file.
        if path == usual, flags.name == ThisMachine.name, unsafe access(path, F_OK) != 0,
            errno == ENOENT
        {
            return nil
        }
        do throws(ConfigFile.Faults) {
            return try ConfigFile.load(path, keys: keys)
        } catch {
            throw ValidationError(error.description)
        }
    }

    private static func tlsFiles(
        _ lookup: SettingLookup, _ prefix: String, _ certificate: String?, _ key: String?,
        _ authority: String?, _ revoked: String?
    ) throws -> TLSFiles? {
        do throws(TLSFiles.Missing) {
            return try TLSFiles(
                certificate: lookup(certificate, "\(prefix)cert-file"),
                key: lookup(key, "\(prefix)key-file"),
                authority: lookup(authority, "\(prefix)ca-file"),
                revoked: lookup(revoked, "\(prefix)crl-file"), prefix: prefix)
        } catch {
            throw ValidationError(error.description)
        }
    }

    private static func isOn(_ word: String) throws -> Bool {
        guard word == "on" || word == "off" else {
            throw ValidationError("invalid --client-cert-auth '\(word)': expected 'on' or 'off'")
        }
        return word == "on"
    }

    static func address(_ text: String) throws -> Address {
        do throws(Address.Fault) {
            return try Address(text)
        } catch {
            throw ValidationError("invalid address '\(text)': \(error)")
        }
    }

    private static func settings(
        election: UInt64, heartbeat: UInt64
    ) throws -> Store::Settings {
        guard (10...60_000).contains(election), heartbeat >= 1, heartbeat <= election / 2 else {
            throw ValidationError(
                "invalid --election-ms \(election) with --heartbeat-ms \(heartbeat): the election "
                    + "timeout must be 10 to 60000 ms and at least twice the heartbeat interval, "
                    + "which must be at least 1 ms")
        }
        return Store::Settings(
            election: .milliseconds(election), heartbeat: .milliseconds(heartbeat))
    }

    private static func rate(_ text: String) throws -> UInt64 {
        guard let bytes = Quantity.bytes(text) else {
            throw ValidationError(
                "invalid --snapshot-rate '\(text)': expected a size such as 4096, 64KiB or 10MiB")
        }
        return UInt64(bytes)
    }

    private static func slowOperation(_ text: String) throws -> Instant.Span {
        if text == "none" { return .never }
        guard let span = Quantity.span(text), span >= .milliseconds(1) else {
            throw ValidationError(
                "invalid --slow-operation '\(text)': expected a duration of at least 1ms, such as "
                    + "100ms or 2s, or 'none'")
        }
        return span
    }

    private static func recording(_ text: String) throws -> Int {
        if text == "none" { return 0 }
        guard let bytes = Quantity.bytes(text), (1 << 20...128 << 20).contains(bytes) else {
            throw ValidationError(
                "invalid --recording '\(text)': expected a size from 1MiB to 128MiB, or 'none'")
        }
        return bytes
    }

    /// Twice as much is far from the end of an `Arena`.
    private static let largestWriteBuffer = 8 << 30

    private static func writeBuffer(_ text: String) throws -> Int {
        guard let bytes = Quantity.bytes(text), bytes <= largestWriteBuffer else {
            throw ValidationError(
                "invalid --write-buffer '\(text)': expected a size from 0 to 8GiB, such as 256MiB")
        }
        return bytes
    }

    private static func joinLogin(_ user: String?, _ path: String?) throws -> InitialCall? {
        guard let user else { return nil }
        guard let path else {
            throw ValidationError("--join-user requires --join-password-file")
        }
        let bytes: [UInt8]
        do {
            bytes = try TextFile.removingByteOrderMark(SmallFile.read(path, limit: 4096))
        } catch {
            throw ValidationError("cannot read '\(path)' for --join-password-file: \(error)")
        }
        let line = bytes.prefix { $0 != 0x0A && $0 != 0x0D }
        return InitialCall(
            .authenticate,
            AuthenticateRequest(user: user, password: String(decoding: line, as: UTF8.self)).encoded
        )
    }

    private static func audit(_ word: String?) throws -> AuditLevel {
        guard let word else { return .admin }
        guard let level = AuditLevel(rawValue: word) else {
            throw ValidationError("invalid --audit '\(word)': expected none, admin or all")
        }
        return level
    }

    private static func unixUser(_ text: String) throws -> Store::Settings.UnixUser {
        let parts = text.split(separator: "=", maxSplits: 1)
        guard parts.count == 2, let uid = UInt32(parts[0]) else {
            throw ValidationError("invalid --unix-user '\(text)': expected uid=user")
        }
        return Store::Settings.UnixUser(uid: uid, user: String(parts[1]))
    }

    private static func scrubbing(_ word: String) throws -> Store::Settings.Scrubbing {
        switch word {
        case "daily": return .daily
        case "off": return .off
        default: break
        }
        guard let rate = UInt64(word), rate > 0 else {
            throw ValidationError(
                "invalid --scrub-rate '\(word)': expected daily, off or a number of bytes per "
                    + "second")
        }
        return .bytesPerSecond(rate)
    }

    private static func repair(_ word: String) throws -> RepairPolicy {
        guard let policy = RepairPolicy(rawValue: word) else {
            throw ValidationError("invalid --repair '\(word)': expected auto, never or truncate")
        }
        return policy
    }

    /// The group of services/sysusers.d, where it was made and this user may give something to it.
    private static var usualGroup: String? {
        guard let group = unsafe getgrnam("martlet")?.pointee.gr_gid else { return nil }
        let own = unsafe [gid_t](unsafeUninitializedCapacity: 1 << 16) { buffer, count in
            unsafe count = max(0, Int(getgroups(1 << 16, buffer.baseAddress)))
        }
        return geteuid() == 0 || getegid() == group || own.contains(group) ? "martlet" : nil
    }

    /// Where clients reach this member from other machines, or else from this one.
    package var clientAddresses: [String] {
        if let advertised = settings.clientAddresses { return advertised }
        return listen.isEmpty
            ? listenUnix.map { "unix:\($0)" } : listen.map(\.description)
    }
}
