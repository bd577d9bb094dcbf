/// Situations that are rare, counted where the code meets them.
///
/// Picture a birdwatcher's list: it says which birds there are, so that it also shows the ones that were
/// never seen. Whoever simulates the store learns from it what the simulated worlds have never made.
///
/// Only a simulation counts. Elsewhere a mark costs one look at a word that never changes.
public enum Marks {
    @usableFromInline nonisolated(unsafe) private(set) static var isCounting = false
    nonisolated(unsafe) private static var counts: [String: Int] = [:]

    /// Begins to count, from nothing. For programs that do one thing at a time.
    package static func count() {
        unsafe counts = [:]
        unsafe isCounting = true
    }

    package static func count(of situation: some Situation) -> Int {
        unsafe counts[situation.rawValue] ?? 0
    }

    @inlinable public static func note(_ situation: some Situation) {
        if unsafe isCounting { add(situation.rawValue) }
    }

    @usableFromInline static func add(_ words: String) {
        unsafe counts[words, default: 0] += 1
    }
}

/// What each room lists as `Rare`: a name for the code, and words for people that nothing else has.
public protocol Situation: CaseIterable, RawRepresentable<String>, Sendable {}

extension Situation {
    /// It is so here and now.
    @inlinable public func mark() { Marks.note(self) }
}
