import Client
import EventLoop
import RPC
import Testing
import UpdateOperations

/// What `martlet update` advises when it cannot connect to the local socket.
@Suite struct UpdateTargetTests {
    private let target = UpdateTarget(name: "this machine", address: .unix("/run/update.sock"))

    private func advice(_ obstacle: ConnectObstacle) -> String {
        target.reason(.unreachable([.init(target.address!, "why", obstacle)]))
    }

    @Test func missingPermissionIsNotReportedAsAStoppedDaemon() {
        #expect(
            advice(.notPermitted)
                == "permission denied on unix:/run/update.sock. Run this command as root")
        #expect(advice(.refused).contains("Check that martlet-update is running"))
    }
}
