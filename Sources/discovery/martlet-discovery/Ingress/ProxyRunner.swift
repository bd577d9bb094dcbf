import Base
import Daemon
import EventLoop
import Glibc
import Ingress
import NetworkModel

/// Brings haproxy to the wanted configuration, one step at a time, and says what it serves.
///
/// systemd starts haproxy on request. A configuration that haproxy rejects never replaces the last one.
final class ProxyRunner {
    var onChange: () -> Void = {}
    private(set) var failure: String?
    /// Nil while haproxy does not run.
    private(set) var served: Sites?

    private let loop: Loop
    private let files: IngressFiles
    private let log: Log
    private var wanted: ProxyConfig?
    private var written: ProxyConfig?
    /// What the worker process has; nil if that is unknown.
    private var applied: ProxyConfig?
    /// What a reload is to load, and the worker that it replaces.
    private var loading: (config: ProxyConfig, worker: Substring)?
    private var silentSince: Instant?
    /// After a failure, the same configuration is not tried before this.
    private var retry = Instant.zero
    private var hasWriteFailed = false
    private var isBusy = false
    private var isClosed = false

    private static let program = "/usr/sbin/haproxy"
    private static let pause = Instant.Span.seconds(5)
    /// haproxy may take this long to start.
    private static let startup = Instant.Span.seconds(5)
    /// A line of commands must fit into haproxy's buffer.
    private static let commandsInLine = 60

    init(on loop: Loop, _ files: IngressFiles, _ log: Log) {
        (self.loop, self.files, self.log) = (loop, files, log)
    }

    var isConfigured: Bool { FileStamp(of: ProxyConfig.path) != nil }
    var hasResult: Bool { served != nil || failure != nil }

    func serve(_ sites: Sites) {
        guard sites != wanted?.sites else { return }
        (wanted, retry) = (ProxyConfig(sites, after: wanted), .zero)
        check()
    }

    func check() {
        guard let config = wanted, !isBusy, !isClosed else { return }
        guard FileStamp(of: ProxyRunner.program) != nil else {
            return report("haproxy is not installed; install the package 'haproxy'")
        }
        isBusy = true
        guard config != written, loop.now >= retry else { return inspect() }
        write(config) { [self] reason in
            hasWriteFailed = reason != nil
            if let reason { fail(reason) } else { written = config }
            inspect()
        }
    }

    func close() { isClosed = true }

    // MARK: Steps

    private func write(_ config: ProxyConfig, then: @escaping (_ failure: String?) -> Void) {
        let commit = { [self] () -> String? in
            guard !isClosed else { return nil }
            do throws(FileError) {
                try SmallFile.replace(ProxyConfig.path, Array(config.text.utf8), mode: 0o640)
            } catch {
                return "cannot write '\(ProxyConfig.path)': \(error)"
            }
            return nil
        }
        guard config.fingerprint != written?.fingerprint else { return then(commit()) }
        let candidate = ProxyConfig.path + ".next"
        do {
            try files.writeParts(of: config)
            try SmallFile.replace(candidate, Array(config.text.utf8), mode: 0o640)
        } catch {
            return then("cannot write haproxy's files: \(error)")
        }
        Subprocess.start([ProxyRunner.program, "-c", "-f", candidate], on: loop) { result in
            try? SmallFile.remove(candidate)
            then(
                result.status == 0
                    ? commit() : "haproxy rejects its files: \(ProxyRunner.alerts(result.errors))")
        }
    }

    private func inspect() {
        send("@1 show info") { [self] answer in
            let field = { (name: String) in
                answer?.split(separator: "\n").first { $0.hasPrefix(name) }?.dropFirst(name.count)
            }
            guard let worker = field("Pid: ") else { return noticeSilence() }
            silentSince = nil
            if let loading, loading.worker != worker {
                (applied, self.loading) = (loading.config, nil)
            }
            if applied?.fingerprint[...] != field("description: ") { applied = nil }
            update(worker)
        }
    }

    /// While the files cannot be written, as on a full disk, the instances are still kept up to date.
    private var next: ProxyConfig? {
        guard hasWriteFailed, let wanted, let applied, applied.fingerprint == written?.fingerprint
        else { return written }
        return applied.taking(instancesOf: wanted)
    }

