import Base
import Placement
import Records
import Simulation
import UnitFiles
import Wire

/// A benchmark of one leader's work when 10,000 machines run 1,000,000 units.
///
/// The real `Placement` gets the inputs that it would get in a cluster: desired states parsed from
/// unit files, its own assignments back from the store, and a report for each unit. The machines
/// apply assignments instantly, without a `Reconciler`.
package final class LargeCluster {
    private struct Host {
        var machine: Machine
        var cpu = 0
        var memory = 0
        var isGone = false
    }

    private struct Service {
        var name: UnitName
        var desired: Placement.DesiredState
    }

    private var placement: Placement
    private var hosts: [Host] = []
    private var services: [Service] = []
    /// The host of each unit, indexed by service and instance; -1: unassigned.
    private var places: [Int32] = []
    private let count: Int
    private var now = Instant.zero + .seconds(1)

    /// Instances per service.
    private static let width = 50
    /// The total requests of all units, in thousandths of the cluster's capacity.
    private static let fill = 900

    package init(machines: Int, units: Int, seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "metropolis")
        placement = Placement(seed: seed)
        count = LargeCluster.width
        for number in 0..<machines {
            var machine = Machine(
                name: "m\(number)", id: "id\(number)",
                labels: [.init("zone", "z\(number % 8)"), .init("rack", "r\(number % 200)")],
                cpu: 1_000 * generator.pick([16, 32, 64]), memory: 0)
            machine.memory = machine.cpu * (4 << 20)
            hosts.append(Host(machine: machine))
        }
        let sizes = (0..<(units / count)).map { _ in
            (cpu: generator.pick([1, 2, 4, 8]), memory: generator.pick([1, 2, 4, 8]))
        }
        places = [Int32](repeating: -1, count: sizes.count * count)
        let cpu = hosts.reduce(0) { $0 + $1.machine.cpu } * LargeCluster.fill / 1_000
        let cpuPart = cpu / max(1, count * sizes.reduce(0) { $0 + $1.cpu })
        let memoryPart = (cpu << 12) / max(1, count * sizes.reduce(0) { $0 + $1.memory })
        for (number, size) in sizes.enumerated() {
            let text = """
                [Service]
                ExecStart=/usr/bin/service-\(number) --config /etc/service-\(number)/config
                [X-Martlet]
                CPU=\(size.cpu * cpuPart)m
                Memory=\(size.memory * memoryPart)K
                Count=\(count)
                \(number % 4 == 0 ? "Spread=zone" : "")
                """
            let name = try! UnitName("s\(number)@.service")
            var faults: [UnitFault] = []
            let unitSpec = UnitSpec(UnitFile(text), of: name, &faults)
            precondition(faults.isEmpty, "the benchmark's unit files are valid")
            let desired = DesiredUnitRecord(text: text, target: .launched).placementState(unitSpec)
            services.append(Service(name: name, desired: desired))
        }
    }

    package var units: Int { places.count }

    // MARK: Events

    package func addMachines() {
        for host in hosts { placement.set(machine: host.machine.name, host.machine, at: now) }
    }

    package func addUnits() {
        for service in services { placement.set(unit: service.name, service.desired) }
    }

    /// Removes these machines, and returns the number of units that ran on them.
    package func lose(_ numbers: Range<Int>) -> Int {
        now = now + .seconds(600)
        var lost = 0
        for number in numbers {
            hosts[number].isGone = true
            placement.set(machine: hosts[number].machine.name, nil, at: now)
        }
        for place in places where place >= 0 && hosts[Int(place)].isGone { lost += 1 }
        return lost
    }

    /// Plans until nothing is left to decide. Each decision is applied and reported back
    /// immediately.
    package func settle() -> (assignments: Int, plans: Int, waiting: Int) {
        var (assignments, plans, waiting) = (0, 0, 0)
        while true {
            let decisions = placement.plan(at: now)
            plans += 1
            for decision in decisions {
                switch decision {
                case .assign(let unit, let machine):
                    assignments += 1
                    assign(unit, machine)
                case .release(let unit, let machine): release(unit, machine)
                case .explain(_, let reason): waiting += reason == nil ? -1 : 1
                case .bind, .unbind: break
                }
            }
            guard placement.due != .never || !decisions.isEmpty else { break }
            if placement.due != .never { now = max(now, placement.due) }
        }
        return (assignments, plans, waiting)
    }

    private func assign(_ unit: String, _ machine: String) {
        let (service, number) = LargeCluster.numbers(unit)
        let host = LargeCluster.number(machine.utf8.dropFirst())
        let (name, desired) = (try! UnitName(unit), services[service].desired)
        let place = service * count + number - 1
        count(place, desired.unitSpec, -1)
        places[place] = Int32(host)
        count(place, desired.unitSpec, 1)
        placement.set(name, on: machine, .init(target: desired.target, revision: desired.revision))
        placement.heard(name, on: machine, .up, version: desired.version)
    }

    private func count(_ place: Int, _ unitSpec: UnitSpec, _ sign: Int) {
        guard places[place] >= 0 else { return }
        hosts[Int(places[place])].cpu += sign * unitSpec.cpu
        hosts[Int(places[place])].memory += sign * unitSpec.memory
    }

    private func release(_ unit: String, _ machine: String) {
        guard let name = try? UnitName(unit) else { return }
        placement.heard(name, on: machine, nil)
        placement.set(name, on: machine, nil)
    }

    /// "s12@7.service"
    private static func numbers(_ unit: String) -> (service: Int, number: Int) {
        let halves = unit.utf8.split(separator: UInt8(ascii: "@"))
        return (number(halves[0].dropFirst()), number(halves[1]))
    }

    private static func number(_ digits: some Sequence<UInt8>) -> Int {
        digits.prefix { $0 >= 48 && $0 < 58 }.reduce(0) { $0 * 10 + Int($1 - 48) }
    }

    // MARK: Results

    /// The highest and the mean usage of a machine's scarcest resource, in thousandths, and the
    /// number of overcommitted machines.
    package var imbalance: (most: Int, mean: Int, overfull: Int) {
        let shares = hosts.filter { !$0.isGone }.map { host in
            max(
                host.cpu * 1_000 / host.machine.cpu,
                Int(Double(host.memory) * 1_000 / Double(host.machine.memory)))
        }
        return (
            shares.max() ?? 0, shares.reduce(0, +) / max(1, shares.count),
            shares.count { $0 > 1_000 }
        )
    }

    package var unplaced: Int { places.count { $0 < 0 || hosts[Int($0)].isGone } }
}
