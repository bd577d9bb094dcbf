/// The flags of martlet-scheduler and their parser, as a library so that the CLI can check a file.
///
/// Imports: `UnitFiles`, `DaemonMain`, `Daemon`, `EventLoop`, `Wire`, the argument parser.
/// Never: the files or the hardware of this machine.
internal import ArgumentParser
package import Daemon
internal import DaemonMain
package import EventLoop
internal import UnitFiles
package import Wire

package struct SchedulerConfig {
    package var machine: String
    package var labels: [MachineLabel]
    /// In thousandths of a core.
    package var cpu: Int?
    /// In bytes.
    package var memory: Int?
    package var listen: Address?

    package init(_ flags: Flags, hostName: String) throws {
        machine = flags.machine ?? hostName
        guard !machine.isEmpty, machine.utf8.count <= 64, !machine.contains("/") else {
            throw ValidationError(
                "invalid machine name '\(machine)': expected 1 to 64 bytes without '/'; set "
                    + "another name with --machine")
        }
        labels = try flags.label.map(Self.label)
        cpu = try flags.cpu.map { try Self.amount($0, "--cpu", UnitSpec.parseCPU) }
        memory = try flags.memory.map { try Self.amount($0, "--memory", UnitSpec.parseMemory) }
        listen = try flags.listen.map { try Address(flag: $0) }
    }

    /// What would keep the scheduler from starting with this config file, on any machine.
    package static func faults(in text: [UInt8]) -> [ConfigFile.Fault] {
        ConfigCheck.faults(in: text, flags: Flags.self) { flags in
            _ = try flags.store.givenSettings()
            _ = try SchedulerConfig(flags, hostName: "example")
        }
    }

    private static func label(_ text: String) throws -> MachineLabel {
        let halves = text.split(separator: "=", maxSplits: 1).map(String.init)
        guard halves.count == 2 else {
            throw ValidationError("invalid --label '\(text)': expected LABEL=VALUE")
        }
        return MachineLabel(name: halves[0], value: halves[1])
    }

    private static func amount(
        _ text: String, _ flag: String, _ parse: (String) throws(UnitFault) -> Int
    ) throws -> Int {
        do throws(UnitFault) {
            return try parse(text)
        } catch {
            throw ValidationError("\(flag): \(error.message)")
        }
    }
}
