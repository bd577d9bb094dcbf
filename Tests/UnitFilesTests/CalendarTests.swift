import Base
import Testing
import UnitFiles

/// What `systemd-analyze calendar --iterations=3` says after 4 March 2026, 05:06:07 UTC, a Wednesday.
@Suite struct CalendarTests {
    private static let start = UTC.seconds("2026-03-04 05:06:07")!

    @Test(arguments: [
        ("*:0/5", "2026-03-04T05:10:00Z 2026-03-04T05:15:00Z 2026-03-04T05:20:00Z"),
        ("Mon *-05~07/1", "2026-05-25T00:00:00Z 2027-05-31T00:00:00Z 2028-05-29T00:00:00Z"),
        ("*-*~01", "2026-03-31T00:00:00Z 2026-04-30T00:00:00Z 2026-05-31T00:00:00Z"),
        ("*-02~03", "2027-02-26T00:00:00Z 2028-02-27T00:00:00Z 2029-02-26T00:00:00Z"),
        ("*-*~5/2", "2026-03-27T00:00:00Z 2026-03-29T00:00:00Z 2026-03-31T00:00:00Z"),
        ("*-*~3..7/2", "2026-03-25T00:00:00Z 2026-03-27T00:00:00Z 2026-03-29T00:00:00Z"),
        ("*-*~28/1", "2026-03-05T00:00:00Z 2026-03-06T00:00:00Z 2026-03-07T00:00:00Z"),
        ("*-*~2,4", "2026-03-28T00:00:00Z 2026-03-30T00:00:00Z 2026-04-27T00:00:00Z"),
        ("Mon-Fri 10:00", "2026-03-04T10:00:00Z 2026-03-05T10:00:00Z 2026-03-06T10:00:00Z"),
        ("1..5/2-1", "2026-05-01T00:00:00Z 2027-01-01T00:00:00Z 2027-03-01T00:00:00Z"),
        ("*:1..10/20", "2026-03-04T06:01:00Z 2026-03-04T07:01:00Z 2026-03-04T08:01:00Z"),
        ("monday,", "2026-03-09T00:00:00Z 2026-03-16T00:00:00Z 2026-03-23T00:00:00Z"),
        ("Mon, 1:00", "2026-03-09T01:00:00Z 2026-03-16T01:00:00Z 2026-03-23T01:00:00Z"),
        ("Mon..Fri,Sun", "2026-03-05T00:00:00Z 2026-03-06T00:00:00Z 2026-03-08T00:00:00Z"),
        ("Annually", "2027-01-01T00:00:00Z 2028-01-01T00:00:00Z 2029-01-01T00:00:00Z"),
        ("8..22/2:0", "2026-03-04T08:00:00Z 2026-03-04T10:00:00Z 2026-03-04T12:00:00Z"),
        ("*-*-31", "2026-03-31T00:00:00Z 2026-05-31T00:00:00Z 2026-07-31T00:00:00Z"),
        ("*:*:*", "2026-03-04T05:06:08Z 2026-03-04T05:06:09Z 2026-03-04T05:06:10Z"),
        ("minutely", "2026-03-04T05:07:00Z 2026-03-04T05:08:00Z 2026-03-04T05:09:00Z"),
        ("Wed *-1", "2026-04-01T00:00:00Z 2026-07-01T00:00:00Z 2027-09-01T00:00:00Z"),
        ("2027/2-1-1", "2027-01-01T00:00:00Z 2029-01-01T00:00:00Z 2031-01-01T00:00:00Z"),
        ("2026..2030/2-1-1", "2028-01-01T00:00:00Z 2030-01-01T00:00:00Z"),
        ("1:0..5,7/20", "2026-03-05T01:00:00Z 2026-03-05T01:01:00Z 2026-03-05T01:02:00Z"),
        ("1:2:3 UTC", "2026-03-05T01:02:03Z 2026-03-06T01:02:03Z 2026-03-07T01:02:03Z"),
        ("2100-2-29", ""), ("2003-02-28", ""), ("*-2-30", ""),
    ])
    func timesAreThoseOfSystemd(text: String, times: String) throws {
        let calendar = try Calendar(text)
        var found: [String] = []
        var time = Self.start
        while found.count < 3, let next = calendar.next(after: time) {
            found.append(UTC.text(seconds: next))
            time = next
        }
        #expect(found.joined(separator: " ") == times)
    }

    @Test(arguments: [
        "", "10", "10:", "*", "Mon *", "Fri..Mon", "5..3-1", "*/2-1-1", "*-*-* 24:00", "0:0:60",
        "*-*-0", "2200-1-1", "100-1-1", "*-*~29", "2026~3~1", "Mon daily", "weekly 1:00", "1:2 1-1",
        "mon,,tue", ",mon", "Tues", "1-1-1-1", "*-*-1,~1", "1,2,:3", "0/0:0", "+1:0", "*:*~1",
        "*-*~7..3/2", "*:0:0.5", "-1:0", "99999999999999999999:0", "🦆",
    ])
    func whatIsNoTimeIsRefused(text: String) {
        #expect(throws: UnitFault.self) { try Calendar(text) }
    }

    /// Words of the language in any order are refused or lead forward, and never far.
    @Test func anyWordsLeadForwardOrNowhere() {
        let words = [
            "*", "-", ":", "~", "/", "..", ",", " ", "Mon", "Sat", "1", "2", "31", "59", "0",
            "2028",
            "daily", "UTC", "99", "x",
        ]
        var generator = SeededGenerator(seed: 7, name: "calendar")
        for _ in 0..<20_000 {
            let count = 1 + generator.below(9)
            let text = (0..<count).map { _ in words[Int(generator.below(UInt64(words.count)))] }
                .joined()
            guard let calendar = try? Calendar(text), let next = calendar.next(after: Self.start)
            else { continue }
            #expect(next > Self.start, "\(text)")
            #expect(calendar.next(after: next - 1) == next, "\(text)")
        }
    }
}
