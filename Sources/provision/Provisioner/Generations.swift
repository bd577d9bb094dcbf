package import Base
package import CloudConfig
internal import PlatformData

/// The history of cloud-configs, rollbacks, and trials that are reverted unless they are confirmed.
extension Provisioner {
    package func generations() throws(Diagnostic) -> History {
        try records.history(ifDamaged: { _ in })
    }

    /// Applies an earlier generation; by default the last one that was in force and worked. The
    /// generation 0 is no cloud-config.
    package func rollback(to number: Int?, timeout: Instant.Span, asTrial: Bool = false) -> Outcome
    {
        do throws(Diagnostic) {
            if isLive { try checkPrivileges() }
            let history = try generations()
            guard let target = number ?? history.previous else {
                throw Diagnostic(
                    .error, "there is no earlier generation; see 'martlet provision history'")
            }
            let text = try text(ofGeneration: target, in: history)
            return apply(
                SourceData(name: "rollback to generation \(target)", text: text), timeout: timeout,
                asTrial: asTrial, generation: target)
        } catch {
            outcome.diagnostics.append(error)
            return outcome
        }
    }

    /// Keeps what the trial has applied.
    package func confirmTrial() throws(Diagnostic) {
        let lock = try lock()
        defer { lock.release() }
        history = try generations()
        history.endTrial()
        history.markCurrent(hasFailed: false)
        try records.save(history)
    }

    /// Goes back to the generation before the trial. Nil if there is no trial.
    package func revertTrial(because reason: String, timeout: Instant.Span) -> Outcome? {
        do throws(Diagnostic) {
            let lock = try lock()
            try loadState()
            guard history.fallback != nil else { return nil }
            let requests = try revert(because: reason, mode: .manual)
            lock.release()
            if let requests { try finish(requests, timeout: timeout) }
        } catch {
            outcome.diagnostics.append(error)
        }
        return outcome
    }

    /// The lock must be held.
    func revert(because reason: String, mode: Mode) throws(Diagnostic) -> UnitRequests? {
        guard let target = history.fallback else { return nil }
        isTrial = true
        history.rejectTrial(because: reason)
        let text = try text(ofGeneration: target, in: history)
        guard let reading = validate(text) else { return nil }
        outcome.diagnostics.append(Diagnostic(.warning, "the last change was reverted: \(reason)"))
        let source = history.generations.first { $0.number == target }?.source ?? "none"
        let requests = try converge(text, reading, source: source, mode: mode, generation: target)
        if requests != nil { history.undoTrial() }
        try records.save(history)
        return requests
    }

    private func text(ofGeneration number: Int, in history: History) throws(Diagnostic) -> [UInt8] {
        if number == 0 { return Provisioner.emptyText }
        guard history.generations.contains(where: { $0.number == number }),
            let text = try records.text(ofGeneration: number)
        else {
            throw Diagnostic(
                .error, "there is no generation \(number); see 'martlet provision history'")
        }
        return text
    }

    /// Makes `text` the stored cloud-config: as the generation `number`, or as a new one if it differs.
    func saveGeneration(_ text: [UInt8], source: String, as number: Int?) throws(Diagnostic) {
        if let number { history.restore(number) } else { try addGeneration(text, source: source) }
        try records.save(history)
        try records.save(text, as: .applied)
        state.appliedSource = source
    }

    /// Records whether the current generation works. One that has worked is not blamed for a later
    /// failure, and a trial is judged by its end.
    func judgeGeneration() throws(Diagnostic) {
        let stored = try generations()
        guard stored.current == history.current, stored.fallback == nil,
            !outcome.hasFailed || addedGeneration == stored.current
        else { return }
        history = stored
        history.markCurrent(hasFailed: outcome.hasFailed)
        if history != stored { try records.save(history) }
    }

    /// A release without a history has left only the stored cloud-config.
    func adoptStoredText() throws(Diagnostic) {
        guard history.generations.isEmpty, let text = try records.text(.applied) else { return }
        try addGeneration(text, source: state.appliedSource ?? "unknown", time: state.time)
        addedGeneration = nil
        try records.save(history)
    }

    private func addGeneration(_ text: [UInt8], source: String, time: String? = nil)
        throws(Diagnostic)
    {
        guard try records.text(ofGeneration: history.current) != text else { return }
        let dropped = history.add(source: source, time: time ?? Provisioner.now)
        addedGeneration = history.current
        try records.save(text, asGeneration: history.current)
        for number in dropped { try records.remove(generation: number) }
    }
}
