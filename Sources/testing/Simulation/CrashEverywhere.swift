import Base
import Store

// A short script, run again and again: each time power fails at another of its effects, until it has
// failed at each.
extension Simulation {
    /// Runs the script without a crash, then with one at every `step`-th effect.
    ///
    /// - Returns: how many effects it has, and the runs that failed.
    package static func crashEverywhere(
        _ options: Options, step: Int, tell: (Report) -> Void = { _ in }
    ) -> (effects: Int, failed: [Options]) {
        var options = options
        options.isScript = true
        options.crashAt = nil
        let whole = run(options)
        tell(whole)
        guard whole.violation == nil else { return (whole.effects, [options]) }
        var failed: [Options] = []
        for effect in stride(from: step, through: whole.effects, by: step) {
            options.crashAt = effect
            let report = run(options)
            tell(report)
            if report.violation != nil { failed.append(options) }
        }
        return (whole.effects, failed)
    }
}

extension Plan {
    /// Makes it a script: a few operations, nothing that goes wrong by itself, and settings at which a
    /// second holds checkpoints and the end of a log.
    mutating func becomeScript(_ options: Simulation.Options) {
        var generator = SeededGenerator(seed: options.seed, name: "plan.script")
        severity = .calm
        pace = .dense
        members = options.members ?? generator.pick([1, 3])
        clients = options.clients ?? 1
        duration = options.duration ?? .milliseconds(1_200)
        settings.election = .milliseconds(150)
        settings.heartbeat = .milliseconds(50)
        settings.checkpointBytes = 512
        settings.trailingLogBytes = 0
        network.delay = .microseconds(20)...(.microseconds(500))
        disk.log = .microseconds(40)...(.microseconds(200))
        disk.state = .microseconds(200)...(.milliseconds(4))
        disk.volumeBytes = nil
        isBeyondRepair = false
        faults = FaultRates.none
        work.think = .milliseconds(30)
        work.disconnect = .seconds(1_000)
    }
}
