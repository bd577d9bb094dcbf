import Base
import Placement
import Testing

/// Drives a `Reconciler` with a systemd that completes every request immediately.
private struct ReconcilerHarness {
    var reconciler = Reconciler()
    var now = Instant.zero
    var actions: [String] = []
    var broken: Set<String> = []
    var facts: [String: Reconciler.SystemdState] = [:]
    var notes: [String: Reconciler.DesiredUnit] = [:]
    var taken: Set<String> = []
    var reports: [String: Reconciler.Report] = [:]

    init(listed: Bool = true) { if listed { reconciler.listed([:], at: now) } }

    mutating func order(
        _ name: String, _ target: Placement.Target? = .running, text: String = "[Service]",
        restarts: UInt64 = 0
    ) {
        reconciler.setDesired(name, .init(text: text, target: target, restarts: restarts))
    }

    mutating func settle() {
        for _ in 0..<30 {
            let planned = reconciler.plan(at: now)
            if planned.isEmpty { return }
            for deed in planned { perform(deed) }
        }
        Issue.record("the reconciler does not converge")
    }

    mutating func perform(_ deed: Reconciler.Action) {
        switch deed {
        case .install(let name, _): actions.append("install \(name)")
        case .remove(let name): actions.append("remove \(name)")
        case .reload:
            actions.append("reload")
            reconciler.reloaded()
        case .start(let name): become(name, "start", broken.contains(name) ? "failed" : "active")
        case .claim(let name): actions.append("claim \(name)")
        case .unclaim(let name): actions.append("unclaim \(name)")
        case .restart(let name): become(name, "restart", "active")
        case .stop(let name): become(name, "stop", "inactive")
        case .save(let name, let order):
            notes[name] = order
            taken.remove(name)
        case .taken(let name): taken.insert(name)
        case .report(let name, let report): reports[name] = report
        case .confirmRemoval(let name): actions.append("finish \(name)")
        }
    }

    private mutating func become(_ name: String, _ deed: String, _ active: String) {
        actions.append("\(deed) \(name)")
        reconciler.answered(name, nil, at: now)
        facts[name] = .init(active: active, sub: "")
        reconciler.heard(
            name, .init(active: active == "failed" ? "activating" : active, sub: "x"), at: now)
        reconciler.heard(name, facts[name]!, at: now)
    }

    /// The same machine after a restart of the agent, once it has converged.
    func successor(beside facts: [String: Reconciler.SystemdState]) -> ReconcilerHarness {
        var next = ReconcilerHarness(listed: false)
        (next.notes, next.taken, next.facts) = (notes, taken, facts)
        for (name, note) in notes {
            next.reconciler.remember(
                name, note, installed: note.text, wasTaken: taken.contains(name))
        }
        next.reconciler.listed(facts, at: next.now)
        next.settle()
        return next
    }

    mutating func take() -> [String] {
        defer { actions = [] }
        return actions
    }
}

