import Compose
import Testing

@Suite struct TimeTests {
    @Test(
        arguments: [
            ("1m", 99_940), ("1h30m", 94_600), ("100h", 0), ("1970-01-02", 86_400),
            ("1970-01-01T00:01:00Z", 60), ("1700000000", 1_700_000_000), ("today", nil), ("", nil),
            ("99999999999999999", nil), ("1970-01-01T01:31:00+01:30", 60),
            ("1970-01-01T00:00:00-01:00", 3_600), ("1d", 13_600), ("0.5h", 98_200),
        ] as [(String, UInt64?)])
    func sinceTakesDockersForms(text: String, seconds: UInt64?) {
        #expect(
            ComposeTime.microseconds(text, now: 100_000_000_000) == seconds.map { $0 * 1_000_000 })
    }

    @Test func aTimestampOfALineIsATime() {
        #expect(ComposeTime.microseconds("1970-01-01T00:01:00.678Z", now: 0) == 60_678_000)
        #expect(ComposeTime.microseconds("60.5", now: 0) == 60_500_000)
    }
}
