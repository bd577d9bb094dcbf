internal import Base
internal import ClusterModel
internal import IngressModel
internal import Wire

/// Runs `IngressPlanner`.
struct IngressAdapter: LeaderController {
    let subject = "the domains"
    private let machine: String
    private var planner = IngressPlanner()

    init(machine: String) { self.machine = machine }

    func depends(on key: [UInt8], _ view: ClusterView) -> Bool {
        IngressPlanner.depends(on: key, view)
    }

    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write] {
        planner.transaction(for: pass.view, leader: machine).map { [Write(transaction: $0)] } ?? []
    }
}
