package import ArgumentParser
internal import Base
internal import Catalog
internal import Client
package import CommandBase
internal import Glibc
internal import NetworkModel
internal import ServiceRegistration
internal import Wire

package struct ServiceNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "service", "Inspect, register and drain services.",
            [
                ServiceListVerb.self, ServiceShowVerb.self, ServiceWatchVerb.self,
                ServiceRegisterVerb.self, ServiceDeregisterVerb.self, ServiceDrainVerb.self,
                ServiceCheckVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

/// A service as the commands show it.
struct ListedService {
    let name: String
    let id: ServiceID
    let address: IPv4Address?
    let instances: [Instance]
    /// Where each instance is reached.
    let places: [String]

    init(_ name: String, _ id: ServiceID, in catalog: Catalog) {
        (self.name, self.id, address) = (name, id, catalog.plan.address(of: id))
        instances = catalog[id].instances
        places = instances.map { instance in
            let endpoint = catalog.plan.endpoint(of: instance, from: instance.machine)
            return endpoint.flatMap { $0.isContainer ? $0.place : nil }
                ?? Rendering.place(instance)
        }
    }
}

extension CommandContext {
    /// Reads one service, and throws if it is not in the catalog.
    fileprivate func service(_ name: String) throws(CommandError) -> ListedService {
        let catalog = try CatalogReader(self).catalog()
        guard let id = try CatalogReader(self).resolve(name, in: catalog) else {
            let near = Suggestion.nearest(to: name, among: catalog.names)
            throw .failed(
                TerminalText.escape(
                    "service '\(name)' not found. "
                        + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet service list'")))
        }
        return ListedService(name, id, in: catalog)
    }
}

package struct ServiceListVerb: Verb {
    package static let examples = [Example("List all services", "martlet service list")]
    package static var configuration: CommandConfiguration {
        entry("list", "List services and their numbers of healthy instances.", aliases: ["ls"])
    }

    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let catalog = try CatalogReader(session).catalog()
        let services = zip(catalog.names, catalog.services).map {
            ListedService($0, $1, in: catalog)
        }
        session.print(
            .array(services.map { Rendering.json($0) }), or: Rendering.plainText(services))
    }
}

package struct ServiceShowVerb: Verb {
    package static let examples = [
        Example("Find out why an instance is failing", "martlet service show web")
    ]
    package static var configuration: CommandConfiguration {
        entry("show", "Show the instances of a service and their health.")
    }

    @Argument(help: "The name of the service.") package var name: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let service = try session.service(name)
        session.print(Rendering.json(service), or: Rendering.plainText(service))
    }
}

package struct ServiceCheckVerb: Verb {
    package static let examples = [
        Example("Check a service in a script", "martlet service check web"),
        Example(
            "Validate the [X-Service] sections of a unit file",
            "martlet service check --file web.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "check", "Exit with 0 if the service has a healthy instance.",
            more: "With --file, validates the [X-Service] sections of a unit file instead."
        )
    }

    @Argument(help: "The name of the service.") package var name: String?
    @Option(help: ArgumentHelp("The unit file to validate.", valueName: "path"))
    package var file: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        if let file { return try read(file, session) }
        guard let name else { throw .usage("specify a service, or a unit file with --file") }
        let service = try session.service(name)
        let well = service.instances.count { $0.condition == .healthy }
        guard well > 0 else {
            let why = service.instances.first { !$0.reason.isEmpty }?.reason
            throw .failed(
                TerminalText.escape(
                    "service '\(name)' has no healthy instance" + (why.map { ": \($0)" } ?? "")))
        }
        session.print(
            Rendering.json(service),
            or: "\(well) of \(Formatting.count(service.instances.count, "instance")) healthy")
    }

    private func read(_ file: String, _ session: CommandContext) throws(CommandError) {
        guard name == nil else { throw .usage("specify a service or --file, not both") }
        let unit = String(file.split(separator: "/").last ?? "")
        var bytes = try Descriptor.readAll(path: file)
        do throws(TextFile.Fault) {
            bytes = try TextFile.removingByteOrderMark(bytes)
        } catch {
            throw .failed("cannot read '\(file)': \(error)")
        }
        let text = ServiceSections([(file, bytes)], unit: unit)
        if let fault = text.faults.first { throw .failed("\(fault)") }
        guard !text.services.isEmpty else {
            throw .failed("'\(file)' has no [X-Service] section")
        }
        session.print(
            .array(
                text.services.map {
                    Rendering.object([
                        ("name", .string($0.name)), ("port", .integer(Int64($0.port))),
                    ])
                }),
            or: text.services.map {
                "declares service '\($0.name)' "
                    + ($0.isPortless ? "without a port" : "on port \($0.port)")
            }.joined(separator: "\n")
        )
    }
}

