internal import AccessLog
package import Base
package import ClusterModel
internal import UnitFiles
internal import Volumes
package import Wire

/// What a replica uses, or a service. CPU is in millionths of a core, and traffic in bytes per second.
package struct UsageFigures: Sendable {
    package fileprivate(set) var cpu: UInt64 = 0
    package fileprivate(set) var memory: UInt64 = 0
    package fileprivate(set) var cpuLimit: UInt64?
    package fileprivate(set) var memoryLimit: UInt64?
    package fileprivate(set) var network: (UInt64, UInt64)?
    package fileprivate(set) var disk: (UInt64, UInt64)?
    /// As the machines have last measured them.
    package fileprivate(set) var volumeBytes: UInt64?
    package fileprivate(set) var oomKills: UInt64 = 0

    /// `shared` has the limits of the units' project on each machine.
    fileprivate init(
        _ point: UsagePoint, _ placed: [(machine: String, usage: UnitUsage)], shared: Confinement?
    ) {
        let units = placed.map(\.usage)
        (cpu, memory) = (UInt64(point.cpu), UInt64(point.memoryKiB) << 10)
        let machines = Dictionary(grouping: placed.filter { !$0.usage.current.isEmpty }) {
            $0.machine
        }
        let limit = { (own: (UnitUsage) -> UInt64, ofProject: UInt64) -> UInt64? in
            UsageFigures.sum(
                ofLimits: machines.values.map { running in
                    let sum = UsageFigures.sum(ofLimits: running.map { own($0.usage) }) ?? 0
                    return [sum, ofProject].filter { $0 > 0 }.min() ?? 0
                })
        }
        cpuLimit = limit(\.cpuLimit, UInt64(shared?.cpu ?? 0) * 1_000)
        memoryLimit = limit(\.memoryLimit, shared?.memory ?? 0)
        if units.contains(where: \.hasNetwork) {
            network = (UInt64(point.received), UInt64(point.sent))
        }
        if units.contains(where: \.hasDisk) { disk = (UInt64(point.read), UInt64(point.written)) }
        oomKills = units.reduce(0) { $0 + UInt64($1.oomKills) }
    }

    /// A sum has a limit only if each of its parts has one. Zero means none.
    private static func sum(ofLimits limits: [UInt64]) -> UInt64? {
        limits.isEmpty || limits.contains(0) ? nil : limits.reduce(0) { $0 + min($1, 1 << 48) }
    }

    fileprivate var members: [JSON.Member] {
        let number = { (value: UInt64?) in value.map { JSON.count($0) } ?? .null }
        return JSON([
            "cpu": .cores(cpu), "cpu_limit": cpuLimit.map(JSON.cores) ?? .null,
            "memory": .count(memory),
            "memory_limit": number(memoryLimit), "network_in": number(network?.0),
            "network_out": number(network?.1), "disk_read": number(disk?.0),
            "disk_write": number(disk?.1),
            "volume_bytes": number(volumeBytes), "oom_kills": .count(oomKills),
        ]).members ?? []
    }
}