    private func update(_ worker: Substring) {
        guard let config = next, !isClosed else { return finish() }
        guard config != applied else {
            served = config.sites
            if config == wanted, config == written { report(nil) } else { onChange() }
            return finish()
        }
        guard let commands = applied.flatMap(config.commands) else { return reload(config, worker) }
        run(commands[...]) { [self] isDone in
            applied = isDone ? config : nil
            if !isDone { hasWriteFailed = false }
            update(worker)
        }
    }

    /// Before haproxy 2.7, the answer does not say whether it has worked; the next inspection does.
    private func reload(_ config: ProxyConfig, _ worker: Substring) {
        guard loop.now >= retry else { return finish() }
        loading = (config, worker)
        send("reload") { [self] answer in
            if let answer, answer.hasPrefix("Success=1") {
                files.removeParts(notIn: config)
                return inspect()
            }
            retry = loop.now + ProxyRunner.pause
            if let answer, answer.hasPrefix("Success=0") {
                fail("haproxy cannot reload: \(ProxyRunner.alerts(answer))")
            } else {
                files.removeParts(notIn: config)
            }
            finish()
        }
    }

    private func run(_ commands: ArraySlice<String>, then: @escaping (_ isDone: Bool) -> Void) {
        guard !commands.isEmpty else { return then(true) }
        let line = commands.prefix(ProxyRunner.commandsInLine).map { "@1 " + $0 }
        send(line.joined(separator: "; ")) { [self] answer in
            // Only a new address has an answer: that it was changed, or needs no change.
            let errors = answer?.split(separator: "\n").filter { !$0.contains("change") }
            guard errors?.isEmpty == true else {
                log.warning(
                    "cannot change haproxy's servers: \(errors?.first ?? "no answer"); reloading")
                return then(false)
            }
            run(commands.dropFirst(line.count), then: then)
        }
    }

    private func noticeSilence() {
        if isConfigured, !isClosed { files.requestProxy() }
        (applied, loading) = (nil, nil)
        let since = silentSince ?? loop.now
        silentSince = since
        guard written != nil, loop.now.since(since) >= ProxyRunner.startup else { return finish() }
        served = nil
        let hasMaster = FileStamp(of: ProxyConfig.masterSocket) != nil
        let taken = IngressHost.ports.first { !hasMaster && ThisMachine.callers(at: $0) != nil }
        report(
            taken.map { "haproxy cannot start, because another program or a unit has port \($0)" }
                ?? "haproxy does not answer; see 'journalctl -u \(IngressHost.proxyUnit)'")
        finish()
    }

    private func finish() {
        isBusy = false
        if wanted != written, loop.now >= retry { check() }
    }

    private func fail(_ reason: String) {
        retry = loop.now + ProxyRunner.pause
        report(reason)
    }

    private func report(_ reason: String?) {
        if reason != failure, let reason { log.error(reason) }
        if reason == nil, failure != nil { log.notice("haproxy serves the domains again") }
        failure = reason
        onChange()
    }

    /// The first error in haproxy's output, without its process number.
    private static func alerts(_ output: String) -> String {
        let alert = output.split(separator: "[ALERT]", omittingEmptySubsequences: false).dropFirst()
            .first
        return String(
            (alert?.drop { $0 != ":" }.dropFirst(2) ?? output[...]).prefix(300).prefix {
                $0 != "\n"
            })
    }

    // MARK: The master's socket

    /// haproxy answers, and closes the connection once this side has. Nil if there is no answer in time.
    private func send(_ line: String, then: @escaping (String?) -> Void) {
        _ = Connect.start(on: loop, to: .unix(ProxyConfig.masterSocket)) { [loop] outcome in
            guard case .success(let stream) = outcome, let descriptor = stream.descriptor else {
                return then(nil)
            }
            var (answer, isOver) = ([UInt8](), false)
            let end = { (timer: Timer, isComplete: Bool) in
                guard !isOver else { return }
                isOver = true
                timer.close()
                stream.close()
                then(isComplete ? String(decoding: answer, as: UTF8.self) : nil)
            }
            let timer = Timer(on: loop) { end($0, false) }
            timer.start(after: .seconds(30))
            stream.onRead = { piece in
                answer += piece.array
                return piece.count
            }
            stream.onEnd = { end(timer, $0 == .finished) }
            stream.resumeReading()
            // The line fits into the new socket's buffer, and must be there before the shutdown.
            let bytes = Array(line.utf8) + [0x0A]
            guard unsafe Glibc.write(descriptor, bytes, bytes.count) == bytes.count else {
                return end(timer, false)
            }
            shutdown(descriptor, Int32(SHUT_WR))
        }
    }
}
