internal import ClusterSimulation
import Glibc

/// The big world, with a stopwatch.
extension Simulate {
    func measureLarge() {
        let machines = cluster.machines ?? 10_000
        let city = Metropolis(machines: machines, units: cluster.units, seed: seed)
        let before = memory()
        print("\(machines) machines, \(city.units) units; \(before) MiB before there is a leader")
        let first = time("all assigned") {
            city.addMachines()
            city.addWishes()
            return city.settle()
        }
        print(
            "leader's part: \(memory() - before) MiB at most; \(Int(Double(city.units) / first)) units per "
                + "second; \(city.unplaced) unplaced")
        tellBalance(city)
        for count in [1, machines / 100] where count > 0 {
            var lost = 0
            time("\(count) machines lost") {
                lost = city.lose(0..<count)
                return city.settle()
            }
            print("  \(lost) units were there")
        }
        tellBalance(city)
    }

    private func tellBalance(_ city: Metropolis) {
        let (most, mean, overfull) = city.imbalance
        print(
            "balance: the fullest machine has \(most) thousandths in use, on average \(mean); "
                + "\(overfull) have too much")
    }

    @discardableResult
    private func time(
        _ what: String, _ body: () -> (assignments: Int, plans: Int, waiting: Int)
    ) -> Double {
        let begun = processorTime()
        let (assignments, plans, waiting) = body()
        let seconds = max(processorTime() - begun, 0.000_001)
        let hundredths = Int(seconds * 100)
        print(
            "\(what): \(hundredths / 100).\(hundredths % 100 < 10 ? "0" : "")\(hundredths % 100) s of one "
                + "core, \(assignments) assignments in \(plans) plans, \(waiting) wait")
        return seconds
    }

    /// The most that this process ever had, in MiB.
    private func memory() -> Int {
        var usage = rusage()
        unsafe getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        return usage.ru_maxrss >> 10
    }
}
