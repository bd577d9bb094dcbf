import Base
import Daemon
import EventLoop
import Scheduling
import SystemdBus
import UnitFiles
import VolumeFiles

/// Keeps the `FenceGate` of each exclusive unit in the kernel, with nft(8).
final class GateShell {
    private let loop: Loop
    private let log: Log
    private let addresses: UnitAddresses
    /// A file for each unit names its table, because the tables outlive this process.
    private let folder: String
    private let isEnabled: Bool
    private let program = FileStamp(of: SchedulerPrograms.own)
    private var deadlines: [String: Instant] = [:]
    private var groups: [String: String] = [:]
    /// The units for which nft runs, and whether it has to run again.
    private var running: [String: Bool] = [:]
    private var failing: Set<String> = []
    private var onIdle: (() -> Void)?

    /// Removes the gates of units that are not `saved`, as after a reset.
    init(on loop: Loop, _ options: Options, _ installer: UnitInstaller, saved: [String], _ log: Log)
    {
        (self.loop, self.log) = (loop, log)
        addresses = UnitAddresses(options, runtimeDirectory: installer.runtimeDirectory)
        folder = installer.runtimeDirectory + "/gates"
        isEnabled = options.owner != .user
        for unit in installed where !saved.contains(unit) { set(unit, until: nil) }
    }

    private var installed: [String] { (try? SmallFile.names(in: folder)) ?? [] }

    func set(_ unit: String, until deadline: Instant?) {
        guard isEnabled else { return }
        deadlines[unit] = deadline
        write(unit)
    }

    /// `group` is nil while the unit is not up. Each start makes a new group, also with the same path.
    func track(_ unit: String, group: String?) {
        // A unit that is stopping keeps its lock, and must still be able to send.
        if group != nil || deadlines[unit] == nil { groups[unit] = group }
        if group != nil, deadlines[unit] != nil { write(unit) }
    }

    var isProgramReplaced: Bool { FileStamp(of: SchedulerPrograms.own) != program }

    /// The gates stay, unless the program was replaced: an earlier release would not renew them.
    func close(then done: @escaping () -> Void) {
        if isProgramReplaced {
            for unit in installed { set(unit, until: nil) }
        }
        if running.isEmpty { done() } else { onIdle = done }
    }

    private func write(_ unit: String) {
        guard running[unit] == nil else {
            running[unit] = true
            return
        }
        let path = "\(folder)/\(unit)"
        let (table, gate) = (UnitInstaller.text(at: path), gate(of: unit))
        if let table, deadlines[unit] == nil || table != gate?.table ?? table {
            return run(FenceGate.removal(of: table), for: unit) { try? SmallFile.remove(path) }
        }
        guard let deadline = deadlines[unit], let gate else { return }
        do throws(SmallFile.Fault) {
            if table == nil {
                try SmallFile.makeFolder(folder)
                try SmallFile.replace(path, Array(gate.table.utf8))
            }
            // In this order, a freeze between the two readings shortens the time.
            let wall = Loop.wallClock.nanoseconds
            run(gate.script(until: deadline, at: Time(now: Loop.clock, wall: wall)), for: unit) {}
        } catch {
            report("\(error)", of: unit)
        }
    }

    private func gate(of unit: String) -> FenceGate? {
        let address = addresses.current(of: unit).map { FenceGate.Source.address($0.address) }
        let group = groups[unit].flatMap { FileStamp(of: "/sys/fs/cgroup" + $0) == nil ? nil : $0 }
        return (address ?? group.map(FenceGate.Source.controlGroup)).map {
            FenceGate(of: unit, $0)
        }
    }

    private func run(_ script: String, for unit: String, onSuccess: @escaping () -> Void) {
        running[unit] = false
        Subprocess.start(["nft", "-f", "-"], input: Array(script.utf8), on: loop) { [self] done in
            if done.status == 0 {
                failing.remove(unit)
                onSuccess()
            } else {
                report(done.errors, of: unit)
            }
            if running.removeValue(forKey: unit) == true { write(unit) }
            if running.isEmpty { onIdle.take()?() }
        }
    }

    private func report(_ failure: String, of unit: String) {
        guard failing.insert(unit).inserted else { return }
        log.warning("cannot update the firewall rule of exclusive unit '\(unit)': \(failure)")
    }
}
