internal import Base

/// The four layers of the state, from the top: a transaction's pending writes, the writes since the
/// last checkpoint began, the writes of that checkpoint, and the tables. A read returns the topmost
/// version of a key.
struct Layers {
    private let inPlace = InPlace()
    var pending = Overlay()
    var active = Overlay()
    var frozen = Overlay()
    var tables: any Tables

    /// The newest version of one key in each overlay that has any.
    struct Stack {
        var pending = Version.none
        var active = Version.none
        var frozen = Version.none
    }

    func stack(of key: Bytes) -> Stack {
        Stack(pending: pending.newest(key), active: active.newest(key), frozen: frozen.newest(key))
    }

    @_lifetime(borrow self)
    func key(of stack: Stack) -> Bytes {
        if stack.pending != Version.none { return pending.versions.key(of: stack.pending) }
        if stack.active != Version.none { return active.versions.key(of: stack.active) }
        return frozen.versions.key(of: stack.frozen)
    }

    /// The key's facts as of now; absent when it does not exist.
    func facts(of key: Bytes) -> Facts {
        let number = pending.newest(key)
        if number != Version.none { return pending.versions[number].facts }
        return factsBelowPending(key, at: active.find(key))
    }

    /// The same, when pending is known to have none, and `place` is the key's in active.
    func factsBelowPending(_ key: Bytes, at place: Keys.Place) -> Facts {
        // The facts of a tombstone but for `mod` are those of an absent key.
        if place.isFound { return active.versions[active.newest(at: place)].facts }
        let number = frozen.newest(key)
        if number != Version.none { return frozen.versions[number].facts }
        return tables.get(.current, key) { record in
            guard let record else { return .absent }
            return Layout.Header(record).facts
        }
    }

    /// Hands out the version that is visible at `revision`, if the key exists then.
    func visit<R>(
        _ key: Bytes, at revision: Revision, _ body: (Facts, Bytes) -> R
    ) -> R? {
        let stack = stack(of: key)
        if let found = look(stack, at: revision) {
            return visit(found, body)
        }
        return tables.get(.current, key) { record in
            guard let record else { return nil }
            return visit(key, record, at: revision, body)
        }
    }

    /// Which version of an overlay is visible.
    struct Found {
        enum Where { case pending, active, frozen }
        var layer: Where
        var number: UInt32
    }

    func look(_ stack: Stack, at revision: Revision) -> Found? {
        var number = pending.visible(stack.pending, at: revision)
        if number != Version.none { return Found(layer: .pending, number: number) }
        number = active.visible(stack.active, at: revision)
        if number != Version.none { return Found(layer: .active, number: number) }
        number = frozen.visible(stack.frozen, at: revision)
        if number != Version.none {
            CoverageMark.readDuringCheckpoint.mark()
            return Found(layer: .frozen, number: number)
        }
        return nil
    }

    func visit<R>(_ found: Found, _ body: (Facts, Bytes) -> R) -> R? {
        switch found.layer {
        case .pending: Self.visit(found.number, of: pending, body)
        case .active: Self.visit(found.number, of: active, body)
        case .frozen: Self.visit(found.number, of: frozen, body)
        }
    }

    private static func visit<R>(
        _ number: UInt32, of overlay: borrowing Overlay, _ body: (Facts, Bytes) -> R
    ) -> R? {
        let version = overlay.versions[number]
        guard version.isLive else { return nil }
        return body(version.facts, overlay.versions.value(of: number))
    }

    /// Of the tables' versions of a key, whose newest is `record`.
    func visit<R>(
        _ key: Bytes, _ record: Bytes, at revision: Revision, _ body: (Facts, Bytes) -> R
    ) -> R? {
        let header = Layout.Header(record)
        if header.facts.mod <= revision {
            guard header.isLive else { return nil }
            return body(header.facts, record.extracting(Layout.Header.size...))
        }
        let bound = Layout.Order(revision: revision, sub: 0).nextRevision
        CoverageMark.readFromHistory.mark()
        return visitHistory(key, below: bound, body)
    }

    /// The last version of `key` in the tables before `bound`, if it is no tombstone and not the newest.
    func visitHistory<R>(
        _ key: Bytes, below bound: Layout.Order, _ body: (Facts, Bytes) -> R
    ) -> R? {
        let result: R?? = tables.visitReplaced(key, below: bound) { header, value in
            header.isLive ? body(header.facts, value) : nil
        }
        return result ?? nil
    }
}
