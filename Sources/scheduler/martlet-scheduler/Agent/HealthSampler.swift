import Base
import Client
import ClusterModel
import ClusterOperations
import Daemon
import EventLoop
import Glibc
import Problems
import SystemdBus
import TLS
import Wire

/// Observes this machine's daemons, disks, clock and certificates for `MachineMonitor`.
final class HealthSampler {
    private let client: Client
    private let keyring: Keyring?
    private let dataDirectory: String
    private let publish: (MachineHealth) -> Void
    private var monitor = MachineMonitor()
    private var mountPoints: [String] = []
    private var timer: Timer?
    private var ticks = 0
    private var readMissingDaemons: () -> Void = {}
    /// Called with each sample and each change of a daemon.
    var onSample: () -> Void = {}
    /// Both are nil for a user's scheduler.
    var limits: LimitSampler?
    var largestUnit: LargestUnitFinder?

    /// The mounts, missing daemons and the members' clocks are read at every `slowInterval`-th interval.
    private static let interval = Instant.Span.seconds(2)
    private static let slowInterval = 5
    /// An answer that takes longer says too little about the member's clock.
    private static let clockPolicy = CallPolicy(timeout: .seconds(1), rounds: 1)

    init(
        _ client: Client, _ keyring: Keyring?, dataDirectory: String,
        publish: @escaping (MachineHealth) -> Void
    ) {
        (self.client, self.keyring, self.publish) = (client, keyring, publish)
        self.dataDirectory = dataDirectory
        timer = Timer(on: client.loop) { [weak self] _ in self?.sample() }
        timer?.start(every: HealthSampler.interval)
    }

    func observe(_ unit: String, _ status: SystemdBus.UnitStatus) {
        let daemon = MachineMonitor.DaemonStatus(
            active: status.active, text: status.statusText, reportsError: status.statusErrno != 0,
            exit: status.exit.map { status.problem ?? $0.description },
            isTurnedOff: status.isConditionUnmet || status.loadState != "loaded",
            isQueued: status.hasJob)
        monitor.observe(unit, daemon, at: client.loop.now, wall: Loop.wallClock)
        onSample()
    }

    func observe(isShuttingDown: Bool) { monitor.isShuttingDown = isShuttingDown }

    /// Also reports the daemons that this machine needs and that have not been started.
    func requireDaemons(_ options: Options, on bus: BusShell) {
        guard options.owner != .user else { return }
        let machine = options.machine
        readMissingDaemons = { [unowned self, weak bus] in
            monitor.needed = NeededDaemons.units(of: machine) { FileStamp(of: $0) != nil }
            for unit in monitor.missingDaemons { bus?.read(daemon: unit) }
        }
    }

    private func sample() {
        if ticks % HealthSampler.slowInterval == 0 {
            findMountPoints()
            compareClocks()
            readMissingDaemons()
        }
        ticks += 1
        onSample()
        let disks = mountPoints.compactMap(HealthSampler.usage)
        largestUnit?.update(isNeeded: disks.contains { $0.isFilling && $0.holdsUnits })
        monitor.observe(disks: disks, largestUnit: largestUnit?.largest)
        monitor.observe(limits: limits?.sample() ?? [])
        monitor.observe(certificates: MachineHealth(certificatesOf: keyring?.context))
        if let health = monitor.takeUpdate(at: client.loop.now) { publish(health) }
    }

    private func findMountPoints() {
        let mounts = (try? SmallFile.read("/proc/self/mounts", limit: 16 << 20)) ?? []
        mountPoints = DiskUsage.mountPoints(
            in: String(decoding: mounts, as: UTF8.self), holding: dataDirectory)
    }

    private static func usage(of path: String) -> DiskUsage? {
        var facts = statvfs()
        guard unsafe statvfs(path, &facts) == 0 else { return nil }
        return DiskUsage(
            path: path, blockSize: UInt64(facts.f_frsize),
            blocks: (UInt64(facts.f_blocks &- facts.f_bfree), UInt64(facts.f_bavail)),
            inodes: (UInt64(facts.f_files &- facts.f_ffree), UInt64(facts.f_favail)))
    }

    private func compareClocks() {
        client.members { [weak self] outcome in
            let members = (try? outcome.get().members) ?? []
            self?.compareClocks(
                with: members.compactMap { try? Address($0.clientAddresses.first ?? "") })
        }
    }

    private func compareClocks(with addresses: [Address]) {
        var (offsets, open) = ([Int64](), addresses.count)
        for address in addresses {
            client.status(of: address, HealthSampler.clockPolicy) { [weak self] outcome in
                if let time = try? outcome.get().wallTime, time != 0 {
                    offsets.append(
                        Int64(bitPattern: Loop.wallClock.nanoseconds &- time) / 1_000_000_000)
                }
                open -= 1
                if open == 0 { self?.monitor.observe(clockOffsets: offsets) }
            }
        }
    }

    func close() { timer?.close() }
}
