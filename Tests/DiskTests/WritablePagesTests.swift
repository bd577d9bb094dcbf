import Base
import Glibc
import MVCC
import Testing

@testable import Disk

@Suite struct BlanksTests {
    let scratch = Scratch()

    private func pieces() throws -> [[UInt8]] {
        let file = try Descriptor(opening: scratch.path(Engine.name), O_RDONLY)
        let size = Int(try file.status.st_size)
        return try stride(from: 0, to: size, by: Disk.Limits.pieceBytes).map {
            try file.read($0..<min(size, $0 + Disk.Limits.pieceBytes))
        }
    }

    /// In one part and in several, while the history grows and when it was compacted.
    @Test(arguments: [8, 1_000]) func aCheckpointWritesNowhereElse(partPages: Int) throws {
        var counting = try Counting(Engine(scratch.path, mapBytes: 64 << 20, partPages: partPages))
        counting.padding = 3_000
        var (written, skipped) = (0, 0)
        for round in 0..<12 {
            let file = try PageFile(scratch.path(Engine.name))
            let blanks = try WritablePages(after: try #require(file.newest), in: file)
            let before = try pieces()
            try counting.apply(300)
            if round == 7 { try counting.state.compact(to: counting.state.revision) }
            try counting.checkpoint()
            for (number, piece) in try pieces().enumerated() {
                let start = number * Disk.Limits.pieceBytes
                let isBlank = blanks.overlaps(start..<start + Disk.Limits.pieceBytes)
                let isSame = number < before.count && before[number] == piece
                #expect(isBlank || isSame, "piece \(number) in round \(round)")
                written += isSame ? 0 : 1
                skipped += isBlank ? 0 : 1
            }
        }
        #expect(written > 12 && skipped > 12)
    }
}
