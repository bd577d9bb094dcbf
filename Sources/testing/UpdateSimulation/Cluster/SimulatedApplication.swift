internal import Base
internal import UnitFiles

/// A unit or template that users run, with one service.
struct SimulatedApplication {
    /// How it behaves on a change that breaks it.
    enum Failure: CaseIterable {
        case exitsAtOnce
        case neverPassesItsCheck
        /// It passes its check first.
        case exitsLater
    }

    let name: UnitName
    let service: String
    /// Nil for a global unit.
    let count: Int?
    let minimum: Int
    let text: String
    /// Its check fails while this service has no healthy instance.
    var needs: String?

    init(_ service: String, count: Int?, minimum: Int = 1, options: String = "", unit: String = "")
    {
        name = try! UnitName(count ?? 1 > 1 ? "\(service)@.service" : "\(service).service")
        (self.service, self.count, self.minimum) = (service, count, minimum)
        let placement = count.map { $0 > 1 ? "Count=\($0)" : "" } ?? "Global=yes"
        text = """
            [Service]
            ExecStart=/bin/\(service)
            \(unit)
            [X-Service]
            Name=\(service)
            Port=80
            Check=tcp
            \(minimum > 0 ? "Minimum=\(minimum)" : "")
            [X-Martlet]
            \(placement)
            \(options)

            """
    }

    var units: [UnitName] { name.isTemplate ? (1...count!).map(name.instance) : [name] }

    private static var ofOneMachine: [SimulatedApplication] {
        var web = SimulatedApplication("web", count: 2, minimum: 0)
        web.needs = "db"
        return [
            web, SimulatedApplication("db", count: 1, minimum: 0, unit: "StateDirectory=db"),
            SimulatedApplication("proxy", count: nil, minimum: 0),
        ]
    }

    /// A web tier, a database, a proxy on every machine, a unit that needs a label, and one that
    /// has never worked.
    static func all(machines: Int, _ generator: inout SeededGenerator) -> [SimulatedApplication] {
        guard machines > 1 else { return ofOneMachine }
        let count = max(3, machines + Int(generator.below(UInt64(machines))))
        var web = SimulatedApplication("web", count: count, minimum: count, options: "CPU=100m")
        let database = SimulatedApplication(
            "db", count: 1 + Int(generator.below(2)), options: "Conflicts=db@*",
            unit: "StateDirectory=db")
        if generator.below(2) == 0 { web.needs = "db" }
        let spare = machines >= World.largeCluster ? machines / 5 : 1 + Int(generator.below(3))
        return [
            web, database, SimulatedApplication("proxy", count: nil, minimum: machines - spare),
            SimulatedApplication("fast", count: 1, options: "MachineMetadata=disk=ssd"),
        ] + (generator.below(3) == 0 ? [SimulatedApplication("broken", count: 1)] : [])
    }
}
