/// Decides which cloud-config a boot uses, what it falls back to, and whether it is tried again.
package struct BootSequence: Equatable, Sendable {
    /// What the machine has recorded. A step that fails halfway can change it.
    package struct Facts: Equatable, Sendable {
        /// A cloud-config was written completely.
        package var isProvisioned = false
        /// It was written into a directory tree, and has never run.
        package var isOnlyWritten = false
        /// The source that a boot saw last still has to be applied.
        package var isSourcePending = false
        package var hasTrial = false

        package init() {}
    }

    package enum Attempt: Sendable {
        case first
        /// An earlier attempt since the machine started has failed.
        case retry
        /// The same, but an operator has applied a cloud-config since.
        case superseded
    }

    package enum Step: Equatable, Sendable {
        /// → `startUnits`; → `findSource` if it is refused; → `fail`.
        case revertTrial
        /// → `applySource`, or as that does when it fails. Only a new machine waits long for a server.
        case findSource(waitsLong: Bool)
        /// → `startUnits`; otherwise → `applyStored`, or `fail` on a new machine.
        case applySource(isNew: Bool)
        /// These two lead to `startUnits` or `fail`.
        case applyStored(ProvisionRun.Mode)
        case applyEmpty
        /// These three end the sequence.
        case startUnits
        case fail(isRetried: Bool)
        case skip
    }

    /// How a step has ended.
    package enum Event: Equatable, Sendable {
        /// For `findSource`, this means that there is no user data.
        case done
        case foundUserData(isNew: Bool)
        /// The cloud-config is invalid or does not fit the machine, which waiting does not change.
        case refused
        /// A disk, a tool or a server has failed.
        case failed
    }

    package private(set) var step = Step.skip
    private let attempt: Attempt

    package init(_ attempt: Attempt, _ machine: Facts) {
        self.attempt = attempt
        if attempt != .superseded { step = machine.hasTrial ? .revertTrial : search(machine) }
    }

    package mutating func advance(after event: Event, _ machine: Facts) {
        switch (step, event) {
        case (.startUnits, _), (.fail, _), (.skip, _):
            preconditionFailure("a boot that has ended takes no further step")
        case (.findSource, .foundUserData(let isNew))
        where isNew || machine.isSourcePending || !machine.isProvisioned:
            step = .applySource(isNew: isNew)
        case (.findSource, _): step = fallback(after: event, machine)
        case (_, .done): step = .startUnits
        case (.revertTrial, .refused): step = search(machine)
        case (.applySource, _): step = fallback(after: event, machine)
        case (.revertTrial, _), (.applyStored, _), (.applyEmpty, _):
            step = .fail(isRetried: event == .failed)
        }
    }

    private func search(_ machine: Facts) -> Step {
        .findSource(waitsLong: attempt == .first && !machine.isProvisioned)
    }

    /// A new machine whose source has failed must not found a cluster of its own. After a fallback
    /// the source waits for the next boot, so that the machine does not alternate between the two.
    private func fallback(after event: Event, _ machine: Facts) -> Step {
        guard machine.isProvisioned else {
            return event == .done ? .applyEmpty : .fail(isRetried: event == .failed)
        }
        return .applyStored(machine.isOnlyWritten ? .firstBoot : .laterBoot)
    }
}
