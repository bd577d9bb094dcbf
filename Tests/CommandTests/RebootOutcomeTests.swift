import Testing
import Wire

@testable import UpdateCommands

/// What `martlet update reboot --wait` concludes from a machine's status.
@Suite struct RebootOutcomeTests {
    private let before = UpdateStatusResponse(
        boot: "first",
        slots: [
            SlotStatus(name: "a", version: "1", state: .slotGood, running: true),
            SlotStatus(name: "b", version: "2", state: .slotTrial, triesLeft: 3, next: true),
        ], activity: "rebooting")

    private func after(running: Int, _ state: SlotState, _ activity: String) -> UpdateStatusResponse
    {
        var status = before
        status.boot = "second"
        status.activity = activity
        status.slots[1].state = state
        for index in 0..<2 { status.slots[index].running = index == running }
        return status
    }

    @Test func itWaitsUntilTheBootIsJudged() {
        let states = [
            before, nil, after(running: 1, .slotTrial, "verifying-boot"),
            after(running: 1, .slotTrial, "rebooting"),
        ]
        #expect(
            states.map { RebootOutcome(before: before, now: $0) }
                == ["shutting down", "no answer", "verifying-boot", "rebooting"].map {
                    .pending($0)
                })
        #expect(
            RebootOutcome(before: before, now: after(running: 1, .slotGood, "idle"))
                == .confirmed(slot: "version 2 in slot b"))
    }

    @Test func aRebootThatIsCalledOffEndsTheWait() {
        var status = before
        (status.activity, status.rebootCalledOff) = ("idle", "why")
        #expect(RebootOutcome(before: before, now: status) == .failed("does not reboot: why"))
    }

    @Test func aFallbackIsAFailureWithItsReasonAsPlainText() {
        var status = after(running: 0, .slotBad, "idle")
        (status.failedVersion, status.failure) = ("2", "no\nstore")
        #expect(
            RebootOutcome(before: before, now: status)
                == .failed(#"fell back to version 1 in slot a; version 2 failed: no\nstore"#))
    }

    @Test func aBootThatStaysUnconfirmedIsAFailure() {
        var status = after(running: 1, .slotTrial, "idle")
        status.detail = "this boot is unconfirmed"
        #expect(
            RebootOutcome(before: before, now: status)
                == .failed("runs version 2 in slot b, but this boot is unconfirmed"))
    }
}
