import Base
import Takeover
import Testing

/// Machines that do what the script does, and a command that may be killed after any order.
private struct Datacenter {
    struct Machine {
        enum System { case old, memory, writing, failed, installed, hung }
        var system = System.old
        var boot = 1
        var hasPayload = false
        var attempt: JumpMethod?
        /// It is silent for so many more questions.
        var silence = 0
        var isErased = false
        var refuses: [JumpMethod] = []
        var crashes: [JumpMethod] = []
        var hangs = false
        var failedWrites = 0
        /// The members refuse it for so many more questions.
        var refusals = 0

        mutating func reboot(into next: System) { (system, boot, silence) = (next, boot + 1, 2) }

        var report: HostReport {
            var facts: [String: String?] = [
                "boot": "b\(boot)", "payload": hasPayload ? "d1" : nil,
                "attempt": attempt?.rawValue,
            ]
            if system != .old { facts["system"] = "martlet" }
            if system == .installed {
                (facts["authority"], facts["join"]) = (
                    "ca", refusals > 0 ? "state = refused" : "state = joined"
                )
            } else if system != .old {
                (facts["in-memory"], facts["takeover"]) = ("", "42949672960-aa11")
                facts["installation"] =
                    [.writing: "active", .failed: "failed"][system] ?? "inactive"
                facts["written-disk"] = isErased ? "sda" : nil
            }
            return TakeoverTests::report(facts)
        }
    }

    var machines = [Machine(), Machine(), Machine()]
    private var now = Instant.zero

    /// Nil if it was killed.
    @discardableResult
    mutating func run(killedAfter limit: Int = .max) -> Installation? {
        let progress = machines.map {
            HostProgress($0.report, kit: kit, limit: .seconds(900), at: now)
        }
        var installation = Installation(progress, authorities: ["ca"])
        var events = machines.indices.map { ($0, Installation.Event.observed(machines[$0].report)) }
        var orders = 0
        while !events.isEmpty {
            let (host, event) = events.removeFirst()
            for order in installation.step(event, of: host, at: now) {
                events.append((order.host, perform(order.action, on: order.host)))
                orders += 1
                if orders == limit { return nil }
            }
        }
        #expect(installation.isOver)
        return installation
    }

    private mutating func perform(_ action: HostProgress.Action, on index: Int)
        -> Installation.Event
    {
        var machine = machines[index]
        defer { machines[index] = machine }
        switch action {
        case .observe(let pause):
            now = now + pause
            machine.silence -= 1
            guard machine.silence < 0, machine.system != .hung else { return .silent("timed out") }
            defer { if machine.system == .writing { finishWriting(&machine) } }
            if machine.system == .installed { machine.refusals -= 1 }
            return .observed(machine.report)
        case .upload: machine.hasPayload = true
        case .jump(let method):
            #expect(
                machines.allSatisfy { $0.hasPayload },
                "a machine leaves before all have the release")
            guard !machine.refuses.contains(method) else {
                return .performed(action, error: "not permitted", isLost: false)
            }
            machine.attempt = method
            machine.reboot(
                into: machine.hangs ? .hung : machine.crashes.contains(method) ? .old : .memory)
        case .install:
            #expect(
                !machines.contains { [.old, .hung].contains($0.system) },
                "a disk is written too early")
            #expect([.memory, .failed].contains(machine.system))
            (machine.system, machine.isErased) = (.writing, true)
        case .join: Issue.record("no machine runs the image")
        }
        return .performed(action, error: nil, isLost: false)
    }

    private func finishWriting(_ machine: inout Machine) {
        machine.failedWrites -= 1
        if machine.failedWrites < 0 {
            machine.reboot(into: .installed)
        } else {
            machine.system = .failed
        }
    }

    var erased: Int { machines.count(where: \.isErased) }
}

@Suite struct InstallationTests {
    private var center = Datacenter()

    @Test(arguments: 1...45) mutating func aKilledCommandIsContinued(after orders: Int) throws {
        center.machines[1].refuses = [.kexec]
        center.machines[2].crashes = [.kexec]
        center.run(killedAfter: orders)
        let installation = center.run()
        #expect(installation?.hosts.map(\.stage) == [.joined, .joined, .joined])
        #expect(center.machines.map(\.attempt) == [.kexec, .grub, .grub])
    }

    @Test(arguments: [(3, false), (1_000, true)])
    mutating func onlyALastingRefusalIsAFailure(refusals: Int, fails: Bool) {
        center.machines[0].refusals = refusals
        #expect((center.run()?.hosts[0].failure?.hasPrefix("it cannot join") == true) == fails)
    }

    @Test mutating func noDiskIsErasedIfOneMachineCannotStart() {
        (center.machines[2].refuses, center.machines[2].crashes) = ([.kexec], [.grub])
        let hosts = center.run()!.hosts
        let failure =
            "it cannot start Martlet (kexec: not permitted; grub: the old system came back). It runs its old"
        #expect(hosts[2].failure?.hasPrefix(failure) == true && center.erased == 0)
        #expect(hosts[0].state.contains("within 20 minutes it reboots into the old system"))
    }

    @Test mutating func aMachineThatDoesNotComeBackIsTriedByGRUBAfterAReset() {
        center.machines[0].hangs = true
        let failure = center.run()?.hosts[0].failure ?? ""
        #expect(
            failure.contains("has not come back after 900 s: timed out. Its disk is not erased"))
        #expect(center.erased == 0)
        center.machines[0].hangs = false
        center.machines[0].reboot(into: .old)
        #expect(center.run()?.hasFailed == false && center.machines[0].attempt == .grub)
    }

    @Test mutating func aFailedWriteSaysNotToRebootAndIsRepeatedByTheNextRun() {
        center.machines[1].failedWrites = 1
        #expect(center.run()?.hosts[1].failure?.hasSuffix("Do not reboot it") == true)
        #expect(center.run()?.hasFailed == false && center.erased == 3)
    }
}
