package import Base

/// The signed-in sessions: when each expires, and when its permissions must be checked again.
package struct SessionTable<Session> {
    private var rows:
        [String: (session: Session, began: Instant, checked: Instant, confirmed: Instant)] = [:]

    private static var capacity: Int { 1_000 }
    private static var lifetime: Instant.Span { .seconds(12 * 3_600) }
    private static var checkInterval: Instant.Span { .seconds(10) }
    private static var grace: Instant.Span { .seconds(60) }

    package init() {}

    /// A full table drops the session that has been idle longest.
    package mutating func add(_ session: Session, as key: String, at now: Instant) {
        rows = rows.filter { now.since($0.value.began) < Self.lifetime }
        if rows.count >= Self.capacity,
            let idle = rows.min(by: { $0.value.checked < $1.value.checked })
        {
            rows[idle.key] = nil
        }
        rows[key] = (session, now, now, now)
    }

    /// Records a check that has succeeded.
    package mutating func confirm(_ key: String, at now: Instant) { rows[key]?.confirmed = now }

    /// Whether no check has succeeded for so long that the session must end if the store answers others.
    package func isOverdue(_ key: String, at now: Instant) -> Bool {
        rows[key].map { now.since($0.confirmed) >= Self.grace } ?? true
    }

    package mutating func remove(_ key: String) { rows[key] = nil }

    /// Nil if the session is unknown or has expired. `needsCheck` is true once in each interval.
    package mutating func use(_ key: String, at now: Instant) -> (
        session: Session, needsCheck: Bool
    )? {
        guard let row = rows[key], now.since(row.began) < Self.lifetime else {
            rows[key] = nil
            return nil
        }
        let needsCheck = now.since(row.checked) >= Self.checkInterval
        if needsCheck { rows[key]?.checked = now }
        return (row.session, needsCheck)
    }
}
