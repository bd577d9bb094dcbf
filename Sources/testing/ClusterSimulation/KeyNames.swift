internal import ClusterModel
internal import UnitFiles
internal import Wire

extension SystemKeys {
    /// The machine and the unit in the key of an assignment or a report.
    static func pair(_ key: [UInt8]) -> (machine: String, unit: UnitName)? {
        switch ClusterRecord(key: key, value: nil) {
        case .assignment(let unit, let machine, _)?, .report(let unit, let machine, _)?:
            UnitName(exactly: unit).map { (machine, $0) }
        default: nil
        }
    }
}

extension [UInt8] {
    /// One bit, which a key shares with its prefixes. It spares most watches a look at a change.
    var group: UInt64 {
        count < 4
            ? .max : 1 << ((UInt64(self[1]) &* 31 &+ UInt64(self[2]) &* 7 &+ UInt64(self[3])) % 64)
    }
}
