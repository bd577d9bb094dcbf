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
            "What this machine is called in the cluster. Default: its host name.",
            valueName: "name"))
    var machine: String?

    @Option(
        help: ArgumentHelp(
            "What units may ask of a machine: 'disk=ssd'. May be repeated, also with the same label.",
            valueName: "label=value"))
    var label: [String] = []

    @Option(
        help: ArgumentHelp(
            "Cores that units may ask for in all, as in '3.5'. Default: all of them.",
            valueName: "number"))
    var cpu: String?

    @Option(
        help: ArgumentHelp(
            "Memory that units may ask for in all, as in '3GiB'. Default: all but a tenth.",
            valueName: "size"))
    var memory: String?

    @Option(
        help: ArgumentHelp(
            "Where this machine keeps what was assigned to it. Default: /var/lib/martlet/scheduler.",
            valueName: "folder"))
    var data: String?

    @Option(
        help: ArgumentHelp(
            "Where units' files are put for systemd. Default: /run/systemd/system.",
            valueName: "folder"))
    var units: String?

    @Option(
        help: ArgumentHelp(
            "Where logs, commands and shells are asked for, and whether this machine is alive. Default: port 2385 "
                + "of all addresses with certificates, and any free port of the loopback without.",
            valueName: "address"))
    var listen: String?

    @Option(
        help: ArgumentHelp(
            "Serve fleet's HTTP API on this unix socket, for tools that speak it. Whoever may open it "
                + "commands every unit.", valueName: "path"))
    var fleetSocket: String?

    @Option(
        help: ArgumentHelp(
            "Who may open that socket beside this program's user. Default: its own group.",
            valueName: "group"))
    var fleetGroup: String?

    @Flag(help: "Run units as those of this user, by the user's own systemd.")
    var user = false

    @Flag(help: "Only take part in deciding where units run; run none here.")
    var noUnits = false

    @Flag(
        help: ArgumentHelp(
            "Now and then move a few units from the fullest machines to much emptier ones. What the scheduler that "
                + "decides was told counts, so tell all."))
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
                "the machine is called '\(machine)': a name has 1 to 64 bytes and no '/'. Say another "
                    + "with --machine")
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
                    "--user needs the variables HOME and XDG_RUNTIME_DIR, or --data and --units")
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
                throw ValidationError("--label '\(text)': write 'label=value'")
            }
            labels.append(MachineLabel(name: halves[0], value: halves[1]))
        }
        do throws(UnitFault) {
            let cpu = try flags.cpu.map(Demand.cores) ?? ThisMachine.cores * 1_000
            let memory = try flags.memory.map(Demand.bytes) ?? ThisMachine.memory / 10 * 9
            return MachineRecord(
                id: ThisMachine.id, boot: ThisMachine.boot,
                address: ThisMachine.addresses.first ?? "127.0.0.1", labels: labels,
                cpu: UInt32(clamping: cpu), memory: UInt64(clamping: memory), version: version)
        } catch {
            throw ValidationError(error.message)
        }
    }
}