package struct ServiceWatchVerb: Verb {
    package static let examples = [
        Example("Watch all services", "martlet service watch"),
        Example("Watch one service, as JSON", "martlet service watch web --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "watch", "Print changes to service instances until Ctrl-C.",
            more: """
                Each line has tab-separated fields: the instance's id, its address, its state \
                and, if there is one, a reason. For a deregistered instance, the id is followed \
                by 'removed'.
                """)
    }

    @Argument(help: "The name of the service. Default: all services.") package var name: String?
    @Option(help: ArgumentHelp("Exit after this many changes.", valueName: "count"))
    package var limit: Int?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        guard limit ?? 1 > 0 else { throw .usage("--limit must be greater than 0") }
        let prefix = SystemKeys.services + Array((name.map { "\($0)/" } ?? "").utf8)
        let listening = StreamPrinter(session)
        var rest = limit ?? .max
        func show(_ id: String, _ instance: Instance?) {
            guard rest > 0 else { return }
            rest -= 1
            listening.show(Rendering.json(id, instance), or: Rendering.plainText(id, instance))
            listening.hasReachedLimit = rest == 0
        }
        let imports = try watchImports(session, show)
        defer { for replica in imports { replica.cancel() } }
        // Progress notifications keep the place to resume from ahead of compaction.
        let request = WatchRequest(
            key: prefix, rangeEnd: SystemKeys.end(of: prefix), progress: true)
        try listening.follow("watch the services", request) { event in
            guard let pair = event.kv else { return }
            let id = String(decoding: pair.key.dropFirst(SystemKeys.services.count), as: UTF8.self)
            show(id, event.type == .put ? try? Instance(decoding: pair.value.span) : nil)
        }
    }

    /// The id of a registrator or SkyDNS instance is the path of its key.
    private func watchImports(
        _ session: CommandContext, _ show: @escaping (String, Instance?) -> Void
    ) throws(CommandError) -> [TreeReplica] {
        let (client, formats) = (try session.client(), try CatalogReader(session).formats())
        return formats.map { format in
            var imported = ImportedInstances(format)
            return client.treeReplica(Array(format.root.utf8)) { notice in
                if case .whole(let nodes) = notice { _ = imported.replace(with: nodes) }
                guard case .changed(let event) = notice else { return }
                for change in imported.apply(event) where name ?? change.service == change.service {
                    show(change.id, change.instance)
                }
            }
        }
    }
}

extension StreamPrinter {
    fileprivate func follow(
        _ what: String, _ request: WatchRequest, _ onEvent: @escaping (Event) -> Void
    ) throws(CommandError) {
        try run(what) { client, then in
            let watch = client.watch(
                request, onAnswer: { for event in $0.events { onEvent(event) } }, then: then)
            return watch.cancel
        }
    }
}

/// Selects the machine whose martlet-discovery handles a registration or a drain.
package struct ServiceMachineOptions: ParsableArguments {
    @Option(
        help: ArgumentHelp("The machine of the instance. Default: this machine.", valueName: "name")
    )
    package var machine: String?
    package init() {}

    var name: String { machine ?? ServiceMachineOptions.hostName }

    /// This machine's host name, without the domain.
    private static var hostName: String {
        var bytes = [CChar](repeating: 0, count: 256)
        guard unsafe gethostname(&bytes, bytes.count - 1) == 0 else { return "" }
        let name = bytes.prefix { $0 != 0 && $0 != 0x2E }.map { UInt8(bitPattern: $0) }
        return String(decoding: name, as: UTF8.self)
    }

    func key(_ kind: String, _ unit: String) throws(CommandError) -> [UInt8] {
        guard !unit.isEmpty, !unit.contains("/"), !name.contains("/") else {
            throw .usage(
                "invalid unit '\(unit)' or machine '\(name)': names must not be empty or contain '/'"
            )
        }
        return SystemKeys.discoveryRequests + Array("\(name)/\(kind)/\(unit)".utf8)
    }
}

