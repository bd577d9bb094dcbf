import Base
import ObjectStorage
import Testing

@Suite struct RetryTests {
    private var retries = BucketRetries(generator: SeededGenerator(seed: 1, name: "test"))

    /// Fails one request until it is given up.
    private mutating func outage(eachTaking span: Instant.Span = .seconds(0)) -> (
        attempts: Int, seconds: UInt64
    ) {
        var (attempts, now) = (1, Instant.zero + span)
        retries.beginRequest()
        while let pause = retries.failed(at: now) {
            (attempts, now) = (attempts + 1, now + pause + span)
        }
        return (attempts, now.nanoseconds / 1_000_000_000)
    }

    @Test mutating func aWrongEndpointIsGivenUpSoon() {
        let (refused, silent) = (outage(), outage(eachTaking: .seconds(30)))
        #expect(refused.attempts >= 6 && refused.seconds <= 5)
        #expect(silent.attempts == 2)
    }

    @Test mutating func aServerThatHasWorkedGetsMinutesButOnlyOnce() {
        retries.served()
        let (first, second) = (outage(), outage())
        #expect((85...172).contains(first.seconds))
        #expect(second.seconds <= 5)
    }
}
