import ArgumentParser
import Base
import Daemon
import DaemonMain
import EventLoop
import SchedulerConfig
import SystemdBus
import Wire

/// The parsed flags, with this machine's defaults.
struct Options {
    static let version = DaemonMain.version

    var store: StoreSettings
    var machine: String
    var record: MachineRecord
    var data: String
    var units: String
    var owner: SystemdBus.Owner
    var runsUnits: Bool
    var isBalancing: Bool
    var listen: Address
    /// Somebody has said it: no other port will do.
    var isListenTold: Bool
    var fleetSocket: String?
    var fleetGroup: String?

    init(_ flags: Flags) throws {
        store = try flags.store.settings()
        let config = try SchedulerConfig(flags, hostName: ThisMachine.name)
        machine = config.machine
        record = MachineRecord(
            id: ThisMachine.id, boot: ThisMachine.boot,
            address: store.machineAddress ?? "127.0.0.1", labels: config.labels,
            cpu: UInt32(clamping: config.cpu ?? ThisMachine.cores * 1_000),
            memory: UInt64(clamping: config.memory ?? ThisMachine.memory / 10 * 9),
            version: Options.version, runsRollouts: true, keepsImages: true, runsProjects: true,
            copiesVolumes: !flags.user, keepsMounts: !flags.user,
            architecture: ImageLoad.architecture, takesContainerCalls: !flags.user,
            takesServiceCalls: true, confinesUnits: true, takesSecretVariables: true,
            logsRequests: true, rollsOutConfinement: true, dividesWrites: true,
            takesSecretFiles: true)
        fleetSocket = flags.fleetSocket
        fleetGroup = flags.fleetGroup
        owner = flags.user ? .user : .machine
        runsUnits = !flags.noUnits
        isBalancing = flags.rebalance
        let runtime = Environment.own(["XDG_RUNTIME_DIR", "HOME"])
        if flags.user {
            guard
                let data = flags.data
                    ?? runtime["HOME"].map({ $0 + "/.local/state/martlet/scheduler" }),
                let units = flags.units ?? runtime["XDG_RUNTIME_DIR"].map({ $0 + "/systemd/user" })
            else {
                throw ValidationError(
                    "--user requires HOME and XDG_RUNTIME_DIR to be set, or --data and --units")
            }
            (self.data, self.units) = (data, units)
        } else {
            data = flags.data ?? "/var/lib/martlet/scheduler"
            units = flags.units ?? "/run/systemd/system"
        }
        isListenTold = config.listen != nil
        listen =
            config.listen
            ?? (store.certificates == nil
                ? .host("127.0.0.1", port: 0) : .host(store.wildcard, port: 2385))
    }
}
