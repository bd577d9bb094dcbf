internal import Base
internal import ClusterModel
internal import ClusterOperations
package import CommandBase
internal import Plans
internal import RolloutEngine
internal import UpdateOperations
package import Wire

package enum ClusterConfigDelivery {
    /// Rolls out the cluster's cloud-config that a machine needs once it has the labels of `mark`. It
    /// must have that before a label brings it units.
    package static func run(to machine: String, marked mark: MachineMark, _ session: CommandContext)
        throws(CommandError)
    {
        let what = "read the cluster's cloud-configs"
        let view = try session.read(
            ClusterReader([.machines, .marks], optional: [.updates, .provisioning]), what
        ).view
        guard let config = ClusterConfig.missing(on: machine, marked: mark, in: view),
            config != ClusterConfig.missing(on: machine, marked: view.marks[machine], in: view),
            let text = try session.readKey(ClusterConfig.textKey(config.textID), what)?.value
        else { return }
        session.note("'\(machine)' first gets the cloud-config of '\(config.selector)'".printable)
        let change = ConfigChange(
            source: config.source, jobSeconds: ConfigChange.usualJobSeconds,
            confirmationSeconds: ConfigChange.usualConfirmationSeconds, selector: machine,
            role: config.role)
        let plan = try OperationRunner(session).run {
            Rollouts($0).plan(.config(change, machines: [machine]), RolloutPlan.Options(), then: $1)
        }
        guard
            let started = try OperationRunner(session).run({
                Rollouts($0).start(plan, text: text, then: $1)
            })
        else { return }
        let follower = RolloutFollower(.config, session)
        follower.printsRecord = false
        try follower.follow(started)
    }
}

extension ConfigChange {
    /// What an operator gets who sets neither `--timeout` nor `--revert-after`.
    package static let (usualJobSeconds, usualConfirmationSeconds): (UInt32, UInt32) = (120, 60)
}
