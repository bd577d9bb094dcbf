import Base
import Daemon
import DaemonMain
import Dashboard
import EventLoop
import Glibc
import HTTP

/// Runs `martlet` for a signed-in user, so that the store authorizes and audits each request.
final class CommandRunner {
    private let loop: Loop
    private let store: StoreSettings
    private var running = 0

    init(_ store: StoreSettings, on loop: Loop) {
        self.loop = loop
        self.store = store
    }

    /// The password goes to standard input, which no other process can see.
    private func command(_ arguments: [String], _ session: Sessions.Session) throws(Refusal)
        -> [String]
    {
        guard running < Limits.commands else {
            throw Refusal(503, "too many commands are running; try again")
        }
        running += 1
        let files = store.certificates.map {
            ["--ca=\($0.authority)", "--cert=\($0.certificate)", "--key=\($0.key)"]
        }
        let user =
            session.password == nil ? [] : ["--user=\(session.user)", "--password-file=-"]
        return [
            "/usr/bin/env", "MARTLET_REQUESTER=\(session.user)",
            ProcessFacts.programDirectory + "martlet",
            "--host=" + store.endpoints.map(\.description).joined(separator: ","),
        ] + (files ?? []) + user + arguments
    }

    /// A command that fails after it has printed a result, as a plan with blockers does, has succeeded here
    /// only if it has said nothing else.
    func run(
        _ arguments: [String], as session: Sessions.Session, timeout: Instant.Span = Limits.action,
        then: @escaping (Result<JSON, Refusal>) -> Void
    ) {
        let words: [String]
        do { words = try command(["--json"] + arguments, session) } catch {
            return then(.failure(error))
        }
        let input = Array("\(session.password ?? "")\n".utf8)
        Subprocess.start(
            words, input: session.password == nil ? nil : input, timeout: timeout, on: loop
        ) { [self] done in
            running -= 1
            let last = done.output.split(separator: "\n").last.flatMap {
                try? JSON(parsing: Array($0.utf8))
            }
            guard done.status != 0, last == nil || done.errors.contains("martlet: ") else {
                return then(.success(last ?? .null))
            }
            let reported = (try? JSON(parsing: Array(done.errors.utf8)))?["error"]?.text
            let message =
                reported ?? last?["error"]?.text ?? done.errors.replacing("martlet: ", with: "")
            then(.failure(Refusal(message.contains("permission denied") ? 403 : 409, message)))
        }
    }

    /// Sends each line of the command's output and errors to `stream`, until one of them ends.
    func follow(
        _ arguments: [String], as session: Sessions.Session,
        into stream: () throws(Refusal) -> EventStream
    )
        throws(Refusal)
    {
        let words = try command(arguments, session)
        let program = Child.Program(
            words[0], Array(words.dropFirst()), environment: [], input: .piped, output: .piped,
            errors: .piped)
        var hasExited = false
        guard
            let child = try? Child.start(
                on: loop, program,
                onExit: { [self] _ in
                    hasExited = true
                    running -= 1
                })
        else {
            running -= 1
            throw Refusal(500, "cannot run martlet")
        }
        let (pipes, stop) = (
            [child.output, child.errors], { if !hasExited { child.kill(SIGKILL) } }
        )
        child.input?.send { $0 += "\(session.password ?? "")\n".utf8 }
        child.input?.finish()
        let events = try { () throws(Refusal) -> EventStream in
            do throws(Refusal) {
                return try stream()
            } catch {
                stop()
                for pipe in pipes { pipe?.close() }
                throw error
            }
        }()
        var open = pipes.count
        for pipe in pipes {
            pipe?.onRead = { bytes in
                let all = bytes.array
                let end =
                    all.lastIndex(of: 0x0A).map { $0 + 1 }
                    ?? (all.count > Limits.block ? all.count : 0)
                for line in all[..<end].split(separator: 0x0A) {
                    events.send(.string(String(decoding: line, as: UTF8.self)))
                }
                return end
            }
            pipe?.onEnd = { _ in
                open -= 1
                if open == 0 { events.close() }
            }
            pipe?.resumeReading()
        }
        events.onClose = {
            stop()
            for pipe in pipes { pipe?.close() }
        }
    }
}

/// A response of server-sent events.
final class EventStream {
    let token: String
    /// Whether it carries the changes of the cluster, and not a log.
    let isOfChanges: Bool
    var onClose: (() -> Void)?
    private let exchange: Exchange

    init(_ exchange: Exchange, token: String, isOfChanges: Bool, headers: [(String, String)]) {
        (self.exchange, self.token, self.isOfChanges) = (exchange, token, isOfChanges)
        exchange.begin(200, [("Content-Type", "text/event-stream")] + headers)
        exchange.onDisconnect { [weak self] in self?.onClose.take()?() }
    }

    var isOver: Bool { exchange.isOver }

    func send(_ json: JSON) { if !isOver { exchange.send(Array("data: \(json.line)\n\n".utf8)) } }

    func close() {
        if !isOver { exchange.end() }
        onClose.take()?()
    }
}
