import Base
import Dashboard
import Testing

@Suite struct SessionTableTests {
    private var table = SessionTable<Int>()

    private mutating func needsCheck(_ key: String, second: UInt64) -> Bool? {
        table.use(key, at: .zero + .seconds(second))?.needsCheck
    }

    @Test mutating func aSessionIsCheckedEveryTenSecondsAndEndsAfterTwelveHours() {
        table.add(1, as: "a", at: .zero)
        let answers = [9, 10, 19, 43_199, 43_200].map { needsCheck("a", second: $0) }
        #expect(answers == [false, true, false, true, nil])
    }

    @Test mutating func aSessionIsOverdueAMinuteAfterItsLastSuccessfulCheck() {
        table.add(1, as: "a", at: .zero)
        table.confirm("a", at: .zero + .seconds(10))
        #expect(needsCheck("a", second: 60) == true)
        #expect([69, 70].map { table.isOverdue("a", at: .zero + .seconds($0)) } == [false, true])
    }

    @Test mutating func aFullTableDropsTheIdleSession() {
        for number in 0..<1_000 {
            table.add(number, as: "\(number)", at: .zero + .milliseconds(UInt64(number)))
        }
        _ = needsCheck("0", second: 10)
        table.add(1_000, as: "new", at: .zero + .seconds(10))
        let kept = ["0", "1", "2", "new"].map { needsCheck($0, second: 10) != nil }
        #expect(kept == [true, false, true, true])
    }
}
