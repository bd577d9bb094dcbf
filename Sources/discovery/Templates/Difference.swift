/// What changes from one text to another, as `diff -u` shows it.
package enum Difference {
    /// Lines around a change that are shown with it.
    private static let around = 3

    /// By the sign before its line: ' ', '-' or '+'.
    private enum Edit: UInt8 {
        case keep = 0x20
        case remove = 0x2D
        case add = 0x2B
    }

    /// Each with its line feed, which the last may lack. A text can have millions.
    private struct Lines: RandomAccessCollection {
        private let text: [UInt8]
        private var bounds = [0]

        init(_ text: [UInt8]) {
            self.text = text
            for at in text.indices where text[at] == 0x0A { bounds.append(at + 1) }
            if bounds.last != text.count { bounds.append(text.count) }
        }

        var startIndex: Int { 0 }
        var endIndex: Int { bounds.count - 1 }
        subscript(line: Int) -> ArraySlice<UInt8> { text[bounds[line]..<bounds[line + 1]] }
    }

    /// Empty when nothing changes.
    package static func unified(
        _ old: [UInt8], _ new: [UInt8], names: (old: String, new: String)
    ) -> [UInt8] {
        guard old != new else { return [] }
        var text = Array("--- \(names.old)\n+++ \(names.new)\n".utf8)
        let lines = (old: Lines(old), new: Lines(new))
        let edits = edits(lines.old, lines.new)
        var rest = (old: lines.old[...], new: lines.new[...])
        var at = 0
        while let first = edits[at...].firstIndex(where: { $0 != .keep }) {
            let start = max(at, first - around)
            var end = first
            var kept = 0
            while end < edits.count, kept <= 2 * around {
                kept = edits[end] == .keep ? kept + 1 : 0
                end += 1
            }
            end -= max(0, kept - around)
            rest = (rest.old.dropFirst(start - at), rest.new.dropFirst(start - at))
            add(edits[start..<end], taking: &rest, to: &text)
            at = end
        }
        return text
    }

    /// One hunk, of the lines that come first in `rest`.
    private static func add(
        _ edits: ArraySlice<Edit>, taking rest: inout (old: Slice<Lines>, new: Slice<Lines>),
        to text: inout [UInt8]
    ) {
        let old = edits.count { $0 != .add }
        let new = edits.count { $0 != .remove }
        let places = (rest.old.startIndex + min(old, 1), rest.new.startIndex + min(new, 1))
        text += Array("@@ -\(places.0),\(old) +\(places.1),\(new) @@\n".utf8)
        for edit in edits {
            text.append(edit.rawValue)
            text += edit == .add ? rest.new.removeFirst() : rest.old.removeFirst()
            if edit == .keep { rest.new.removeFirst() }
            if text.last != 0x0A { text += Array("\n\\ No newline at end of file\n".utf8) }
        }
    }

    private static func edits(_ old: Lines, _ new: Lines) -> [Edit] {
        let least = min(old.count, new.count)
        let head = (0..<least).first { old[$0] != new[$0] } ?? least
        let tail =
            (0..<(least - head)).first { old[old.count - 1 - $0] != new[new.count - 1 - $0] }
            ?? least - head
        let middle = shortest(old[head..<(old.count - tail)], new[head..<(new.count - tail)])
        return Array(repeating: .keep, count: head) + middle + Array(repeating: .keep, count: tail)
    }

    /// By the longest common subsequence; of long texts it is not looked for.
    private static func shortest(_ old: Slice<Lines>, _ new: Slice<Lines>) -> [Edit] {
        guard old.count + new.count <= Limits.comparedLines else {
            return old.indices.map { _ in .remove } + new.indices.map { _ in .add }
        }
        let width = new.count + 1
        var common = [Int32](repeating: 0, count: (old.count + 1) * width)
        for row in stride(from: old.count - 1, through: 0, by: -1) {
            for column in stride(from: new.count - 1, through: 0, by: -1) {
                let isSame = old[old.startIndex + row] == new[new.startIndex + column]
                common[row * width + column] =
                    isSame
                    ? common[(row + 1) * width + column + 1] + 1
                    : max(common[(row + 1) * width + column], common[row * width + column + 1])
            }
        }
        var edits: [Edit] = []
        var row = 0
        var column = 0
        while row < old.count, column < new.count {
            if old[old.startIndex + row] == new[new.startIndex + column] {
                edits.append(.keep)
                row += 1
                column += 1
            } else if common[(row + 1) * width + column] >= common[row * width + column + 1] {
                edits.append(.remove)
                row += 1
            } else {
                edits.append(.add)
                column += 1
            }
        }
        edits += old[(old.startIndex + row)...].map { _ in .remove }
        return edits + new[(new.startIndex + column)...].map { _ in .add }
    }
}
