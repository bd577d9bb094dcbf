import Base
import Testing

@testable import Archive

/// A file in memory, read as a file on disk is.
enum InMemoryArchive {
    struct Content: Equatable {
        var header: Archive.Header
        var blocks: [[UInt8]]
    }

    static func header(_ kind: Archive.Header.Kind = .full) -> Archive.Header {
        Archive.Header(
            kind: kind, cluster: 0xC1, member: 0xA1,
            from: kind == .full ? .zero : Archive.Mark(index: 7, term: 2),
            mark: Archive.Mark(index: 12, term: 3), revision: 9, digest: 0xD1, clusterTime: 55,
            wallTime: 1_700_000_000_000_000_000)
    }

    static func pack(_ content: Content) -> [UInt8] {
        var writing = Archive.Writing()
        var file = writing.begin(content.header)
        for block in content.blocks { file += writing.block(block.span) + block }
        return file + writing.end()
    }

    /// Never reads past the file's end, whatever a head says.
    static func unpack(_ file: [UInt8]) throws(Archive.Fault) -> Content {
        var reading = Archive.Reading()
        var header: Archive.Header?
        var blocks: [[UInt8]] = []
        while !reading.isOver {
            let start = reading.offset
            let end = min(file.count, start + reading.wanted)
            let piece = Array(file[start..<end])
            switch try reading.take(piece.span) {
            case .header(let found): header = found
            case .content: blocks.append(piece)
            case .head, .end: break
            }
        }
        return Content(header: header!, blocks: blocks)
    }

    static func random(_ generator: inout SeededGenerator) -> Content {
        let blocks = (0..<generator.below(6)).map { _ in
            (0...generator.below(200)).map { _ in UInt8(generator.below(256)) }
        }
        return Content(header: header(generator.below(2) == 0 ? .full : .increment), blocks: blocks)
    }
}

@Suite struct ArchiveTests {
    @Test func whatWasPackedIsUnpacked() throws {
        var generator = SeededGenerator(seed: 1, name: "archive")
        for _ in 0..<200 {
            let content = InMemoryArchive.random(&generator)
            #expect(try InMemoryArchive.unpack(InMemoryArchive.pack(content)) == content)
        }
    }

    /// Two files are laid down here: they must be readable for ever.
    @Test func theLayoutStays() {
        let file = InMemoryArchive.pack(
            .init(header: InMemoryArchive.header(.increment), blocks: [[1, 2, 3]]))
        #expect(file.count == 100 + 16 + 3 + 36)
        #expect(Hash64.of(file) == 760_418_552_736_268_385)
    }

