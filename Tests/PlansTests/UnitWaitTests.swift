import Base
import ClusterModel
import Testing
import UnitFiles
import Wire

@testable import Plans

/// How long a command waits, under a simulated clock.
@Suite struct UnitWaitTests {
    /// A unit's state on its machine from a second on, such as "activating start"; nil once gone.
    private typealias Change = (second: UInt64, state: String?)

    private let text = "[Service]\nExecStart=/bin/true\n"

    /// Returns the second at which the wait ends, and its result. Before the first change, the
    /// unit runs as it did before the command.
    private func wait(
        _ kind: UnitGoal.Kind, _ changes: [Change], neighbour: [Change] = [], timeout: UInt64? = nil
    ) throws -> String {
        let spec = DesiredUnitRecord(text: text, target: .launched, restarts: 1)
        let goal = UnitGoal(UnitChange(name: try UnitName("a"), old: nil, new: spec), kind)
        var state = ClusterView()
        state.apply(SystemKeys.machines + Array("m1".utf8), MachineRecord(id: "1").encoded)
        func report(_ unit: String, _ words: String?, restarts: UInt64 = 1) {
            let report = words?.split(separator: " ").map(String.init)
            state.apply(
                SystemKeys.report(of: unit, by: "m1"),
                report.map {
                    UnitReport(
                        active: $0[0], sub: $0.last!, hash: Hash64.of(Array(text.utf8)),
                        restarts: restarts
                    ).encoded
                })
        }
        report("a.service", "active", restarts: 0)
        var wait = UnitWait([goal], timeout: timeout.map { .seconds($0) }, at: .zero)
        for second in UInt64(0)..<1_000 {
            for change in changes where change.second == second {
                report("a.service", change.state)
            }
            for change in neighbour where change.second == second {
                report("b.service", change.state)
            }
            let now = Instant.zero + .seconds(second)
            wait.step(state, at: now)
            guard wait.isOver(at: now) else { continue }
            switch wait.results[0] {
            case .reached: return "reached at \(second)"
            case .failed: return "failed at \(second)"
            case .waiting: return "timed out at \(second)"
            }
        }
        return "never ends"
    }

    @Test func aSlowStopIsWaitedFor() throws {
        #expect(try wait(.stopped, [(1, "deactivating"), (200, "inactive")]) == "reached at 200")
        for kind in [UnitGoal.Kind.unloaded, .destroyed] {
            let changes: [Change] = [(1, "deactivating"), (200, "inactive"), (205, nil)]
            #expect(try wait(kind, changes) == "reached at 205")
        }
    }

    @Test func aSlowStartIsWaitedFor() throws {
        let changes: [Change] = [(1, "deactivating"), (80, "activating start"), (160, "active")]
        #expect(try wait(.started, changes) == "reached at 160")
        #expect(try wait(.restarted, changes) == "reached at 163")
    }

    @Test func aStopMayQueueBehindAnother() throws {
        let neighbour: [Change] = [(1, "deactivating"), (80, "inactive")]
        #expect(try wait(.stopped, [(81, "inactive")], neighbour: neighbour) == "reached at 81")
        #expect(try wait(.restarted, [(81, "active")], neighbour: neighbour) == "reached at 84")
    }

    @Test func aWaitEndsWhenNothingHappens() throws {
        #expect(try wait(.stopped, []) == "timed out at 30")
    }

    @Test func aTimeoutIsATotalLimit() throws {
        #expect(try wait(.stopped, [(1, "deactivating")], timeout: 5) == "timed out at 5")
        #expect(try wait(.stopped, [(50, "inactive")], timeout: 60) == "reached at 50")
        #expect(try wait(.restarted, [(1, "active")], timeout: 2) == "reached at 2")
    }

    @Test func aCrashLoopDoesNotProlongAStart() throws {
        let loop = (UInt64(0)..<1_000).map {
            Change($0, $0 % 2 == 0 ? "activating start" : "activating auto-restart")
        }
        #expect(try wait(.started, loop) == "timed out at 30")
        #expect(try wait(.started, loop.prefix(4) + [(4, "active")]) == "reached at 4")
    }

    @Test(arguments: ["failed", "activating auto-restart"])
    func aRestartFailsIfTheUnitDoesNotStayActive(end: String) throws {
        #expect(try wait(.restarted, [(1, "active"), (2, end)]) == "failed at 2")
        let slowly: [Change] = [(1, "active"), (2, "deactivating stop-post"), (9, end)]
        #expect(try wait(.restarted, slowly) == "failed at 9")
    }
}
