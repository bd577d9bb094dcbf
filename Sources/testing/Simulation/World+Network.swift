import Base
import Raft
import Store
import Wire

// Messages between members, and the connections that carry them.
extension World {
    func send(
        _ message: OutgoingMessage, _ pool: [UInt8], from node: Node
    ) throws(Violation) {
        let bytes = Array(pool[message.body])
        if bytes.count < World.smallMessage, bytes.contains(World.voteResponse),
            let small = try? PeerMessage(decoding: bytes.span)
        {
            try electionChecker.checkVote(small, durable: node.slots.value?.hardState)
        }
        let to = Int(message.to.rawValue) - 1
        guard nodes.indices.contains(to) else { return }
        let (first, second) = network.passages(
            from: node.index, to: to, bulk: message.lane == .bulk, size: bytes.count, at: now)
        if let first { carry(bytes, first, from: node.index, to: to) }
        if let second { carry(bytes, second, from: node.index, to: to) }
    }

    /// Votes are shorter than this, and have this byte before their body: field 5, length-delimited.
    private static let smallMessage = 64
    private static let voteResponse: UInt8 = 5 << 3 | 2

    private func carry(_ bytes: [UInt8], _ passage: Network.Passage, from: Int, to: Int) {
        guard let read = network.read(bytes) else {
            return schedule.add(.disconnect(from: from, to: to), at: passage.arrival)
        }
        schedule.add(
            .message(from: from, to: to, connection: passage.connection, bytes: read),
            at: passage.arrival)
    }

    func deliver(_ bytes: [UInt8], _ connection: UInt32, from: Int, to: Int) {
        guard nodes[to].isUp, network.delivers(connection, from: from, to: to) else { return }
        let scheduled = SimulationEvent.message(
            from: from, to: to, connection: connection, bytes: bytes)
        guard let node = awake(to, nodes[to].life, scheduled) else { return }
        trace.note(.message, now, (UInt64(from << 8 | to), Hash64.of(bytes))) {
            TraceFormatter.mail(bytes)
        }
        node.store!.receive(bytes.span, at: node.clock.instant(at: now))
        planTurn(node)
    }

    /// A member learns that its connection to another has ended, and makes a new one.
    func disconnect(from: Int, to: Int) {
        trace.note(.fault, now, (UInt64(from), UInt64(to))) {
            "  \(from + 1): its connection to \(to + 1) has ended"
        }
        network.connect(from: from, to: to)
        let scheduled = SimulationEvent.disconnect(from: from, to: to)
        guard let node = awake(from, nodes[from].life, scheduled) else { return }
        step(node, .peerLost(nodes[to].identity.member))
    }

    // MARK: Faults

    /// Two different members.
    private func pair() -> (from: Int, to: Int)? {
        let from = faultChance.draw(0...nodes.count - 1)
        let to = faultChance.draw(0...nodes.count - 1)
        return from == to ? nil : (from, to)
    }

    func partition() {
        let side = nodes.map { _ in faultChance.coin() }
        var pairs: [(from: Int, to: Int)] = []
        for from in nodes.indices {
            for to in nodes.indices where side[from] != side[to] { pairs.append((from, to)) }
        }
        cut(pairs)
    }

    func cutOneWay() {
        guard let pair = pair() else { return }
        cut([pair])
    }

    /// Its clients stay with it, and it writes down what they want until it notices.
    func cutOffLeader() {
        guard cutOff == nil, let leader else { return }
        cutOff = leader
        // Not for good, should nobody be able to follow it.
        cut(ways(of: leader))
    }

    private func ways(of node: Node) -> [(from: Int, to: Int)] {
        nodes.indices.filter { $0 != node.index }
            .flatMap { [(from: node.index, to: $0), (from: $0, to: node.index)] }
    }

    /// Another leads: soon it loses power, and the one that led before is back, with a log that may be
    /// longer.
    func succeeded(_ node: Node) {
        guard !isHealed, let before = cutOff else { return }
        cutOff = nil
        guard before !== node else { return }
        let time = now + .milliseconds(nodeChance.draw(1...60))
        schedule.add(.stop(node: node.index, life: node.life), at: time)
        schedule.add(.reconnect(pairs: ways(of: before)), at: time)
    }

    private func cut(_ pairs: [(from: Int, to: Int)]) {
        for pair in pairs { network.cut(from: pair.from, to: pair.to) }
        schedule.add(
            .reconnect(pairs: pairs), at: now + faultChance.around(plan.faults.partitionTime))
    }

    func mend(_ pairs: [(from: Int, to: Int)]) {
        for pair in pairs {
            network.mend(from: pair.from, to: pair.to)
            network.slow(from: pair.from, to: pair.to, by: 0)
        }
    }

    func loseLink() {
        guard let (from, to) = pair() else { return }
        let node = nodes[from]
        guard node.isUp, !node.isFrozen else { return }
        step(node, .peerLost(nodes[to].identity.member))
    }

    func cutFrame() {
        guard let (from, to) = pair() else { return }
        disconnect(from: from, to: to)
    }

    /// Nothing arrives, and a connection on which nothing was heard for this long is ended.
    func openHalf() {
        guard let (from, to) = pair() else { return }
        network.cut(from: from, to: to)
        schedule.add(
            .disconnect(from: from, to: to),
            at: now + .milliseconds(faultChance.draw(1_000...1_500)))
    }

    func clog() {
        guard let (from, to) = pair() else { return }
        network.clog(from: from, to: to, until: now + faultChance.around(.milliseconds(1_500)))
    }

    func slowLink() {
        guard let pair = pair() else { return }
        network.slow(from: pair.from, to: pair.to, by: faultChance.draw(1_000...200_000))
        schedule.add(
            .reconnect(pairs: [pair]), at: now + faultChance.around(plan.faults.partitionTime))
    }
}