    @Test func aCutIsFoundAtEveryByte() throws {
        let file = InMemoryArchive.pack(
            .init(
                header: InMemoryArchive.header(),
                blocks: [[1, 2, 3], [UInt8](repeating: 7, count: 50)]))
        for length in 0..<file.count {
            #expect(throws: Archive.Fault.cut(at: length)) {
                try InMemoryArchive.unpack(Array(file[..<length]))
            }
        }
    }

    @Test func whatWasAddedIsFound() {
        let file = InMemoryArchive.pack(.init(header: InMemoryArchive.header(), blocks: [[1]]))
        #expect(throws: Archive.Fault.excess(at: file.count)) {
            try InMemoryArchive.unpack(file + [0])
        }
    }

    @Test func everyFlippedBitIsFound() {
        let file = InMemoryArchive.pack(
            .init(header: InMemoryArchive.header(), blocks: [[1, 2, 3], [4, 5]]))
        for bit in 0..<file.count * 8 {
            var changed = file
            changed[bit / 8] ^= 1 << (bit % 8)
            #expect(throws: Archive.Fault.self) { try InMemoryArchive.unpack(changed) }
        }
    }

    @Test func boxesMayNotBeLeftOutSwappedOrComeFromAnotherFile() {
        let blocks: [[UInt8]] = [[1, 1], [2, 2], [3, 3]]
        let file = InMemoryArchive.pack(.init(header: InMemoryArchive.header(), blocks: blocks))
        let block = { (number: Int) in Array(file[(100 + 18 * number)..<(118 + 18 * number)]) }
        let (header, trailer) = (Array(file[..<100]), Array(file[154...]))
        for order in [[0, 2], [0, 1], [1, 2], [1, 0, 2], [0, 1, 1], [0, 1, 2, 2], []] {
            let changed = header + order.flatMap(block) + trailer
            #expect(throws: Archive.Fault.self, "\(order)") { try InMemoryArchive.unpack(changed) }
        }
        var other = InMemoryArchive.header()
        other.digest += 1
        let foreign = InMemoryArchive.pack(.init(header: other, blocks: blocks))
        #expect(throws: Archive.Fault.badBlock(0, at: 100)) {
            try InMemoryArchive.unpack(Array(foreign[..<100] + file[100...]))
        }
    }

    @Test func aNewerFormatIsNamed() {
        var file = InMemoryArchive.pack(.init(header: InMemoryArchive.header(), blocks: []))
        file[8] = 2
        var checksum: [UInt8] = []
        checksum.append(little: CRC32C.of(Array(file[..<96])))
        file.replaceSubrange(96..<100, with: checksum)
        #expect(throws: Archive.Fault.newerFormat(2)) { try InMemoryArchive.unpack(file) }
        // The start of a file from `etcdctl snapshot save`.
        let etcd: [UInt8] = [
            0, 0, 0, 0, 0, 0, 0, 0, 4, 0, 0, 0, 0, 0, 0, 0, 0xED, 0xDA, 0x0C, 0xED, 2,
        ]
        #expect(throws: Archive.Fault.etcdSnapshot) {
            try InMemoryArchive.unpack(etcd + [UInt8](repeating: 0, count: 200))
        }
        #expect(throws: Archive.Fault.noArchive) {
            try InMemoryArchive.unpack([UInt8](repeating: 0, count: 200))
        }
    }

    @Test func aBoxIsNoLargerThanItsLimit() {
        var file = InMemoryArchive.pack(.init(header: InMemoryArchive.header(), blocks: [[1]]))
        file.replaceSubrange(108..<112, with: [1, 0, 64, 0])
        #expect(throws: Archive.Fault.badBlock(0, at: 100)) { try InMemoryArchive.unpack(file) }
    }

    /// Bytes are changed, cut, doubled and moved: nothing but the original is believed, and no
    /// mutation is read past its end.
    @Test(arguments: UInt64(1)...8)
    func mutationFuzz(seed: UInt64) {
        var generator = SeededGenerator(seed: seed, name: "archive fuzz")
        for _ in 0..<300 {
            let content = InMemoryArchive.random(&generator)
            let file = InMemoryArchive.pack(content)
            var changed = file
            for _ in 0...generator.below(3) { mutate(&changed, &generator) }
            do throws(Archive.Fault) {
                let found = try InMemoryArchive.unpack(changed)
                #expect(changed == file && found == content)
            } catch {
                #expect(changed != file)
                #expect(error.description.contains("byte") || error.description.contains("newer"))
            }
        }
    }

    private func mutate(_ file: inout [UInt8], _ generator: inout SeededGenerator) {
        guard !file.isEmpty else { return }
        let place = Int(generator.below(UInt64(file.count)))
        let end = min(file.count, place + 1 + Int(generator.below(40)))
        switch generator.below(5) {
        case 0: file[place] = UInt8(generator.below(256))
        case 1: file.removeLast(file.count - place)
        case 2: file.insert(contentsOf: Array(file[place..<end]), at: place)
        case 3: file.removeSubrange(place..<end)
        default: for byte in place..<end { file[byte] = UInt8(generator.below(256)) }
        }
    }

    @Test func entriesComeBack() {
        var generator = SeededGenerator(seed: 3, name: "entries")
        for _ in 0..<100 {
            let records = (0..<generator.below(8)).map { number in
                Archive.LogRecord(
                    kind: UInt8(generator.below(256)), term: generator.next(), index: number,
                    payload: (0..<generator.below(40)).map { _ in UInt8(generator.below(256)) })
            }
            var block: [UInt8] = []
            for record in records { record.encode(into: &block) }
            #expect(Archive.LogRecord.decode(block.span) == .success(records))
            guard !block.isEmpty else { continue }
            let cut = Array(block[..<Int(generator.below(UInt64(block.count)))])
            if case .success(let found) = Archive.LogRecord.decode(cut.span) {
                #expect(found == Array(records.prefix(found.count)))
            }
            block[Int(generator.below(UInt64(block.count)))] ^= 0xFF
            #expect(Archive.LogRecord.decode(block.span) != .success(records))
        }
    }
}
