/// Counts coverage marks: rare code paths that a simulation should reach.
///
/// Each target lists its marks in an enum, so a report can also show those that were never reached.
/// Only simulations enable counting; otherwise a mark costs one load of a flag.
public enum Coverage {
    @usableFromInline nonisolated(unsafe) private(set) static var isCounting = false
    nonisolated(unsafe) private static var counts: [String: Int] = [:]

    /// Resets the counts and enables counting. Not thread-safe.
    package static func startCounting() {
        unsafe counts = [:]
        unsafe isCounting = true
    }

    package static func count(of situation: some CoveragePoint) -> Int {
        unsafe counts[situation.rawValue] ?? 0
    }

    @inlinable public static func record(_ situation: some CoveragePoint) {
        if unsafe isCounting { add(situation.rawValue) }
    }

    @usableFromInline static func add(_ words: String) {
        unsafe counts[words, default: 0] += 1
    }
}

/// A target's enum of coverage marks. Each raw value is a unique, human-readable description.
public protocol CoveragePoint: CaseIterable, RawRepresentable<String>, Sendable {}

extension CoveragePoint {
    /// Records that this code path was reached.
    @inlinable public func mark() { Coverage.record(self) }
}