@Suite struct ReconcilerTests {
    @Test func oneReloadServesAll() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.order("b.service")
        bench.settle()
        #expect(
            bench.take() == [
                "install a.service", "install b.service", "reload", "start a.service",
                "start b.service",
            ])
        bench.settle()
        #expect(bench.take() == [])
    }

    @Test func aCrashAfterARefusedRestartIsAFailure() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        bench.order("a.service", text: "[Service]\nType=invalid")
        for action in bench.reconciler.plan(at: bench.now) { bench.perform(action) }
        #expect(bench.reconciler.plan(at: bench.now).contains(.restart("a.service")))
        bench.reconciler.startRefused("a.service", "bad unit file setting", at: bench.now)
        bench.reconciler.heard("a.service", .init(active: "failed", sub: "failed"), at: bench.now)
        bench.settle()
        #expect(bench.reports["a.service"]?.state.active == "failed")
    }

    /// A listing shows the failure late, and the request then resets it.
    @Test func anEarlierFailureIsNotTheEndOfAQueuedStart() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        for action in bench.reconciler.plan(at: bench.now) { bench.perform(action) }
        #expect(bench.reconciler.plan(at: bench.now).contains(.start("a.service")))
        bench.reconciler.heard("a.service", .init(active: "failed", sub: "failed"), at: bench.now)
        bench.reconciler.heard("a.service", .none, at: bench.now)
        bench.reconciler.answered("a.service", nil, at: bench.now)
        bench.settle()
        #expect(bench.reports["a.service"]?.hasEnded != true)
        #expect(bench.taken == [])
        bench.reconciler.heard("a.service", .init(active: "active", sub: "running"), at: bench.now)
        bench.settle()
        #expect(bench.taken == ["a.service"])
    }

    @Test func aRestartIsSavedWhileSystemdReloads() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        bench.order("a.service", restarts: 1)
        #expect(bench.reconciler.plan(at: bench.now).contains(.restart("a.service")))
        bench.order("b.service")
        #expect(bench.reconciler.plan(at: bench.now).contains(.reload))
        bench.reconciler.answered("a.service", nil, at: bench.now)
        bench.settle()
        var next = bench.successor(beside: bench.facts)
        next.order("a.service", restarts: 1)
        next.settle()
        #expect(next.take() == [])
    }

    @Test func nothingBeginsBeforeSystemdIsKnown() {
        var bench = ReconcilerHarness(listed: false)
        bench.order("a.service")
        #expect(bench.reconciler.plan(at: bench.now) == [])
        bench.reconciler.listed(
            ["a.service": .init(active: "active", sub: "running")], at: bench.now)
        #expect(!bench.reconciler.plan(at: bench.now).isEmpty)
    }

    /// The daemon begins anew beside units that run.
    @Test func aNewLifeTouchesNothing() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        var next = ReconcilerHarness(listed: false)
        let note = bench.notes["a.service"]!
        next.reconciler.remember(
            "a.service", note, installed: note.text, wasTaken: true)
        next.order("a.service")
        next.reconciler.listed(["a.service": .init(active: "active", sub: "running")], at: next.now)
        next.settle()
        #expect(next.take() == [])
    }

    /// systemd does not hear who has died since.
    @Test func aStartThatWasLostWithTheDaemonIsAskedForAnew() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        for deed in bench.reconciler.plan(at: bench.now) { bench.perform(deed) }
        for case .save(let name, let order) in bench.reconciler.plan(at: bench.now) {
            bench.notes[name] = order
        }
        #expect(bench.notes["a.service"]?.isStarted == true)
        #expect(bench.taken == [])
        var next = bench.successor(beside: [:])
        #expect(next.take() == ["start a.service"])
        #expect(next.taken == ["a.service"])
        // It has ended since, and that is its own affair.
        next = next.successor(beside: [:])
        #expect(next.take() == [])
        // systemd had heard it after all.
        next = bench.successor(beside: ["a.service": .init(active: "active", sub: "running")])
        #expect(next.take() == [])
        #expect(next.taken == ["a.service"])
    }

    /// systemd has more to do before.
    @Test func whatBeginsLateIsNotBegunTwice() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        for deed in bench.reconciler.plan(at: bench.now) { bench.perform(deed) }
        _ = bench.reconciler.plan(at: bench.now)
        var order = bench.notes["a.service"]!
        order.isStarted = true
        var next = Reconciler()
        next.remember("a.service", order, installed: order.text, wasTaken: false)
        next.listed([:], at: bench.now)
        next.heard("a.service", .init(active: "activating", sub: ""), at: bench.now)
        let deeds = next.plan(at: bench.now)
        #expect(deeds.contains(.taken("a.service")) && !deeds.contains(.restart("a.service")))
    }

    @Test func aNewTextThatWasLostWithTheDaemonIsBegunAnew() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        bench.order("a.service", text: "[Service]\nNice=1")
        for deed in bench.reconciler.plan(at: bench.now) { bench.perform(deed) }
        #expect(
            bench.reconciler.plan(at: bench.now).contains(.restart("a.service")), "it is lost")
        var next = bench.successor(beside: bench.facts)
        #expect(next.take() == ["reload", "restart a.service"])
        #expect(next.notes["a.service"]?.isStarted == true)
        next = next.successor(beside: next.facts)
        #expect(next.take() == [])
    }

    /// The daemon may have ended before systemd had read what it wrote.
    @Test func whatWasNotStartedYetIsReadAnew() {
        var bench = ReconcilerHarness(listed: false)
        let order = Reconciler.DesiredUnit(text: "[Service]", target: .running, restarts: 0)
        bench.reconciler.remember(
            "a.service", order, installed: order.text, wasTaken: false)
        bench.reconciler.listed(
            ["a.service": .init(active: "active", sub: "running")], at: bench.now)
        bench.settle()
        #expect(bench.take() == ["reload", "restart a.service"])
    }

    @Test func anOrderThatVanishesStopsNothing() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        _ = bench.take()
        bench.reconciler.missing("a.service")
        bench.reconciler.keep(only: [])
        bench.settle()
        #expect(bench.take() == [])
        bench.order("a.service", nil)
        bench.settle()
        #expect(
            bench.take() == ["stop a.service", "remove a.service", "finish a.service", "reload"])
    }

    @Test func whatWasStoppedAndLeftIsForgotten() {
        var bench = ReconcilerHarness()
        bench.order("a.service", .held)
        bench.settle()
        #expect(bench.take() == ["install a.service", "reload"])
        bench.reconciler.keep(only: [])
        bench.settle()
        #expect(bench.take() == ["remove a.service", "reload"])
    }

    @Test func itBeginsAnewWhenThatIsAskedFor() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        _ = bench.take()
        bench.order("a.service", restarts: 1)
        bench.settle()
        #expect(bench.take() == ["restart a.service"])
        bench.order("a.service", text: "[Service]\nNice=1", restarts: 1)
        bench.settle()
        #expect(bench.take() == ["install a.service", "reload", "restart a.service"])
        bench.order("a.service", .held, text: "[Service]\nNice=1", restarts: 1)
        bench.settle()
        #expect(bench.take() == ["stop a.service"])
        bench.order("a.service", text: "[Service]\nNice=1", restarts: 1)
        bench.settle()
        #expect(bench.take() == ["start a.service"])
    }

    @Test func whatFailsIsTriedAgainMoreAndMoreSeldom() {
        var bench = ReconcilerHarness()
        bench.broken = ["a.service"]
        bench.order("a.service")
        bench.settle()
        _ = bench.take()
        var pauses: [UInt64] = []
        for _ in 0..<7 {
            pauses.append(bench.reconciler.due.since(bench.now).nanoseconds / 1_000_000_000)
            bench.now = bench.reconciler.due
            bench.settle()
        }
        #expect(pauses == [1, 2, 4, 8, 16, 30, 30])
        #expect(bench.take().count == 7)
        bench.broken = []
        bench.order("a.service", restarts: 1)
        bench.settle()
        #expect(bench.take() == ["start a.service"])
    }

    @Test func whatWasAskedOverALostLineIsAskedAgain() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        #expect(bench.reconciler.plan(at: bench.now).last == .reload)
        bench.reconciler.listed([:], at: bench.now)
        #expect(bench.reconciler.plan(at: bench.now).contains(.reload))
        bench.reconciler.reloaded()
        #expect(bench.reconciler.plan(at: bench.now).contains(.start("a.service")))
        bench.reconciler.listed(
            ["a.service": .init(active: "active", sub: "running")], at: bench.now)
        bench.order("a.service", nil)
        #expect(bench.reconciler.plan(at: bench.now).contains(.stop("a.service")))
    }

    @Test func whatEndedWellIsNotBegunAgain() {
        var bench = ReconcilerHarness()
        bench.order("job.service")
        bench.settle()
        _ = bench.take()
        bench.reconciler.heard("job.service", .init(active: "inactive", sub: "dead"), at: bench.now)
        bench.settle()
        #expect(bench.take() == [])
    }

    private static let active = Reconciler.SystemdState(active: "active", sub: "running")

    /// A machine on which systemd has started a unit that is only loaded.
    private func benchWithDependency(text: String = "[Service]") -> ReconcilerHarness {
        var bench = ReconcilerHarness()
        bench.order("db.service", .held, text: text)
        bench.settle()
        _ = bench.take()
        bench.reconciler.heard("db.service", Self.active, at: bench.now)
        bench.settle()
        return bench
    }

    @Test func aLoadedUnitThatSystemdStartsKeepsRunning() {
        var bench = benchWithDependency()
        #expect(bench.take() == [])
        #expect(bench.reports["db.service"]?.state == Self.active)
        var next = bench.successor(beside: ["db.service": Self.active])
        #expect(next.take() == ["reload"])
        bench.order("db.service", .held, text: "[Service]\nNice=1")
        bench.settle()
        #expect(bench.take() == ["install db.service", "reload"])
        // It still runs the old file.
        bench.order("db.service", text: "[Service]\nNice=1")
        bench.settle()
        #expect(bench.take() == ["restart db.service"])
    }

    @Test func startingALoadedUnitThatRunsDoesNotRestartIt() {
        var bench = benchWithDependency()
        bench.order("db.service")
        bench.settle()
        #expect(bench.take() == [])
        #expect(bench.notes["db.service"]?.isStarted == true && bench.taken == ["db.service"])
    }

    @Test func aLoadedUnitThatRunsIsStoppedByANewOrder() {
        var bench = benchWithDependency()
        bench.order("db.service", .held, restarts: 1)
        bench.settle()
        #expect(bench.take() == ["stop db.service"])
        bench.reconciler.heard("db.service", Self.active, at: bench.now)
        bench.settle()
        #expect(bench.take() == [])
    }

    @Test func aLoadedExclusiveUnitDoesNotRunWithoutItsClaim() {
        var bench = benchWithDependency(text: Self.only)
        #expect(bench.take() == ["stop db.service"])
    }

    @Test func aStopThatWasLostWithTheSchedulerIsRepeated() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        bench.order("a.service", .held)
        for case .save(let name, let order) in bench.reconciler.plan(at: bench.now) {
            bench.notes[name] = order
        }
        var next = bench.successor(beside: bench.facts)
        #expect(next.take() == ["reload", "stop a.service"])
    }

    @Test func aStopCancelsAStartThatStillWaits() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        _ = bench.reconciler.plan(at: bench.now)
        bench.reconciler.reloaded()
        #expect(bench.reconciler.plan(at: bench.now).contains(.start("a.service")))
        bench.reconciler.answered("a.service", nil, at: bench.now)
        bench.now = bench.now + .seconds(60)
        bench.order("a.service", .held)
        bench.settle()
        #expect(bench.take() == ["stop a.service"])
    }

    @Test func nothingIsDueDuringAReload() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        bench.order("a.service", nil)
        bench.order("b.service")
        let deeds = bench.reconciler.plan(at: bench.now)
        #expect(deeds.contains(.stop("a.service")) && deeds.last == .reload)
        #expect(bench.reconciler.due == .never)
        bench.reconciler.reloaded()
        #expect(bench.reconciler.due != .never)
    }

    @Test func ordersThatArriveDuringAReloadShareTheNextOne() {
        var bench = ReconcilerHarness()
        var reloads = 0
        for number in 0..<100 {
            bench.order("a\(number).service")
            reloads += bench.reconciler.plan(at: bench.now).count { $0 == .reload }
        }
        bench.reconciler.reloaded()
        bench.settle()
        #expect(reloads + bench.take().count { $0 == "reload" } == 2)
    }

    @Test func aTransientUnitOfAnEarlierReleaseKeepsRunningAndCanBeStartedAgain() {
        var order = Reconciler.DesiredUnit(text: "[Service]", target: .running, restarts: 0)
        order.isStarted = true
        var bench = ReconcilerHarness(listed: false)
        bench.reconciler.remember(
            "a.service", order, installed: order.text, wasTransient: true, wasTaken: true)
        bench.reconciler.listed(["a.service": Self.active], at: bench.now)
        bench.order("a.service")
        bench.settle()
        #expect(bench.take() == [])
        bench.order("a.service", .held)
        bench.settle()
        #expect(bench.take() == ["stop a.service", "reload"])
        bench.order("a.service")
        #expect(bench.reconciler.plan(at: bench.now).contains(.start("a.service")))
        bench.reconciler.answered("a.service", "Unit a.service not found.", at: bench.now)
        bench.settle()
        #expect(bench.take() == ["install a.service", "reload", "start a.service"])
    }

    private static let sick = "[Service]\n[X-Martlet]\nHealth=80 tcp\nRetry=2"

    @Test func whoIsUnwellBeginsAnewAndThenIsHopeless() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.sick)
        bench.settle()
        _ = bench.take()
        bench.reconciler.looked("a.service", .well, at: bench.now)
        for _ in 0..<2 {
            bench.reconciler.looked("a.service", .unwell("it is silent"), at: bench.now)
            bench.settle()
            #expect(bench.take() == [])
            bench.now = bench.reconciler.due
            bench.settle()
            #expect(bench.take() == ["restart a.service"])
        }
        #expect(bench.reports["a.service"]?.isHopeless == false)
        bench.reconciler.looked("a.service", .unwell("it is silent"), at: bench.now)
        bench.settle()
        #expect(bench.take() == [])
        #expect(bench.reports["a.service"]?.isHopeless == true)
        bench.now = bench.reconciler.due
        bench.settle()
        #expect(bench.take() == ["restart a.service"])
    }

    @Test(arguments: ["", "Retry=0", "Retry=attempts=1 pause=0s", "Global=yes"])
    func aFailingUnitIsRetriedForEver(options: String) {
        var bench = ReconcilerHarness()
        bench.broken = ["a.service"]
        bench.order("a.service", text: "[Service]\n[X-Martlet]\n" + options)
        bench.settle()
        for _ in 0..<100 {
            _ = bench.take()
            let pause = bench.reconciler.due.since(bench.now)
            #expect(pause >= .seconds(1) && pause <= .seconds(30))
            bench.now = bench.now + min(pause, .seconds(60))
            bench.settle()
            #expect(bench.take() == ["start a.service"])
        }
        #expect(bench.reports["a.service"]?.isHopeless == true)
        bench.broken = []
        bench.now = bench.now + .seconds(30)
        bench.settle()
        #expect(bench.reports["a.service"]?.state.isUp == true)
        #expect(bench.reports["a.service"]?.isHopeless == false)
    }

    @Test func aJobIsGivenUp() {
        var bench = ReconcilerHarness()
        bench.broken = ["a.service"]
        bench.order("a.service", text: "[Service]\n[X-Martlet]\nJob=yes\nRetry=0")
        bench.settle()
        #expect(bench.reports["a.service"]?.isHopeless == true && bench.reconciler.due == .never)
    }

    @Test func aOneshotServiceWithoutRetriesRunsOnce() {
        var bench = ReconcilerHarness()
        bench.broken = ["a.service"]
        bench.order("a.service", text: "[Service]\nType=oneshot\n[X-Martlet]\nRetry=0")
        bench.settle()
        bench.now = bench.now + .seconds(3_600)
        bench.settle()
        #expect(bench.take() == ["install a.service", "reload", "start a.service"])
        #expect(bench.reports["a.service"]?.isHopeless == true && bench.reconciler.due == .never)
    }

    @Test func whoIsNeverFoundWellIsUnwell() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.sick)
        bench.settle()
        _ = bench.take()
        #expect(bench.reports["a.service"]?.health == .unproven)
        for _ in 0..<2 {
            bench.now = bench.reconciler.due
            bench.settle()
        }
        #expect(bench.take() == ["restart a.service"])
    }

    @Test func whoWasWellForLongHasItsFailuresBehindIt() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: "[Service]\n[X-Martlet]\nRetry=1")
        bench.settle()
        for _ in 0..<5 {
            bench.now = bench.now + .seconds(3_600)
            bench.reconciler.heard("a.service", .init(active: "failed", sub: ""), at: bench.now)
            bench.settle()
            bench.now = bench.reconciler.due
            bench.settle()
            #expect(bench.take().last == "start a.service")
        }
    }

    private static let only = "[Service]\n[X-Martlet]\nExclusive=yes"

    @Test func anExclusiveUnitWaitsForItsClaim() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.only)
        bench.settle()
        #expect(bench.take() == ["install a.service", "reload", "claim a.service"])
        bench.reconciler.claimed("a.service")
        bench.settle()
        #expect(bench.take() == ["start a.service"])
        // The store is away: its fence ends it, and it comes back with the claim.
        bench.reconciler.fenced("a.service")
        bench.reconciler.heard("a.service", .init(active: "failed", sub: ""), at: bench.now)
        bench.reconciler.fenced("a.service")
        bench.settle()
        #expect(bench.take() == ["claim a.service"])
        bench.reconciler.claimed("a.service")
        bench.settle()
        #expect(bench.take() == ["start a.service"])
        bench.order("a.service", nil, text: Self.only)
        bench.settle()
        #expect(
            bench.take() == [
                "stop a.service", "unclaim a.service", "remove a.service", "finish a.service",
                "reload",
            ])
    }

    /// The next scheduler may only hear that it is wanted again.
    @Test func whatWasHeldHasNotEndedByItself() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        bench.order("a.service", .held)
        bench.settle()
        var next = bench.successor(beside: bench.facts)
        next.order("a.service")
        next.settle()
        #expect(next.take().last == "start a.service")
    }

    @Test func aClaimIsKeptUntilWhatNeverRunsTwiceHasEnded() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.only)
        bench.settle()
        bench.reconciler.claimed("a.service")
        bench.settle()
        _ = bench.take()
        bench.order("a.service")
        bench.settle()
        #expect(
            bench.take() == [
                "install a.service", "reload", "restart a.service", "unclaim a.service",
            ])
    }

    /// Its timer would end what may run twice now.
    @Test func theLockOfAReplacedFileIsReleasedAfterAReboot() {
        var reconciler = Reconciler()
        reconciler.remember(
            "a.service", .init(text: "[Service]", target: .running, restarts: 0), installed: nil,
            wasTaken: false)
        reconciler.listed([:], at: .zero)
        #expect(reconciler.plan(at: .zero).last == .reload)
        reconciler.reloaded()
        #expect(reconciler.plan(at: .zero).contains(.unclaim("a.service")))
    }

    @Test func aSavedRemovalReleasesTheLockAfterAReboot() {
        var reconciler = Reconciler()
        reconciler.remember(
            "a.service", .init(text: "", target: nil, restarts: 0), installed: nil, wasTaken: false)
        reconciler.listed([:], at: .zero)
        #expect(reconciler.plan(at: .zero).first == .unclaim("a.service"))
    }

    @Test func aFenceFromBeforeIsTakenDown() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        var next = bench.successor(beside: bench.facts)
        next.reconciler.foundFenced("a.service")
        next.settle()
        #expect(next.take() == ["unclaim a.service"])
    }

    /// It would be taken for one that has ended by itself.
    @Test func theNextSchedulerKnowsWhatAFenceHasEnded() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.only)
        bench.settle()
        bench.reconciler.claimed("a.service")
        bench.settle()
        bench.reconciler.fenced("a.service")
        bench.reconciler.heard(
            "a.service", .init(active: "deactivating", sub: ""), at: bench.now)
        bench.settle()
        var next = bench.successor(beside: [:])
        next.settle()
        next.reconciler.claimed("a.service")
        next.settle()
        #expect(next.take().last == "start a.service")
    }

    /// systemd takes an order before it says that anything has changed.
    @Test func aClaimIsKeptWhileAUnitBegins() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.only)
        bench.settle()
        bench.reconciler.claimed("a.service")
        #expect(bench.reconciler.plan(at: bench.now).last == .start("a.service"))
        bench.reconciler.answered("a.service", nil, at: bench.now)
        #expect(bench.reconciler.plan(at: bench.now) == [])
        // The job may wait for a dependency for any length of time.
        #expect(bench.reconciler.plan(at: bench.now + .seconds(60)) == [])
    }

    /// The lease lives on for others, and with it the claim.
    @Test func aClaimThatIsOfNoUseIsGivenBack() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.only)
        bench.settle()
        bench.reconciler.claimed("a.service")
        bench.settle()
        var next = bench.successor(beside: [:])
        next.order("a.service", nil, text: Self.only)
        next.settle()
        #expect(next.take().contains("unclaim a.service"))
        bench.reconciler.fenced("a.service")
        bench.reconciler.heard("a.service", .init(active: "inactive", sub: ""), at: bench.now)
        _ = bench.take()
        bench.order("a.service", nil, text: Self.only)
        bench.settle()
        #expect(bench.take().contains("unclaim a.service"))
    }

    /// It would run on, and nobody would know of it.
    @Test func whatIsAboutToBeginIsNotForgotten() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        _ = bench.reconciler.plan(at: bench.now)
        bench.reconciler.reloaded()
        #expect(bench.reconciler.plan(at: bench.now).contains(.start("a.service")))
        bench.reconciler.answered("a.service", nil, at: bench.now)
        bench.order("a.service", nil)
        #expect(bench.reconciler.plan(at: bench.now) == [])
        bench.reconciler.heard("a.service", .init(active: "activating", sub: ""), at: bench.now)
        #expect(bench.reconciler.plan(at: bench.now).contains(.stop("a.service")))
    }

    @Test func whatEndsToBeginAnewIsNotOver() {
        var bench = ReconcilerHarness()
        bench.order("a.service")
        bench.settle()
        bench.order("a.service", restarts: 1)
        #expect(bench.reconciler.plan(at: bench.now).contains(.restart("a.service")))
        bench.reconciler.answered("a.service", nil, at: bench.now)
        bench.order("a.service", nil)
        for state in ["deactivating", "inactive"] {
            bench.reconciler.heard("a.service", .init(active: state, sub: ""), at: bench.now)
            #expect(!bench.reconciler.plan(at: bench.now).contains(.confirmRemoval("a.service")))
        }
        bench.reconciler.heard("a.service", .init(active: "activating", sub: ""), at: bench.now)
        #expect(bench.reconciler.plan(at: bench.now).contains(.stop("a.service")))
    }

    @Test func aClaimThatIsHadAgainInTimeChangesNothing() {
        var bench = ReconcilerHarness()
        bench.order("a.service", text: Self.only)
        bench.settle()
        bench.reconciler.claimed("a.service")
        bench.settle()
        _ = bench.take()
        bench.reconciler.unclaimed("a.service")
        bench.settle()
        bench.reconciler.claimed("a.service")
        bench.settle()
        #expect(bench.take() == ["claim a.service"])
    }

    @Test func systemdHasSoMuchToDoAndNoMore() {
        var bench = ReconcilerHarness()
        for number in 0..<200 { bench.order("a\(number).service") }
        _ = bench.reconciler.plan(at: bench.now)
        bench.reconciler.reloaded()
        let first = bench.reconciler.plan(at: bench.now).filter {
            if case .start = $0 { true } else { false }
        }
        #expect(first.count == Limits.jobs)
        #expect(bench.reconciler.plan(at: bench.now) == [])
        guard case .start(let name)? = first.first else { return }
        bench.reconciler.answered(name, nil, at: bench.now)
        bench.reconciler.heard(name, .init(active: "active", sub: ""), at: bench.now)
        let next = bench.reconciler.plan(at: bench.now).count {
            if case .start = $0 { true } else { false }
        }
        #expect(next == 1)
    }
}
