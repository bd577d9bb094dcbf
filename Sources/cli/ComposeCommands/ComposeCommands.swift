/// The commands for Compose projects: `martlet compose`.
///
/// `ComposeOptions` names the project for every verb, and `ComposeArguments` lets those options stand
/// where Docker has them.
///
/// `DeploymentDraft` gathers what `up` deploys, and `ProjectClient` reads and follows a project.
/// `martlet logs`, `stats` and `port-forward` are here too, because `ServiceName` reads the Compose file.
///
/// Imports: `Compose`, `Projects`, `ProjectOperations`, `Logs`, `Usage`, `ClusterQueries`, `CommandBase`, `UnitFiles`, `Daemon`.
/// Never: `RPC`, `Store`, another target of commands.
package import ArgumentParser
package import CommandBase

package struct ComposeNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun(
            "compose", "Run the services of a Compose file.",
            [
                ComposeUpVerb.self, ComposeDownVerb.self, ComposeListVerb.self,
                ComposeLogsVerb.self, ComposeExecVerb.self, ComposeConvertVerb.self,
                ComposePullVerb.self, ComposeRunVerb.self, ComposeCopyVerb.self,
                ComposeStartVerb.self,
                ComposeStopVerb.self, ComposeRestartVerb.self, ComposeBuildVerb.self,
                ComposeConfigVerb.self, ComposeProjectsVerb.self, ComposeRemoveVerb.self,
                ComposeStatsVerb.self, ComposeHistoryVerb.self, ComposeRollbackVerb.self,
                ComposeConfineVerb.self,
            ])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}
