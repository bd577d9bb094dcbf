package import ArgumentParser
internal import Base
internal import Catalog
internal import Client
internal import Glibc
internal import Offers
internal import Wire

package struct ServiceNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "service", "What programs offer to one another, and how they fare.",
            [
                ServiceListVerb.self, ServiceShowVerb.self, ServiceWatchVerb.self,
                ServiceRegisterVerb.self, ServiceDeregisterVerb.self, ServiceDrainVerb.self,
                ServiceCheckVerb.self,
            ])
    }
    @OptionGroup package var reach: Reach
    package init() {}
}

extension Session {
    fileprivate func catalog() throws(Complaint) -> Catalog {
        var catalog = Catalog()
        let request = RangeRequest(
            key: SystemKeys.services, rangeEnd: SystemKeys.end(of: SystemKeys.services))
        let _: RangeResponse = try ask("read the services") { client, then in
            client.scan(
                request, patience,
                onPart: { part in
                    for pair in part.kvs { catalog.note(pair.key, pair.value) }
                }, then: then)
        }
        return catalog
    }

    /// Of all, or of this one, which then must be there.
    fileprivate func service(_ name: String) throws(Complaint) -> Service {
        let catalog = try catalog()
        guard catalog.names.contains(name) else {
            let near = Suggestion.nearest(to: name, among: catalog.names)
            throw .failed(
                "nobody offers '\(name)'. "
                    + (near.map { "Did you mean '\($0)'?" } ?? "Try 'martlet service list'"))
        }
        return catalog[name]
    }
}

package struct ServiceListVerb: Verb {
    package static let examples = [Example("All services", "martlet service list")]
    package static var configuration: CommandConfiguration {
        entry("list", "List the services, and how many of each are well.", aliases: ["ls"])
    }

    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let catalog = try session.catalog()
        let services = catalog.names.map { ($0, catalog[$0]) }
        session.print(
            .array(services.map { Rendering.json($0, $1) }), or: Rendering.words(services))
    }
}

package struct ServiceShowVerb: Verb {
    package static let examples = [
        Example("Who offers it, and why one is failing", "martlet service show web")
    ]
    package static var configuration: CommandConfiguration {
        entry("show", "Show who offers a service.")
    }

    @Argument(help: "Its name.") package var name: String
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let service = try session.service(name)
        session.print(Rendering.json(name, service), or: Rendering.words(service))
    }
}

package struct ServiceCheckVerb: Verb {
    package static let examples = [
        Example("In a script: 0 when somebody is well", "martlet service check web"),
        Example("A unit's section, before it is used", "martlet service check --file web.service"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "check", "Fail unless somebody offers a service and is well.",
            more: "With --file it reads the [X-Service] sections of a unit, and says what is wrong."
        )
    }

    @Argument(help: "Its name.") package var name: String?
    @Option(help: ArgumentHelp("Read this unit's file instead.", valueName: "path"))
    package var file: String?
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        if let file { return try read(file, session) }
        guard let name else { throw .misused("which service? Name one, or a unit with --file") }
        let service = try session.service(name)
        let well = service.instances.count { $0.condition == .healthy }
        guard well > 0 else {
            let why = service.instances.first { !$0.reason.isEmpty }?.reason
            throw .failed("nobody who offers '\(name)' is well" + (why.map { ": \($0)" } ?? ""))
        }
        session.print(
            Rendering.json(name, service),
            or: "\(well) of \(Spelling.count(service.instances.count, "instance")) well")
    }

    private func read(_ file: String, _ session: Session) throws(Complaint) {
        guard name == nil else { throw .misused("a name and --file exclude one another") }
        let unit = String(file.split(separator: "/").last ?? "")
        let text = UnitText([(file, try Descriptor.readAll(path: file))], unit: unit)
        if let fault = text.faults.first { throw .failed("\(fault)") }
        guard !text.offers.isEmpty else {
            throw .failed("'\(file)' has no section [X-Service]")
        }
        session.print(
            .array(
                text.offers.map {
                    Rendering.object([
                        ("name", .string($0.name)), ("port", .integer(Int64($0.port))),
                    ])
                }),
            or: text.offers.map { "offers '\($0.name)' on port \($0.port)" }.joined(separator: "\n")
        )
    }
}

