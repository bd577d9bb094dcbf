import Base
import Testing
import Timeline

@Suite struct TimelineBacklogTests {
    private var backlog = TimelineBacklog()

    private mutating func add(_ numbers: Range<Int>) {
        let entries = numbers.map {
            TimelineRecorder.Entry(key: [], event: TimelineEvent(.request, "\($0)", at: .zero))
        }
        backlog.add(entries, at: .zero)
    }

    private mutating func begin(second: UInt64 = 0) -> [String] {
        backlog.beginBatch(at: .zero + .seconds(second)).map(\.event.text)
    }

    @Test mutating func aNewLeaderWritesTheLastMinute() {
        add(0..<2)
        #expect(begin(second: 60) == ["0", "1"])
        _ = backlog.finishBatch(succeeded: false)
        #expect(begin(second: 61).isEmpty && !backlog.hasWork)
    }

    @Test mutating func aFailedBatchIsRepeatedBeforeNewerEvents() {
        add(0..<1)
        #expect(begin() == ["0"])
        add(1..<2)
        #expect(begin().isEmpty)
        _ = backlog.finishBatch(succeeded: false)
        #expect(begin() == ["0", "1"])
    }

    @Test mutating func aBurstKeepsItsNewestEventsAndIsTrimmedOnTheWay() {
        add(0..<1_500)
        var (written, trims) = ([String](), 0)
        while backlog.hasWork {
            written += begin()
            if backlog.finishBatch(succeeded: true) { trims += 1 }
        }
        #expect(written == (500..<1_500).map(String.init) && trims == 5)
    }
}
