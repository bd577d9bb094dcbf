import Base
import Placement
import Records
import Scheduling
import UnitFiles
import Wire

/// Checks that a leader takes down no more instances of a template at once than `Update=` and
/// `Drain=` allow.
///
/// Instances that crash or lose their machine during the leader's term are not counted.
struct DisruptionChecker {
    private struct Disruption {
        /// True for an update in place, false for a removal from a machine.
        var isUpdate: Bool
        var since: Instant
    }

    private var disruptions: [String: Disruption] = [:]

    /// A new leader inherits the updates that are in progress.
    init(_ view: LeaderView, _ world: World, at now: Instant) {
        for (name, desired) in view.wanted where name.template != nil {
            let unit = name.description
            let isUnderWay = view.places(unit).contains { machine in
                view.machine(machine) != nil && !view.isSteady(unit, on: machine)
                    && view.assignment(unit, on: machine)?.edition
                        == desired.controllerState.edition
            }
            let isJob = world.unitSpec(desired.text, of: name)?.isJob == true
            if isUnderWay, !isJob { disruptions[unit] = Disruption(isUpdate: true, since: now) }
        }
    }

    mutating func check(
        _ decisions: [Controller.Decision], _ before: LeaderView, _ after: LeaderView,
        _ world: World,
        at time: Time
    ) {
        disruptions = disruptions.filter {
            !DisruptionChecker.isOver($0.key, $0.value, before, world, at: time)
        }
        for decision in decisions {
            switch decision {
            case .assign(let unit, let machine, let edition, .running):
                guard before.isSteady(unit, on: machine),
                    before.assignment(unit, on: machine)!.edition != edition
                else { continue }
                record(unit, isUpdate: true, after, world, at: time)
            case .release(let unit, let machine):
                guard before.isSteady(unit, on: machine), !after.mustLeave(machine, at: time),
                    !after.hasDataElsewhere(try! UnitName(unit), than: machine)
                else { continue }
                record(unit, isUpdate: false, after, world, at: time)
            default: break
            }
        }
    }

    private mutating func record(
        _ unit: String, isUpdate: Bool, _ after: LeaderView, _ world: World, at time: Time
    ) {
        let name = try! UnitName(unit)
        guard let template = name.template, let desired = after.desiredState(of: name),
            desired.target == .launched, let unitSpec = world.unitSpec(desired.text, of: name),
            !unitSpec.isGlobal, !unitSpec.isJob,
            !after.places(unit).contains(where: { after.isSteady(unit, on: $0) })
        else { return }
        let isFull = siblings(of: template, isUpdate: false).count >= unitSpec.drain
        // A removal may also be part of an update.
        let isUpdate = isUpdate || isFull
        disruptions[unit] = Disruption(isUpdate: isUpdate, since: time.now)
        let siblings = siblings(of: template, isUpdate: isUpdate)
        let budget = max(unitSpec.update.parallel, unitSpec.update.surge)
        if isUpdate, siblings.count > budget {
            world.fail(
                "\(siblings) of '\(template)' are down at once; the budget is \(budget) for "
                    + "updates and \(unitSpec.drain) for drains")
        }
    }

    private func siblings(of template: UnitName, isUpdate: Bool) -> [String] {
        disruptions.filter {
            $0.value.isUpdate == isUpdate && (try! UnitName($0.key)).template == template
        }.keys.sorted()
    }

    /// Whether the instance is up again, is past its deadline, is no longer desired, or has lost
    /// its machine.
    private static func isOver(
        _ unit: String, _ disruption: Disruption, _ view: LeaderView, _ world: World, at time: Time
    ) -> Bool {
        let name = world.unitName(unit)
        // Jobs have no budget, so a unit that has become a job no longer counts.
        guard let desired = view.desiredState(of: name),
            let unitSpec = world.unitSpec(desired.text, of: name),
            !unitSpec.isJob
        else { return true }
        let places = view.places(unit)
        return time.now >= disruption.since + unitSpec.update.deadline
            || (!places.isEmpty && !places.contains(where: view.isRegistered))
            || places.contains {
                view.isSteady(unit, on: $0) || view.condition(unit, on: $0) == .hopeless
            }
    }
}
