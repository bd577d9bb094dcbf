internal import Daemon
internal import DiscoveryConfig
internal import MemberConfig
internal import SchedulerConfig
internal import UpdateConfig

extension DaemonParsers {
    /// The verbs get these through `CommandContext`, so that they compile without waiting for `Store`.
    static var all: DaemonParsers {
        DaemonParsers(
            store: MemberConfig.faults, scheduler: SchedulerConfig.faults,
            discovery: DiscoveryConfig.faults, update: UpdateConfig.faults)
    }
}
