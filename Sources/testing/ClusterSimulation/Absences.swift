import Base
import Placement
import Records
import UnitFiles
import Wire

/// Instances that are down, or about to be, because a leader said so: by `Update=` and `Drain=` only so many
/// of a template at once.
///
/// Who crashes, and who loses its machine, is not counted from the moment on at which a leader begins.
struct Absences {
    private struct Absence {
        /// It gets another text where it is; else it leaves a machine.
        var isUpdate: Bool
        var since: Instant
    }

    private var away: [String: Absence] = [:]

    /// Whoever leads anew goes on with what was begun.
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
        // Who leaves may do so to begin by another text.
        let isUpdate = isUpdate || isFull
        away[unit] = Absence(isUpdate: isUpdate, since: time.now)
        let siblings = siblings(of: template, isUpdate: isUpdate)
        let budget = max(demand.update.parallel, demand.update.surge)
        if isUpdate, siblings.count > budget {
            world.fail(
                "of '\(template)' \(siblings) are taken down, and \(budget) may be by an update, "
                    + "\(demand.drain) by drains")
        }
    }

    private func siblings(of template: UnitName, isUpdate: Bool) -> [String] {
        away.filter {
            $0.value.isUpdate == isUpdate && (try! UnitName($0.key)).template == template
        }.keys.sorted()
    }

    /// It is up again, or it has had its time, or nobody wants it any more; or it has lost its machine, which
    /// nobody decided.
    private static func isOver(
        _ unit: String, _ absence: Absence, _ picture: Picture, _ world: World, at time: Time
    ) -> Bool {
        let name = try! UnitName(unit)
        // Jobs have no budget, and who was one in between is not waited for.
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
