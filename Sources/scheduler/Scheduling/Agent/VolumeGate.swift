internal import Base
internal import Placement
internal import UnitFiles
internal import Volumes
internal import Wire

/// The agent's `VolumeLedger`, and what is known of its file.
struct VolumeGate {
    var ledger = VolumeLedger()
    /// The stamps that were last to be saved, and why that failed.
    var saved: [VolumeStamp] = []
    var failure: String?
}

/// Keeps the ledger, and lets no unit start on a volume that has vanished or may be outdated.
extension Agent {
    mutating func handle(_ event: LedgerEvent) {
        switch event {
        case .loaded(let ledger):
            volumeGate.ledger.stamps = ledger.stamps
            volumeGate.ledger.notes = ledger.notes
        case .notes(let notes):
            guard exchange(&volumeGate.ledger.notes, with: notes) != notes else { return }
            effects.append(.file(.saveLedger(volumeGate.ledger)))
        case .cluster(let id):
            guard exchange(&volumeGate.ledger.cluster, with: id) != id else { return }
        case .task(let task, let isDone): volumeGate.ledger.record(task, isDone: isDone)
        }
        findVolumes()
    }

    mutating func acceptGrants(of assignment: Assignment, for unit: String) {
        guard assignment.target != .gone, !assignment.volumes.isEmpty || hasStamps(unit) else {
            return
        }
        let options = reconciler.runtimeOptions(of: unit)
        volumeGate.ledger.accept(
            assignment.volumes, for: unit, using: options?.volumes ?? [],
            latent: options?.latentVolumes ?? [])
        findVolumes()
    }

    /// Whether a copy on another machine could take over from one of this machine's volumes. The
    /// followers of one that has just arrived are not known here yet.
    package var hasFollowers: Bool {
        isAdmitted
            && volumeGate.ledger.stamps.contains {
                $0.tenure == .arrived || $0.mustExist && !$0.followers.isEmpty
            }
    }

    func hasStamps(_ unit: String) -> Bool {
        reconciler.runtimeOptions(of: unit)?.volumes.contains {
            volumeGate.ledger.stamp(of: $0) != nil
        } ?? false
    }

    /// The pending start of `unit` goes on with the result.
    mutating func findVolumes(before unit: String? = nil) {
        guard !volumeGate.ledger.stamps.isEmpty else { return publishLedger() }
        if volumeGate.failure != nil { effects.append(.file(.saveLedger(volumeGate.ledger))) }
        effects.append(.file(.findVolumes(volumeGate.ledger.volumes, before: unit)))
    }

    mutating func handleFound(
        _ result: FileResult, among sought: [UnitVolume], before unit: String?, at now: Instant
    ) {
        if case .done(let names) = result {
            let found = Set(names)
            volumeGate.ledger.observe(sought) { found.contains($0.description) }
        }
        let ledger = volumeGate.ledger
        if exchange(&volumeGate.saved, with: ledger.stamps) != ledger.stamps {
            effects.append(.file(.saveLedger(ledger)))
        }
        publishLedger()
        for (name, reason) in reconciler.withhold(by: ledger.obstacle) {
            if let reason { effects.log(.notice, "'\(name)': \(reason)") }
            planSoon()
        }
        guard let unit, jobs.pending[unit] != nil else { return }
        guard let failure = volumeGate.failure else { return requestStart(unit, at: now) }
        failStart(unit, "cannot save the generations of its volumes: \(failure)", at: now)
    }

    mutating func handleSavedLedger(_ result: FileResult) {
        guard case .failed(let reason) = result else {
            volumeGate.failure = nil
            return
        }
        guard exchange(&volumeGate.failure, with: reason) == nil else { return }
        effects.log(.error, "cannot save the generations of this machine's volumes: \(reason)")
    }

    private mutating func publishLedger() {
        guard volumeGate.ledger.cluster != 0, record.ledger != volumeGate.ledger else { return }
        record.ledger = volumeGate.ledger
        effects.append(.publish(registration.key, record.encoded))
    }
}
