import Base
import MVCC
import Raft
import Store
import Wire

// Events that are rarer than faults: a machine is lost with its disk and another takes its place, a
// member moves to another address, programs become newer, and someone tries an older one.
extension World {
    /// A voter's machine burns, and its place is given to a new one.
    ///
    /// Only while the others can do without it: all of them may come back, none is on its way out of the
    /// membership as far as the operator knows, and no two sets of voters are in force.
    func replaceMember() {
        guard operation.task == nil, !operation.isUncertain, let leader,
            nodes.count < Limits.nodes
        else { return }
        let (members, isJoint) = leader.store!.membership
        guard !isJoint, !ledger.membership.isJoint else { return }
        let voters = members.filter { !$0.isLearner }
        let others = voters.filter { $0.id != leader.identity.member }
        guard voters.count >= 3, members.allSatisfy({ !isLost($0.id) }) else { return }
        let victim = nodes[Int(faultChance.pick(others).id.rawValue) - 1]
        crash(victim)
        victim.isRetired = true
        victim.isLost = true
        statistics.replacements += 1
        let new = member(nodes.count)
        let request = MemberReplaceRequest(
            oldID: victim.identity.member.rawValue, name: new.name, peerAddress: new.peerAddress,
            clientAddresses: new.clientAddresses, newID: new.id.rawValue)
        ask(leader, .add(nodes.count), .memberReplace, request.encoded)
    }

    func isLost(_ id: MemberID) -> Bool {
        let index = Int(id.rawValue) - 1
        return nodes.indices.contains(index) && nodes[index].isLost
    }

    /// A member is said to be reached elsewhere, and may be so again.
    func moveMember() {
        guard operation.task == nil, let leader else { return }
        let member = faultChance.pick(leader.store!.members)
        let port = faultChance.draw(1...9)
        let request = MemberUpdateRequest(
            id: member.id.rawValue, peerAddress: "\(member.name):\(port)",
            clientAddresses: ["\(member.name):1\(port)"])
        ask(leader, .update, .memberUpdate, request.encoded)
    }

    /// A machine has another address from now on, which its member tells the others.
    func relocate() {
        let node = faultChance.pick(nodes)
        guard !node.isRetired, !node.isFrozen else { return }
        node.settings.peerAddress = "\(node.identity.name):2\(faultChance.draw(1...9))"
        crash(node.index)
    }

    func stopInOrder() {
        let node = faultChance.pick(nodes)
        guard node.isUp, !node.isFrozen else { return }
        step(node, .retiring)
        schedule.add(
            .stop(node: node.index, life: node.life),
            at: now + .milliseconds(faultChance.draw(1...300)))
    }

    /// Somebody starts a learner again on an empty disk. Nothing is expected of it any more. The leader may
    /// promote it before it notices, and a sole voter could not go on then.
    func forgetLearner() {
        guard operation.task == nil, let leader else { return }
        let members = leader.store!.members
        guard members.allSatisfy({ !isLost($0.id) }), members.count(where: { !$0.isLearner }) > 1,
            let learner = members.first(where: \.isLearner),
            nodes.indices.contains(Int(learner.id.rawValue) - 1)
        else { return }
        let node = nodes[Int(learner.id.rawValue) - 1]
        guard !node.isRetired else { return }
        crash(node.index)
        node.forgetAll(members.filter { $0.id != learner.id }, disk: plan.disk)
        node.isLost = true
    }

    // MARK: Versions

    /// Restarts a member with a newer program; when all have it, tries an older one.
    func upgrade() {
        let old = nodes.filter { !$0.isRetired && $0.settings.supportedVersion < .newest }
        let node = old.isEmpty ? faultChance.pick(nodes) : faultChance.pick(old)
        guard !node.isRetired, !node.isFrozen else { return }
        node.settings.supportedVersion = old.isEmpty ? .first : .newest
        trace.note(.fault, now, (UInt64(node.index), old.isEmpty ? 1 : 0)) {
            "  \(node.index + 1): \(old.isEmpty ? "tries a downgrade" : "is upgraded")"
        }
        crash(node)
        schedule.add(
            .restart(node: node.index), at: now + .milliseconds(faultChance.draw(1...300)))
    }

    /// As the program that keeps it would: it does not read a state of a later version.
    func isTooOld(_ node: Node) -> Bool {
        let version = Store.clusterVersion(of: MVCC(tables: node.engine.durable))
        return version > node.settings.supportedVersion
    }

    /// It found what it does not know: the newer program is installed again.
    func takeBack(_ node: Node, _ words: String) {
        trace.note(.fault, now, (UInt64(node.index), 2)) { "  \(node.index + 1): \(words)" }
        statistics.refusedDowngrades += 1
        crash(node)
        node.settings.supportedVersion = .newest
        schedule.add(
            .restart(node: node.index), at: now + .milliseconds(faultChance.draw(1...300)))
    }

    /// Before everything is put right: nobody is left with a program that the others have outgrown.
    func upgradeAll() {
        for node in nodes where node.settings.supportedVersion < .newest {
            crash(node)
            node.settings.supportedVersion = .newest
        }
    }
}
