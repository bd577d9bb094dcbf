import Base
import ClusterModel
import Wire

@testable import Plans

let service = "[Service]\nExecStart=/bin/true\n"
let twoInstances = service + "[X-Martlet]\nCount=2\n"

func key(_ prefix: [UInt8], _ name: String) -> [UInt8] { prefix + Array(name.utf8) }

func stored(_ text: String, _ target: UnitTarget = .launched) -> StoredUnitSpec {
    StoredUnitSpec(spec: DesiredUnitRecord(text: text, target: target), revision: 7)
}

func second(_ number: UInt64) -> Instant { Instant.zero + .seconds(number) }

extension ClusterView {
    init(online names: String...) {
        self.init()
        for name in names {
            machines[name] = MachineRecord(id: "id-" + name, cpu: 2_000, memory: 1 << 30)
        }
    }

    mutating func store(_ unit: String, _ text: String) {
        apply(key(SystemKeys.units, unit), stored(text).spec.encoded)
    }

    /// Assigns the unit to the machine, or takes it off if there is no report.
    mutating func place(_ unit: String, on machine: String = "m1", _ report: UnitReport?) {
        let assignment = report == nil ? nil : Assignment(target: .running)
        apply(key(SystemKeys.assignments, "\(machine)/\(unit)"), assignment?.encoded)
        apply(SystemKeys.report(of: unit, by: machine), report?.encoded)
    }
}
