package import Base
package import ClusterModel
package import Wire

/// Decides which blobs one machine fetches and deletes, and what it publishes about them.
///
/// No leader assigns blobs. Each machine applies `BlobPlacement` to the same records.
package struct BlobKeeper {
    package struct Plan: Equatable {
        /// The blobs to copy from other machines.
        package var fetches: [ImageBlob] = []
        /// They are no longer in `inventory`.
        package var deletions: [BlobID] = []
        /// Nil if the machine has nothing to publish.
        package var inventory: BlobInventory?
        /// When to plan again if nothing changes.
        package var next: Instant?
    }

    private enum Change: Hashable {
        case fetch(BlobID)
        case deleteSurplus(BlobID)
        case deleteOrphan(BlobID)
    }

    package var address: String
    package private(set) var records = ImageRecords()
    /// The size of each blob on this machine's disk.
    package private(set) var held: [BlobID: UInt64] = [:]
    private let holder: BlobHolder
    private var named: [BlobID: UInt64] = [:]
    /// The blobs whose last record was deleted.
    private var released: Set<BlobID> = []
    /// Since when each change has been called for.
    private var waiting: [Change: Instant] = [:]
    private var failure: (reason: String, until: Instant)?
    /// The fetches that have failed in a row, and when the next one may begin.
    private var retry: (failures: Int, at: Instant)?

    package init(_ holder: BlobHolder, address: String) {
        (self.holder, self.address) = (holder, address)
    }

    /// `isComplete` means that the records were read again, so that deletions may have been missed.
    package mutating func update(_ new: ImageRecords, isComplete: Bool) {
        let old = exchange(&records, with: new)
        guard old.images != new.images || old.uploads != new.uploads else { return }
        // Whoever pushes again may have made room.
        if new.uploads.keys.contains(where: { old.uploads[$0] == nil }) { failure = nil }
        let before = exchange(&named, with: new.namedBlobs)
        if !isComplete { released.formUnion(before.keys) }
        released = released.filter { named[$0] == nil && held[$0] != nil }
    }

    /// The size that a blob may have; nil if no record names it.
    package func limit(of blob: BlobID) -> UInt64? { named[blob] }

    /// The blob is on the disk from an earlier run, or has passed a verification.
    package mutating func found(_ blob: BlobID, size: UInt64) { held[blob] = size }

    /// The blob has arrived, and is verified and synced.
    package mutating func stored(_ blob: BlobID, size: UInt64) {
        (held[blob], retry) = (size, nil)
        if named[blob] == nil { released.insert(blob) }
    }

    package mutating func lost(_ blob: BlobID) { held[blob] = nil }

    /// The fetch is repeated, and only the last attempt is a failure. Fetches that fail together
    /// count as one.
    package mutating func fetchFailed(_ reason: String, at now: Instant) {
        if let retry, now < retry.at { return }
        let failures = (retry?.failures ?? 0) + 1
        retry = (failures % Limits.fetchAttempts, now + Limits.fetchRetry)
        if failures == Limits.fetchAttempts { failed(reason, isDisk: false, at: now) }
    }

    /// Other machines take this one's place for a while.
    package mutating func failed(_ reason: String, isDisk: Bool, at now: Instant) {
        failure = (reason, now + (isDisk ? Limits.diskPause : Limits.fetchPause))
    }

    /// It requires that the records are current.
    package mutating func plan(at now: Instant) -> Plan {
        if let until = failure?.until, until <= now { failure = nil }
        var inventories = records.inventories
        inventories[holder] = inventory
        let placement = BlobPlacement(inventories)
        var plan = Plan(next: failure?.until)
        let earlier = exchange(&waiting, with: [:])
        for (change, delay) in changes(placement) {
            let since = earlier[change] ?? now
            waiting[change] = since
            var due = since + delay
            if case .fetch = change, let retry { due = max(due, retry.at) }
            if due <= now {
                perform(change, &plan)
            } else {
                plan.next = min(plan.next ?? due, due)
            }
        }
        let isNeeded =
            !holder.isWorker || !held.isEmpty || failure != nil || placement.needsWorkers
        if !named.isEmpty, isNeeded { plan.inventory = inventory }
        return plan
    }

    private mutating func perform(_ change: Change, _ plan: inout Plan) {
        switch change {
        case .fetch(let blob): plan.fetches.append(ImageBlob(sha256: blob, size: named[blob]!))
        case .deleteSurplus(let blob), .deleteOrphan(let blob):
            held[blob] = nil
            released.remove(blob)
            plan.deletions.append(blob)
        }
    }

    private func changes(_ placement: BlobPlacement) -> [(Change, after: Instant.Span)] {
        let uploaded = Set(records.uploads.values.flatMap(\.blobs).map(\.sha256))
        let all = Set(named.keys).union(held.keys).sorted { $0.lexicographicallyPrecedes($1) }
        return all.compactMap { blob in
            guard named[blob] != nil else {
                return (
                    .deleteOrphan(blob), released.contains(blob) ? .seconds(0) : Limits.orphanLife
                )
            }
            let keepers = placement.keepers(of: blob)
            let isKeeper = keepers.contains { $0.holder == holder }
            guard held[blob] != nil else {
                guard isKeeper, !placement.holders(of: blob).isEmpty else { return nil }
                return (.fetch(blob), uploaded.contains(blob) ? .seconds(0) : Limits.repairDelay)
            }
            let isSurplus =
                !isKeeper && !uploaded.contains(blob) && keepers.allSatisfy { $0.has(blob) }
            return isSurplus ? (.deleteSurplus(blob), Limits.surplusLife) : nil
        }
    }

    private var inventory: BlobInventory {
        let uploads = records.uploads.filter { _, image in
            failure != nil || image.blobs.contains { held[$0.sha256] != nil }
        }
        let blobs = held.keys.filter { named[$0] != nil }.sorted {
            $0.lexicographicallyPrecedes($1)
        }
        return BlobInventory(
            address: address, blobs: Array(blobs.joined()),
            uploads: uploads.keys.map(\.name).sorted(), failure: failure?.reason ?? "",
            storedBytes: held.values.reduce(0, +))
    }
}
