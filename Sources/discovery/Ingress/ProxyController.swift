package import Base

/// Decides how haproxy gets to the wanted configuration, one step at a time, and knows what it serves.
///
/// The result of each step gives the next one, or nil until `begin` is called again.
package struct ProxyController: Sendable {
    package enum Step: Equatable, Sendable {
        /// Without `validates`, only the instances differ from a configuration that haproxy has accepted.
        case write(ProxyConfig, validates: Bool)
        case inspect
        case run(commands: [String], toReach: ProxyConfig)
        case reload(ProxyConfig)
    }

    /// haproxy's current worker process.
    package struct Worker: Equatable, Sendable {
        let process: String
        let fingerprint: String?

        /// From the answer to `show info`.
        package init?(info: String) {
            let field = { (name: String) in
                info.split(separator: "\n").first { $0.hasPrefix(name) }
                    .map { String($0.dropFirst(name.count)) }
            }
            guard let process = field("Pid: ") else { return nil }
            (self.process, fingerprint) = (process, field("description: "))
        }
    }

    package private(set) var failure: String?
    /// Nil while haproxy does not run.
    package private(set) var served: Sites?
    private var wanted: ProxyConfig?
    private var written: ProxyConfig?
    /// What the worker process has; nil if that is unknown.
    private var applied: ProxyConfig?
    /// What the next worker process will have.
    private var loading: ProxyConfig?
    private var worker: Worker?
    private var silentSince: Instant?
    /// After a failure, the same configuration is not tried before this.
    private var retry = Instant.zero
    private var hasWriteFailed = false
    private var isBusy = false

    private static let pause = Instant.Span.seconds(5)
    /// haproxy may take this long to start.
    private static let startup = Instant.Span.seconds(5)

    package init() {}

    package var hasSites: Bool { wanted != nil }

    /// Returns whether that is a change.
    package mutating func want(_ sites: Sites) -> Bool {
        guard sites != wanted?.sites else { return false }
        (wanted, retry) = (ProxyConfig(sites, after: wanted), .zero)
        return true
    }

    package mutating func begin(at now: Instant) -> Step? {
        guard let config = wanted, !isBusy else { return nil }
        isBusy = true
        guard config != written, now >= retry else { return .inspect }
        return .write(config, validates: config.fingerprint != written?.fingerprint)
    }

    package mutating func wrote(_ config: ProxyConfig, failure: String?, at now: Instant) -> Step? {
        hasWriteFailed = failure != nil
        if hasWriteFailed { pause(after: failure, at: now) } else { written = config }
        return .inspect
    }

    package mutating func found(_ worker: Worker, at now: Instant) -> Step? {
        if loading != nil, worker.process != self.worker?.process {
            (applied, loading) = (loading, nil)
        }
        (self.worker, silentSince) = (worker, nil)
        if applied?.fingerprint != worker.fingerprint { applied = nil }
        return update(at: now)
    }

    /// `reason` becomes the failure once haproxy has had time to start.
    package mutating func foundNoWorker(reason: String, at now: Instant) -> Step? {
        let since = silentSince ?? now
        (applied, loading, silentSince) = (nil, nil, since)
        if written != nil, now.since(since) >= ProxyController.startup {
            (served, failure) = (nil, reason)
        }
        return finish(at: now)
    }

    /// `reached` is nil if a command has failed, which leads to a reload of the files.
    package mutating func ran(reached: ProxyConfig?, at now: Instant) -> Step? {
        applied = reached
        if reached == nil { hasWriteFailed = false }
        return update(at: now)
    }

    /// Before haproxy 2.7, a reload is neither confirmed nor refused; a later inspection shows its result.
    package mutating func reloaded(isConfirmed: Bool, failure: String?, at now: Instant) -> Step? {
        guard !isConfirmed else { return .inspect }
        pause(after: failure, at: now)
        return finish(at: now)
    }

    /// While the files cannot be written, as on a full disk, the instances are still kept up to date.
    private var next: ProxyConfig? {
        guard hasWriteFailed, let wanted, let applied, applied.fingerprint == written?.fingerprint
        else { return written }
        return applied.taking(instancesOf: wanted)
    }

    private mutating func update(at now: Instant) -> Step? {
        guard let config = next else { return finish(at: now) }
        guard config != applied else {
            served = config.sites
            if config == wanted, config == written { failure = nil }
            return finish(at: now)
        }
        if let commands = applied.flatMap(config.commands) {
            return .run(commands: commands, toReach: config)
        }
        guard now >= retry else { return finish(at: now) }
        loading = config
        return .reload(config)
    }

    private mutating func finish(at now: Instant) -> Step? {
        isBusy = false
        return wanted != written && now >= retry ? begin(at: now) : nil
    }

    private mutating func pause(after failure: String?, at now: Instant) {
        (retry, self.failure) = (now + ProxyController.pause, failure ?? self.failure)
    }
}
