import CloudConfig
import Testing

@Suite struct BootSequenceTests {
    private typealias Facts = BootSequence.Facts

    private func check(
        _ facts: [WritableKeyPath<Facts, Bool>], _ attempt: BootSequence.Attempt = .first,
        after events: [BootSequence.Event], _ step: BootSequence.Step,
        sourceLocation: SourceLocation = #_sourceLocation
    ) {
        var machine = Facts()
        for fact in facts { machine[keyPath: fact] = true }
        var sequence = BootSequence(attempt, machine)
        for event in events { sequence.advance(after: event, machine) }
        #expect(sequence.step == step, sourceLocation: sourceLocation)
    }

    private let new = BootSequence.Event.foundUserData(isNew: true)
    private let known = BootSequence.Event.foundUserData(isNew: false)

    @Test func aNewMachineFoundsItsOwnClusterOnlyWithoutUserData() {
        check([], after: [], .findSource(waitsLong: true))
        check([], after: [.done], .applyEmpty)
        check([], after: [new, .done], .startUnits)
        check([], after: [known], .applySource(isNew: false))
        check([], after: [new, .refused], .fail(isRetried: false))
        check([], after: [new, .failed], .fail(isRetried: true))
        check([], after: [.failed], .fail(isRetried: true))
    }

    @Test func aProvisionedMachineAppliesOnlyANewOrPendingSource() {
        check([\.isProvisioned], after: [], .findSource(waitsLong: false))
        check([\.isProvisioned], after: [new], .applySource(isNew: true))
        check([\.isProvisioned, \.isSourcePending], after: [known], .applySource(isNew: false))
        check([\.isProvisioned, \.isOnlyWritten], after: [known], .applyStored(.firstBoot))
    }

    @Test func otherwiseItFallsBackToTheStoredCloudConfig() {
        for events in [[known], [.done], [.failed], [new, .refused], [new, .failed]] {
            check([\.isProvisioned], after: events, .applyStored(.laterBoot))
            check([\.isProvisioned], after: events + [.done], .startUnits)
            check([\.isProvisioned], after: events + [.failed], .fail(isRetried: true))
        }
    }

    @Test func anUnconfirmedTrialIsRevertedFirst() {
        check([\.isProvisioned, \.hasTrial], after: [], .revertTrial)
        check([\.isProvisioned, \.hasTrial], after: [.done], .startUnits)
        check([\.isProvisioned, \.hasTrial], after: [.refused], .findSource(waitsLong: false))
        check([\.isProvisioned, \.hasTrial], after: [.failed], .fail(isRetried: true))
    }

    @Test func aRetryGivesWayToTheOperator() {
        check([], .retry, after: [], .findSource(waitsLong: false))
        check([\.isProvisioned, \.hasTrial], .superseded, after: [], .skip)
    }
}
