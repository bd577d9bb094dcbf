internal import Base
internal import CloudConfig
internal import Daemon
internal import DataSources
internal import EventLoop
internal import PlatformData

/// Provisioning at boot: performs the steps of `BootSequence`.
extension Provisioner {
    package enum BootEvent: Sendable {
        /// The boot is held up, for this reason.
        case waiting(String)
        /// The daemons may start, and this has happened so far. Unit jobs follow.
        case ready(Outcome)
    }

    /// What one step of a boot leaves for a later one.
    private struct Progress {
        var source = SourceData(name: "none", text: nil)
        var requests: UnitRequests?
    }

    /// Applies a new or changed boot source; otherwise, or if that fails, restores the stored
    /// cloud-config. Returns the name of the source with the outcome.
    package func boot(_ notify: @escaping (BootEvent) -> Void) -> (source: String, outcome: Outcome)
    {
        do throws(Diagnostic) {
            try checkPrivileges()
            let lock = try lock()
            let attempt = try beginAttempt()
            try finishReset()
            try loadState()
            // A cloud's user data would bring the keys back.
            if isRetired {
                try erase()
                notify(.ready(outcome))
                return (state.source, outcome)
            }
            try adoptStoredText()
            let requests = try follow(BootSequence(attempt, bootFacts), notify)
            lock.release()
            if requests != nil || !outcome.hasFailed { notify(.ready(outcome)) }
            if let requests { try finish(requests, timeout: Limits.bootJobs) }
        } catch {
            outcome.noteFault(error)
            try? holdBackDaemons()
        }
        if outcome.isRetryable { outcome.isRetryable = (try? records.set(.retry)) != nil }
        return (state.source, outcome)
    }

    private func beginAttempt() throws(Diagnostic) -> BootSequence.Attempt {
        let attempt: BootSequence.Attempt =
            !records.has(.retry) ? .first : records.has(.appliedByHand) ? .superseded : .retry
        try records.set(.booted)
        try records.clear(.retry)
        try records.clear(.appliedByHand)
        return attempt
    }

    private var isProvisioned: Bool { tree.exists(Records.Copy.applied.path) }

    private var bootFacts: BootSequence.Facts {
        var facts = BootSequence.Facts()
        (facts.isProvisioned, facts.isOnlyWritten) = (isProvisioned, state.result == .written)
        (facts.isSourcePending, facts.hasTrial) = (state.isBootPending, history.fallback != nil)
        return facts
    }

    /// Returns the unit jobs of the cloud-config that is in force; nil if none was applied.
    private func follow(_ start: BootSequence, _ notify: @escaping (BootEvent) -> Void)
        throws(Diagnostic) -> UnitRequests?
    {
        var (sequence, progress) = (start, Progress())
        while true {
            do throws(Diagnostic) {
                guard let event = try perform(sequence.step, &progress, notify) else { break }
                sequence.advance(after: event, bootFacts)
            } catch {
                outcome.note([error])
                sequence.advance(after: .failed, bootFacts)
            }
        }
        if case .fail(let isRetried) = sequence.step { try failBoot(isRetried: isRetried) }
        return progress.requests
    }

    /// Nil for a step that ends the sequence.
    private func perform(
        _ step: BootSequence.Step, _ progress: inout Progress,
        _ notify: @escaping (BootEvent) -> Void
    ) throws(Diagnostic) -> BootSequence.Event? {
        switch step {
        case .startUnits, .fail, .skip: return nil
        case .findSource(let waitsLong):
            guard let source = try findSource(waitsLong: waitsLong, notify) else { return .done }
            progress.source = source
            return try examine(source)
        case .revertTrial:
            progress.requests = try revert(
                because: "the machine rebooted before it was confirmed", mode: .firstBoot)
        case .applySource(let isNew):
            let (text, name) = (progress.source.text ?? [], progress.source.name)
            state.source = name
            if isNew { try recordPending(text) }
            progress.requests = try apply(text, from: name, .firstBoot, notify)
        case .applyStored(let mode):
            let text = try records.text(.applied) ?? []
            progress.requests = try apply(
                text, from: state.appliedSource ?? "unknown", mode, notify)
        case .applyEmpty:
            progress.requests = try apply(Provisioner.emptyText, from: "none", .firstBoot, notify)
        }
        return progress.requests == nil ? .refused : .done
    }

    private func examine(_ source: SourceData) throws(Diagnostic) -> BootSequence.Event {
        addKeys(of: source.metadata)
        adoptNetwork(of: source, .boot)
        try adopt(source.metadata)
        guard let text = source.text else { return .done }
        return .foundUserData(isNew: try records.text(.boot) != text)
    }

    private func recordPending(_ text: [UInt8]) throws(Diagnostic) {
        state.isBootPending = true
        try saveState(.applying)
        try records.save(text, as: .boot)
    }

    /// A source that does not answer does not fail the boot of a provisioned machine.
    private func findSource(waitsLong: Bool, _ notify: @escaping (BootEvent) -> Void)
        throws(Diagnostic)
        -> SourceData?
    {
        var sources = try DataSources(
            root: nil, timeout: waitsLong ? Limits.firstFetch : Limits.laterFetch, on: loop)
        sources.report = { [self] in
            if $0.kind == .note {
                notify(.waiting($0.message))
            } else {
                outcome.diagnostics.append($0)
            }
        }
        do throws(Diagnostic) {
            return try sources.find()
        } catch {
            guard isProvisioned else { throw error }
            outcome.diagnostics.append(
                Diagnostic(.warning, "\(error.message); the stored cloud-config is used"))
            return nil
        }
    }

    /// Nil if the cloud-config is refused.
    private func apply(
        _ text: [UInt8], from source: String, _ mode: Mode, _ notify: (BootEvent) -> Void
    ) throws(Diagnostic) -> UnitRequests? {
        guard let reading = validate(text) else {
            try addKeys(of: text)
            return nil
        }
        do throws(Diagnostic) {
            try awaitNetwork(reading, text: text, mode: mode, notify)
        } catch {
            // A retry would hold the lock for minutes, against the apply that repairs the network.
            outcome.note([error])
            return nil
        }
        return try converge(text, reading, source: source, mode: mode)
    }

    private func failBoot(isRetried: Bool) throws(Diagnostic) {
        outcome.isRetryable = isRetried
        if state.appliedSource == nil { state.isBootPending = true }
        try holdBackDaemons()
        try saveState(.failed)
    }

    /// A machine that was never provisioned must not found a cluster of its own, even if
    /// martlet.target is enabled.
    private func holdBackDaemons() throws(Diagnostic) {
        guard !isProvisioned, try stores().isEmpty else { return }
        try systemctl.stopDaemons(hostName: try facts().hostName)
    }
}
