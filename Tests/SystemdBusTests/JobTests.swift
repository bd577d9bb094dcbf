import Testing

@testable import SystemdBus

struct JobTrackerTests {
    private var tracker = JobTracker<String>()

    @Test mutating func aResultReachesEveryRequestThatWasMergedIntoTheJob() {
        let (first, second) = (tracker.request(), tracker.request())
        #expect(tracker.queued(first, as: "job/1", waiter: "a") == nil)
        #expect(tracker.queued(second, as: "job/1", waiter: "b") == nil)
        #expect(tracker.finish("job/2", result: "failed") == [])
        #expect(tracker.finish("job/1", result: "done") == ["a", "b"])
        #expect(tracker.awaited.isEmpty && tracker.keptResults == 0)
    }

    @Test mutating func aResultThatPrecedesTheReplyIsKeptForIt() {
        let (first, second) = (tracker.request(), tracker.request())
        #expect(tracker.finish("job/1", result: "dependency") == [])
        #expect(tracker.queued(second, as: "job/1", waiter: "b") == "dependency")
        #expect(tracker.queued(first, as: "job/1", waiter: "a") == "dependency")
        #expect(tracker.awaited.isEmpty && tracker.keptResults == 0)
    }

    @Test mutating func resultsOfOtherJobsDoNotAccumulateWhileRequestsOverlap() {
        var open = tracker.request()
        for number in 0..<100 {
            _ = tracker.finish("other/\(number)", result: "done")
            let next = tracker.request()
            tracker.forget(open)
            open = next
        }
        #expect(tracker.keptResults == 0)
    }

    @Test mutating func aLostConnectionReleasesAllWaiters() {
        for name in ["a", "b"] { _ = tracker.queued(tracker.request(), as: name, waiter: name) }
        #expect(tracker.removeAll() == ["a", "b"])
        #expect(tracker.awaited.isEmpty)
    }
}

struct JobResultTests {
    @Test func theReasonNamesTheExitStatusOrTheDependency() {
        var status = SystemdBus.UnitStatus()
        (status.loadState, status.result) = ("loaded", "exit-code")
        status.exit = SystemdBus.ExitStatus(code: 1, status: 3)
        var job = SystemdBus.JobResult(result: "failed", status: status)
        #expect(job.reason == "exited with status 3 (result 'exit-code')")
        job.result = "dependency"
        job.failedDependencies = ["'db.service': result 'timeout'"]
        #expect(job.reason == "a dependency failed: 'db.service': result 'timeout'")
        #expect(SystemdBus.JobResult(result: "done").reason == nil)
        #expect(
            SystemdBus.JobResult(result: "frozen").reason == "the job ended with result 'frozen'")
    }

    @Test(arguments: [
        ("DBus.Error.NoReply", true), ("DBus.Error.LimitsExceeded", true),
        ("DBus.Error.Spawn.ChildExited", true), ("systemd1.NoSuchUnit", false),
        ("systemd1.BadUnitSetting", false),
    ]) func errorsOfTheBusAreTransientAndThoseOfAUnitAreNot(name: String, isTransient: Bool) {
        let failure = SystemdBus.Failure(name: "org.freedesktop.\(name)", message: nil)
        #expect(failure.isTransient == isTransient)
    }
}
