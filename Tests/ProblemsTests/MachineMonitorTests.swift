import Base
import Problems
import Testing
import Wire

@Suite struct MachineMonitorTests {
    private static let unit = "martlet-update.service"
    private var monitor = MachineMonitor()
    private var now = Instant.zero
    private var health = MachineHealth()
    private var writes = 0

    private mutating func pass(_ seconds: UInt64, in status: MachineMonitor.DaemonStatus? = nil) {
        if let status { monitor.observe(Self.unit, status, at: now, wall: now) }
        now = now + .seconds(seconds)
        guard let update = monitor.takeUpdate(at: now) else { return }
        (health, writes) = (update, writes + 1)
    }

    private var failure: String? { health.daemons.first?.failure }

    @Test mutating func aRestartIsNotAFailure() {
        pass(60, in: .init(active: "active"))
        pass(1, in: .init(active: "activating", exit: "killed by signal 9"))
        for _ in 1...10 { pass(2, in: .init(active: "active")) }
        #expect(writes == 1 && failure == "")
    }

    @Test mutating func aDaemonThatCannotStartGivesItsReason() {
        pass(
            8,
            in: .init(
                active: "failed", text: "invalid --window", reportsError: true,
                exit: "exited with status 2"))
        #expect(failure == "exited with status 2: invalid --window")
        pass(5, in: .init(active: "active"))
        #expect(failure == "")
    }

    @Test mutating func aSlowRestartDoesNotHideTheCause() {
        pass(60, in: .init(active: "active"))
        pass(20, in: .init(active: "deactivating"))
        pass(1, in: .init(active: "inactive", exit: "exited with status 0"))
        pass(20, in: .init(active: "activating"))
        pass(8, in: .init(active: "failed", exit: "exited with status 2"))
        #expect(writes == 2 && failure == "exited with status 2")
    }

    @Test mutating func aRestartThatHangsIsAFailure() {
        pass(60, in: .init(active: "active"))
        pass(1, in: .init(active: "inactive", exit: "exited with status 0"))
        pass(60, in: .init(active: "activating"))
        #expect(failure == "it is still starting")
    }

    @Test mutating func aStoppedDaemonStaysAFailureUntilItIsUp() {
        pass(60, in: .init(active: "active"))
        pass(8, in: .init(active: "inactive", exit: "exited with status 0"))
        #expect(failure == "it is stopped")
        pass(1, in: .init(active: "activating"))
        #expect(failure == "it is still starting")
    }

    @Test mutating func aFirstStartGetsNoMoreTime() {
        pass(8, in: .init(active: "activating"))
        #expect(failure == "it is still starting")
    }

    @Test mutating func aCrashLoopIsOneFailure() {
        for _ in 1...10 {
            pass(1, in: .init(active: "activating", exit: "killed by signal 11"))
            pass(3, in: .init(active: "active"))
        }
        #expect(writes == 2 && failure == "killed by signal 11")
    }

    @Test mutating func onlyADaemonThatHasRunIsMissed() {
        pass(60, in: .init(active: "inactive"))
        #expect(health.daemons.isEmpty)
        pass(60, in: .init(active: "inactive", exit: "exited with status 0"))
        #expect(failure == "it is stopped")
    }

    @Test mutating func aNeededDaemonIsMissedThoughItHasNeverRun() {
        monitor.needed = [Self.unit]
        #expect(monitor.missingDaemons == [Self.unit])
        pass(8, in: .init(active: "inactive"))
        #expect(failure == "it is stopped")
        monitor.needed = []
        #expect(monitor.missingDaemons == [Self.unit])
        pass(1, in: .init(active: "inactive"))
        #expect(health.daemons.isEmpty && monitor.missingDaemons.isEmpty)
    }

    @Test(arguments: [
        MachineMonitor.DaemonStatus(active: "inactive", isTurnedOff: true),
        MachineMonitor.DaemonStatus(active: "inactive", isQueued: true),
    ])
    mutating func aDaemonThatIsMaskedOrWaitsIsNotMissed(status: MachineMonitor.DaemonStatus) {
        monitor.needed = [Self.unit]
        pass(60, in: status)
        #expect(health.daemons.isEmpty && monitor.missingDaemons == [Self.unit])
    }

    @Test mutating func aShutdownIsNotAFailure() {
        monitor.needed = [Self.unit]
        pass(60, in: .init(active: "active"))
        monitor.isShuttingDown = true
        pass(80, in: .init(active: "inactive", exit: "exited with status 0"))
        #expect(writes == 1 && failure == "")
    }

    @Test(
        arguments: [
            ([], []), (["store/m1.conf"], []), (["network.conf"], ["discovery@network"]),
            (["cluster.conf", "store/m1.conf"], ["discovery", "provision", "update", "store@m1"]),
            (["cluster.conf", "store/m1.conf", "worker"], ["discovery", "provision", "update"]),
            (["templates"], []),
            (["templates", "martlet-discovery@templates.service"], ["discovery@templates"]),
        ] as [([String], [String])])
    func theFilesSayWhichDaemonsAreNeeded(files: [String], daemons: [String]) {
        let units = NeededDaemons.units(of: "m1") { path in
            files.contains { path.hasSuffix("/" + $0) }
        }
        #expect(units == daemons.map { "martlet-\($0).service" })
    }

    @Test(
        arguments: [([0, 300, 0], 0), ([300, 301, 300], 300), ([0, -300], 0), ([-9], -9)]
            as [([Int64], Int64)])
    mutating func theClockIsComparedWithTheMedian(offsets: [Int64], expected: Int64) {
        monitor.observe(clockOffsets: offsets)
        pass(1)
        #expect(health.clockOffset == expected)
    }

    @Test mutating func aDiskIsWrittenOnlyAfterANotableChange() {
        for percent in [40, 42, 44, 90, 89, 90, 91] as [UInt32] {
            monitor.observe(disks: [DiskUsage(path: "/var", usedPercent: percent)])
            pass(2)
        }
        #expect(writes == 2 && health.disks.map(\.usedPercent) == [90])
    }

    @Test mutating func aFillingDiskNamesItsLargestUnit() {
        let disks = ["/var", "/home"].map { DiskUsage(path: $0, usedPercent: 99) }
        for (unit, mebibytes) in [("a", 100), ("a", 105), ("b", 105)] as [(String, UInt64)] {
            monitor.observe(disks: disks, largestUnit: (unit, mebibytes << 20))
            pass(2)
        }
        #expect(writes == 2 && health.disks.map(\.largestUnit) == ["b", ""])
    }

    @Test func aDiskWithoutInodesIsFull() {
        let disk = DiskUsage(path: "/", blockSize: 4_096, blocks: (1, 1 << 30), inodes: (100, 0))
        #expect(disk?.usedPercent == 100 && disk?.freeBytes == 0)
    }

    @Test func eachDiskIsWatchedOnce() {
        let mounts = """
            /dev/dm-0 / erofs ro 0 0
            /dev/vda4 /var ext4 rw 0 0
            /dev/vda4 /home ext4 rw 0 0
            server:/x /mnt nfs4 rw 0 0
            shm /var/lib/containers/a/shm tmpfs rw 0 0
            /dev/vdb /var/lib/data xfs rw 0 0
            """
        #expect(
            DiskUsage.mountPoints(in: mounts, holding: "/var/lib/martlet") == [
                "/var", "/var/lib/data",
            ])
    }
}
