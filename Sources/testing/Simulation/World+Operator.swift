import Base
import Raft
import Store
import Wire

/// The one change that the operator has under way.
struct Administration {
    enum Task {
        /// A new machine is to join.
        case add(Int)
        case promote
        case remove
        case move
        case update
        /// The new machine is not to take the lost one's place after all.
        case giveUp

        var changesMembership: Bool {
            switch self {
            case .add, .promote, .remove, .giveUp: true
            case .move, .update: false
            }
        }
    }

    var task: Task?
    /// A change was asked for, and nobody knows whether it will be made.
    var isUncertain = false
}

extension World {
    private var operatorCaller: Caller { callers[plan.clients] }

    var leader: Node? {
        nodes.first { $0.isUp && $0.store!.role == .leader }
    }

    func changeMembers() {
        guard operation.task == nil, let leader else { return }
        let members = leader.store!.members
        let learners = members.filter(\.isLearner)
        if let lost = members.first(where: { isLost($0.id) }) {
            if faultChance.once(in: 4) {
                return ask(
                    leader, .giveUp, .memberReplace, MemberReplaceRequest(giveUp: true).encoded)
            }
            // Another removal could leave too few.
            return ask(
                leader, .remove, .memberRemove,
                MemberRemoveRequest(id: lost.id.rawValue).encoded)
        }
        switch faultChance.below(4) {
        case 0 where nodes.count < Limits.nodes && members.count < 7: add(to: leader)
        case 1, 2:
            guard let learner = learners.first else { return }
            ask(
                leader, .promote, .memberPromote,
                MemberPromoteRequest(id: learner.id.rawValue).encoded)
        default:
            guard members.count > 1 else { return }
            let id = faultChance.pick(members).id.rawValue
            ask(leader, .remove, .memberRemove, MemberRemoveRequest(id: id).encoded)
        }
    }

    private func add(to leader: Node) {
        let member = member(nodes.count)
        // Sometimes with the address of one that is there, which is refused.
        let other = faultChance.once(in: 4) ? leader.store!.members[0] : member
        let request = MemberAddRequest(
            name: member.name, peerAddress: other.peerAddress,
            clientAddresses: member.clientAddresses, id: member.id.rawValue)
        ask(leader, .add(nodes.count), .memberAdd, request.encoded)
    }

    func moveLeader() {
        guard operation.task == nil, let leader else { return }
        let target =
            faultChance.coin() ? 0 : faultChance.pick(leader.store!.members).id.rawValue
        ask(leader, .move, .moveLeader, MoveLeaderRequest(targetID: target).encoded)
    }

    func ask(
        _ leader: Node, _ task: Administration.Task, _ method: Wire::Method, _ body: [UInt8]
    ) {
        hangUp(operatorCaller)
        operation.task = task
        connect(operatorCaller, to: leader.index)
        open(.administration, operatorCaller, method, body)
    }

    /// The answer came, or will not come (nil).
    func administered(_ error: WireError?) {
        guard let task = operation.task else { return }
        operation.task = nil
        trace.note(.fault, now, (UInt64(nodes.count), error?.code == WireError().code ? 1 : 0)) {
            "operator: \(task) \(error.map { "\($0)" } ?? "without an answer")"
        }
        let isDone = error?.code == WireError().code
        if isDone { statistics.membershipChanges += 1 }
        if task.changesMembership, error?.code.leavesOutcomeOpen ?? true {
            operation.isUncertain = true
        }
        guard case .add(let index) = task, index == nodes.count else { return }
        if isDone || error?.code.leavesOutcomeOpen ?? true { join(index) }
    }

    /// A machine joins with the list of members that it was told, and will read in the log of itself.
    private func join(_ index: Int) {
        let known = (leader ?? nodes.first { $0.isUp })?.store?.members
        let members = known ?? nodes.indices.map(member)
        addNode(index, members.filter { $0.id != member(index).id })
        schedule.add(.restart(node: index), at: now + .milliseconds(faultChance.draw(1...500)))
    }
}
