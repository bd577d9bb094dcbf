import Base
import Store

// Clocks that jump, and machines that stand still.
extension World {
    func freeze() {
        let node = faultChance.pick(nodes)
        stop(node, for: faultChance.around(.milliseconds(500)))
    }

    /// The machine is suspended: its clock does not see the time that passes.
    func suspend() {
        let node = faultChance.pick(nodes)
        let span = faultChance.around(.milliseconds(1_000))
        guard stop(node, for: span) else { return }
        node.clock.stop(from: now, until: node.frozenUntil)
    }

    @discardableResult
    private func stop(_ node: Node, for span: Instant.Span) -> Bool {
        guard node.isUp, !node.isFrozen else { return false }
        node.frozenUntil = now + span
        schedule.add(.thaw(node: node.index, life: node.life), at: node.frozenUntil)
        return true
    }

    func thaw(_ index: Int, _ life: UInt64) throws(Violation) {
        let node = nodes[index]
        guard node.isUp, node.life == life, node.frozenUntil == now else { return }
        try thaw(node)
    }

    /// What came meanwhile comes now, in order; its clock may be looked at before or after.
    func thaw(_ node: Node) throws(Violation) {
        node.frozenUntil = .zero
        var postponed: [SimulationEvent] = []
        swap(&postponed, &node.postponed)
        for scheduled in postponed {
            if case .tick = scheduled {
                schedule.add(scheduled, at: now + .microseconds(nodeChance.below(3_000)))
            } else {
                try handle(scheduled)
            }
        }
    }

    /// Somebody sets the clock on the wall, by up to an hour either way.
    func jumpClock() {
        let node = faultChance.pick(nodes)
        node.clock.set(ahead: faultChance.draw(0...7_200) - 3_600)
    }
}
