import Base
import ClusterModel
import Scheduling
import Simulation
import Wire

/// Judges each start of a container: no second copy of a singleton, and no second run of what has ended.
final class StartChecks {
    private struct Ending {
        let build: Build
        let unit: String
        let machine: String
        let time: Moment
        /// The store's count of changes when the cluster had had the time to record it.
        var recorded: Int?
    }

    /// A unit that a machine had when the cluster lost that machine.
    private struct Stranded {
        unowned let host: ApplicationHost
        let unit: String
        var lastOutOfTouch: Moment
    }

    private unowned let trial: ApplicationTrial
    private var endings: [Ending] = []
    private var reruns: [Build] = []
    private var stranded: [Stranded] = []
    /// Since when the operator has had each service stopped.
    private var stops: [Role: Moment] = [:]

    private var world: World { trial.world }

    init(_ trial: ApplicationTrial) { self.trial = trial }

    func willRun(_ build: Build, as unit: String, on host: ApplicationHost) {
        if trial.project.isSingleton(build.role) { checkAlone(build.role, as: unit, on: host) }
        if let since = stops[build.role], min(world.now.since(since), trial.calm) > Limits.reaction,
            trial.isStopped(build.role)
        {
            world.fail("'\(unit)' starts on \(host.node.name), although it is stopped")
        }
        if build.role.ends { checkFirstRun(of: build, as: unit, on: host) }
        if build.role == .web, trial.project.webSharesData, host.node.disk.current == nil {
            world.fail("'\(unit)' starts on \(host.node.name) without the volume that it shares")
        }
        // A restore loses the images that were pushed after its backup.
        if trial.view.pushedImages.images[build.key] == nil, world.store.cluster == 0,
            isAssigned(unit, to: host), host.isInTouch
        {
            world.fail("the image of '\(unit)' was collected while \(host.node.name) needs it")
        }
    }

    func tick() {
        for role in trial.project.servers {
            stops[role] = trial.isStopped(role) ? stops[role] ?? world.now : nil
        }
        for index in stranded.indices where !stranded[index].host.isInTouch {
            stranded[index].lastOutOfTouch = world.now
        }
        // The cluster has taken the unit from a lost machine before that could report its end.
        endings.removeAll {
            $0.recorded == nil && isStranded($0.unit, on: trial.host($0.machine))
                && !isAssigned($0.unit, to: trial.host($0.machine))
        }
        stranded.removeAll { min(world.now.since($0.lastOutOfTouch), trial.calm) > Limits.reaction }
        for index in endings.indices
        where endings[index].recorded == nil
            && min(world.now.since(endings[index].time), trial.calm) > Limits.reaction
        {
            endings[index].recorded = world.store.changes.count
        }
    }

    // MARK: One replica means one

    func noteAbsences() {
        guard trial.view.machines.count < trial.hosts.count else { return }
        for host in trial.hosts where trial.view.machines[host.node.name] == nil {
            // An assignment may still be on its way to the machine.
            let assigned = trial.view.locations.filter {
                $0.value.contains { $0.machine == host.node.name }
            }
            for unit in Set(host.node.notes.keys).union(assigned.keys).sorted()
            where !isStranded(unit, on: host) {
                stranded.append(Stranded(host: host, unit: unit, lastOutOfTouch: world.now))
            }
        }
    }

    private func isStranded(_ unit: String, on host: ApplicationHost) -> Bool {
        stranded.contains { $0.host === host && $0.unit == unit }
    }

    private func isAssigned(_ unit: String, to host: ApplicationHost) -> Bool {
        let stored = world.store[SystemKeys.assignments(of: host.node.name) + unit.utf8]
        return Assignment(stored: stored)?.target == .running
    }

    /// The machine was lost, and cannot know yet that the unit has gone elsewhere.
    private func isUninformed(_ host: ApplicationHost, about unit: String) -> Bool {
        isStranded(unit, on: host) && !(host.isInTouch && isAssigned(unit, to: host))
    }

    private func checkAlone(_ role: Role, as unit: String, on host: ApplicationHost) {
        for other in trial.hosts {
            for copy in other.copies
            where copy.role == role && !other.node.isSilenced(copy.unit)
                && !host.node.isSilenced(unit)
            {
                let isCutOff = isStranded(copy.unit, on: other) || isUninformed(host, about: unit)
                if other !== host, isCutOff, !trial.project.isExclusive(role) { continue }
                world.fail(
                    "a second copy of '\(role)' starts on \(host.node.name), beside that on \(other.node.name)"
                )
            }
        }
    }

    // MARK: What has ended stays ended

    func allowRerun(of build: Build) { reruns.append(build) }

    func didEnd(_ build: Build, as unit: String, on node: Node) {
        world.count(\.endings)
        endings.append(Ending(build: build, unit: unit, machine: node.name, time: world.now))
    }

    func didPowerOff(_ node: Node) {
        endings.removeAll { $0.machine == node.name && $0.recorded == nil }
    }

    /// The backup does not know of later starts and ends, and may bring back an order to run again.
    func willRestore(_ backup: SimulatedStore) {
        let lost = endings.filter { $0.recorded ?? .max > backup.changes.count }.map(\.build)
        endings.removeAll { lost.contains($0.build) }
        for host in trial.hosts {
            for copy in host.copies where copy.role.ends {
                let stored = backup[SystemKeys.assignments(of: host.node.name) + copy.unit.utf8]
                let build = copy.container.build
                if Assignment(stored: stored)?.text.contains(build.reference) != true {
                    allowRerun(of: build)
                }
            }
        }
    }

    private func checkFirstRun(of build: Build, as unit: String, on host: ApplicationHost) {
        if let order = reruns.firstIndex(of: build), endings.contains(where: { $0.build == build })
        {
            reruns.remove(at: order)
            return endings.removeAll { $0.build == build }
        }
        let isUndisturbed = { [self] (ending: Ending) in
            trial.calm > world.now.since(ending.time) + Limits.reaction
        }
        guard
            let ending = endings.first(where: {
                $0.build == build && ($0.recorded != nil || isUndisturbed($0))
            }),
            !isUninformed(host, about: unit)
        else { return }
        world.fail(
            "'\(build.role)' runs again on \(host.node.name), after it ended on \(ending.machine)")
    }
}
