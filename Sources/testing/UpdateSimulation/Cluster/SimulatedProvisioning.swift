internal import Base
package import ClusterModel

/// A machine's martlet-provision. Generation 1 is the old cloud-config, and 2 the new one.
package struct SimulatedProvisioning {
    /// What the new cloud-config does to a machine.
    package enum Effect: CaseIterable {
        case nothing
        case breaksApplication
        /// Its peers cannot open connections to it.
        case closesPorts
        /// The same, and a revert leaves the rule until the next boot.
        case closesPortsUntilReboot
        /// It cannot reach the store.
        case cutsOff
    }

    package enum Event {
        case report(ChangeReport)
        /// A trial begins.
        case accepted
        /// The machine has another generation.
        case changed
        case reboot
    }

    private struct Trial {
        var request: ChangeRequest
        var previous: Int
        var since: UInt64
    }

    package var effect = Effect.nothing
    package private(set) var generation = 1
    package private(set) var isWalled = false
    package private(set) var isCutOff = false
    private var trial: Trial?
    private var lastRequest = ""
    /// The report that the store has not taken yet.
    private var unsent: ChangeReport?
    private var events: [Event] = []

    package init() {}

    /// Runs for one second. `request` is the one that the store has for this machine.
    package mutating func tick(_ request: ChangeRequest?, hasStore: Bool, at time: UInt64)
        -> [Event]
    {
        let hasStore = hasStore && !isCutOff
        if let trial { follow(trial, hasStore ? request : trial.request, age: time - trial.since) }
        if hasStore, let report = unsent.take() { events.append(.report(report)) }
        if hasStore, trial == nil, let request, request.id != lastRequest {
            accept(request, at: time)
        }
        return exchange(&events, with: [])
    }

    private mutating func accept(_ request: ChangeRequest, at time: UInt64) {
        lastRequest = request.id
        guard request.action != .reboot else {
            events += [.report(ChangeReport(id: request.id, state: .done)), .reboot]
            return
        }
        events += [.accepted, .report(ChangeReport(id: request.id, state: .accepted))]
        trial = Trial(request: request, previous: generation, since: time)
        set(request.action == .apply ? 2 : Int(request.generation ?? 1))
    }

    private mutating func follow(_ trial: Trial, _ request: ChangeRequest?, age: UInt64) {
        if trial.previous == generation
            || request?.id == trial.request.id && request?.isConfirmed == true
        {
            report(.done, trial)
            self.trial = nil
        } else if request?.id != trial.request.id || age > 3 + trial.request.confirmationSeconds {
            revert()
        } else if age == 3 {
            report(.trial, trial)
        }
    }

    private mutating func report(_ state: ChangeReport.State, _ trial: Trial) {
        let result = trial.previous == generation ? "unchanged" : "changed"
        unsent = ChangeReport(
            id: trial.request.id, state: state, outcome: JSON(["result": .string(result)]))
        unsent?.previousGeneration = Int64(trial.previous)
    }

    private mutating func revert() {
        guard let trial = trial.take() else { return }
        report(.reverted, trial)
        set(trial.previous)
    }

    private mutating func set(_ new: Int) {
        guard new != exchange(&generation, with: new) else { return }
        let staysWalled = isWalled && effect == .closesPortsUntilReboot
        isWalled =
            staysWalled || new == 2 && [.closesPorts, .closesPortsUntilReboot].contains(effect)
        isCutOff = new == 2 && effect == .cutsOff
        events.append(.changed)
    }

    /// The next boot reverts a trial.
    package mutating func powerOff() -> [Event] {
        revert()
        if generation == 1 { isWalled = false }
        return exchange(&events, with: [])
    }
}
