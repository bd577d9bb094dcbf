import Balance
import Prometheus
import Proxy

/// The figures of one route at the time of a scrape.
struct RouteMetrics {
    /// The most routes that have series. Further ones are only counted in `martlet_routes`.
    private static let maxRoutes = 1_000

    var frontend: Frontend
    /// Nil while the route cannot listen.
    var listener: (any ProxyListener)?
    var instances: Int
    var instanceFailures: Int

    private var labels: [String] {
        [frontend.service, frontend.address, frontend.transport.rawValue]
    }

    static func collect(_ all: [RouteMetrics], into page: inout Exposition) {
        page.gauge("martlet_routes", .init(all.count), "Routes on this machine.")
        // A flag and a label may ask for the same route, of which only one can listen.
        let ordered = all.filter { $0.listener != nil } + all.filter { $0.listener == nil }
        var seen: Set<[String]> = []
        let routes = ordered.filter { seen.insert($0.labels).inserted }.prefix(maxRoutes)
        func family(
            _ name: String, _ kind: Exposition.Kind, _ help: String, _ value: (RouteMetrics) -> Int?
        ) {
            page.family(name, kind, help)
            for route in routes {
                page.sample(
                    .init(value(route) ?? 0), ("service", route.frontend.service),
                    ("address", route.frontend.address),
                    ("protocol", route.frontend.transport.rawValue))
            }
        }
        family("martlet_route_listening", .gauge, "1 if the route has its port.") {
            $0.listener == nil ? 0 : 1
        }
        family("martlet_route_instances", .gauge, "Routable instances.") { $0.instances }
        family("martlet_route_open_connections", .gauge, "Open connections or UDP sessions.") {
            $0.listener?.count
        }
        family("martlet_route_connections_total", .counter, "Connections or UDP sessions.") {
            $0.listener?.total
        }
        family(
            "martlet_route_failed_connections_total", .counter,
            "Connections that reached no instance, or exceeded the route's limit."
        ) { route in route.listener.map { $0.unserved + $0.refused } }
        family(
            "martlet_route_instance_failures_total", .counter,
            "Times that an instance refused a connection or timed out."
        ) { $0.instanceFailures }
    }
}
