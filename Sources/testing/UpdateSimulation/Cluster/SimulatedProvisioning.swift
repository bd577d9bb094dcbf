internal import Base
internal import ClusterModel
internal import RolloutEngine

/// A machine's martlet-provision. Generation 1 is the old cloud-config, and 2 the new one.
struct SimulatedProvisioning {
    /// What the new cloud-config does to a machine.
    enum Effect: CaseIterable {
        case nothing
        case breaksApplication
        /// Its peers cannot open connections to it.
        case closesPorts
        /// The same, and a revert leaves the rule until the next boot.
        case closesPortsUntilReboot
        /// It cannot reach the store.
        case cutsOff
    }

    private struct Trial {
        var request: ChangeRequest
        var previous: Int
        var since: UInt64
    }

    private(set) var generation = 1
    private(set) var isWalled = false
    private(set) var isCutOff = false
    private var trial: Trial?
    private var lastRequest = ""
    /// The report that the store has not taken yet.
    private var unsent: ChangeReport?

    mutating func tick(on machine: SimulatedMachine) {
        let world = machine.world
        let hasStore = !isCutOff && world.hasStore
        if let trial { follow(trial, hasStore: hasStore, on: machine) }
        guard hasStore else { return }
        if let report = unsent.take() { world.inputs.reports[machine.name] = report }
        guard trial == nil, let request = world.inputs.requests[machine.name],
            request.id != lastRequest
        else { return }
        lastRequest = request.id
        guard request.action != .reboot else {
            world.inputs.reports[machine.name] = ChangeReport(id: request.id, state: .done)
            machine.needsReboot = true
            return
        }
        world.checkChange(of: machine)
        world.inputs.reports[machine.name] = ChangeReport(id: request.id, state: .accepted)
        trial = Trial(request: request, previous: generation, since: world.time)
        set(request.action == .apply ? 2 : Int(request.generation ?? 1), on: machine)
    }

    private mutating func follow(_ trial: Trial, hasStore: Bool, on machine: SimulatedMachine) {
        let (world, age) = (machine.world, machine.world.time - trial.since)
        let request = hasStore ? world.inputs.requests[machine.name] : trial.request
        if trial.previous == generation
            || request?.id == trial.request.id && request?.isConfirmed == true
        {
            report(.done, trial)
            self.trial = nil
        } else if request?.id != trial.request.id || age > 3 + trial.request.confirmationSeconds {
            revert(on: machine)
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

    private mutating func revert(on machine: SimulatedMachine) {
        guard let trial = trial.take() else { return }
        report(.reverted, trial)
        set(trial.previous, on: machine)
    }

    private mutating func set(_ new: Int, on machine: SimulatedMachine) {
        guard new != exchange(&generation, with: new) else { return }
        let effect = new == 2 ? machine.world.configEffect(on: machine.name) : .nothing
        let staysWalled =
            isWalled && machine.world.configEffect(on: machine.name) == .closesPortsUntilReboot
        isWalled = staysWalled || [.closesPorts, .closesPortsUntilReboot].contains(effect)
        isCutOff = effect == .cutsOff
        if new == 2 { machine.world.touched(.config, machine.name) }
        if machine.world.configEffect(on: machine.name) == .breaksApplication {
            machine.units.restartAll(at: machine.world.time)
        }
    }

    /// The next boot reverts a trial.
    mutating func powerOff(_ machine: SimulatedMachine) {
        revert(on: machine)
        if generation == 1 { isWalled = false }
    }
}