/// The usage of services and their replicas, from the answers of the machines.
package struct UsageReport: Sendable {
    package struct Failure: Error, Sendable {
        let reason: String
        package init(_ reason: String) { self.reason = reason }
    }

    package struct Replica: Sendable {
        package let unit: String
        package let machine: String
        package let figures: UsageFigures

        /// Without ".service".
        package var name: String { unit.hasSuffix(".service") ? String(unit.dropLast(8)) : unit }
    }

    package struct Service: Sendable {
        /// Such as "shop:web".
        package let name: String
        package let total: UsageFigures
        /// Those that run, or with averages those that have run.
        package let replicas: [Replica]
        /// The sums of all of its replicas, also of those that are gone.
        package let history: [UsagePoint]
    }

    private var units: [(machine: String, usage: UnitUsage)] = []
    private var domains: [DomainTraffic] = []
    private var showsAverages = false
    private let copies: [VolumeList.Copy]
    private let confinements: [String: Confinement]
    /// The machines that could not be asked.
    package private(set) var missing: [(machine: String, reason: String)] = []

    package init(_ answers: [String: Result<MachineUsage, Failure>], _ view: ClusterView) {
        copies = VolumeList(view.volumes ?? [], machines: view.machines).copies.filter {
            $0.state == .current
        }
        confinements = view.confinements
        for (machine, answer) in answers.sorted(by: { $0.key < $1.key }) {
            switch answer {
            case .success(let usage):
                units += usage.units.map { (machine, $0) }
                domains += usage.domains
            case .failure(let failure): missing.append((machine, failure.reason))
            }
        }
    }

    /// "shop:web" for "shop:web@2.service". The container of a `martlet compose run` is on its own.
    package static func service(of unit: String) -> String {
        (try? UnitName(unit)).map { String($0.prefix) } ?? unit
    }

    /// With `asAverages`, the figures are those of the steps of the history in which each has run.
    package mutating func keep(_ includes: (String) -> Bool, asAverages: Bool = false) {
        units.removeAll { !includes($0.usage.unit) }
        showsAverages = asAverages
    }

    /// The confined projects among those of the units, by name.
    package var confinedProjects: [(name: String, limits: Confinement)] {
        Set(units.map { UsageReport.project(of: $0.usage.unit) }).sorted().compactMap { name in
            confinements[name].map { (name, $0) }
        }
    }

    /// Empty for a unit or a service that has none.
    private static func project(of name: String) -> String {
        name.contains(":") ? String(name.prefix { $0 != ":" }) : ""
    }

    /// The one with the most memory comes first.
    package var services: [Service] {
        Dictionary(grouping: units) { UsageReport.service(of: $0.usage.unit) }.map(service)
            .sorted { ($1.total.memory, $0.name) < ($0.total.memory, $1.name) }
    }

    private func service(_ name: String, _ units: [(machine: String, usage: UnitUsage)]) -> Service
    {
        let shared = confinements[UsageReport.project(of: name)]
        let steps = Dictionary(
            grouping: units.flatMap { UsagePoint.decode($0.usage.history) }, by: \.minute)
        let history = steps.sorted { $0.key < $1.key }.map {
            UsagePoint(at: $0, combining: $1, over: 1, sumsMemory: true)
        }
        let average = { (points: [UsagePoint]) in
            points.isEmpty
                ? nil : UsagePoint(at: 0, combining: points, over: points.count, sumsMemory: false)
        }
        let ordered = units.sorted {
            ($0.usage.unit.utf8.count, $0.usage.unit, $0.machine)
                < ($1.usage.unit.utf8.count, $1.usage.unit, $1.machine)
        }
        let replicas = ordered.compactMap { machine, usage in
            // A replica in its first minute has only its present figures.
            ((showsAverages ? average(UsagePoint.decode(usage.history)) : nil)
                ?? UsagePoint.decode(usage.current).first).map { point in
                    var figures = UsageFigures(point, [(machine, usage)], shared: shared)
                    figures.volumeBytes = size {
                        $0.machine == machine && $0.units.contains(usage.unit)
                    }
                    return Replica(unit: usage.unit, machine: machine, figures: figures)
                }
        }
        let present = units.flatMap { UsagePoint.decode($0.usage.current) }
        var total = UsageFigures(
            (showsAverages ? average(history) : nil)
                ?? UsagePoint(at: 0, combining: present, over: 1, sumsMemory: true),
            units, shared: shared)
        total.volumeBytes = size { $0.units.map(UsageReport.service).contains(name) }
        return Service(name: name, total: total, replicas: replicas, history: history)
    }

    private func size(where isOwn: (VolumeList.Copy) -> Bool) -> UInt64? {
        let sizes = copies.filter(isOwn).compactMap(\.usage?.size).map { min($0, 1 << 48) }
        return sizes.isEmpty ? nil : sizes.reduce(0, +)
    }

    package var json: JSON { json(withHistory: false) }

    package func json(withHistory: Bool) -> JSON {
        let rows = services.filter { withHistory || !$0.replicas.isEmpty }.map { service -> JSON in
            let replicas = service.replicas.map {
                JSON.object(
                    [.init("unit", .string($0.unit)), .init("machine", .string($0.machine))]
                        + $0.figures.members)
            }
            let history = service.history.map { point in
                JSON.array(
                    [
                        .count(UInt64(point.minute) * 60), .cores(UInt64(point.cpu)),
                        .count(UInt64(point.memoryKiB) << 10),
                    ]
                        + [point.received, point.sent, point.read, point.written].map {
                            JSON.count($0)
                        })
            }
            let parts = service.name.split(separator: ":", maxSplits: 1).map {
                JSON.string(String($0))
            }
            let head = JSON([
                "name": .string(service.name), "project": parts.count == 2 ? parts[0] : .null,
                "service": parts.last ?? .null,
            ])
            return .object(
                (head.members ?? []) + service.total.members + [.init("replicas", .array(replicas))]
                    + (withHistory ? [.init("history", .array(history))] : []))
        }
        let gaps = missing.map { JSON(["machine": .string($0), "reason": .string($1)]) }
        let requests = domains.isEmpty ? [] : [JSON.Member("domains", TrafficReport.json(domains))]
        let limits = confinedProjects.map { name, limits in
            let number = { (value: UInt64) in value == 0 ? JSON.null : .count(value) }
            return JSON([
                "project": .string(name),
                "cpu_limit": limits.cpu == 0 ? .null : .cores(UInt64(limits.cpu) * 1_000),
                "memory_limit": number(limits.memory), "disk_limit": number(limits.disk),
                "process_limit": number(UInt64(limits.processes)),
            ])
        }
        let projects = limits.isEmpty ? [] : [JSON.Member("projects", .array(limits))]
        return .object(
            [.init("services", .array(rows)), .init("missing", .array(gaps))] + projects + requests)
    }
}

extension JSON {
    fileprivate static func cores(_ millionths: UInt64) -> JSON {
        .number(
            "\(millionths / 1_000_000).\(String(1_000_000 + millionths % 1_000_000).dropFirst())")
    }
}
