import Base
import Daemon
import EventLoop
import Fetch
import UpdateConfig

extension HealthCheck {
    /// The other daemons of this machine, at their default metrics ports.
    static var defaults: [HealthCheck] {
        let store = FileStamp(of: Paths.workerMarker) == nil ? ["martlet-store=127.0.0.1:4403"] : []
        let others = [
            "martlet-discovery=127.0.0.1:4404", "martlet-scheduler=127.0.0.1:4405",
            "martlet-provision=127.0.0.1:4407",
        ]
        return (store + others).map { HealthCheck(argument: $0)! }
    }

    /// `done` gets the reason if the daemon is unhealthy.
    func run(with fetcher: Fetcher, then done: @escaping (String?) -> Void) {
        fetcher.get("http://\(address)/health", limit: Limits.healthTimeout) { result in
            switch result {
            case .success(let answer) where answer.status == 200: done(nil)
            case .success(let answer):
                let reason = (try? JSON(parsing: answer.body))?["reason"]?.text
                let text = (reason ?? "status \(answer.status)").prefix(Limits.reasonLength)
                done("\(name) is unhealthy (\(text))")
            case .failure(let failure): done("\(name) does not respond (\(failure.message))")
            }
        }
    }
}
