import Base

/// Makes a world that fails smaller, as long as it fails in the same way: a small one can be read.
///
/// Greedy, and run after run: shorter, without one fault after the other, with fewer clients, operations
/// and members, until nothing of that helps any more.
package struct Shrink {
    package private(set) var smallest: Simulation.Options
    package private(set) var report: Simulation.Report
    package private(set) var runs = 1
    private let limit: Int
    private let tell: (String) -> Void

    /// Nil when the world keeps its promises.
    ///
    /// - Parameter limit: how many worlds are run at most.
    package init?(
        _ options: Simulation.Options, limit: Int = 500, tell: @escaping (String) -> Void = { _ in }
    ) {
        var options = options
        options.trace = nil
        let report = Simulation.run(options)
        guard report.violation != nil else { return nil }
        self.limit = limit
        self.tell = tell
        smallest = options
        self.report = report
        // What was drawn is said now, so that to say one thing does not change another.
        smallest.pace = report.pace
        smallest.members = report.members
        smallest.clients = report.clients
        while runs < limit {
            let before = smallest.line
            shorten()
            omitFaults()
            reduceClients()
            reduceOperations()
            reduceMembers()
            if smallest.line == before { return }
        }
    }

    /// What is said about a failure, without its numbers.
    private static func kind(_ violation: Violation?) -> String? {
        violation.map { $0.text.filter { !$0.isNumber } }
    }

    /// True when it still fails with this change, which then is kept.
    @discardableResult
    private mutating func attempt(_ change: (inout Simulation.Options) -> Void) -> Bool {
        guard runs < limit else { return false }
        var candidate = smallest
        change(&candidate)
        guard candidate.line != smallest.line else { return false }
        runs += 1
        let result = Simulation.run(candidate)
        guard Shrink.kind(result.violation) == Shrink.kind(report.violation) else { return false }
        (smallest, report) = (candidate, result)
        tell(candidate.line)
        return true
    }

    private mutating func shorten() {
        let end = report.simulated.nanoseconds / 1_000_000 + 1
        if end < smallest.duration.map({ $0.nanoseconds / 1_000_000 }) ?? .max {
            attempt { $0.duration = .milliseconds(end) }
        }
        guard let duration = smallest.duration else { return }
        lower(Int(duration.nanoseconds / 1_000_000), to: 1) {
            $0.duration = .milliseconds(UInt64($1))
        }
    }

    private mutating func omitFaults() {
        for fault in Fault.allCases where !smallest.without.contains(where: fault.isNamed) {
            attempt { $0.without.append(fault.name) }
        }
    }

    private mutating func reduceClients() {
        guard let clients = smallest.clients else { return }
        lower(clients, to: Simulation.clients.lowerBound) { $0.clients = $1 }
    }

    private mutating func reduceOperations() {
        let asked = min(smallest.operations ?? .max, report.statistics.operations)
        if smallest.operations == nil { attempt { $0.operations = asked } }
        guard let operations = smallest.operations else { return }
        lower(operations, to: 0) { $0.operations = $1 }
    }

    private mutating func reduceMembers() {
        guard let members = smallest.members else { return }
        for fewer in [1, 2, 3, 5] where fewer < members {
            if attempt({ $0.members = fewer }) { return }
        }
    }

    /// The least that still fails, by halves and then by one.
    private mutating func lower(
        _ start: Int, to least: Int, _ change: (inout Simulation.Options, Int) -> Void
    ) {
        var good = start
        var step = (start - least + 1) / 2
        while step > 0, good > least {
            let next = max(least, good - step)
            if attempt({ change(&$0, next) }) { good = next } else { step /= 2 }
        }
    }
}

extension Simulation.Options {
    /// The one line that runs this world again.
    package var line: String {
        var line = "swift run -c release martlet-simulate --seed \(seed)"
        if let pace { line += " --pace \(pace.rawValue)" }
        if let members { line += " --members \(members)" }
        if let clients { line += " --clients \(clients)" }
        if let duration { line += " --ticks \(duration.nanoseconds / 1_000_000)" }
        if let operations { line += " --operations \(operations)" }
        if isScript { line += " --script" }
        if isBeyondRepair { line += " --beyond-repair" }
        if let crashAt { line += " --crash-at \(crashAt)" }
        for fault in without { line += " --without \(fault)" }
        return line
    }
}
