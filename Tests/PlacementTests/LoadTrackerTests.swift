import Base
import Placement
import Testing

@Suite struct GaugeTests {
    private func reading(_ milliseconds: UInt64, _ memory: Int = 0) -> [LoadTracker.Reading] {
        [.init(unit: "a.service", cpu: .milliseconds(milliseconds), memory: memory)]
    }

    @Test func whatIsUsedIsSmoothedAndToldWhenItMoves() {
        var gauge = LoadTracker(cpu: 2_000, memory: 1 << 30)
        var now = Instant.zero
        var used: UInt64 = 5_000
        var told: [Int] = []
        for _ in 0..<20 {
            gauge.read(reading(used), at: now)
            if let news = gauge.takeUpdate() { told.append(news.cpu) }
            now = now + .seconds(10)
            used += 10_000
        }
        #expect(told.count < 8)
        #expect(told == told.sorted())
        #expect((850...1_000).contains(told.last ?? 0))
        for _ in 0..<20 {
            gauge.read(reading(used), at: now)
            now = now + .seconds(10)
        }
        #expect(gauge.takeUpdate()?.cpu == 0)
        #expect(gauge.takeUpdate() == nil)
    }

    @Test func aUnitThatBeginsAnewCountsFromNothing() {
        var gauge = LoadTracker(cpu: 1_000, memory: 1 << 30)
        gauge.read(reading(1_000_000), at: .zero)
        gauge.read(reading(10), at: .zero + .seconds(10))
        #expect(gauge.takeUpdate() == nil)
    }

    @Test func whereMemoryIsShortOthersHearAtOnce() {
        var gauge = LoadTracker(cpu: 1_000, memory: 1 << 30)
        let calm = "some avg10=0.00 avg60=0.00 avg300=0.00 total=0\n"
        gauge.updatePressure(cpu: calm, memory: calm, disk: "")
        #expect(gauge.takeUpdate() == nil)
        let short = "some avg10=31.20 avg60=1.00\nfull avg10=12.50 avg60=0.10\n"
        gauge.updatePressure(cpu: calm, memory: short, disk: "")
        let news = gauge.takeUpdate()
        #expect(news?.memoryPressure == 312)
        #expect(news?.memoryStall == 125)
        gauge.updatePressure(cpu: calm, memory: calm, disk: "")
        #expect(gauge.takeUpdate()?.memoryPressure == 0)
    }
}
