import Base
import Compat
import Testing

@Suite struct ContainerHealthTests {
    private func health(_ json: String) throws -> ContainerHealth? {
        ContainerHealth(try JSON(parsing: Array(json.utf8)))
    }

    @Test func theCommandIsDockers() throws {
        #expect(try health(#"{"Test":["CMD","a","b c"]}"#)?.command == ["a", "b c"])
        #expect(try health(#"{"Test":["CMD-SHELL","a b"]}"#)?.command == ["/bin/sh", "-c", "a b"])
        #expect(try health(#"{"Test":["NONE"]}"#) == nil && ContainerHealth(nil) == nil)
    }

    @Test func itIsCheckedOftenOnlyWhileItStarts() throws {
        var health = try #require(try health(#"{"Test":["a"],"StartPeriod":60000000000}"#))
        func pause(_ success: Bool, took: UInt64 = 0, age: UInt64) -> Instant.Span {
            health.record(success: success, took: .seconds(took), age: .seconds(age))
        }
        #expect(pause(false, age: 0) == .milliseconds(100))
        #expect(pause(false, age: 10) == .milliseconds(500))
        #expect(pause(false, took: 2, age: 359) == .seconds(2))
        #expect(pause(false, age: 360) == .seconds(30))
        #expect(pause(true, age: 1) == .seconds(30) && pause(false, age: 2) == .seconds(30))
    }

    @Test func itIsUnhealthyAfterItsRetries() throws {
        var health = try #require(try health(#"{"Test":["a"],"Retries":2}"#))
        let verdicts = [false, true, false, true, false, false, true].map { success in
            _ = health.record(success: success, took: .seconds(0), age: .seconds(0))
            return health.isHealthy
        }
        #expect(verdicts == [false, true, true, true, true, false, true])
    }
}
