import Base
import Placement
import Records
import UnitFiles
import Wire

/// Checks that a leader takes down no more instances of a template at once than `Update=` and
/// `Drain=` allow.
///
/// Instances that crash or lose their machine during the leader's term are not counted.
struct Absences {
    private struct Absence {
        /// True for an update in place, false for a removal from a machine.
        var isUpdate: Bool
        var since: Instant
    }

    private var away: [String: Absence] = [:]

    /// A new leader inherits the updates that are in progress.
    init(_ picture: Picture, _ world: World, at now: Instant) {
        for (name, wish) in picture.wanted where name.template != nil {
            let unit = name.description
            let isUnderWay = picture.places(unit).contains { machine in
                picture.machine(machine) != nil && !picture.isSteady(unit, on: machine)
                    && picture.assignment(unit, on: machine)?.edition == wish.controlled.edition
            }
            let isJob = world.demand(wish.text, of: name)?.isJob == true
            if isUnderWay, !isJob { away[unit] = Absence(isUpdate: true, since: now) }
        }
    }

    mutating func judge(
        _ decisions: [Controller.Decision], _ before: Picture, _ after: Picture, _ world: World,
        at time: Time
    ) {
        away = away.filter { !Absences.isOver($0.key, $0.value, before, world, at: time) }
        for decision in decisions {
            switch decision {
            case .assign(let unit, let machine, let edition, .running):
                guard before.isSteady(unit, on: machine),
                    before.assignment(unit, on: machine)!.edition != edition
                else { continue }
                take(unit, isUpdate: true, after, world, at: time)
            case .release(let unit, let machine):
                guard before.isSteady(unit, on: machine), !after.mustLeave(machine, at: time)
                else { continue }
                take(unit, isUpdate: false, after, world, at: time)
            default: break
            }
        }
    }

    private mutating func take(
        _ unit: String, isUpdate: Bool, _ after: Picture, _ world: World, at time: Time
    ) {
        let name = try! UnitName(unit)
        guard let template = name.template, let wish = after.wish(of: name),
            wish.target == .launched, let demand = world.demand(wish.text, of: name),
            !demand.isGlobal, !demand.isJob,
            !after.places(unit).contains(where: { after.isSteady(unit, on: $0) })
        else { return }
        let isFull = siblings(of: template, isUpdate: false).count >= demand.drain
        // A removal may also be part of an update.
        let isUpdate = isUpdate || isFull
        away[unit] = Absence(isUpdate: isUpdate, since: time.now)
        let siblings = siblings(of: template, isUpdate: isUpdate)
        let budget = max(demand.update.parallel, demand.update.surge)
        if isUpdate, siblings.count > budget {
            world.fail(
                "\(siblings) of '\(template)' are down at once; the budget is \(budget) for "
                    + "updates and \(demand.drain) for drains")
        }
    }

    private func siblings(of template: UnitName, isUpdate: Bool) -> [String] {
        away.filter {
            $0.value.isUpdate == isUpdate && (try! UnitName($0.key)).template == template
        }.keys.sorted()
    }

    /// Whether the instance is up again, is past its deadline, is no longer desired, or has lost
    /// its machine.
    private static func isOver(
        _ unit: String, _ absence: Absence, _ picture: Picture, _ world: World, at time: Time
    ) -> Bool {
        let name = try! UnitName(unit)
        // Jobs have no budget, so a unit that has become a job no longer counts.
        guard let wish = picture.wish(of: name), let demand = world.demand(wish.text, of: name),
            !demand.isJob
        else { return true }
        let places = picture.places(unit)
        return time.now >= absence.since + demand.update.deadline
            || (!places.isEmpty && places.allSatisfy { picture.machine($0) == nil })
            || places.contains {
                picture.isSteady(unit, on: $0) || picture.condition(unit, on: $0) == .hopeless
            }
    }
}
