internal import Base

/// What was written since the checkpoint before, set aside to be written into tables: on another
/// thread, in one transaction of the engine. It may be written again when that failed.
package struct Checkpoint: Sendable {
    let meta: Meta
    let overlay: Overlay
    /// One for each attempt that had any, oldest first.
    let leases: [Leases.Changes]
    let membership: [UInt8]
    let records: Records.RecordOverlay
    let keyCounts: [KeyCountIndex.Change]
    /// The attempt before it found no disk space.
    var isRetry = false

    /// The log entry up to which the tables will hold the state.
    package var mark: Mark { meta.mark }
    package var digest: UInt64 { meta.digest.state }

    /// Writes everything, and removes a bounded part of what was compacted.
    package func write(into tables: some WritableTables) {
        let before = Meta.read(from: tables)
        let omitsCompacted = isRetry && before.revision < meta.compacted
        if omitsCompacted {
            writeUncompacted(into: tables)
        } else {
            tables.walk(.current)
            let replaced = writeKeys(into: tables)
            // An attempt that was reported as failed may have written its events all the same.
            writeEvents(from: before.revision.next, replaced, into: tables)
        }
        tables.walk(nil)
        for changes in leases {
            for lease in changes.ended { tables.delete(.leases, Layout.lease(lease).span) }
            for lease in changes.written { write(lease, into: tables) }
        }
        records.write(into: tables)
        for change in keyCounts { change.write(into: tables) }
        var meta = meta
        meta.purged = before.purged
        if omitsCompacted {
            purgeAll(&meta, in: tables)
        } else {
            purge(&meta, after: before, in: tables)
        }
        put(Meta.key, meta.encoded, into: tables)
        put(Meta.membershipKey, membership, into: tables)
    }

    private func put(_ key: [UInt8], _ value: [UInt8], into tables: some WritableTables) {
        tables.put(.meta, key.span, value.span)
    }

    /// Writes the newest version of each key, in their order; returns what the tables had, by the keys' numbers.
    ///
    /// Events are written as they came, and a key's page lies anywhere: to search it for each event would be
    /// to wait for the memory a dozen times. So the place is noted here, on the way from page to page.
    private func writeKeys(into tables: some WritableTables) -> [RecordLocation] {
        var replaced = [RecordLocation](repeating: .none, count: overlay.versions.keys.count)
        overlay.handfuls { numbers in
            foresee(numbers, in: tables)
            for index in numbers.indices { replaced.prefetch(keyNumber(of: numbers[index])) }
            for index in numbers.indices {
                let number = numbers[index]
                let location = tables.locate(overlay.versions.key(of: number))
                detach(location, in: tables)
                write(number, into: tables)
                replaced[keyNumber(of: number)] = location
                tables.pause()
            }
        }
        return replaced
    }

    func keyNumber(of number: UInt32) -> Int { Int(overlay.versions[number].key) }

    /// Tells the tables of keys that are about to be written.
    private func foresee(_ numbers: Swift.Span<UInt32>, in tables: some WritableTables) {
        guard tables.isVast else { return }
        var keys = KeyBatch()
        for index in numbers.indices { keys.append(overlay.versions.key(of: numbers[index])) }
        tables.prefetch(keys, toWrite: true)
    }

    private func writeEvents(
        from first: Revision, _ replaced: [RecordLocation], into tables: some WritableTables
    ) {
        let next = successors()
        var event: [UInt8] = []
        var historyIndex = HistoryIndexWriter()
        for number in UInt32(overlay.versions.first(from: first))..<UInt32(overlay.versions.count) {
            overlay.versions.prefetch(behind: number)
            prefetch(replaced, behind: number, in: tables)
            let version = overlay.versions[number]
            let key = overlay.versions.key(of: number)
            Layout.Event.encode(version.kind, key, next: next[Int(number)], into: &event)
            if version.previous != Version.none {
                append(version.previous, to: &event)
            } else {
                tables.visit(replaced[Int(version.key)]) { event.append($0) }
            }
            historyIndex.put(event: event.span, at: Layout.Header(version).order, into: tables)
            tables.pause()
        }
        tables.walk(.history)
        historyIndex.flush(to: tables)
    }

    /// Asks for what the tables had of the keys of the next batch of versions. Each lies on another page of
    /// the map, and the processor looks several of those up at once only if nothing comes between.
    private func prefetch(
        _ replaced: [RecordLocation], behind number: UInt32, in tables: some WritableTables
    ) {
        let handful = UInt32(Versions.NumberBatch.count)
        guard number % handful == 0, Int(number + 2 * handful) <= overlay.versions.count else {
            return
        }
        for next in number + handful..<number + 2 * handful {
            let version = overlay.versions[next]
            if version.previous == Version.none { tables.prefetch(replaced[Int(version.key)]) }
        }
    }

    /// When the key of each version was written next.
    func successors() -> [Layout.Order?] {
        var next = [Layout.Order?](repeating: nil, count: overlay.versions.count)
        for number in 0..<UInt32(overlay.versions.count) {
            let version = overlay.versions[number]
            guard version.previous != Version.none else { continue }
            next[Int(version.previous)] = Layout.Header(version).order
        }
        return next
    }

    /// The tables' version of a key leaves its lease.
    func detach(_ location: RecordLocation, in tables: some WritableTables) {
        var replaced: Layout.Header?
        tables.visit(location) { record in
            if !record.isEmpty { replaced = Layout.Header(record) }
        }
        guard let replaced, replaced.facts.lease != .none else { return }
        tables.delete(
            .attachments, Layout.attachment(replaced.facts.lease, replaced.order).span)
    }

    /// The newest version of a key.
    func write(_ number: UInt32, into tables: some WritableTables) {
        let key = overlay.versions.key(of: number)
        var record: [UInt8] = []
        record.reserveCapacity(Layout.Header.size + Int(overlay.versions[number].valueCount))
        append(number, to: &record)
        tables.put(.current, key, record.span)
        let header = Layout.Header(overlay.versions[number])
        guard header.facts.lease != .none else { return }
        tables.put(.attachments, Layout.attachment(header.facts.lease, header.order).span, key)
    }

    func append(_ number: UInt32, to record: inout [UInt8]) {
        Layout.Header(overlay.versions[number]).append(to: &record)
        record.append(overlay.versions.value(of: number))
    }

    private func write(_ lease: Leases.Lease, into tables: some WritableTables) {
        let key = Layout.lease(lease.id)
        var record: [UInt8] = []
        record.append(little: lease.ttl)
        record.append(little: lease.expiry.nanoseconds)
        tables.put(.leases, key.span, record.span)
    }
}

