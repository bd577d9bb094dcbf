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
