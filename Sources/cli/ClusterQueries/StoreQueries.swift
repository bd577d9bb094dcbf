internal import Base
package import ClusterOperations
package import CommandBase
internal import EventLoop

extension StoreSurvey {
    /// Runs a survey within the command's timeout, and waits for it.
    package static func findings(_ session: CommandContext) throws(CommandError) -> Findings {
        var findings: Findings?
        let timeout = session.globalOptions.timeout?.span ?? CommandBase.Limits.timeout
        run(with: try session.client(), timeout: timeout) { findings = $0 }
        while findings == nil { _ = session.loop.run(for: .seconds(3_600)) { findings != nil } }
        return findings!
    }
}
