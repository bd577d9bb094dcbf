package import ArgumentParser
package import CommandBase

package struct UpdateNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "update", "Update the operating system of one machine or of the cluster.",
            [
                UpdateStatusVerb.self, UpdatePlanVerb.self, UpdateRolloutVerb.self,
                PatchesNoun.self,
                UpdatePauseVerb.self,
                UpdateResumeVerb.self, UpdateAbortVerb.self, UpdateCheckVerb.self,
                UpdateInstallVerb.self,
                UpdateRebootVerb.self, UpdateRollbackVerb.self, UpdateHoldVerb.self,
                UpdateUnholdVerb.self,
                UpdateUnlockVerb.self, UpdateHistoryVerb.self, UpdateWhyVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}