package struct ServiceRegisterVerb: Verb {
    package static let examples = [
        Example(
            "Register a program that does not run as a unit",
            "martlet service register web --port 8080"),
        Example(
            "Register an external database, health-checked from this machine",
            "martlet service register db --port 5432 --set Address=10.0.0.9 --set Tags=main"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "register", "Register a service that no systemd unit declares.",
            more: """
                martlet-discovery on the machine publishes and health-checks the instance until \
                it is deregistered. --set accepts every option of a unit's [X-Service] section, \
                except exec health checks. Values are taken literally: '%' is not a specifier.
                """)
    }

    @Argument(help: "The name of the service.") package var name: String
    @Option(help: ArgumentHelp("The port of the service.", valueName: "port")) package var port:
        UInt16
    @Option(
        help: ArgumentHelp(
            "The name of the instance on its machine. Default: the name of the service.",
            valueName: "name"))
    package var unit: String?
    @Option(help: ArgumentHelp("An [X-Service] option. May be repeated.", valueName: "key=value"))
    package var set: [String] = []
    @OptionGroup package var machine: ServiceMachineOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let unit = unit ?? name
        guard !unit.hasSuffix(".service") else {
            throw .usage(
                "cannot register '\(unit)': declare a unit's services in its [X-Service] section")
        }
        let (text, service) = try section(unit)
        let request = PutRequest(key: try machine.key("offer", unit), value: text)
        let answer: PutResponse = try session.call("register '\(name)'") {
            $0.put(request, session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.json(answer),
            or: "registered service '\(service.name)' on '\(machine.name)', port \(service.port), "
                + "as '\(TerminalText.escape(unit))'")
    }

    private func section(_ unit: String) throws(CommandError) -> ([UInt8], ServiceRegistration) {
        let text: [UInt8]
        do throws(ManualRegistration.Fault) {
            text = try ManualRegistration.section(["Name=\(name)", "Port=\(port)"] + set)
        } catch {
            throw .usage(error.message)
        }
        let read = ServiceSections([("--set", text)], unit: unit)
        guard let service = read.services.first else {
            throw .usage(TerminalText.escape(read.faults.map(\.message).joined(separator: "; ")))
        }
        if case .exec = service.check {
            throw .usage("exec health checks are allowed only in unit files")
        }
        return (text, service)
    }
}

package struct ServiceDeregisterVerb: Verb {
    package static let examples = [
        Example("Deregister an instance on this machine", "martlet service deregister web")
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "deregister", "Remove an instance that was added with 'service register'.",
            aliases: removalAliases)
    }

    @Argument(help: "The name of the instance on its machine.") package var unit: String
    @OptionGroup package var machine: ServiceMachineOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let request = DeleteRangeRequest(key: try machine.key("offer", unit))
        let answer: DeleteRangeResponse = try session.call("deregister '\(unit)'") {
            $0.delete(request, session.retryPolicy, then: $1)
        }
        guard answer.deleted > 0 else {
            throw .failed("no manual registration of '\(unit)' found on '\(machine.name)'")
        }
        session.print(
            Rendering.json(answer), or: "deregistered '\(unit)' on '\(machine.name)'")
    }
}

package struct ServiceDrainVerb: Verb {
    package static let examples = [
        Example("Drain a unit before maintenance", "martlet service drain web.service"),
        Example("Send it traffic again", "martlet service drain web.service --undo"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "drain", "Stop sending new connections to a unit's services.",
            more: "Existing connections stay open. The drain lasts until --undo, even if the "
                + "unit restarts.")
    }

    @Argument(help: "The name of the unit, such as 'web.service'.") package var unit: String
    @Flag(help: "End the drain and send new connections again.") package var undo = false
    @OptionGroup package var machine: ServiceMachineOptions
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let key = try machine.key("drain", unit)
        if undo {
            let answer: DeleteRangeResponse = try session.call("undo the drain of '\(unit)'") {
                $0.delete(DeleteRangeRequest(key: key), session.retryPolicy, then: $1)
            }
            return session.print(
                Rendering.json(answer), or: "'\(unit)' on '\(machine.name)' is no longer draining")
        }
        let answer: PutResponse = try session.call("drain '\(unit)'") {
            $0.put(PutRequest(key: key), session.retryPolicy, then: $1)
        }
        session.print(
            Rendering.json(answer), or: "'\(unit)' on '\(machine.name)' is draining")
    }
}

