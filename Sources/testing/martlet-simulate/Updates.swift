import ArgumentParser
internal import Base
internal import UpdateSimulation

/// Runs of `UpdateSimulation`, in place of the store's.
struct UpdateFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Simulate updates under power cuts instead: 'machine' or 'rollout'.",
            valueName: "scenario"))
    var update: UpdateSimulation.Scenario?

    @Option(
        help: ArgumentHelp(
            "With --update: run consecutive seeds until the power was cut this often.",
            valueName: "count"))
    var powerCuts = 0
}

extension UpdateSimulation.Scenario: ExpressibleByArgument {}

extension Simulate {
    func runUpdates(_ scenario: UpdateSimulation.Scenario) throws {
        var total = UpdateSimulation.Report()
        var runs: UInt64 = 0
        while runs < seeds || total.powerCuts < updates.powerCuts {
            let report = UpdateSimulation.run(scenario, seed: seed &+ runs)
            if let violation = report.violation {
                print("seed \(seed &+ runs) failed: \(violation)")
                print("replay: martlet-simulate --update \(scenario) --seed \(seed &+ runs)")
                throw ExitCode(1)
            }
            runs += 1
            total.powerCuts += report.powerCuts
            total.confirmations += report.confirmations
            total.fallbacks += report.fallbacks
            total.resumedInstallations += report.resumedInstallations
        }
        print(
            "\(counted(runs, "run")) from seed \(seed): \(total.powerCuts) power cuts, "
                + "\(total.resumedInstallations) resumed installations, \(total.confirmations) confirmed boots, "
                + "\(total.fallbacks) fallbacks, no failure")
    }
}
