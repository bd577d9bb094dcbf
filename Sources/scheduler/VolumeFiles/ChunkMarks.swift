internal import Base
internal import ImageFormat

/// Copies tar's output, and adds comments after which restic is sure to begin a chunk.
///
/// restic ends a chunk at the first 64 zeros after 512 KiB, and nearly every page of a database has
/// those. Its chunks therefore depend on where the first one began, so a small file that has grown would
/// change those of all later files. A mark is longer than that, and has no zeros: the chunk ends in the
/// header that follows it.
struct ChunkMarks {
    /// Returns fewer bytes only at the end.
    private let read: (_ count: Int) throws -> [UInt8]
    private var frame: [UInt8] = []
    private var written = 0

    /// A global header of pax, whose comment readers ignore.
    private static let mark: [UInt8] = {
        let header = TarHeader("pax_global_header", type: "g", size: UInt64(Limits.mark), time: 0)
        let start = Array("\(Limits.mark) comment=".utf8)
        let filler = [UInt8](repeating: UInt8(ascii: "-"), count: Limits.mark - start.count - 1)
        return header.bytes + start + filler + [0x0A]
    }()

    init(reading read: @escaping (_ count: Int) throws -> [UInt8]) { self.read = read }

    mutating func copy(to send: ([UInt8]) throws -> Void) throws {
        var (headers, followsLarge) = ([UInt8](), false)
        while let (path, size) = try readEntry(&headers) {
            let isLarge = size >= Limits.markDistance
            if isLarge || followsLarge || isChosen(path, size: headers.count + size) {
                try write(ChunkMarks.mark, send)
            }
            followsLarge = isLarge
            try write(headers, send)
            try pass(size, send)
        }
        try write(headers, send)
        try pass(.max, send)
        if !frame.isEmpty { try send(frame) }
    }

    /// Smaller files get a mark by their path, so that the next archive has it in the same place.
    private func isChosen(_ path: String, size: Int) -> Bool {
        written >= Limits.markDistance
            && Hash64.of(Array(path.utf8)) % UInt64(Limits.markDistance) < UInt64(size)
    }

    /// Nil at the archive's end. A file of 8 GiB or more has its size only in the extended header.
    private func readEntry(_ headers: inout [UInt8]) throws -> (path: String, size: Int)? {
        var overrides = TarHeader.Overrides()
        headers = try read(TarHeader.block)
        while let header = TarHeader(Array(headers.suffix(TarHeader.block))) {
            let size = Int(TarHeader.padded(overrides.size ?? header.size))
            guard header.type == "x" else { return (header.path, size) }
            let rest = try read(size + TarHeader.block)
            headers += rest
            guard rest.count == size + TarHeader.block else { break }
            try overrides.read(Array(rest.prefix(Int(header.size))))
        }
        return nil
    }

    private mutating func pass(_ count: Int, _ send: ([UInt8]) throws -> Void) throws {
        var rest = count
        while rest > 0, case let bytes = try read(min(rest, Frames.part - frame.count)),
            !bytes.isEmpty
        {
            rest -= bytes.count
            try write(bytes, send)
        }
    }

    private mutating func write(_ bytes: [UInt8], _ send: ([UInt8]) throws -> Void) throws {
        written += bytes.count
        frame += bytes
        while frame.count >= Frames.part {
            try send(Array(frame[..<Frames.part]))
            frame = Array(frame[Frames.part...])
        }
    }
}
