import Base
import Store

/// The two alternating slots beside the log, each of which holds its value twice. The newest that can be
/// read counts.
struct SlotsFile {
    private struct Copy {
        var generation: UInt64
        var value: Slots
    }

    private static let copies = 2
    private var places = [Copy?](repeating: nil, count: 2 * copies)

    private var newest: Copy? {
        places.reduce(nil) { newest, copy in
            guard let copy else { return newest }
            return copy.generation > newest?.generation ?? 0 ? copy : newest
        }
    }

    var value: Slots? { newest?.value }

    private func places(of generation: UInt64) -> Range<Int> {
        let first = Int(generation % 2) * SlotsFile.copies
        return first..<first + SlotsFile.copies
    }

    mutating func save(_ value: Slots) {
        let copy = Copy(generation: (newest?.generation ?? 0) + 1, value: value)
        for place in places(of: copy.generation) { places[place] = copy }
    }

    /// Power goes while this was being saved: each copy was written, or not, or is unreadable now.
    mutating func crash(during value: Slots, _ generator: inout SeededGenerator) {
        let copy = Copy(generation: (newest?.generation ?? 0) + 1, value: value)
        for place in places(of: copy.generation) {
            switch generator.below(3) {
            case 0: break
            case 1: places[place] = copy
            default: places[place] = nil
            }
        }
    }

    /// One copy cannot be read any more; never the last one of the newest value, since nobody could
    /// tell that there had been one.
    mutating func rot(_ generator: inout SeededGenerator) -> Bool {
        guard let newest else { return false }
        let readable = places(of: newest.generation).filter { places[$0] != nil }
        guard readable.count == SlotsFile.copies else { return false }
        places[generator.pick(readable)] = nil
        return true
    }

    /// Nothing can be read any more.
    mutating func lose() { places = places.map { _ in nil } }
}
