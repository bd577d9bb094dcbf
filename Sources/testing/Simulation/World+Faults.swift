import Base
import Raft
import Store

// When faults strike, and whom.
extension World {
    func planFaults() {
        for fault in Fault.allCases { from(fault) { plan(fault) } }
    }

    /// What is drawn inside comes from the fault's own stream.
    private func from(_ fault: Fault, _ body: () -> Void) {
        striking = fault.rawValue
        body()
        striking = Fault.allCases.count
    }

    private func plan(_ fault: Fault) {
        guard let mean = plan.faults[fault] else { return }
        schedule.add(.fault(fault), at: now + faultChance.around(mean))
    }

    func strike(_ fault: Fault) {
        guard !isHealed else { return }
        trace.note(.fault, now, (UInt64(nodes.count), UInt64(fault.rawValue))) { "> \(fault.name)" }
        from(fault) {
            perform(fault)
            plan(fault)
        }
    }

    private func perform(_ fault: Fault) {
        switch fault {
        case .crash: crash(faultChance.draw(0...nodes.count - 1))
        case .outage: for index in nodes.indices where faultChance.coin() { crash(index) }
        case .usurpation: cutOffLeader()
        case .orderlyStop: stopInOrder()
        case .freeze: freeze()
        case .clockJump: jumpClock()
        case .suspension: suspend()
        case .partition: partition()
        case .cutOneWay: cutOneWay()
        case .linkLoss: loseLink()
        case .frameCut: cutFrame()
        case .halfOpen: openHalf()
        case .clog: clog()
        case .slowLink: slowLink()
        case .diskFull: fillDisk()
        case .lyingSync: lie()
        case .bitRot: spoilLog(.rot)
        case .staleSector: spoilLog(.stale)
        case .misdirectedWrite: spoilLog(.misdirected)
        case .tailRot: prepareTailRot()
        case .slotRot: spoilSlots()
        case .stateRot: spoilState()
        case .scrub: askForScrub()
        // Who is removed could be missed by one that is damaged.
        case .membership: if !nodes.contains(where: isHurt) { changeMembers() }
        case .transfer: moveLeader()
        case .replacement: if mayLoseMember { replaceMember() }
        case .address: moveMember()
        case .relocation: relocate()
        case .rebirth: if mayLoseMember { forgetLearner() }
        case .upgrade: upgrade()
        case .badMoment, .clockDrift, .loss, .duplication, .lateness, .ghost, .bitFlip, .stall,
            .failingSync,
            .readError, .misdirectedRead:
            preconditionFailure("\(fault) befalls what is done, and does not come by itself")
        }
    }

    func stop(_ index: Int, _ life: UInt64) {
        if !isHealed, nodes[index].life == life { crash(index) }
    }

    /// A member loses power, and is started again later.
    func crash(_ index: Int) {
        guard nodes[index].isUp else { return }
        crash(nodes[index])
        schedule.add(.restart(node: index), at: now + faultChance.around(plan.faults.downtime))
    }
}
