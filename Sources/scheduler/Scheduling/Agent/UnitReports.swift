internal import Base
internal import ClusterModel
internal import Placement
internal import Records
internal import Wire

/// Adds to the reconciler's reports what it does not keep: restarts, crash loops and pulls.
struct UnitReports {
    private struct Entry {
        /// The reconciler's report, and the one that the store was given.
        var plain: UnitReport?
        var published: UnitReport?
        /// That of the assignment which `history` is about.
        var revision: UInt64 = 0
        /// Nil unless the unit is meant to keep running.
        var history: RestartHistory?
    }

    private var entries: [String: Entry] = [:]
    /// The images that starts wait for, and when each is worth reporting.
    private var pulls: [String: (image: String, due: Instant)] = [:]
    /// When each report must be looked at again.
    private var reviews: [String: Instant] = [:]

    var due: Instant { reviews.values.min() ?? .never }

    var publishedUnits: [String] { entries.filter { $1.published != nil }.keys.sorted() }

    /// A new unit file, a restart on request and a stop each begin a new history.
    mutating func assign(_ unit: String, _ assignment: Assignment, isJob: Bool) {
        var entry = entries[unit] ?? Entry()
        guard entry.revision != assignment.revision else { return }
        entry.revision = assignment.revision
        entry.history = assignment.target == .running && !isJob ? RestartHistory() : nil
        entries[unit] = entry
        reviews[unit] = .zero
    }

    /// Takes every change of systemd's state, since the reconciler's reports skip short ones.
    mutating func observe(_ unit: UnitState, at now: Instant) {
        guard let old = entries[unit.name]?.history else { return }
        entries[unit.name]?.history?.observe(unit, at: now)
        if entries[unit.name]?.history != old { reviews[unit.name] = .zero }
    }

    mutating func setPulls(_ images: [String: String], at now: Instant) {
        for unit in Set(images.keys).union(pulls.keys) where images[unit] != pulls[unit]?.image {
            pulls[unit] = images[unit].map { ($0, now + Limits.quietPull) }
            reviews[unit] = .zero
        }
    }

    /// The report to publish in place of the reconciler's.
    mutating func set(_ report: Reconciler.Report?, of unit: String, at time: Time) -> UnitReport? {
        guard let report else {
            (entries[unit], reviews[unit]) = (nil, nil)
            return nil
        }
        entries[unit, default: Entry()].plain = UnitReport(report, since: time.wall)
        entries[unit]?.history?.observe(report, at: time.now)
        return review(unit, at: time)
    }

    /// The reports that have changed without the reconciler.
    mutating func takeChanges(at time: Time) -> [(unit: String, report: UnitReport?)] {
        reviews.filter { $1 <= time.now }.keys.sorted().compactMap { unit in
            let old = entries[unit]?.published
            let report = review(unit, at: time)
            return report == old ? nil : (unit, report)
        }
    }

    private mutating func review(_ unit: String, at time: Time) -> UnitReport? {
        reviews[unit] = nil
        guard var entry = entries[unit] else { return nil }
        var report = entry.plain
        if let pull = pulls[unit], pull.due <= time.now {
            let since = entry.published?.since ?? time.wall
            report = report ?? UnitReport(active: "activating", sub: "pulling", since: since)
            report?.pulling = pull.image
        }
        if report != nil { entry.history?.describe(in: &report!, at: time) }
        let times = [pulls[unit]?.due, entry.history?.loopEnd].compactMap { $0 }
        reviews[unit] = times.filter { $0 > time.now && $0 != .never }.min()
        entry.published = report
        entries[unit] = entry
        return report
    }
}
