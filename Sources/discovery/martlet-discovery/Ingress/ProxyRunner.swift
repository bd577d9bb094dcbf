import Base
import Daemon
import EventLoop
import Glibc
import Ingress
import NetworkModel

/// Carries out the steps of `ProxyController` on haproxy's files and its master's socket.
///
/// systemd starts haproxy on request. A configuration that haproxy rejects never replaces the last one.
final class ProxyRunner {
    var onChange: () -> Void = {}
    /// Gets each answer to `show info`.
    var onInfo: (String) -> Void = { _ in }
    private(set) var failure: String?

    private let loop: Loop
    private let files: IngressFiles
    private let log: Log
    private var controller = ProxyController()
    private var isClosed = false

    private static let program = "/usr/sbin/haproxy"
    /// A line of commands must fit into haproxy's buffer.
    private static let commandsInLine = 60

    init(on loop: Loop, _ files: IngressFiles, _ log: Log) {
        (self.loop, self.files, self.log) = (loop, files, log)
    }

    var isConfigured: Bool { FileStamp(of: ProxyConfig.path) != nil }
    var served: Sites? { controller.served }
    var hasResult: Bool { served != nil || failure != nil }

    func serve(_ sites: Sites) {
        if controller.want(sites) { check() }
    }

    func check() {
        guard controller.hasSites, !isClosed else { return }
        guard FileStamp(of: ProxyRunner.program) != nil else {
            return report("haproxy is not installed; install the package 'haproxy'")
        }
        if let step = controller.begin(at: loop.now) { perform(step) }
    }

    /// Runs a command in the current worker process. Nil if there is no answer.
    func ask(_ command: String, then: @escaping (String?) -> Void) {
        send("@1 " + command, then: then)
    }

    func close() { isClosed = true }

    // MARK: Steps

    private func perform(_ step: ProxyController.Step) {
        switch step {
        case .write(let config, let validates):
            write(config, validates: validates) { [self] in
                proceed(controller.wrote(config, failure: $0, at: loop.now))
            }
        case .inspect: inspect()
        case .run(let commands, let config):
            run(commands[...]) { [self] isDone in
                proceed(controller.ran(reached: isDone ? config : nil, at: loop.now))
            }
        case .reload(let config): reload(config)
        }
    }

    private func proceed(_ next: ProxyController.Step?) {
        guard !isClosed else { return }
        report(controller.failure)
        if let next { perform(next) }
    }

    private func write(
        _ config: ProxyConfig, validates: Bool, then: @escaping (_ failure: String?) -> Void
    ) {
        let commit = { [self] () -> String? in
            guard !isClosed else { return nil }
            do throws(FileError) {
                try SmallFile.replace(ProxyConfig.path, Array(config.text.utf8), mode: 0o640)
            } catch {
                return "cannot write '\(ProxyConfig.path)': \(error)"
            }
            return nil
        }
        guard validates else { return then(commit()) }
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
        ask("show info") { [self] answer in
            onInfo(answer ?? "")
            if let worker = ProxyController.Worker(info: answer ?? "") {
                return proceed(controller.found(worker, at: loop.now))
            }
            if isConfigured, !isClosed { files.requestProxy() }
            proceed(controller.foundNoWorker(reason: ProxyRunner.reasonForSilence, at: loop.now))
        }
    }

    private func reload(_ config: ProxyConfig) {
        send("reload") { [self] answer in
            let answer = answer ?? ""
            let failure =
                answer.hasPrefix("Success=0")
                ? "haproxy cannot reload: \(ProxyRunner.alerts(answer))" : nil
            if failure == nil { files.removeParts(notIn: config) }
            proceed(
                controller.reloaded(
                    isConfirmed: answer.hasPrefix("Success=1"), failure: failure, at: loop.now))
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

    private static var reasonForSilence: String {
        let hasMaster = FileStamp(of: ProxyConfig.masterSocket) != nil
        let taken = IngressHost.ports.first { !hasMaster && ThisMachine.callers(at: $0) != nil }
        return taken.map {
            "haproxy cannot start, because another program or a unit has port \($0)"
        }
            ?? "haproxy does not answer; see 'journalctl -u \(IngressHost.proxyUnit)'"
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
