import Base
import Raft
import Store
import WAL
import Wire

// Damage to the last write of a log, which looks like a write that a power cut interrupted.
extension World {
    /// Stops a minority, so that the next entries are committed by a bare majority. `spoilTail` follows.
    ///
    /// Not in a world that may damage every copy of an entry: members that all vote take an
    /// unreadable last write for a torn one, and drop it.
    func prepareTailRot() {
        guard let leader, !plan.isBeyondRepair else { return }
        let voters = leader.store!.members.filter { !$0.isLearner }.map(\.id)
        var followers = nodes.filter { $0 !== leader && voters.contains($0.identity.member) }
        guard !followers.isEmpty else { return }
        let victim = followers.remove(at: faultChance.draw(0...followers.count - 1))
        let wait = Instant.Span.milliseconds(faultChance.draw(20...400))
        for node in followers.prefix((voters.count - 1) / 2) { crash(node, for: wait) }
        schedule.add(.spoilTail(node: victim.index), at: now + wait)
    }

    /// The leader stays down for long enough that the others could elect one of them.
    func spoilTail(of node: Node) {
        guard node.isUp, mayHurt(node) else { return }
        if let leader, leader !== node { crash(leader, for: .seconds(2)) }
        crash(node, for: .milliseconds(10))
        guard mayHurt(node), node.spoilLastWrite(&faultChance) else { return }
        hurt(node)
    }

    private func crash(_ node: Node, for downtime: Instant.Span) {
        guard node.isUp else { return }
        crash(node)
        schedule.add(.restart(node: node.index), at: now + downtime)
    }

    /// A member with a torn write may have to wait until all voters are back. A world that must recover
    /// therefore tears no write once a machine is lost, and loses none while a write may be torn.
    var hasLostMember: Bool { nodes.contains(where: \.isLost) }

    var mayLoseMember: Bool {
        !nodes.contains { node in
            guard !node.isRetired else { return false }
            return isHurt(node) || (node.store.map { $0.health != .sound } ?? node.mayLackTail)
        }
    }
}

extension Node {
    /// The log is damaged in a way that can be noticed: a group that is gone without a trace only
    /// while the high-water mark is exact, as it is after a kill.
    fileprivate func spoilLastWrite(_ generator: inout SeededGenerator) -> Bool {
        guard generator.coin(), let mark = highWaterMark.ofLastWrite else {
            return log.spoilLastGroup(erasing: false, &generator)
        }
        highWaterMark.save(mark)
        return log.spoilLastGroup(erasing: true, &generator)
    }
}

/// A model of `HighWaterMarkFile`: a power cut may take back what was not saved.
struct SimulatedHighWaterMark {
    private(set) var mark = WAL.HighWaterMark()
    private var durable = WAL.HighWaterMark()
    /// The mark that the last write set, if it did.
    private(set) var ofLastWrite: WAL.HighWaterMark?

    mutating func raise(after writes: [WAL.Write]) {
        ofLastWrite = mark.raised(by: writes)
        mark = ofLastWrite ?? mark
    }

    mutating func save(_ mark: WAL.HighWaterMark) {
        self.mark = mark
        durable = mark
        ofLastWrite = nil
    }

    /// - Parameter isKept: the kernel had written the file back.
    mutating func crash(isKept: Bool) {
        if isKept { durable = mark } else { mark = durable }
    }
}