// Removal of what was compacted.
//
// Every event before the compacted revision replaced at most one version of its key that is still
// there, for the events before it removed the earlier ones. That version goes, and the event, and if
// the event was a deletion, the tombstone: from then on nothing hides behind it. The events of the
// compacted revision itself stay for watches, but lose the versions that they replaced.
extension Checkpoint {
    /// Compacted events, and what goes with them besides the versions that they hold.
    private struct Removals {
        var count = 0
        var last = Layout.beginning
        /// Hashes of their keys, and where they are.
        var historyIndex: [(UInt64, Layout.Order)] = []
        /// Deletions, and what an earlier program wrote.
        var others: [Removal] = []
    }

    private struct Removal {
        var order: Layout.Order
        var kind: EventKind
        var key: [UInt8]
        /// The version that it replaced is not in `history`.
        var isWhole: Bool
    }

    private func purge(_ meta: inout Meta, after before: Meta, in tables: some WritableTables) {
        var left = Limits.removalsPerCheckpoint + 2 * overlay.versions.count
        while left > 0, let count = purge(&meta, limit: left, in: tables) {
            tables.pause()
            left -= count
        }
        // An event needs the next one of its key, so those of the compacted revision come last.
        guard meta.compacted > before.compacted || meta.purged != before.purged,
            removals(after: meta.purged, limit: 1, in: tables).count == 0
        else { return }
        dropReplacedVersions(at: meta.compacted, in: tables)
    }

    /// Removes all compacted events, and notes those of the overlay as removed.
    private func purgeAll(_ meta: inout Meta, in tables: some WritableTables) {
        while purge(&meta, limit: .max, in: tables) != nil {}
        let omitted = overlay.versions.first(from: meta.compacted)
        guard omitted > 0 else { return }
        meta.purged = Layout.Header(overlay.versions[UInt32(omitted - 1)]).order
    }