extension Rendering {
    /// An instance's state in text output, and in the JSON field "health".
    static func label(_ condition: ServiceCondition) -> String {
        condition == .healthy ? "healthy" : word(condition)
    }

    /// An instance's state in the JSON field "condition".
    static func word(_ condition: ServiceCondition) -> String {
        switch condition {
        case .healthy: "well"
        case .starting: "starting"
        case .failing: "failing"
        case .draining: "draining"
        case .unrecognized(let number): "condition \(number)"
        }
    }

    fileprivate static func place(_ instance: Instance) -> String {
        NetworkPlan.Endpoint(instance.address, instance.port).place
    }

    private static func fields(of instance: Instance) -> [(String, JSON)] {
        [
            ("service", .string(instance.service)), ("machine", .string(instance.machine)),
            ("unit", .string(instance.unit)), ("address", .string(instance.address)),
            ("port", .integer(Int64(instance.port))),
            ("protocol", .string(instance.transport == .udp ? "udp" : "tcp")),
            ("condition", .string(word(instance.condition))),
            ("health", .string(label(instance.condition))), ("reason", .string(instance.reason)),
            ("since", .string(UTC.text(Instant(nanoseconds: instance.since)))),
            ("tags", .array(instance.tags.map { .string($0) })),
            ("weight", .integer(Int64(instance.weight))),
            ("priority", .integer(Int64(instance.priority))), ("zone", .string(instance.zone)),
            ("meta", object(instance.labels.map { ($0.name, .string($0.value)) })),
            ("container_address", .string(instance.containerAddress)),
            ("container_port", .integer(Int64(instance.containerPort))),
        ]
    }

    static func json(_ service: ListedService) -> JSON {
        object([
            ("name", .string(service.name)),
            ("instances", .array(service.instances.map { object(fields(of: $0)) })),
            ("namespace", .string(service.id.namespace)),
            ("address", service.address.map { .string($0.description) } ?? .null),
        ])
    }

    static func plainText(_ services: [ListedService]) -> String {
        guard !services.isEmpty else { return "no services found" }
        var table = Table(["SERVICE", "HEALTHY", "TOTAL", "ADDRESSES"], right: [1, 2])
        for service in services {
            let all = service.instances
            table.addEscaped([
                service.id.description, Formatting.count(all.count { $0.condition == .healthy }),
                Formatting.count(all.count),
                service.address?.description ?? service.places.prefix(3).joined(separator: ", ")
                    + (all.count > 3 ? ", …" : ""),
            ])
        }
        return table.text
    }

    static func plainText(_ service: ListedService) -> String {
        var table = Table(["MACHINE", "UNIT", "ADDRESS", "STATE", "REASON"])
        for (one, place) in zip(service.instances, service.places) {
            table.addEscaped([one.machine, one.unit, place, label(one.condition), one.reason])
        }
        return (service.address.map { "address: \($0)\n" } ?? "")
            + (service.instances.isEmpty ? "no instances" : table.text)
    }

    static func json(_ id: String, _ instance: Instance?) -> JSON {
        guard let instance else {
            return object([("type", "gone"), ("event", "removed"), ("id", .string(id))])
        }
        return object(
            [("type", "changed"), ("event", "changed"), ("id", .string(id))] + fields(of: instance))
    }

    static func plainText(_ id: String, _ instance: Instance?) -> String {
        let fields = instance.map { [place($0), label($0.condition), $0.reason] } ?? ["removed"]
        return ([id] + fields).filter { !$0.isEmpty }.map { TerminalText.escape($0) }
            .joined(separator: "\t")
    }
}

extension Table {
    /// Adds a row of text from the catalog or from DNS.
    mutating func addEscaped(_ row: [String]) { add(row.map { TerminalText.escape($0) }) }
}
