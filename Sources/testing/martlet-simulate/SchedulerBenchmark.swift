import Base
internal import ClusterSimulation
import Glibc

/// The scheduler benchmark (`--large`).
extension Simulate {
    func measureLarge() {
        let machines = cluster.machines ?? 10_000
        let city = LargeCluster(machines: machines, units: cluster.units, seed: seed)
        let before = memory()
        print("\(machines) machines, \(city.units) units; \(before) MiB before the leader starts")
        let first = time("all assigned") {
            city.addMachines()
            city.addUnits()
            return city.settle()
        }
        print(
            "leader memory: \(memory() - before) MiB at peak; \(Int(Double(city.units) / first)) units per "
                + "second; \(city.unplaced) unplaced")
        tellBalance(city)
        for count in [1, machines / 100] where count > 0 {
            var lost = 0
            time("\(counted(count, "machine")) lost") {
                lost = city.lose(0..<count)
                return city.settle()
            }
            print("  \(counted(lost, "unit")) affected")
        }
        tellBalance(city)
    }

    private func tellBalance(_ city: LargeCluster) {
        let (most, mean, overfull) = city.imbalance
        print(
            "balance: utilization \(most)/1000 on the fullest machine, \(mean)/1000 on average; "
                + "\(overfull) overcommitted")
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
            "\(what): \(hundredths / 100).\(hundredths % 100 < 10 ? "0" : "")\(hundredths % 100) s of CPU "
                + "time, \(assignments) assignments in \(plans) plans, \(waiting) pending")
        return seconds
    }

    /// The most that this process ever had, in MiB.
    private func memory() -> Int {
        var usage = rusage()
        unsafe getrusage(__rusage_who_t(RUSAGE_SELF.rawValue), &usage)
        return usage.ru_maxrss >> 10
    }
}
