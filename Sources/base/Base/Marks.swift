/// Counts coverage marks: rare code paths that a simulation should reach.
///
/// Each target lists its marks in an enum, so a report can also show those that were never reached.
/// Only simulations enable counting; otherwise a mark costs one load of a flag.
public enum Marks {
    @usableFromInline nonisolated(unsafe) private(set) static var isCounting = false
    nonisolated(unsafe) private static var counts: [String: Int] = [:]

    /// Resets the counts and enables counting. Not thread-safe.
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

/// A target's enum of coverage marks. Each raw value is a unique, human-readable description.
public protocol Situation: CaseIterable, RawRepresentable<String>, Sendable {}

extension Situation {
    /// Records that this code path was reached.
    @inlinable public func mark() { Marks.note(self) }
}
