import Balance
import Testing

@Suite struct RouteFailuresTests {
    /// Each case gives the failures among 10 connections in each interval.
    @Test(arguments: [
        ([10, 10, 10, 0, 0], [false, false, true, true, false]),
        ([0, 10, 0, 0, 10], [false, false, false, false, false]),
        ([0, 4, 4, 4, 4], [false, false, false, false, false]),
        ([0, 5, 0, 5, 5], [false, false, false, true, true]),
    ])
    func twoBadIntervalsOfThreeMakeAServiceUnreachable(failures: [Int], expected: [Bool]) {
        var rule = RouteFailures()
        let found = (1...failures.count).map { count in
            let sample = RouteFailures.Sample(
                service: "db", connections: 10 * count,
                failures: failures.prefix(count).reduce(0, +))
            return rule.observe(["route": sample]) == ["db"]
        }
        #expect(found == expected)
    }

    @Test func failedLookupsCountLikeFailedConnections() {
        var rule = RouteFailures()
        let found = [true, true, false, false].map { hasFailed in
            if hasFailed { rule.countFailedLookup(of: "db") }
            return rule.observe([:])
        }
        #expect(found == [[], ["db"], ["db"], []])
    }
}
