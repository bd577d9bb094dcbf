package import ArgumentParser
internal import Balance
internal import Base
internal import Catalog
package import CommandBase
internal import EventLoop
internal import HostNetwork
internal import NetworkModel
internal import Wire

package struct TraceVerb: Verb {
    package static let examples = [
        Example("Find out why a service is unreachable", "martlet trace web"),
        Example("Follow the name from a container", "martlet trace db --from web@1"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "trace", "Trace each step from a service name to a connection.",
            more: """
                Follows the name through DNS, the networks, the service's address, the tunnel, the firewall and \
                up to 8 instances, and names the step that fails. It runs commands on the machines, \
                as 'martlet machine shell' does. In a cluster with neither the container network nor \
                the firewall, and without --from, it connects to one instance from this computer. \
                Exits with 0 if every step succeeds, and with 1 otherwise.
                """)
    }

    @Argument(help: "The service, such as 'db', 'shop:db' or 'db.shop'.") package var name: String
    @Option(
        help: ArgumentHelp(
            "The machine, or the unit whose container is the client. Default: this machine, or "
                + "else the cluster's first.", valueName: "machine|unit"))
    package var from: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard !name.isEmpty, !name.contains("/") else {
            throw .usage("invalid service name '\(name)': it must not be empty or contain '/'")
        }
        var catalog = try CatalogReader(session).catalog(service: name)
        let origin = try TraceOrigin(from, catalog.plan, session)
        let own = origin?.unit.map { ServiceID(name, of: $0) }
        var id = catalog.services(named: name).first { $0 == own }
        if id == nil { id = try CatalogReader(session).resolve(name, in: catalog) }
        if id == nil, let named = ServiceID(domainName: name) {
            catalog = try CatalogReader(session).catalog(service: named.name)
            id = catalog.services(named: named.name).first { $0 == named }
        }
        var trace = Trace(name, id, in: catalog)
        if let origin, let id {
            trace.follow(id, from: origin, catalog)
            if let error = origin.error { throw error }
        } else {
            trace.connect(on: session.loop)
        }
        session.print(trace.json, or: trace.plainText(session.terminal.paint))
        guard trace.isConnected else { throw CommandError(.silent, "") }
    }
}

/// The steps that a name takes to a connection.
private struct Trace {
    struct Attempt {
        var address: String
        var took: Instant.Span
        var failure: String?
    }

    private let name: String
    private let service: Service
    private let labelRoute: LabelRoute?
    private(set) var attempts: [Attempt] = []
    private let exists: Bool
    /// Nil if the connection is made from this computer.
    private var path: (origin: String, trace: NetworkTrace)?

    init(_ name: String, _ id: ServiceID?, in catalog: Catalog) {
        (self.name, exists) = (name, id != nil)
        service = id.map { catalog[$0] } ?? Service()
        labelRoute = id.flatMap(catalog.route).map { LabelRoute.parse(name, $0) }
    }

    var isConnected: Bool {
        path.map { $0.trace.failure == nil } ?? attempts.last.map { $0.failure == nil } ?? false
    }

    /// The commands' own time would hide that of a connection, so it is not measured.
    mutating func follow(_ id: ServiceID, from origin: TraceOrigin, _ catalog: Catalog) {
        let trace = NetworkTrace(
            id, name: name, from: origin.machine, unit: origin.unit, catalog, run: origin.run)
        path = ((origin.unit.map { "'\($0)' on " } ?? "") + "'\(origin.machine)'", trace)
        attempts = trace.attempts.map {
            Attempt(address: $0.address, took: .seconds(0), failure: $0.failure)
        }
    }

    private var policy: Frontend.Policy {
        if case .route(let frontend)? = labelRoute { frontend.policy } else { .roundRobin }
    }

    /// As a route would do it: one after the other, until one takes it.
    mutating func connect(on loop: Loop) {
        var balancer = Balancer(policy)
        _ = balancer.setBackends(
            service.routable.filter { $0.transport == .tcp && $0.hasPort }.map(Backend.init))
        var tried: [Int] = []
        while !isConnected,
            let choice = balancer.choose(for: 0, besides: tried, at: Loop.clock)
        {
            tried.append(choice.backendID)
            attempts.append(Trace.attempt(choice.backend, on: loop))
        }
    }

    private static func attempt(_ backend: Backend, on loop: Loop) -> Attempt {
        let address = Address.host(backend.address, port: backend.port)
        let began = Loop.clock
        var outcome: Connect.Outcome?
        Connect.start(on: loop, to: address, limit: CommandBase.Limits.traceConnect) {
            outcome = $0
        }
        _ = loop.run(for: .seconds(3_600)) { outcome != nil }
        let took = Loop.clock.since(began)
        switch outcome {
        case .success(let stream)?:
            stream.close()
            return Attempt(address: address.description, took: took)
        case .failure(let failure)?:
            return Attempt(
                address: address.description, took: took, failure: "\(failure.reason)")
        case nil:
            return Attempt(address: address.description, took: took, failure: "timed out")
        }
    }

