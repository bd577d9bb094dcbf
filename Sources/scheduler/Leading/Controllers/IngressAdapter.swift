internal import Base
internal import ClusterModel
internal import IngressModel
internal import NetworkModel
internal import Projects
internal import Records
internal import Wire

/// Runs `IngressPlanner`, and then writes the state of each project's domains into its record.
struct IngressAdapter: LeaderController {
    let subject = "the domains"
    private let machine: String
    private var planner = IngressPlanner()

    init(machine: String) { self.machine = machine }

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        IngressPlanner.depends(on: key, view) || IngressRecords.owns(key)
    }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        let plan = planner.transaction(for: pass.view, leader: machine).map { [$0.shortened] }
        return (plan ?? pass.view.domainReportWrites(at: pass.wall)).map { Write(transaction: $0) }
    }
}
