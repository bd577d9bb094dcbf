import CloudConfig
import Testing

@Suite struct ConfigTrialTests {
    private let changed = ConfigTrial.Run(hasFailed: false, hasChanges: true)
    private let unchanged = ConfigTrial.Run(hasFailed: false, hasChanges: false)
    private let failed = ConfigTrial.Run(hasFailed: true, hasChanges: true)
    private let refused = ConfigTrial.Run(hasFailed: true, hasChanges: false)

    private func trial(_ run: ConfigTrial.Run) -> ConfigTrial {
        ConfigTrial(applied: run, isNewGeneration: true)
    }

    private func text(_ end: ConfigTrial.Revert?) -> String {
        guard let end else { return "kept" }
        return (end.isReverted ? "reverted" : "failed") + (end.mayReboot ? ", may reboot" : "")
    }

    @Test func onlyWhatHasChangedIsChecked() {
        #expect(trial(changed).checks == [.daemonHealth, .confirmation])
        #expect(trial(unchanged).checks == [.confirmation] && trial(failed).checks == [])
        #expect(ConfigTrial(applied: unchanged, isNewGeneration: false).checks == [])
    }

    @Test func onlyAMachineThatWasChangedMayReboot() {
        #expect(text(trial(failed).end(after: changed)) == "reverted, may reboot")
        #expect(text(trial(changed).end(after: failed)) == "failed, may reboot")
        #expect(text(trial(unchanged).end(after: unchanged)) == "reverted")
        #expect(text(trial(refused).end(after: unchanged)) == "failed")
        #expect(text(trial(failed).end(after: nil)) == "failed")
    }

    @Test func anInterruptedTrialStaysOnlyIfItWasConfirmed() {
        let end = { (revert: ConfigTrial.Run?, isInForce: Bool) in
            text(
                ConfigTrial.end(interruptedBefore: revert, isInForce: isInForce, isReportOwed: true)
            )
        }
        #expect(end(nil, true) == "kept" && end(nil, false) == "reverted")
        #expect(end(changed, false) == "reverted, may reboot" && end(refused, true) == "failed")
    }
}
