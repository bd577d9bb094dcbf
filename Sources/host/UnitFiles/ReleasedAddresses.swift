/// The fixed addresses that units have given back, oldest first.
///
/// Other machines hear late that an address has left a network. So a unit gets the address of another
/// only when all have been used, and then the one that has been free for longest.
package struct ReleasedAddresses: Equatable, Sendable {
    private struct Entry: Equatable {
        var number: UInt32
        var unit: String
    }

    private var entries: [Entry]

    package init(_ text: String) {
        entries = text.split(separator: "\n").compactMap { line in
            let words = line.split(separator: " ")
            guard words.count == 2, let number = UInt32(words[0]) else { return nil }
            return Entry(number: number, unit: String(words[1]))
        }
    }

    package var text: String { entries.map { "\($0.number) \($0.unit)\n" }.joined() }

    package mutating func add(_ number: UInt32, of unit: String) {
        entries.removeAll { $0.number == number }
        entries.append(Entry(number: number, unit: unit))
    }

    /// Nil if all are taken.
    package func number(for name: UnitName, among numbers: ClosedRange<UInt32>, taken: Set<UInt32>)
        -> UInt32?
    {
        let free = entries.filter { numbers.contains($0.number) && !taken.contains($0.number) }
        return free.last { $0.unit == name.description }?.number
            ?? UnitAddress.number(of: name, among: numbers, taken: taken.union(free.map(\.number)))
            ?? free.first?.number
    }
}
