/// What the store is to hold for us, and what of that it was not told yet.
///
/// Picture a clerk with a list of corrections for an office that is often closed. Only the last word on
/// each matter is kept; when the office opens he hands in a pile, and strikes out what it has taken.
package struct Ledger: Equatable, Sendable {
    package typealias Line = (key: [UInt8], value: [UInt8]?)

    private var wanted: [[UInt8]: [UInt8]] = [:]
    private var open: Set<[UInt8]> = []

    package init() {}

    package var isSettled: Bool { open.isEmpty }

    /// Nil: it is not to be there.
    package mutating func want(_ key: [UInt8], _ value: [UInt8]?) {
        guard wanted[key] != value || value == nil else { return }
        wanted[key] = value
        open.insert(key)
    }

    /// The store has a record that only we may write: if nobody here wants it, it is of a former life.
    package mutating func found(_ key: [UInt8]) {
        if wanted[key] == nil { open.insert(key) }
    }

    /// The store does not have it any more.
    package mutating func missed(_ key: [UInt8]) {
        if wanted[key] != nil { open.insert(key) }
    }

    /// The lease has ended, and all that hung on it.
    package mutating func loseAll() { open.formUnion(wanted.keys) }

    /// The next lines to hand in, in order.
    package func next() -> [Line] {
        open.sorted { $0.lexicographicallyPrecedes($1) }.prefix(Limits.records)
            .map { ($0, wanted[$0]) }
    }

    /// They were taken; what was changed since stays open.
    package mutating func taken(_ lines: [Line]) {
        for line in lines where wanted[line.key] == line.value { open.remove(line.key) }
    }
}
