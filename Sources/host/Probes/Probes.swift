internal import Base
/// Goes and looks at services. Every look ends, within its time, with nil or with what is wrong.
///
/// Picture the night watchman with his round of doors: he tries the handle, calls through the letter box, or
/// reads what the lamp inside says, and notes it down. What is to be done about it others decide.
///
/// Invariants:
/// - `then` is called once for each look, in a later turn.
/// - Nothing of a look is left when it is over: no connection, no process.
///
/// Imports: `Offers`, `Fetch`, `EventLoop`, `Base`. Never: who is looked at, and how often.
package import EventLoop
internal import Fetch
internal import Glibc
package import Offers

package final class Prober {
    package typealias Then = (_ complaint: String?) -> Void

    private let loop: Loop
    private let fetcher: Fetcher

    /// - Parameter agent: what web servers see in their logs.
    package init(on loop: Loop, agent: String) {
        self.loop = loop
        fetcher = Fetcher(on: loop, agent: agent)
    }

    package func look(_ probe: Offers.Probe, then: @escaping Then) {
        let address = Address.host(probe.address, port: probe.port)
        switch probe.check {
        case .none, .watchdog: loop.nextTurn { then(nil) }
        case .ttl:
            loop.nextTurn { then("it has not said in time that it is well") }
        case .tcp:
            connect(address, probe.timeout, then) { stream in
                stream.close()
                then(nil)
            }
        case .http(let look):
            let url = "\(look.isSecure ? "https" : "http")://\(address)\(look.path)"
            fetcher.get(url, limit: probe.timeout) { outcome in
                switch outcome {
                case .success(let answer):
                    then(look.complaint(status: answer.status, body: answer.body))
                case .failure(let failure): then(failure.message)
                }
            }
        case .dns(let name): ask(address, name, probe.timeout, then)
        case .exec(let words): run(words, probe.timeout, then)
        }
    }

    private func connect(
        _ address: Address, _ limit: Instant.Span, _ then: @escaping Then,
        _ body: @escaping (Stream) -> Void
    ) {
        Connect.start(on: loop, to: address, limit: limit) { outcome in
            switch outcome {
            case .success(let stream): body(stream)
            case .failure(let failure): then("\(failure.reason)")
            }
        }
    }

    /// A name server, by TCP, which they all speak (RFC 7766).
    private func ask(
        _ address: Address, _ name: String, _ limit: Instant.Span, _ then: @escaping Then
    ) {
        connect(address, limit, then) { [loop] stream in
            let look = Look(on: loop, limit, then) { stream.close() }
            stream.onRead = { bytes in
                guard let answer = NameAnswer(bytes.array) else { return 0 }
                look.end(answer.complaint(name))
                return bytes.count
            }
            stream.onEnd = { _ in look.end("it closed the connection without an answer") }
            stream.resumeReading()
            stream.send { $0 += NameAnswer.question(name) }
        }
    }

    private func run(_ words: [String], _ limit: Instant.Span, _ then: @escaping Then) {
        var child: Child?
        let look = Look(on: loop, limit, then) { child?.kill(SIGKILL) }
        let program = Child.Program(
            words[0], Array(words.dropFirst()), output: .nothing, errors: .nothing)
        do throws(LoopFailure) {
            child = try Child.start(on: loop, program) { exit in
                child = nil
                switch exit {
                case .status(0): look.end(nil)
                case .status(let code): look.end("'\(words[0])' ended with \(code)")
                case .signal(let number): look.end("'\(words[0])' was ended by signal \(number)")
                }
            }
        } catch {
            loop.nextTurn { look.end(error.description) }
        }
    }
}

/// One look that may take too long. It ends once; then what is under way is undone.
private final class Look {
    private var then: Prober.Then?
    private var undo: (() -> Void)?
    private var timer: Timer?

    init(
        on loop: Loop, _ limit: Instant.Span, _ then: @escaping Prober.Then,
        undo: @escaping () -> Void
    ) {
        self.then = then
        self.undo = undo
        timer = Timer(on: loop) { _ in self.end("it did not answer in time") }
        timer?.start(after: limit)
    }

    func end(_ complaint: String?) {
        guard let then = then.take() else { return }
        timer?.close()
        timer = nil
        undo.take()?()
        then(complaint)
    }
}
