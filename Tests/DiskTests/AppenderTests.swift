import Base
import Glibc
import Testing

@testable import Disk

@Suite struct AppenderTests {
    let scratch = Scratch()
    let block = Disk.Limits.blockBytes

    func open(_ calls: FileCalls) throws(DiskFailure) -> Appender {
        Appender(try Descriptor(opening: scratch.path("f"), O_RDWR | O_CREAT, calls: calls))
    }

    /// Appends pieces that end before, at and behind the end of a block and of the buffer.
    func append(
        _ calls: FileCalls = .system,
        before: (inout Appender, Bytes, Int) throws -> Void = { _, _, _ in }
    ) throws {
        var appender = try open(calls)
        var expected: [UInt8] = []
        let period = (1...251).map { UInt8($0) }
        for count in [1, block - 2, 1, block, block + 7, Disk.Limits.fillBytes + 5, 100] {
            var bytes: [UInt8] = []
            while bytes.count < count { bytes += period.suffix(count - bytes.count) }
            try before(&appender, bytes.span, expected.count)
            try appender.write(bytes.span, at: expected.count)
            expected += bytes
            let zeros = [UInt8](repeating: 0, count: (block - expected.count % block) % block)
            let isAsExpected = Scratch.read(scratch.path("f")) == expected + zeros
            #expect(isAsExpected, "after \(count) bytes more")
        }
    }

    @Test func whatWasWrittenBeforeStays() throws { try append() }

    @Test func aFileThatIsOpenedAgainGoesOnInItsLastBlock() throws {
        try append { appender, _, _ in appender = try open(.system) }
    }

    @Test func aWriteMayBeRepeatedWhereverItStopped() throws {
        let faults = Faults()
        try append(faults.calls) { appender, bytes, offset in
            faults.set { ($0.write, $0.writesLeft) = (ENOSPC, 1) }
            try? appender.write(bytes, at: offset)
            faults.set { $0.write = 0 }
        }
    }

    /// No disk takes 1,000 bytes past the cache.
    @Test func whatTheDiskDoesNotTakeGoesThroughTheCache() throws {
        var calls = FileCalls.system
        calls.write = { FileCalls.system.write($0, $1.extracting(0..<min($1.count, 1000)), $2) }
        try append(calls)
    }
}
