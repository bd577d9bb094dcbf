import ArgumentParser
import Base
internal import Simulation

/// Coverage of rare code paths (`--coverage`).
extension Simulate {
    /// How often each mark must be reached.
    private static let wanted = 100

    /// Runs seeds until every mark is reached often enough, the budget is spent, or a check fails.
    func countMarks() throws {
        Simulation.countMarks()
        let deadline = budget.map { processorTime() + Double($0) } ?? .infinity
        var worlds: UInt64 = 0
        for seed in seed...(seeds > 1 ? seed + (seeds - 1) : .max) {
            CrashReporter.setReplayCommand(options(seed).line)
            let report = Simulation.run(options(seed))
            worlds += 1
            tell(report)
            guard report.violation == nil else { throw ExitCode(1) }
            if processorTime() >= deadline { break }
            if worlds % 32 == 0, Simulation.marks[0].count >= Self.wanted { break }
        }
        let marks = Simulation.marks
        for mark in marks { print("\(padded(mark.count)) \(mark.name): \(mark.words)") }
        let rare = marks.prefix { $0.count < Self.wanted }
        print(
            "\(counted(worlds, "run")) from seed \(seed): \(marks.count - rare.count) of \(marks.count) coverage marks "
                + "were reached \(Self.wanted) times or more")
        guard !rare.isEmpty else { return }
        print("not reached often enough: \(rare.map(\.name).joined(separator: " "))")
        throw ExitCode(1)
    }

    private func padded(_ count: Int) -> String {
        let digits = String(count)
        return String(repeating: " ", count: max(0, 9 - digits.count)) + digits
    }
}
