internal import Base
internal import ClusterModel
internal import NetworkModel
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

/// Chooses the machines of waves, within the quorum, service minimums, spare capacity and zones.
struct WavePlanner {
    /// One machine of a wave, and what its drain does.
    struct Entry {
        var machine: String
        var moves: [Placement.Move] = []
        /// The units that run nowhere else while it reboots.
        var outages: [String] = []
        /// The units that switch to their standby copies first.
        var switches: [(unit: String, to: String)] = []
        /// Why it must not go down.
        var obstacle: String?
    }

    /// What the machines that were chosen so far take away.
    private struct State {
        /// Nil for a cloud-config, which drains nothing.
        var drains: Rehearsal?
        var switches = PlannedSwitches()
        var survey = RebootSurvey()
        var moving: Set<String> = []
        /// By template, the instances that are down.
        var down: [String: Int] = [:]
    }

    private let view: ClusterView
    private let forcesDrains: Bool
    private var specs: SpecCache
    private var state = State()
    private var changed: [String] = []

    init(_ view: ClusterView, _ rollout: ReleaseRollout, voters: [RebootSurvey.Voter]) {
        (self.view, specs) = (view, SpecCache(view))
        forcesDrains = rollout.drainSeconds > 0
        state.drains = rollout.kind == .release ? Rehearsal(view.placement()) : nil
        state.switches = PlannedSwitches(view, for: rollout.kind)
        state.survey.voters = voters
        state.survey.instances = view.instances.sorted { $0.key < $1.key }.map(\.value)
    }

    /// Up to `size` of the candidates. If none of them may go down, it is the first, with its obstacle.
    /// A further call plans the wave after this one. `remaining` are all that have yet to change.
    mutating func wave(from candidates: [String], _ order: WaveOrder, remaining: [String])
        -> [Entry]
    {
        let size = order.size
        var hints = RolloutHints()
        for name in remaining { hints.machines[name] = .drainedLater }
        for name in order.upcoming { hints.machines[name] = .drainedSoon }
        for name in candidates.prefix(size) { hints.machines[name] = .avoided }
        state.drains?.set(hints)
        var (entries, tried) = ([Entry](), 0)
        for name in candidates
        where entries.count < size && tried < 2 * size + RolloutLimits.spareCandidates {
            guard entries.first.map({ mayShare(name, with: $0.machine) }) ?? true else { continue }
            tried += 1
            let before = state
            let entry = add(name, isFirst: entries.isEmpty)
            if entry.obstacle == nil { entries.append(entry) } else { state = before }
        }
        if entries.isEmpty, let first = candidates.first { entries = [add(first, isFirst: true)] }
        end(entries)
        return entries
    }

    /// The volumes as they are after the waves that have been planned.
    var switches: PlannedSwitches { state.switches }

    /// The trials that follow a release's wave: one for each application that has not run on a
    /// changed machine. Each unit then stays there.
    mutating func trials(after wave: [String]) -> [(trial: RolloutTrial, source: String?)] {
        guard var drains = state.drains.take() else { return [] }
        changed += wave
        let tried = Set(changed.flatMap(drains.units(on:)).map(\.application))
        let choices = view.locations.keys.filter { !tried.contains($0.application) }.sorted().map {
            unit in
            wave.map { RolloutTrial(unit: unit, machine: $0) }
        }
        let trials = drains.startTrials(choices, skipped: [], mayMove: true)
        let sources = trials.map { drains.endTrial(of: $0.unit, on: $0.machine) }
        state.drains = drains
        relocate(Dictionary(uniqueKeysWithValues: trials.map { ($0.unit, $0.machine) }))
        return zip(trials, sources).map { (trial: $0, source: $1) }
    }

    /// A wave stays in one zone. A daemon of an earlier release knows only turns of its own.
    private func mayShare(_ name: String, with other: String) -> Bool {
        view.zone(of: name) == view.zone(of: other)
            && (state.drains == nil
                || [name, other].allSatisfy { view.updateRecords[$0]?.followsStages == true })
    }

    private mutating func add(_ name: String, isFirst: Bool) -> Entry {
        var entry = Entry(machine: name)
        if var drains = state.drains.take() {
            entry.switches = state.switches.leave(name, in: &drains)
            state.drains = drains
        }
        if let machine = machine(name) { entry.moves = state.drains?.empty(machine) ?? [] }
        let sharing = account(for: &entry)
        // A cloud-config takes no unit down unless it is faulty, so one machine may always try it.
        let service =
            state.drains == nil && isFirst
            ? nil : state.survey.serviceObstacle(for: name, moving: state.moving)
        let quorum =
            state.drains == nil
            ? state.survey.quorumObstacle(forConfigOf: name)
            : state.survey.quorumObstacle(for: name)
        entry.obstacle = quorum ?? service ?? (isFirst ? nil : sharing)
        state.survey.goingDown.insert(name)
        return entry
    }

    /// Returns why the machine must not join others in a wave.
    private mutating func account(for entry: inout Entry) -> String? {
        let isPaired = state.switches.pairs(entry.machine, with: state.survey.goingDown)
        var obstacle = isPaired ? "a volume and its standby copy would both be down" : nil
        let ingress = view.network.ingress?.machines.filter { view.machines[$0] != nil } ?? []
        if ingress.contains(entry.machine),
            2 * (ingress.count(where: state.survey.goingDown.contains) + 1) > max(ingress.count, 2)
        {
            obstacle = "more than half of the ingress machines would be down"
        }
        for (unit, _) in entry.switches {
            state.survey.unitsWithData.insert(unit)
            obstacle = takeDown(unit) ?? obstacle
        }
        for move in entry.moves {
            switch move {
            case .moves(let unit, _):
                state.moving.insert(unit)
                if let stored = specs[unit], !stored.desired.lifecycle(stored.spec).overlaps {
                    entry.outages.append(unit)
                }
            case .staysWithData(let unit, _):
                state.survey.unitsWithData.insert(unit)
                entry.outages.append(unit)
                obstacle = takeDown(unit) ?? obstacle
            case .stays(let unit, _) where specs[unit]?.spec.isJob == true: break
            case .stays(let unit, let reason):
                entry.outages.append(unit)
                let isAccepted = forcesDrains && specs[unit]?.spec.machine != nil
                obstacle = (isAccepted ? takeDown(unit) : reason) ?? obstacle
            }
        }
        return obstacle
    }

    /// `Drain=` limits the instances of a template that are down at once.
    private mutating func takeDown(_ unit: String) -> String? {
        guard let template = unit.templateName else { return nil }
        state.down[template, default: 0] += 1
        return state.down[template, default: 0] > specs[unit]?.spec.drain ?? 1
            ? "too many instances of '\(template)' would be down" : nil
    }

    private mutating func end(_ wave: [Entry]) {
        (state.survey.goingDown, state.moving, state.down) = ([], [], [:])
        for machine in wave.compactMap({ machine($0.machine) }) {
            state.drains?.reopen(machine)
        }
        var targets: [String: String] = [:]
        for case .moves(let unit, let target) in wave.flatMap(\.moves) { targets[unit] = target }
        for (unit, target) in wave.flatMap(\.switches) { targets[unit] = target }
        relocate(targets)
    }

    private mutating func relocate(_ targets: [String: String]) {
        for index in state.survey.instances.indices where !targets.isEmpty {
            if let target = targets[state.survey.instances[index].unit] {
                state.survey.instances[index].machine = target
            }
        }
    }

    private func machine(_ name: String) -> Machine? {
        view.machines[name].map { Machine($0, view.marks[name], name: name) }
    }
}
