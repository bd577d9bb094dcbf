import Base
import Ingress
import Testing

struct ProxyControllerTests {
    private var cluster = IngressCluster()
    private var controller = ProxyController()
    private var now = Instant.zero
    private var (process, fingerprint) = (1, "")
    /// The steps that fail.
    private var failing: Set<String> = []

    init() {
        cluster.submit("shop:web@.service", "shop.test")
        cluster.register("shop:web@1.service", at: "10.0.0.1")
        #expect(steps() == "validate inspect reload inspect")
    }

    /// Plays haproxy until the controller rests, and names the steps.
    private mutating func steps(after seconds: UInt64 = 0) -> String {
        now = now + .seconds(seconds)
        _ = controller.want(cluster.sites)
        var (names, next) = ([String](), controller.begin(at: now))
        func failure(of name: String) -> String? {
            names.append(name)
            return failing.contains(name) ? name : nil
        }
        while let step = next, names.count < 20 {
            switch step {
            case .write(let config, let validates):
                let failure = failure(of: validates ? "validate" : "write")
                next = controller.wrote(config, failure: failure, at: now)
            case .inspect:
                let info = "Pid: \(process)\ndescription: \(fingerprint)\n"
                if let reason = failure(of: "inspect") {
                    next = controller.foundNoWorker(reason: reason, at: now)
                } else {
                    next = controller.found(ProxyController.Worker(info: info)!, at: now)
                }
            case .run(_, let config):
                let reached = failure(of: "run") == nil ? config : nil
                next = controller.ran(reached: reached, at: now)
            case .reload(let config):
                let failure = failure(of: "reload")
                if failure == nil { (process, fingerprint) = (process + 1, config.fingerprint) }
                next = controller.reloaded(isConfirmed: failure == nil, failure: failure, at: now)
            }
        }
        return names.joined(separator: " ")
    }

    private var isUpToDate: Bool { controller.served == cluster.sites && controller.failure == nil }

    @Test mutating func aNewInstanceTakesAReloadOnlyIfItsCommandsFail() {
        #expect(steps() == "inspect")
        cluster.register("shop:web@2.service", at: "10.0.0.2")
        #expect(steps() == "write inspect run")
        failing = ["run"]
        cluster.register("shop:web@2.service", at: "10.0.0.3")
        #expect(steps() == "write inspect run reload inspect")
        #expect(isUpToDate)
    }

    @Test(arguments: ["validate", "reload"])
    mutating func aFailureKeepsTheOldSitesAndIsRetriedAfterAPause(step: String) {
        let old = cluster.sites
        failing = [step]
        cluster.submit("shop:web@.service", "shop.test new.test")
        _ = steps()
        #expect(controller.failure == step && controller.served == old)
        failing = []
        #expect(steps(after: 4) == "inspect")
        _ = steps(after: 1)
        #expect(isUpToDate)
    }

    @Test mutating func instancesAreUpdatedOnAFullDisk() {
        failing = ["write"]
        cluster.register("shop:web@2.service", at: "10.0.0.2")
        #expect(steps() == "write inspect run")
        #expect(controller.served == cluster.sites && controller.failure == "write")
    }

    @Test mutating func haproxyHasFiveSecondsToStart() {
        failing = ["inspect"]
        _ = (steps(), steps(after: 4))
        #expect(isUpToDate)
        _ = steps(after: 1)
        #expect(controller.served == nil && controller.failure == "inspect")
        failing = []
        #expect(steps() == "inspect reload inspect")
        #expect(isUpToDate)
    }
}
