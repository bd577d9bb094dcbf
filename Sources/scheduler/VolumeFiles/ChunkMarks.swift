internal import Base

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

    private static let sizeField = 124..<135
    private static let typeField = 156
    private static let magicField = 257

    /// A global header of pax, whose comment readers ignore.
    private static let mark: [UInt8] = {
        var header = [UInt8](repeating: 0, count: TarFormat.block)
        func put(_ text: String, at offset: Int) {
            header.replaceSubrange(offset..<offset + text.utf8.count, with: text.utf8)
        }
        func put(_ number: Int, in field: Range<Int>) {
            let digits = String(repeating: "0", count: field.count) + String(number, radix: 8)
            put(String(digits.suffix(field.count)) + "\0", at: field.lowerBound)
        }
        put("pax_global_header", at: 0)
        // These are the mode, the owner, the group and the time.
        for field in [100..<107, 108..<115, 116..<123, 136..<147] { put(0, in: field) }
        put(Limits.mark, in: sizeField)
        put("g", at: typeField)
        put("ustar\u{0}00", at: magicField)
        // The checksum counts its own field as spaces.
        put(String(repeating: " ", count: 8), at: 148)
        put(header.reduce(0) { $0 + Int($1) }, in: 148..<154)
        let start = Array("\(Limits.mark) comment=".utf8)
        let filler = [UInt8](repeating: UInt8(ascii: "-"), count: Limits.mark - start.count - 1)
        return header + start + filler + [0x0A]
    }()

    init(reading read: @escaping (_ count: Int) throws -> [UInt8]) { self.read = read }

    mutating func copy(to send: ([UInt8]) throws -> Void) throws {
        var followsLarge = false
        while true {
            let (headers, size) = try readHeaders()
            guard let size else {
                try write(headers, send)
                try pass(.max, send)
                return frame.isEmpty ? () : try send(frame)
            }
            let isLarge = size >= Limits.markDistance
            if isLarge || followsLarge || isChosen(headers, size: size) {
                try write(ChunkMarks.mark, send)
            }
            followsLarge = isLarge
            try write(headers, send)
            try pass(ChunkMarks.padded(size), send)
        }
    }

    /// Smaller files get a mark by their name, so that the next archive has it in the same place.
    private func isChosen(_ headers: [UInt8], size: Int) -> Bool {
        let name = Array(headers.suffix(TarFormat.block).prefix(100))
        return written >= Limits.markDistance
            && Hash64.of(name) % UInt64(Limits.markDistance) < UInt64(headers.count + size)
    }

    /// The size is nil at the archive's end.
    private func readHeaders() throws -> (bytes: [UInt8], size: Int?) {
        let first = try read(TarFormat.block)
        guard let size = ChunkMarks.size(in: first) else { return (first, nil) }
        guard first[ChunkMarks.typeField] == UInt8(ascii: "x") else { return (first, size) }
        let records = try read(ChunkMarks.padded(size))
        let second = try read(TarFormat.block)
        let extended = ChunkMarks.size(inRecords: records.prefix(size))
        return (first + records + second, extended ?? ChunkMarks.size(in: second))
    }

    private static func size(in header: [UInt8]) -> Int? {
        guard header.count == TarFormat.block, header[magicField...].starts(with: "ustar".utf8)
        else { return nil }
        return number(header[sizeField], radix: 8)
    }

    /// A file of 8 GiB or more has its size in a record "LENGTH size=BYTES\n".
    private static func size(inRecords records: ArraySlice<UInt8>) -> Int? {
        var rest = records
        while let space = rest.firstIndex(of: 0x20), let length = number(rest[..<space]), length > 0
        {
            let record = rest.prefix(length).dropFirst(space + 1 - rest.startIndex).dropLast()
            if record.starts(with: "size=".utf8) { return number(record.dropFirst(5)) }
            rest = rest.dropFirst(length)
        }
        return nil
    }

    private static func number(_ digits: ArraySlice<UInt8>, radix: Int = 10) -> Int? {
        Int(String(decoding: digits, as: UTF8.self), radix: radix)
            .flatMap { (0...Int.max / 2).contains($0) ? $0 : nil }
    }

    private static func padded(_ size: Int) -> Int {
        (size + TarFormat.block - 1) / TarFormat.block * TarFormat.block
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
