internal import Base
internal import Daemon
internal import Prometheus

/// Answers GET /metrics and GET /health, in the same formats as the store.
struct HealthEndpoint {
    let service: any Service
    let monitor: StoreMonitor?

    func serve(_ request: EndpointRequest, _ answer: @escaping MetricsServer.Respond) {
        switch request.path {
        case "/metrics": answer(metrics())
        case "/health":
            guard let monitor else { return answer(health()) }
            monitor.check { answer(health()) }
        default: answer(EndpointResponse(404, "not found; use /metrics or /health"))
        }
    }

    private var failure: String? { monitor?.failure ?? service.healthFailure }

    private func health() -> EndpointResponse {
        let failure = failure
        let body = JSON.object([
            .init("health", .string("\(failure == nil)")), .init("reason", .string(failure ?? "")),
        ])
        return EndpointResponse(
            failure == nil ? 200 : 503, type: "application/json",
            body: Array((body.line + "\n").utf8))
    }

    private func metrics() -> EndpointResponse {
        var page = Exposition()
        page.family("martlet_build_info", .gauge, "The program's version.")
        page.sample(.init(1), ("version", DaemonMain.version))
        page.gauge("martlet_healthy", .init(failure == nil), "1 if the daemon is healthy.")
        page.counter(
            "process_cpu_seconds_total", .init(seconds: ProcessFacts.processorTime),
            "User and system CPU time.")
        page.gauge(
            "process_resident_memory_bytes", .init(ProcessFacts.residentBytes), "Resident memory.")
        page.gauge(
            "process_open_fds", .init(ProcessFacts.openDescriptors), "Open file descriptors.")
        page.gauge(
            "process_max_fds", .init(ProcessFacts.maximumDescriptors),
            "The limit of open file descriptors.")
        service.collectMetrics(into: &page)
        return EndpointResponse(
            200, type: "text/plain; version=0.0.4; charset=utf-8", body: page.bytes)
    }
}
