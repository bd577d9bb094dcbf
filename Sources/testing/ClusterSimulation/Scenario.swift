import Base
import Leading
import Simulation

/// What kind of world a seed makes: how many machines, how fast, and how badly things go.
struct Scenario {
    var machines: Int
    /// How long faults go on; then everything is healed.
    var duration: Instant.Span
    /// Of a message, on average.
    var delay: Instant.Span
    /// Of a million messages so many are lost, or come twice.
    var loss: UInt64
    var repetition: UInt64
    /// Of a million starts so many fail without a reason.
    var failure: UInt64
    /// The time between two changes of desired state.
    var think: Instant.Span
    /// The units that are desired at the start, for each machine.
    var fill: Int
    /// Between two accidents of a kind, on average; nil: there are none.
    var faultIntervals: [Instant.Span?]

    var injectedBug: InjectedBug?
    /// `SimulatedUsers` submits the units, and the leader only places them.
    let hasUsers: Bool
    /// What else the leader runs otherwise, and what `ApplicationOperator` chooses from.
    private(set) var controllers = [ControllerKind.volumes]
    private(set) var actions: [OperatorAction] = []
    /// What a pass of a controller is said to take. It rests ten times as long, which keeps a run cheap.
    private(set) var pass = Instant.Span.zero

    init(_ options: ClusterSimulation.Options) {
        var generator = SeededGenerator(seed: options.seed, name: "cluster.scenario")
        let isCalm = generator.once(in: 10)
        machines = generator.pick([1, 2, 3, 3, 3, 5, 5, 8, 12, 20, 30])
        duration = .seconds(UInt64(generator.draw(20...180)))
        delay = .milliseconds(generator.pick([1, 1, 5, 50]))
        loss = isCalm ? 0 : generator.pick([0, 1_000, 10_000, 50_000])
        repetition = isCalm ? 0 : generator.pick([0, 1_000, 10_000, 50_000])
        failure = isCalm ? 0 : generator.pick([0, 10_000, 100_000])
        think = .milliseconds(generator.pick([200, 1_000, 5_000]))
        fill = generator.pick([1, 3, 6])
        faultIntervals = ClusterFault.allCases.map { _ in
            let mean = generator.pick([10, 30, 60, 120] as [UInt64])
            return generator.once(in: 3) || isCalm ? nil : .seconds(mean)
        }
        for (place, fault) in ClusterFault.allCases.enumerated()
        where options.without.contains("\(fault)") {
            faultIntervals[place] = nil
        }
        if options.without.contains("\(ClusterFault.loss)") { (loss, repetition) = (0, 0) }
        if options.without.contains("\(ClusterFault.failure)") { failure = 0 }
        injectedBug = options.injectedBug
        hasUsers = options.transfer == nil && !options.hasApplication
        if options.hasApplication { adaptToApplication(options, &generator) }
        if let transfer = options.transfer { adapt(to: transfer) }
        machines = options.machines ?? machines
        duration = options.duration ?? duration
    }

    /// A planned fault is the only one, and its end is the end of the faults.
    private mutating func adapt(to transfer: ClusterSimulation.Transfer) {
        (machines, duration) = (5, .seconds(200))
        if transfer.kind == .random || [.remove, .reset].contains(transfer.fault) {
            controllers.append(.notifications)
        }
        guard transfer.kind != .random else { return }
        (machines, duration, loss, repetition, failure) = (4, .seconds(400), 0, 0, 0)
        faultIntervals = faultIntervals.map { _ in nil }
    }

    /// Operations take minutes, so faults are rarer. Clocks are right, and only defects fail a start.
    private mutating func adaptToApplication(
        _ options: ClusterSimulation.Options, _ generator: inout SeededGenerator
    ) {
        machines = generator.pick([1, 3, 3, 3, 3, 4, 4, 5])
        duration = .seconds(UInt64(generator.draw(60...200)))
        think = .seconds(generator.pick([5, 10, 20]))
        (failure, loss) = (0, loss / 10)
        let rarity = generator.pick([2, 5, 20] as [UInt64])
        faultIntervals = zip(ClusterFault.allCases, faultIntervals).map { fault, mean in
            fault == .clock ? nil : mean.map { Instant.Span(nanoseconds: $0.nanoseconds * rarity) }
        }
        pass = .milliseconds(generator.pick([25, 100, 100, 200, 200, 200, 200, 200]))
        actions = (OperatorAction.allCases + [.deploy]).filter {
            !generator.once(in: 3) && !options.without.contains("\($0)")
        }
        var tags = SeededGenerator(seed: options.seed, name: "cluster.auto-update")
        let idle: [ControllerKind] =
            (actions.contains(.collect) ? [.timeline] : [.timeline, .images])
            + (actions.contains(.pull) && tags.coin() ? [] : [.imageUpdates])
        controllers = ControllerKind.allCases.filter { !idle.contains($0) }
    }
}
