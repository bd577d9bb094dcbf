internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import RolloutEngine
internal import UnitFiles
internal import Wire

/// One term of the leading scheduler: the shipped `Controller`, `RolloutController` and
/// `RolloutEffects`, fed from the store once a second.
struct SimulatedScheduler {
    private var controller: Controller
    /// The records that `controller` has been given.
    private var seen = ClusterView()

    init(seed: UInt64) { controller = Controller(seed: seed) }

    mutating func tick(in world: World) {
        advanceRollouts(in: world)
        var hints = world.cluster.rolloutHints
        if world.rolloutBug == .trialsNotStarted { hints.trials = [:] }
        controller.set(hints)
        feed(world)
        let decisions = controller.plan(at: world.now, clock: world.time)
        world.write(decisions.compactMap { $0.operation(at: world.now.nanoseconds) })
        world.cluster.bans = controller.placement.bans.mapValues { BanRecord(machines: $0) }
    }

    private func advanceRollouts(in world: World) {
        world.cluster.store = world.storeReport
        world.inputs.watch(world.cluster, at: world.time)
        let effects = RolloutEffects(world.cluster, world.inputs, at: world.time)
        for write in effects.writes {
            world.write(write.transaction(text: nil, at: world.now).success)
        }
        world.inputs.probes = Dictionary(
            uniqueKeysWithValues: effects.probes.map {
                ($0, world.machine($0.machine).config.isWalled ? $0.addresses : [])
            })
        for kind in RolloutKind.allCases {
            let wasActive = world.cluster.active(kind) != nil
            let view = world.rolloutBug?.distort(world.cluster) ?? world.cluster
            if let next = RolloutController.advance(kind, in: view, world.inputs, at: world.time) {
                world.write(next.writes(in: world.cluster))
            }
            if wasActive, world.scenario != .machine { world.check(world.cluster[kind]!) }
        }
    }

    /// The desired states come last, as `Controller` asks.
    private mutating func feed(_ world: World) {
        let (new, now) = (world.cluster, world.now)
        for name in world.names {
            if new.machines[name] != seen.machines[name] {
                controller.set(
                    machine: name, new.machines[name].map { Machine($0, nil, name: name) }, at: now)
            }
            if new.rebootLocks[name] != seen.rebootLocks[name] {
                controller.set(reboot: new.rebootLocks[name]?.note, of: name, at: now)
            }
        }
        if seen.desiredStates.isEmpty {
            for binding in (new.volumes ?? []).compactMap(VolumeBinding.init) {
                controller.set(binding, isStored: true)
            }
        }
        for unit in world.units
        where new.locations[unit.description] != seen.locations[unit.description] {
            feed(unit, world)
        }
        for application in world.applications where seen.desiredStates.isEmpty {
            let desired = new.desiredStates[application.name.description]
            _ = controller.set(unit: application.name, desired?.controllerState, at: now)
        }
        seen = new
    }

    private mutating func feed(_ unit: UnitName, _ world: World) {
        let (old, new) = (
            seen.locations[unit.description] ?? [], world.cluster.locations[unit.description] ?? []
        )
        let (before, after) = (
            Dictionary(uniqueKeysWithValues: old.map { ($0.machine, $0) }),
            Dictionary(uniqueKeysWithValues: new.map { ($0.machine, $0) })
        )
        for name in Set(before.keys).union(after.keys).sorted() where before[name] != after[name] {
            let (assignment, report) = (after[name]?.assignment, after[name]?.report)
            controller.set(
                unit, on: name, assignment?.edition,
                assignment.flatMap { Placement.Target($0.target) })
            let isBelieved =
                world.rolloutBug == .successorNotChecked && report?.condition == .unwell
            controller.heard(
                unit, on: name, isBelieved ? .up : report?.condition, version: report?.version ?? 0)
        }
    }
}
