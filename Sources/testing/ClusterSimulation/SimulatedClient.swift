import Base
import Scheduling
import Simulation
import Wire

/// A model of the client's `Replica`: a watched copy of the keys under one prefix.
final class SimulatedReplica {
    private let process: Process
    private let prefix: [UInt8]
    private let group: UInt64
    private var onNotice: (WatchUpdate) -> Void
    /// How many of the store's changes have been delivered; nil during a full read.
    private var seen: Int?
    /// The cluster that the snapshot came from.
    private var cluster: Int?
    private var isBusy = false
    private var isOver = false

    init(_ process: Process, _ prefix: [UInt8], onNotice: @escaping (WatchUpdate) -> Void) {
        self.process = process
        self.prefix = prefix
        group = prefix.group
        self.onNotice = onNotice
        process.replicas.append(self)
        process.atEnd { [weak self] in self?.cancel() }
        read()
    }

    func cancel() {
        isOver = true
        onNotice = { _ in }
        process.replicas.removeAll { $0 === self }
    }

    private func read() {
        seen = nil
        process.ask { [prefix] store in
            (store.range(prefix), store.changes.count)
        } then: {
            [self] answer in
            guard !isOver else { return }
            guard let (pairs, count) = answer else {
                return process.after(.milliseconds(250)) { [self] in if !isOver { read() } }
            }
            (seen, cluster) = (count, process.cluster)
            onNotice(.snapshot(pairs))
            deliverChanges()
        }
    }

    /// `groups` are those of the keys that have changed.
    func storeChanged(from start: Int, to end: Int, in groups: UInt64) {
        if groups & group == 0, !isBusy, seen ?? -1 == start {
            seen = end
        } else {
            deliverChanges()
        }
    }

    /// Delivers all new changes in one batch.
    private func deliverChanges() {
        guard !isOver, !isBusy, let seen else { return }
        let world = process.world
        guard cluster == world.store.cluster else { return read() }
        guard seen < world.store.changes.count else { return }
        let changes = world.store.changes
        guard changes[seen...].contains(where: { $0.key.starts(with: prefix) }) else {
            self.seen = changes.count
            return
        }
        isBusy = true
        // Capturing the array would make the store copy it at its next change.
        process.after(world.delay(process.node)) { [self, end = changes.count] in arrive(end) }
    }

    private func arrive(_ end: Int) {
        isBusy = false
        guard !isOver, let seen else { return }
        let world = process.world
        guard cluster == world.store.cluster else { return read() }
        guard end >= seen else { return deliverChanges() }
        guard !world.isLost(process.node) else {
            // Missed changes are delivered after reconnecting, unless they were compacted.
            isBusy = true
            return process.after(.milliseconds(100)) { [self] in
                isBusy = false
                if world.network.once(in: 50) { read() } else { deliverChanges() }
            }
        }
        self.seen = end
        let changes = world.store.changes[seen..<end].filter { $0.key.starts(with: prefix) }
        onNotice(.changes(changes.map(\.event)))
        deliverChanges()
    }
}

/// A model of the client's `LeaseKeeper`: renews a lease, and reports when it may have
/// expired.
final class SimulatedLeaseKeeper {
    private let process: Process
    private let lease: Int64
    private let ttl: Instant.Span
    private var safeUntil: Instant
    private let alarm: Alarm
    private var onLost: (() -> Void)?

    init(
        _ process: Process, lease: Int64, seconds: UInt64, granted: Instant,
        onLost: @escaping () -> Void
    ) {
        self.process = process
        self.lease = lease
        self.onLost = onLost
        ttl = .seconds(seconds)
        safeUntil = granted + ttl
        alarm = Alarm(process)
        process.atEnd { [weak self] in self?.close() }
        process.onClusterChange { [weak self] in self?.lose() }
        scheduleRenewal()
    }

    func close() {
        onLost = nil
        alarm.stop()
    }

    private func scheduleRenewal() {
        let pause = Instant.Span(nanoseconds: ttl.nanoseconds / 3)
        alarm.set(at: process.now + pause) { [self] in renew() }
    }

    private func renew() {
        let sent = process.now
        guard sent < safeUntil else { return lose() }
        let world = process.world
        process.ask(for: safeUntil.since(sent)) { [lease] in
            $0.renew(lease, at: world.now)
        } then: {
            [self] isAlive in
            guard onLost != nil else { return }
            guard isAlive == true else { return lose() }
            safeUntil = sent + ttl
            scheduleRenewal()
        }
    }

    private func lose() {
        let told = onLost
        close()
        told?()
    }
}

/// A model of the client's `LeasedRecords`: the records that only this machine writes, on one
/// lease.
final class SimulatedOwnRecords {
    private let process: Process
    private var wanted: [[UInt8]: [UInt8]] = [:]
    /// Keys whose latest value is not in the store yet, in the order in which they changed.
    private var dirtyKeys: [[UInt8]] = []
    private var lease: Int64?
    private var keeper: SimulatedLeaseKeeper?
    private var isBusy = false
    private var isSilent = true
    /// The number of the latest write. The session keeps an earlier one from being repeated after it.
    private var sequence = 0

    init(_ process: Process) { self.process = process }

    func begin() {
        isSilent = false
        push()
    }

    func set(_ key: [UInt8], _ value: [UInt8]?) {
        guard wanted[key] != value else { return }
        wanted[key] = value
        write(key)
    }

    func write(_ key: [UInt8]) {
        if !dirtyKeys.contains(key) { dirtyKeys.append(key) }
        push()
    }

    private func push() {
        guard !isSilent, !isBusy, !dirtyKeys.isEmpty else { return }
        isBusy = true
        guard let lease else { return grant() }
        let keys = Array(dirtyKeys.prefix(Limits.records))
        dirtyKeys.removeFirst(keys.count)
        let writes = keys.map { key in
            wanted[key].map { SimulatedStore.Write.put(key, $0) } ?? .delete(key)
        }
        sequence += 1
        process.ask { [self, number = sequence] in
            number == sequence ? $0.commit(writes, lease: lease) : .done
        } then: { [self] outcome in
            isBusy = false
            if outcome != .done { dirtyKeys = keys.filter { !dirtyKeys.contains($0) } + dirtyKeys }
            switch outcome {
            case .done: push()
            case .leaseNotFound: lose()
            default: process.after(Limits.recordRest) { [self] in push() }
            }
        }
    }

    private func grant() {
        let asked = process.now
        let world = process.world
        process.ask {
            $0.grant(seconds: Limits.recordLife, at: world.now)
        } then: {
            [self] granted in
            isBusy = false
            guard let granted, let granted else {
                return process.after(Limits.recordRest) { [self] in push() }
            }
            lease = granted
            keeper = SimulatedLeaseKeeper(
                process, lease: granted, seconds: Limits.recordLife, granted: asked,
                onLost: { [self] in lose() })
            push()
        }
    }

    private func lose() {
        keeper?.close()
        keeper = nil
        lease = nil
        dirtyKeys = wanted.keys.sorted { $0.lexicographicallyPrecedes($1) }
        push()
    }
}
