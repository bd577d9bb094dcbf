/// Splits a stream of bytes into numbered lines.
package struct LineSplitter: Equatable, Sendable {
    package struct Line: Equatable, Sendable {
        package var number: Int
        package var bytes: [UInt8]
        /// The offset in the input just after this line.
        package var end: Int64
    }

    private var buffer: [UInt8] = []
    private var position = 0
    private var number = 0
    private var consumed: Int64 = 0
    private var isAtEnd = false

    package init() {}

    package mutating func add(_ bytes: [UInt8]) {
        if position > 0 {
            buffer.removeFirst(position)
            position = 0
        }
        buffer += bytes
    }

    /// Marks the end of the input, after which a last line without a newline is returned too.
    package mutating func finish() { isAtEnd = true }

    /// The number of buffered bytes that no returned line has consumed.
    package var bufferedCount: Int { buffer.count - position }

    /// The next complete line without its line ending, or nil if more input is needed.
    package mutating func next() throws(CommandError) -> Line? {
        if let end = buffer[position...].firstIndex(of: 0x0A) {
            defer { position = end + 1 }
            return line(position..<end, consuming: end + 1 - position)
        }
        guard bufferedCount <= Limits.importLine else {
            throw .failed("the line is longer than \(Formatting.count(Limits.importLine)) bytes")
        }
        guard isAtEnd, bufferedCount > 0 else { return nil }
        defer { position = buffer.count }
        return line(position..<buffer.count, consuming: bufferedCount)
    }

    /// The number of the line that `next` returns next.
    package var nextNumber: Int { number + 1 }

    private mutating func line(_ range: Range<Int>, consuming count: Int) -> Line {
        number += 1
        consumed += Int64(count)
        var bytes = Array(buffer[range])
        if bytes.last == 0x0D { bytes.removeLast() }
        return Line(number: number, bytes: bytes, end: consumed)
    }
}