package struct ServiceWatchVerb: Verb {
    package static let examples = [
        Example("Who comes, who goes, who fails", "martlet service watch"),
        Example("Of one service", "martlet service watch web --json"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "watch", "Print what changes among the services, until Ctrl-C.",
            more: """
                Each line has a service, where it is, its condition and perhaps a reason, with tabs \
                between; 'gone' is said of who offers it no more.
                """)
    }

    @Argument(help: "Its name; else all.") package var name: String?
    @Option(help: ArgumentHelp("End after so many changes.", valueName: "count"))
    package var limit: Int?
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        guard limit ?? 1 > 0 else { throw .misused("--limit must be above 0") }
        let prefix = SystemKeys.services + Array((name.map { "\($0)/" } ?? "").utf8)
        let listening = Listening(session)
        var rest = limit ?? .max
        let request = WatchRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        try listening.follow("follow the services", request) { event in
            guard rest > 0, let pair = event.kv else { return }
            rest -= 1
            let id = String(decoding: pair.key.dropFirst(SystemKeys.services.count), as: UTF8.self)
            let instance = event.type == .put ? try? Instance(decoding: pair.value.span) : nil
            listening.show(Rendering.json(id, instance), or: Rendering.words(id, instance))
            listening.hasEnough = rest == 0
        }
    }
}

extension Listening {
    fileprivate func follow(
        _ what: String, _ request: WatchRequest, _ onEvent: @escaping (Event) -> Void
    ) throws(Complaint) {
        try run(what) { client, then in
            let watch = client.watch(
                request, onAnswer: { for event in $0.events { onEvent(event) } }, then: then)
            return watch.cancel
        }
    }
}

/// Whose discovery is asked.
package struct MachineWords: ParsableArguments {
    @Option(help: ArgumentHelp("On which machine. Else on this one.", valueName: "name"))
    package var machine: String?
    package init() {}

    var name: String { machine ?? MachineWords.own }

    /// This machine's name, without a domain.
    private static var own: String {
        var bytes = [CChar](repeating: 0, count: 256)
        guard unsafe gethostname(&bytes, bytes.count - 1) == 0 else { return "" }
        let name = bytes.prefix { $0 != 0 && $0 != 0x2E }.map { UInt8(bitPattern: $0) }
        return String(decoding: name, as: UTF8.self)
    }

    func key(_ kind: String, _ unit: String) throws(Complaint) -> [UInt8] {
        guard !unit.isEmpty, !unit.contains("/"), !name.contains("/") else {
            throw .misused("'\(unit)' on '\(name)': names are not empty and have no '/'")
        }
        return SystemKeys.wishes + Array("\(name)/\(kind)/\(unit)".utf8)
    }
}

package struct ServiceRegisterVerb: Verb {
    package static let examples = [
        Example("A program that is no unit", "martlet service register web --port 8080"),
        Example(
            "A database elsewhere, looked at from here",
            "martlet service register db --port 5432 --set Address=10.0.0.9 --set Tags=main"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "register", "Offer a service that no unit of systemd declares.",
            more: """
                martlet-discovery on that machine looks after it until it is deregistered. --set takes \
                all that an [X-Service] section of a unit does, but for programs as checks.
                """)
    }

    @Argument(help: "Its name.") package var name: String
    @Option(help: ArgumentHelp("Where it listens.", valueName: "port")) package var port: UInt16
    @Option(help: ArgumentHelp("What it is called there. Else as the service.", valueName: "name"))
    package var unit: String?
    @Option(help: ArgumentHelp("One more setting; may be repeated.", valueName: "key=value"))
    package var set: [String] = []
    @OptionGroup package var machine: MachineWords
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let unit = unit ?? name
        guard !unit.hasSuffix(".service") else {
            throw .misused("a unit declares its services itself, in an [X-Service] section")
        }
        let lines = ["[X-Service]", "Name=\(name)", "Port=\(port)"] + set
        let text = Array(lines.joined(separator: "\n").utf8)
        let read = UnitText([("--set", text)], unit: unit)
        if let fault = read.faults.first { throw .misused(fault.message) }
        if case .exec? = read.offers.first?.check {
            throw .misused("programs as checks stand in unit files only")
        }
        let request = PutRequest(key: try machine.key("offer", unit), value: text)
        let answer: PutResponse = try session.ask("register '\(name)'") {
            $0.put(request, session.patience, then: $1)
        }
        session.print(
            Rendering.json(answer),
            or: "'\(machine.name)' offers '\(name)' on port \(port) as '\(unit)'")
    }
}

