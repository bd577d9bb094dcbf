import ArgumentParser
import Base
import Daemon
import DaemonMain
import EventLoop
import Placement
import SystemdBus
import UnitFiles
import Wire

struct Flags: ParsableArguments {
    @OptionGroup var store: StoreFlags

    @Option(
        help: ArgumentHelp(
            "Name of this machine in the cluster. Default: the host name.",
            valueName: "name"))
    var machine: String?

    @Option(
        help: ArgumentHelp(
            "Label of this machine that units can select, such as 'disk=ssd'. Can be "
                + "repeated, also with several values for one label.",
            valueName: "label=value"))
    var label: [String] = []

    @Option(
        help: ArgumentHelp(
            "CPU capacity for units, in cores, such as '3.5'. Default: all cores.",
            valueName: "cores"))
    var cpu: String?

    @Option(
        help: ArgumentHelp(
            "Memory capacity for units, such as '3GiB'. Default: 90% of the machine's memory.",
            valueName: "size"))
    var memory: String?

    @Option(
        help: ArgumentHelp(
            "Directory that keeps this machine's assignments across reboots. Default: "
                + "/var/lib/martlet/scheduler, or ~/.local/state/martlet/scheduler with --user.",
            valueName: "directory"))
    var data: String?

    @Option(
        help: ArgumentHelp(
            "Directory to install unit files in. Default: /run/systemd/system, or "
                + "$XDG_RUNTIME_DIR/systemd/user with --user.",
            valueName: "directory"))
    var units: String?

    @Option(
        help: ArgumentHelp(
            "Address to serve logs, exec sessions, shells and reachability probes on. "
                + "Default: 0.0.0.0:2385 with certificates (a free port if that one is in use), "
                + "and a free port on 127.0.0.1 without.",
            valueName: "address"))
    var listen: String?

    @Option(
        help: ArgumentHelp(
            "Serve fleet's HTTP API on this unix socket. Anyone who can open the socket "
                + "controls every unit in the cluster.", valueName: "path"))
    var fleetSocket: String?

    @Option(
        help: ArgumentHelp(
            "Group that may open the fleet socket, in addition to the daemon's user. "
                + "Default: the daemon's group.",
            valueName: "group"))
    var fleetGroup: String?

    @Flag(help: "Run units in the current user's systemd instance, not the system's.")
    var user = false

    @Flag(help: "Take part in scheduling, but run no units on this machine.")
    var noUnits = false

    @Flag(
        help: ArgumentHelp(
            "Periodically move a few units from the fullest machines to much emptier ones. "
                + "Only the leader's setting applies; set it on every machine."))
    var rebalance = false
}

/// What the flags come to.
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
        machine = flags.machine ?? ThisMachine.name
        guard !machine.isEmpty, machine.utf8.count <= 64, !machine.contains("/") else {
            throw ValidationError(
                "invalid machine name '\(machine)': expected 1 to 64 bytes without '/'; set "
                    + "another name with --machine")
        }
        record = try Options.record(flags)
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
        isListenTold = flags.listen != nil
        listen =
            try flags.listen.map { try Address(flag: $0) }
            ?? (store.certificates == nil
                ? .host("127.0.0.1", port: 0) : .host("0.0.0.0", port: 2385))
    }

    private static func record(_ flags: Flags) throws -> MachineRecord {
        var labels: [MachineLabel] = []
        for text in flags.label {
            let halves = text.split(separator: "=", maxSplits: 1).map(String.init)
            guard halves.count == 2 else {
                throw ValidationError("invalid --label '\(text)': expected LABEL=VALUE")
            }
            labels.append(MachineLabel(name: halves[0], value: halves[1]))
        }
        do throws(UnitFault) {
            let cpu = try flags.cpu.map(UnitSpec.parseCPU) ?? ThisMachine.cores * 1_000
            let memory = try flags.memory.map(UnitSpec.parseMemory) ?? ThisMachine.memory / 10 * 9
            return MachineRecord(
                id: ThisMachine.id, boot: ThisMachine.boot,
                address: ThisMachine.addresses.first ?? "127.0.0.1", labels: labels,
                cpu: UInt32(clamping: cpu), memory: UInt64(clamping: memory), version: version)
        } catch {
            throw ValidationError(error.message)
        }
    }
}
