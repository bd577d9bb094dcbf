import ArgumentParser
internal import Base
import Glibc
internal import Simulation

// What it does besides running one world after the other.
extension Simulate {
    func makeSmall() throws {
        for seed in seed...(seed + (seeds - 1)) {
            guard let shrunk = Shrink(options(seed), tell: { print("still fails: \($0)") }) else {
                print("seed \(seed) passes")
                continue
            }
            print("seed \(seed) fails: \(shrunk.report.violation!.text)")
            print("smallest after \(counted(shrunk.runs, "run")): \(shrunk.smallest.line)")
            throw ExitCode(1)
        }
    }

    func crashEverywhere(_ step: Int) throws {
        var failed = 0
        for seed in seed...(seed + (seeds - 1)) {
            let (effects, broken) = Simulation.crashEverywhere(options(seed), step: step)
            failed += broken.count
            print(
                "seed \(seed): cut power at 1 in \(step) of \(effects) effects, "
                    + (broken.isEmpty
                        ? "all checks passed" : "\(counted(broken.count, "run")) failed"))
            for options in broken.prefix(3) { print("replay: \(options.line)") }
        }
        if failed > 0 { throw ExitCode(1) }
    }

    /// Dense worlds as the seeds make them, and three members on a moderate day.
    func measure() {
        measure("dense", worlds: 10) { seed in
            var options = Simulation.Options(seed: seed)
            options.pace = .dense
            return options
        }
        measure("long, 3 members", worlds: 4) { seed in
            var options = Simulation.Options(seed: seed, members: 3)
            options.pace = .long
            return options
        }
    }

    private func measure(
        _ name: String, worlds: UInt64, _ options: (UInt64) -> Simulation.Options
    ) {
        var events: UInt64 = 0
        var milliseconds: UInt64 = 0
        let begun = processorTime()
        for seed in 1...worlds {
            let report = Simulation.run(options(seed))
            events += report.statistics.events
            milliseconds += report.simulated.nanoseconds / 1_000_000
        }
        print("\(name): \(speed(events, milliseconds, processorTime() - begun))")
    }

    func speed(_ events: UInt64, _ milliseconds: UInt64, _ seconds: Double) -> String {
        let seconds = max(seconds, 0.001)
        return "\(Int(Double(events) / seconds)) events and "
            + "\(Int(Double(milliseconds) / 1000 / seconds)) simulated seconds per CPU second"
    }
}

/// Seconds that this process took of a core.
func processorTime() -> Double {
    var time = timespec()
    unsafe clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &time)
    return Double(time.tv_sec) + Double(time.tv_nsec) / 1e9
}