package struct ServiceDeregisterVerb: Verb {
    package static let examples = [
        Example("Take it back", "martlet service deregister web")
    ]
    package static var configuration: CommandConfiguration {
        entry("deregister", "Offer no more what was registered by hand.")
    }

    @Argument(help: "What it is called on its machine.") package var unit: String
    @OptionGroup package var machine: MachineWords
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let request = DeleteRangeRequest(key: try machine.key("offer", unit))
        let answer: DeleteRangeResponse = try session.ask("deregister '\(unit)'") {
            $0.delete(request, session.patience, then: $1)
        }
        guard answer.deleted > 0 else {
            throw .failed("nobody has registered '\(unit)' on '\(machine.name)' by hand")
        }
        session.print(
            Rendering.json(answer), or: "'\(machine.name)' does not offer '\(unit)' any more")
    }
}

package struct ServiceDrainVerb: Verb {
    package static let examples = [
        Example("Before work on it", "martlet service drain web.service"),
        Example("When it is done", "martlet service drain web.service --undo"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "drain", "Keep new callers away from all that a unit offers.",
            more: "What has begun goes on. It stays so, over restarts of the unit, until --undo.")
    }

    @Argument(help: "The unit, as in 'web.service'.") package var unit: String
    @Flag(help: "Let callers come again.") package var undo = false
    @OptionGroup package var machine: MachineWords
    @OptionGroup package var reach: Reach
    package init() {}

    package func perform(_ session: Session) throws(Complaint) {
        let key = try machine.key("drain", unit)
        if undo {
            let answer: DeleteRangeResponse = try session.ask("undo the drain of '\(unit)'") {
                $0.delete(DeleteRangeRequest(key: key), session.patience, then: $1)
            }
            return session.print(
                Rendering.json(answer), or: "'\(unit)' on '\(machine.name)' is sent callers again")
        }
        let answer: PutResponse = try session.ask("drain '\(unit)'") {
            $0.put(PutRequest(key: key), session.patience, then: $1)
        }
        session.print(
            Rendering.json(answer), or: "'\(unit)' on '\(machine.name)' is sent no new callers")
    }
}

extension Rendering {
    static func word(_ condition: ServiceCondition) -> String {
        switch condition {
        case .healthy: "well"
        case .starting: "starting"
        case .failing: "failing"
        case .draining: "draining"
        case .unrecognized(let number): "condition \(number)"
        }
    }

    private static func place(_ instance: Instance) -> String {
        let address = instance.address
        return (address.contains(":") ? "[\(address)]" : address) + ":\(instance.port)"
    }

    private static func fields(of instance: Instance) -> [(String, JSON)] {
        [
            ("service", .string(instance.service)), ("machine", .string(instance.machine)),
            ("unit", .string(instance.unit)), ("address", .string(instance.address)),
            ("port", .integer(Int64(instance.port))),
            ("protocol", .string(instance.transport == .udp ? "udp" : "tcp")),
            ("condition", .string(word(instance.condition))), ("reason", .string(instance.reason)),
            ("since", .string(UTC.text(Instant(nanoseconds: instance.since)))),
            ("tags", .array(instance.tags.map { .string($0) })),
            ("weight", .integer(Int64(instance.weight))),
            ("priority", .integer(Int64(instance.priority))), ("zone", .string(instance.zone)),
            ("meta", object(instance.labels.map { ($0.name, .string($0.value)) })),
        ]
    }

    static func json(_ name: String, _ service: Service) -> JSON {
        object([
            ("name", .string(name)),
            ("instances", .array(service.instances.map { object(fields(of: $0)) })),
        ])
    }

    static func words(_ services: [(String, Service)]) -> String {
        guard !services.isEmpty else { return "nobody offers anything yet" }
        var table = Table(["service", "well", "of", "where"], right: [1, 2])
        for (name, service) in services {
            let all = service.instances
            table.add([
                name, Spelling.count(all.count { $0.condition == .healthy }),
                Spelling.count(all.count),
                all.prefix(3).map(place).joined(separator: ", ") + (all.count > 3 ? ", …" : ""),
            ])
        }
        return table.text
    }

    static func words(_ service: Service) -> String {
        var table = Table(["machine", "unit", "address", "condition", "reason"])
        for one in service.instances {
            table.add([one.machine, one.unit, place(one), word(one.condition), one.reason])
        }
        return table.text
    }

    static func json(_ id: String, _ instance: Instance?) -> JSON {
        guard let instance else {
            return object([("type", .string("gone")), ("id", .string(id))])
        }
        return object([("type", .string("changed")), ("id", .string(id))] + fields(of: instance))
    }

    static func words(_ id: String, _ instance: Instance?) -> String {
        guard let instance else { return "\(id)\tgone" }
        let reason = instance.reason.isEmpty ? "" : "\t\(instance.reason)"
        return "\(id)\t\(place(instance))\t\(word(instance.condition))\(reason)"
    }
}
