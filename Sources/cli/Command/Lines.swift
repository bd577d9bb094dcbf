/// Splits a stream of bytes into numbered lines.
package struct Lines: Equatable, Sendable {
    package struct Line: Equatable, Sendable {
        package var number: Int
        package var bytes: [UInt8]
        /// The offset in the input just after this line.
        package var end: Int64
    }

    private var block: [UInt8] = []
    private var at = 0
    private var number = 0
    private var taken: Int64 = 0
    private var isAtEnd = false

    package init() {}

    package mutating func add(_ bytes: [UInt8]) {
        if at > 0 {
            block.removeFirst(at)
            at = 0
        }
        block += bytes
    }

    /// Marks the end of the input, after which a last line without a newline is returned too.
    package mutating func finish() { isAtEnd = true }

    /// The number of buffered bytes that no returned line has consumed.
    package var waiting: Int { block.count - at }

    /// The next complete line without its line ending, or nil if more input is needed.
    package mutating func next() throws(Complaint) -> Line? {
        if let end = block[at...].firstIndex(of: 0x0A) {
            defer { at = end + 1 }
            return line(at..<end, consuming: end + 1 - at)
        }
        guard waiting <= Limits.importLine else {
            throw .failed("the line is longer than \(Spelling.count(Limits.importLine)) bytes")
        }
        guard isAtEnd, waiting > 0 else { return nil }
        defer { at = block.count }
        return line(at..<block.count, consuming: waiting)
    }

    /// The number of the line that `next` returns next.
    package var nextNumber: Int { number + 1 }

    private mutating func line(_ range: Range<Int>, consuming count: Int) -> Line {
        number += 1
        taken += Int64(count)
        var bytes = Array(block[range])
        if bytes.last == 0x0D { bytes.removeLast() }
        return Line(number: number, bytes: bytes, end: taken)
    }
}
