import Base
import Daemon
import DaemonMain
import Disk
import EventLoop
import Raft
import Store
import Wire

// The member's HTTP endpoints: /metrics, /health, /livez and /readyz.

/// The linearizable reads that health checks are waiting for.
struct Probes {
    private var waiting: [UInt32: (Bool) -> Void] = [:]
    private var last: UInt32 = 0

    /// How long a quorum may take to confirm one.
    static let timeout = Instant.Span.seconds(2)

    mutating func add(_ then: @escaping (Bool) -> Void) -> UInt32 {
        last = last == .max ? 1 : last + 1
        waiting[last] = then
        return last
    }

    mutating func answered(_ number: UInt32, _ type: FrameType) {
        waiting.removeValue(forKey: number)?(type == .response)
    }
}

extension Shell {
    /// Refreshes the process and disk figures in the metrics.
    func refreshMachine() {
        let reach = links.reach
        let wall = Loop.wallClock.nanoseconds
        var facts = MachineFacts()
        facts.processorTime = ProcessFacts.processorTime
        facts.residentBytes = Int64(ProcessFacts.residentBytes)
        facts.virtualBytes = Int64(ProcessFacts.virtualBytes)
        facts.openDescriptors = Int64(ProcessFacts.openDescriptors)
        facts.maximumDescriptors = Int64(ProcessFacts.maximumDescriptors)
        facts.started = Instant(nanoseconds: wall - min(wall, ProcessFacts.uptime.nanoseconds))
        facts.stateBytes = Int64(directory.stateBytes())
        facts.stateBytesInUse = Int64(tables.usedBytes)
        facts.connections = Int64(clients.count)
        facts.reachable = reach.up
        facts.unreachable = reach.down
        store.machine = facts
    }

    /// Handles a request on the metrics port.
    func serve(_ request: EndpointRequest, _ answer: @escaping MetricsServer.Respond) {
        switch request.path {
        case "/metrics":
            refreshMachine()
            let type = "text/plain; version=0.0.4; charset=utf-8"
            answer(EndpointResponse(200, type: type, body: store.metricsText))
        case "/health": health(request, answer)
        case "/livez": report([store.localReadCheck], request, answer)
        case "/readyz": ready(request, answer)
        default:
            answer(EndpointResponse(404, "not found; use /metrics, /health, /livez or /readyz"))
        }
    }

    /// In etcd's format: `{"health":"true","reason":""}`, or status 503.
    private func health(_ request: EndpointRequest, _ answer: @escaping MetricsServer.Respond) {
        let checks = [store.leaderCheck] + store.alarmChecks(except: request.excluded)
        if request.value(of: "serializable") == "true" || checks.contains(where: \.hasFailed) {
            return report(health: checks, answer)
        }
        confirm { self.report(health: checks + [$0], answer) }
    }

    private func report(health checks: [HealthCheck], _ answer: MetricsServer.Respond) {
        let failed = checks.first(where: \.hasFailed)
        count(failed == nil)
        let reason = (failed?.fault ?? "").split(separator: "\"").joined(separator: "'")
        let text = "{\"health\":\"\(failed == nil)\",\"reason\":\"\(reason)\"}\n"
        answer(
            EndpointResponse(
                failed == nil ? 200 : 503, type: "application/json", body: Array(text.utf8)))
    }

    private func ready(_ request: EndpointRequest, _ answer: @escaping MetricsServer.Respond) {
        let checks =
            [store.corruptionCheck, store.localReadCheck, store.nonLearnerCheck]
        confirm { self.report(checks + [$0], request, answer) }
    }

    private func confirm(_ then: @escaping (HealthCheck) -> Void) {
        let number = probes.add { isConfirmed in
            let fault = isConfirmed ? nil : "timed out waiting for a quorum to confirm a read"
            then(HealthCheck("linearizable_read", fault))
        }
        store.probe(stream: number, deadline: loop.now + Probes.timeout, at: loop.now)
    }

    /// Lists each check if `?verbose` is set or one has failed.
    private func report(
        _ checks: [HealthCheck], _ request: EndpointRequest, _ answer: MetricsServer.Respond
    ) {
        let included = checks.filter { !request.excluded.contains($0.name) }
        let isHealthy = !included.contains(where: \.hasFailed)
        count(isHealthy)
        var lines = included.map { "[\($0.hasFailed ? "-" : "+")]\($0.name) \($0.fault ?? "ok")" }
        if isHealthy, request.value(of: "verbose") == nil { lines = [] }
        lines.append(isHealthy ? "ok" : "not ok")
        answer(EndpointResponse(isHealthy ? 200 : 503, lines.joined(separator: "\n")))
    }

    private func count(_ isHealthy: Bool) {
        if isHealthy { store.metrics.goodHealth += 1 } else { store.metrics.badHealth += 1 }
    }
}

extension HealthCheck {
    fileprivate var hasFailed: Bool { fault != nil }
}

extension EndpointRequest {
    /// The values of every `exclude=`.
    fileprivate var excluded: [String] { values(of: "exclude") }
}
