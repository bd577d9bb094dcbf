/// Runs health probes: TCP, HTTP, DNS and exec. Each ends within its timeout, with nil for success
/// or the reason for the failure. The entry point is `Prober.probe`.
///
/// Invariants:
/// - `then` is called once per probe, in a later loop iteration.
/// - A finished probe leaves no connection or process behind.
///
/// Imports: `ServiceRegistration`, `Fetch`, `EventLoop`, `Base`, the C library. Never: what to
/// probe, and when.
internal import Base
package import EventLoop
internal import Fetch
internal import Glibc
package import ServiceRegistration

package final class Prober {
    package typealias Then = (_ complaint: String?) -> Void

    private let loop: Loop
    private let fetcher: Fetcher

    /// - Parameter agent: the `User-Agent` of HTTP probes.
    package init(on loop: Loop, agent: String) {
        self.loop = loop
        fetcher = Fetcher(on: loop, agent: agent)
    }

    package func probe(_ probe: LocalServices.Probe, then: @escaping Then) {
        let address = Address.host(probe.address, port: probe.port)
        switch probe.check {
        case .none, .watchdog: loop.nextTurn { then(nil) }
        case .ttl:
            loop.nextTurn { then("the TTL expired without a health report") }
        case .container:
            let isHealthy = unsafe access(probe.readyFile, F_OK) == 0
            loop.nextTurn {
                then(
                    isHealthy ? nil : "the container's health check does not pass; see its journal")
            }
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
                    then(look.failure(status: answer.status, body: answer.body))
                case .failure(let failure): then(failure.message)
                }
            }
        case .dns(let name): queryDNS(address, name, probe.timeout, then)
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

    /// Queries a DNS server over TCP, which all must support (RFC 7766).
    private func queryDNS(
        _ address: Address, _ name: String, _ limit: Instant.Span, _ then: @escaping Then
    ) {
        connect(address, limit, then) { [loop] stream in
            let look = PendingProbe(on: loop, limit, then) { stream.close() }
            stream.onRead = { bytes in
                guard let answer = DNSCheckResponse(bytes.array) else { return 0 }
                look.complete(answer.failure(name))
                return bytes.count
            }
            stream.onEnd = { _ in look.complete("the connection was closed without a response") }
            stream.resumeReading()
            stream.send { $0 += DNSCheckResponse.query(name) }
        }
    }

    private func run(_ words: [String], _ limit: Instant.Span, _ then: @escaping Then) {
        var child: Child?
        let look = PendingProbe(on: loop, limit, then) { child?.kill(SIGKILL) }
        var program = Child.Program(
            words[0], Array(words.dropFirst()), output: .nothing, errors: .nothing)
        // The timeout must also kill what a script has started.
        program.leads = true
        do throws(LoopFailure) {
            child = try Child.start(on: loop, program) { exit in
                child = nil
                switch exit {
                case .status(0): look.complete(nil)
                case .status(let code): look.complete("'\(words[0])' exited with code \(code)")
                case .signal(let number):
                    look.complete("'\(words[0])' was killed by signal \(number)")
                }
            }
        } catch {
            loop.nextTurn { look.complete(error.description) }
        }
    }
}

/// A running probe with a timeout. It completes once, and then releases its resources.
private final class PendingProbe {
    private var then: Prober.Then?
    private var cleanUp: (() -> Void)?
    private var timer: Timer?

    init(
        on loop: Loop, _ limit: Instant.Span, _ then: @escaping Prober.Then,
        undo: @escaping () -> Void
    ) {
        self.then = then
        self.cleanUp = undo
        timer = Timer(on: loop) { _ in self.complete("the health check timed out") }
        timer?.start(after: limit)
    }

    func complete(_ complaint: String?) {
        guard let then = then.take() else { return }
        timer?.close()
        timer = nil
        cleanUp.take()?()
        then(complaint)
    }
}
