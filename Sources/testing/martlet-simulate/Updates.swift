import ArgumentParser
internal import Base
import Glibc
internal import UpdateSimulation

/// Runs of `UpdateSimulation`, in place of the store's.
struct UpdateFlags: ParsableArguments {
    @Option(
        help: ArgumentHelp(
            "Simulate updates under power cuts instead: 'machine', 'rollout', 'automatic' or 'patches'.",
            valueName: "scenario"))
    var update: UpdateSimulation.Scenario?

    @Option(
        help: ArgumentHelp(
            "With --update: run consecutive seeds until the power was cut this often.",
            valueName: "count"))
    var powerCuts = 0

    @Flag(help: "With --update rollout: a good release, and no faults.")
    var calm = false
}

extension UpdateSimulation.Scenario: ExpressibleByArgument {}

extension Simulate {
    func runUpdates(_ scenario: UpdateSimulation.Scenario) throws {
        var total = UpdateSimulation.Report()
        var (runs, broken) = (UInt64(0), 0)
        let options = UpdateSimulation.Options(machines: cluster.machines, isCalm: updates.calm)
        let flags =
            (cluster.machines.map { " --machines \($0)" } ?? "") + (updates.calm ? " --calm" : "")
        while runs < seeds || broken == 0 && total.powerCuts < updates.powerCuts {
            let report = UpdateSimulation.run(
                scenario, seed: seed &+ runs, options, trace: trace ? { print($0) } : nil)
            if let violation = report.violation {
                print("seed \(seed &+ runs) failed: \(violation)")
                print(
                    "replay: martlet-simulate --update \(scenario) --seed \(seed &+ runs)\(flags)")
                fflush(nil)
                broken += 1
            }
            runs += 1
            total.powerCuts += report.powerCuts
            total.confirmations += report.confirmations
            total.completions += report.completions
            total.rollbacks += report.rollbacks
            total.halts += report.halts
            total.restores += report.restores
            if updates.calm {
                print(
                    "\(report.waves) waves (\(report.plannedWaves) planned) in \(report.seconds) simulated seconds; "
                        + "\(report.unitStarts) moves of \(report.units) instances")
            }
            total.fallbacks += report.fallbacks
            total.resumedInstallations += report.resumedInstallations
        }
        print(
            "\(counted(runs, "run")) from seed \(seed): \(total.powerCuts) power cuts, "
                + "\(total.resumedInstallations) resumed installations, \(total.confirmations) confirmed boots, "
                + "\(total.fallbacks) fallbacks, "
                + (scenario == .machine
                    ? ""
                    : "\(total.completions) complete rollouts, \(total.rollbacks) rollbacks, \(total.halts) halts, \(total.restores) restores, ")
                + (broken == 0 ? "no failure" : "\(broken) failed"))
        if broken > 0 { throw ExitCode(1) }
    }
}
