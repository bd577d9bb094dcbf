import ClusterModel
import Testing
import VolumeControl
import Wire

/// A backup begins just before another operation.
struct BackupOverlapTests {
    enum Change: CaseIterable { case move, plannedSwitch, switchAndBack, restoreInPlace }

    @Test(arguments: Change.allCases)
    func itNoticesThatTheVolumesHaveChangedHands(_ change: Change) throws {
        let bench = Bench("Standby=10s")
        bench.run()
        let backup = try bench.request
        bench.run()
        #expect(backup.isReadyForBackup && !backup.isOvertaken(in: bench.view))
        switch change {
        case .move: bench.submit(try backup.move(to: "m3"))
        case .restoreInPlace:
            var operation = try backup.restore([backup.volume])
            operation.copy = 7
            bench.submit(operation)
        case .plannedSwitch, .switchAndBack:
            bench.broken = change == .switchAndBack ? "m2" : nil
            bench.apply(.reboot(of: "m1", RebootRecord(asked: 7, reason: "moving")))
        }
        bench.run(until: .stopping)
        #expect(try !bench.request.isReadyForBackup)
        for _ in 0..<100 {
            try #require(backup.isOvertaken(in: bench.view))
            bench.run(1)
        }
    }
}