    /// Removes one batch and returns its size; nil if nothing is left.
    private func purge(_ meta: inout Meta, limit: Int, in tables: some WritableTables) -> Int? {
        let removals = removals(
            after: meta.purged, limit: min(limit, Limits.removalBatch), in: tables)
        guard removals.count > 0 else { return nil }
        let (from, to) = (Layout.event(meta.purged), Layout.event(removals.last.next))
        tables.delete(.events, from: from.span, to: to.span)
        for (hash, order) in removals.historyIndex { tables.deleteIndexEntry(hash, order) }
        for removal in removals.others { remove(removal, in: tables) }
        CoverageMark.compactedRemoved.mark()
        meta.purged = removals.last
        return removals.count
    }

    /// Rewrites the events of a revision without the versions of earlier revisions.
    private func dropReplacedVersions(at revision: Revision, in tables: some WritableTables) {
        typealias Rewritten = (order: Layout.Order, record: [UInt8])
        var start = Layout.Order(revision: revision, sub: 0)
        let to = Layout.event(start.nextRevision)
        while true {
            var batch: [Rewritten] = []
            let from = Layout.event(start)
            tables.scan(.events, from: from.span, to: to.span, descending: false) { place, record in
                let event = Layout.Event(record)
                if !event.replaced.isEmpty, Layout.Header(event.replaced).facts.mod < revision {
                    let rest = record.extracting(..<(record.count - event.replaced.count))
                    batch.append((Layout.Order(endOf: place), rest.array))
                }
                return batch.count < Limits.removalBatch
            }
            guard let last = batch.last else { return }
            for (order, record) in batch {
                let place = Layout.event(order)
                tables.put(.events, place.span, record.span)
            }
            tables.pause()
            start = last.order.next
        }
    }

    private func removals(
        after purged: Layout.Order, limit: Int, in tables: some WritableTables
    ) -> Removals {
        var removals = Removals()
        let from = Layout.event(purged)
        let to = Layout.event(Layout.Order(revision: max(meta.compacted, .zero), sub: 0))
        guard from.span.compared(to: to.span) < 0 else { return removals }
        tables.scan(.events, from: from.span, to: to.span, descending: false) { place, record in
            let event = Layout.Event(record)
            removals.count += 1
            removals.last = Layout.Order(endOf: place)
            if Layout.isIndexed(place: place) {
                removals.historyIndex.append((Hash64.of(event.key), removals.last))
            }
            if event.kind == .delete || !event.isWhole {
                removals.others.append(
                    Removal(
                        order: removals.last, kind: event.kind, key: event.key.array,
                        isWhole: event.isWhole))
            }
            return removals.count < limit
        }
        return removals
    }

    private func remove(_ removal: Removal, in tables: some WritableTables) {
        let key = removal.key.span
        if !removal.isWhole { removeFiled(removal, in: tables) }
        guard removal.kind == .delete else { return }
        let isNewest = tables.get(.current, key) { record in
            guard let record else { return false }
            return Layout.Header(record).order == removal.order
        }
        guard isNewest else { return CoverageMark.deletedKeyReborn.mark() }
        tables.delete(.current, key)
        CoverageMark.tombstoneRemoved.mark()
    }

    /// Removes what an earlier program filed of the key before the event; and the event's own version, if it
    /// is a tombstone.
    private func removeFiled(_ removal: Removal, in tables: some WritableTables) {
        let hash = Hash64.of(removal.key)
        let isDeletion = removal.kind == .delete
        let from = Layout.history(hash, Layout.beginning)
        let to = Layout.history(hash, isDeletion ? removal.order.next : removal.order)
        var filed: [[UInt8]] = []
        tables.scan(.history, from: from.span, to: to.span, descending: false) { place, record in
            guard !Layout.isIndexKey(place) else { return true }
            if Layout.Superseded(record).key.compared(to: removal.key.span) == 0 {
                filed.append(place.array)
            }
            return true
        }
        for place in filed { tables.delete(.history, place.span) }
    }
}