    // MARK: Words

    func plainText(_ paint: (String, Terminal.Colour) -> String) -> String {
        let name = TerminalText.escape(name)
        guard exists else {
            return
                "catalog    service '\(name)' not found. Try 'martlet service list'"
        }
        let count = Formatting.count(service.instances.count, "instance")
        var lines = ["catalog    \(count) of '\(name)'"]
        if let path {
            return (lines + Trace.lines(path.origin, path.trace, paint)).joined(separator: "\n")
        }
        lines.append(instances)
        lines.append("health     \(condition)")
        lines.append("route      \(TerminalText.escape(route))")
        lines.append("selected   \(TerminalText.escape(choice))")
        lines += attempts.map { attempt in
            let time = Trace.milliseconds(attempt.took)
            let address = TerminalText.escape(attempt.address)
            return attempt.failure.map {
                "connect    " + paint("\(address) failed: \($0)", .red)
            } ?? "connect    " + paint("\(address) connected in \(time) ms", .green)
        }
        return lines.joined(separator: "\n")
    }

    private static func lines(
        _ origin: String, _ trace: NetworkTrace, _ paint: (String, Terminal.Colour) -> String
    ) -> [String] {
        let steps = trace.steps.map { step in
            let label =
                step.kind.rawValue.padded(to: 11)
            let text = TerminalText.escape(step.text)
            return label + (step.isPassed ? text : paint("failed: \(text)", .red))
        }
        let result = trace.failure.map { paint("fails at the step '\($0.kind)'", .red) }
        return ["from       \(TerminalText.escape(origin))"] + steps + [
            "result     " + (result ?? paint("reachable", .green))
        ]
    }

    private var instances: String {
        var table = Table(["             MACHINE", "UNIT", "ADDRESS", "STATE"])
        for instance in service.instances {
            let reason = instance.reason.isEmpty ? "" : ": \(instance.reason)"
            table.addEscaped([
                "             \(instance.machine)", instance.unit, Trace.address(instance),
                Rendering.label(instance.condition) + reason,
            ])
        }
        return table.text
    }

    private var condition: String {
        let routable = service.routable.count
        let doubt =
            service.isDoubted ? "; most are failing, so the last healthy set stays in use" : ""
        return routable == 0
            ? "no instance can receive traffic"
            : "\(Formatting.count(routable, "instance")) can receive traffic\(doubt)"
    }

    private var route: String {
        switch labelRoute {
        case .route(let frontend)?: "\(frontend.address), declared by the service"
        case .refused(let why)?: "the declared route was rejected: \(why)"
        case nil: "none declared; a machine may have one from 'martlet-discovery --route'"
        }
    }

    private var choice: String {
        guard let first = attempts.first else {
            return service.routable.isEmpty ? "none" : "skipped: not a TCP service"
        }
        return "\(first.address) by \(policy.rawValue)"
    }

    var json: JSON {
        Rendering.object([
            ("service", .string(name)),
            ("instances", .array(service.instances.map(Trace.json))),
            ("routable", .array(service.routable.map { .string(Trace.address($0)) })),
            ("policy", .string(policy.rawValue)),
            (
                "attempts",
                .array(
                    attempts.map { attempt in
                        Rendering.object([
                            ("address", .string(attempt.address)),
                            ("microseconds", .integer(Int64(attempt.took.nanoseconds / 1_000))),
                            ("failure", attempt.failure.map { JSON.string($0) } ?? .null),
                        ])
                    })
            ),
            ("steps", .array((path?.trace.steps ?? []).map(Trace.json))),
            ("failed_step", path?.trace.failure.map { .string($0.kind.rawValue) } ?? .null),
            ("connected", .bool(isConnected)),
        ])
    }

    private static func json(_ step: NetworkTrace.Step) -> JSON {
        Rendering.object([
            ("step", .string(step.kind.rawValue)), ("passed", .bool(step.isPassed)),
            ("detail", .string(step.text)),
        ])
    }

    private static func json(_ instance: Instance) -> JSON {
        Rendering.object([
            ("machine", .string(instance.machine)), ("unit", .string(instance.unit)),
            ("address", .string(address(instance))),
            ("condition", .string(name(of: instance.condition))),
            ("health", .string(Rendering.label(instance.condition))),
            ("reason", .string(instance.reason)),
        ])
    }

    private static func address(_ instance: Instance) -> String {
        NetworkPlan.Endpoint(instance.address, instance.port).place
    }

    private static func name(of condition: ServiceCondition) -> String {
        switch condition {
        case .healthy: "healthy"
        case .starting: "starting"
        case .failing: "failing"
        case .draining: "draining"
        case .unrecognized: "of a newer kind"
        }
    }

    private static func milliseconds(_ span: Instant.Span) -> String {
        let tenths = (span.nanoseconds + 50_000) / 100_000
        return "\(tenths / 10).\(tenths % 10)"
    }
}
