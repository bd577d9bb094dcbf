import Base
import Daemon
import EventLoop
import Ingress

/// Runs `ReadinessCheck` for martlet-withdraw.service, which makes a file at shutdown and waits until
/// it is gone.
final class Withdrawal {
    private let loop: Loop
    private let proxy: ProxyRunner
    private let log: Log
    private var check = ReadinessCheck()
    private var isAsking = false

    private static let requestFile = "/run/martlet-ingress/withdraw"

    init(on loop: Loop, _ proxy: ProxyRunner, _ log: Log) {
        (self.loop, self.proxy, self.log) = (loop, proxy, log)
    }

    var isPassing: Bool { check.isPassing }

    func tick(hasOthers: Bool) {
        let isRequested = FileStamp(of: Withdrawal.requestFile) != nil
        if isRequested, check.isPassing {
            check.shutdownBegins(hasOthers: hasOthers && proxy.served != nil, at: loop.now)
            if check.holdsShutdown {
                log.notice("\(ReadinessCheck.path) fails now; waiting for load balancers to notice")
            }
        }
        if isRequested, !check.holdsShutdown { try? SmallFile.remove(Withdrawal.requestFile) }
        guard check.holdsShutdown else { return check.advance(table: nil, at: loop.now) }
        guard !isAsking else { return }
        isAsking = true
        proxy.ask(ReadinessCheck.question) { [self] table in
            isAsking = false
            check.advance(table: table, at: loop.now)
            if !check.holdsShutdown { try? SmallFile.remove(Withdrawal.requestFile) }
        }
    }
}
