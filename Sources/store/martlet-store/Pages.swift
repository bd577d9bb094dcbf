import Base
import Daemon
import DaemonMain
import Disk
import EventLoop
import Raft
import Store
import Wire

// What the pages of a member say: its metrics, and whether it is well.

/// Linearizable reads that were begun to see whether they get through.
struct Probes {
    private var waiting: [UInt32: (Bool) -> Void] = [:]
    private var last: UInt32 = 0

    /// How long a majority may take to confirm one.
    static let patience = Instant.Span.seconds(2)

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
    /// Facts for metrics, included up now.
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

    /// Answers a request to the pages.
    func serve(_ request: EndpointRequest, _ answer: @escaping MetricsPage.Respond) {
        switch request.path {
        case "/metrics":
            refreshMachine()
            let type = "text/plain; version=0.0.4; charset=utf-8"
            answer(EndpointResponse(200, type: type, body: store.metricsText))
        case "/health": health(request, answer)
        case "/livez": report([store.localReadCheck], request, answer)
        case "/readyz": ready(request, answer)
        default:
            answer(EndpointResponse(404, "there are /metrics, /health, /livez and /readyz"))
        }
    }

    /// As etcd words it: `{"health":"true","reason":""}`, or 503.
    private func health(_ request: EndpointRequest, _ answer: @escaping MetricsPage.Respond) {
        let checks = [store.leaderCheck] + store.alarmChecks(except: request.excluded)
        if request.value(of: "serializable") == "true" || checks.contains(where: \.hasFailed) {
            return report(health: checks, answer)
        }
        confirm { self.report(health: checks + [$0], answer) }
    }

    private func report(health checks: [HealthCheck], _ answer: MetricsPage.Respond) {
        let failed = checks.first(where: \.hasFailed)
        count(failed == nil)
        let reason = (failed?.fault ?? "").split(separator: "\"").joined(separator: "'")
        let text = "{\"health\":\"\(failed == nil)\",\"reason\":\"\(reason)\"}\n"
        answer(
            EndpointResponse(
                failed == nil ? 200 : 503, type: "application/json", body: Array(text.utf8)))
    }

    private func ready(_ request: EndpointRequest, _ answer: @escaping MetricsPage.Respond) {
        let checks =
            [store.corruptionCheck, store.localReadCheck, store.seatCheck]
        confirm { self.report(checks + [$0], request, answer) }
    }

    private func confirm(_ then: @escaping (HealthCheck) -> Void) {
        let number = probes.add { isConfirmed in
            let fault = isConfirmed ? nil : "no majority confirmed a read in time"
            then(HealthCheck("linearizable_read", fault))
        }
        store.probe(stream: number, deadline: loop.now + Probes.patience, at: loop.now)
    }

    /// Line by line with `?verbose`, or when something is wrong.
    private func report(
        _ checks: [HealthCheck], _ request: EndpointRequest, _ answer: MetricsPage.Respond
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
