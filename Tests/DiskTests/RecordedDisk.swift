import Base
import Foundation

/// What Tests/Torture/recorder.c wrote down: everything that a process did to the files of a folder.
struct DiskRecord {
    enum FileOperation {
        case write(offset: Int, bytes: [UInt8])
        case resize(Int)
        /// Makes the writes before this log position durable, for the whole file or for a range.
        case sync(before: Int, range: Range<Int>?)
        case make(name: String, file: UInt64)
        case remove(name: String)
        case rename(name: String, to: String, file: UInt64)
    }

    /// Where in the log it begins.
    var place: Int
    /// The number of the file, or of the folder whose names change.
    var file: UInt64
    var operation: FileOperation

    static func read(_ path: String) throws -> [DiskRecord] {
        let log = Scratch.read(path)
        var records: [DiskRecord] = []
        var place = 0
        while place + head <= log.count {
            let (record, next) = parse(log, at: place)
            records.append(record)
            place = next
        }
        return records
    }

    private static let head = 64

    private static func parse(_ log: [UInt8], at place: Int) -> (DiskRecord, next: Int) {
        let kind: UInt32 = log.span.little(at: place)
        let zeros: UInt32 = log.span.little(at: place + 4)
        let words = (0..<6).map { log.span.little(UInt64.self, at: place + 8 + 8 * $0) }
        let lengths = (0..<2).map { Int(log.span.little(UInt32.self, at: place + 56 + 4 * $0)) }
        let (offset, length, size) = (Int(words[1]), Int(words[2]), Int(words[3]))
        var next = place + head
        func take(_ count: Int) -> [UInt8] {
            next += count
            return Array(log[next - count..<next])
        }
        let names = lengths.map { String(decoding: take($0), as: UTF8.self) }
        let deed: FileOperation
        switch kind {
        case 1:
            if zeros & 1 == 0 { _ = take(max(0, min(length, size - offset))) }
            let bytes = zeros & 2 == 0 ? take(length) : [UInt8](repeating: 0, count: length)
            deed = .write(offset: offset, bytes: bytes)
        case 2:
            if zeros & 1 == 0 { _ = take(max(0, size - offset)) }
            deed = .resize(offset)
        case 3:
            let range = length == 0 ? nil : offset..<offset + length
            deed = .sync(before: Int(words[4]), range: range)
        case 4: deed = .make(name: names[0], file: words[5])
        case 5: deed = .remove(name: names[0])
        case 6: deed = .rename(name: names[0], to: names[1], file: words[5])
        default: preconditionFailure("the recorder writes six kinds, not \(kind)")
        }
        return (DiskRecord(place: place, file: words[0], operation: deed), next)
    }
}

/// One folder on a disk: what is durable, and what is on its way there.
///
/// When power fails, each sector has what one of the writes to it left, or none of them, whatever
/// became of the others; a file has one of the sizes that it had; and of the changes to names that
/// were not synced, the first few are done.
struct RecordedDisk {
    private struct Write {
        var place: Int
        var offset: Int
        var bytes: ArraySlice<UInt8>
        var range: Range<Int> { offset..<offset + bytes.count }

        /// What of it lies in there.
        func part(_ wanted: Range<Int>) -> Write? {
            let part = range.clamped(to: wanted)
            guard !part.isEmpty else { return nil }
            let start = bytes.startIndex - offset
            return Write(
                place: place, offset: part.lowerBound,
                bytes: bytes[start + part.lowerBound..<start + part.upperBound])
        }
    }

    private struct File {
        var durable: [UInt8] = []
        var pending: [Write] = []
    }

    private static let page = 4096
    private let folder: UInt64
    private var files: [UInt64: File] = [:]
    private var names: [String: UInt64] = [:]
    private var pendingNames: [DiskRecord] = []

    init(folder: UInt64) { self.folder = folder }

    mutating func perform(_ record: DiskRecord) {
        switch record.operation {
        case .write(let offset, let bytes):
            files[record.file, default: File()].pending.append(
                Write(place: record.place, offset: offset, bytes: bytes[...]))
        case .resize: break  // Only locks are, whose content means nothing after a start.
        case .sync(let before, _) where record.file == folder:
            let done = pendingNames.prefix { $0.place < before }
            for change in done { RecordedDisk.apply(change, to: &names) }
            pendingNames.removeFirst(done.count)
        case .sync(let before, let range): sync(record.file, before, range)
        case .make, .remove, .rename: pendingNames.append(record)
        }
    }

    /// Memory goes to the disk by pages, with all that was written to them.
    private mutating func sync(_ number: UInt64, _ before: Int, _ range: Range<Int>?) {
        let page = RecordedDisk.page
        let pages = range.map { range in
            range.lowerBound / page * page..<(range.upperBound + page - 1) / page * page
        }
        let synced = pages ?? 0..<Int.max
        var file = files[number] ?? File()
        let pending = file.pending
        file.pending = []
        for write in pending {
            guard write.place < before, let part = write.part(synced) else {
                file.pending.append(write)
                continue
            }
            RecordedDisk.put(part, into: &file.durable)
            let rest = [write.part(0..<synced.lowerBound), write.part(synced.upperBound..<Int.max)]
            file.pending += rest.compactMap { $0 }
        }
        files[number] = file
    }

    private static func apply(_ change: DiskRecord, to names: inout [String: UInt64]) {
        switch change.operation {
        case .make(let name, let file): names[name] = file
        case .remove(let name): names[name] = nil
        case .rename(let old, let new, let file):
            names[old] = nil
            names[new] = file
        default: preconditionFailure("nothing else changes names")
        }
    }

    private static func put(_ write: Write, into file: inout [UInt8]) {
        grow(&file, to: write.range.upperBound)
        file.withUnsafeMutableBytes { file in
            write.bytes.withUnsafeBytes {
                file.baseAddress!.advanced(by: write.offset)
                    .copyMemory(from: $0.baseAddress!, byteCount: $0.count)
            }
        }
    }

    private static func grow(_ file: inout [UInt8], to size: Int) {
        if file.count < size { file += [UInt8](repeating: 0, count: size - file.count) }
    }

    /// Whether there are files that may be gone, or have another name, when power fails.
    var isNaming: Bool { !pendingNames.isEmpty }

    /// What is found when power fails now.
    func cut(_ generator: inout SeededGenerator) -> [(name: String, bytes: [UInt8])] {
        var names = names
        for change in pendingNames.prefix(Int(generator.below(UInt64(pendingNames.count + 1)))) {
            RecordedDisk.apply(change, to: &names)
        }
        let sector = generator.below(2) == 0 ? 512 : RecordedDisk.page
        // In a hundred of the sectors that were written to.
        let lost = generator.below(5) * 25
        return names.sorted { $0.key < $1.key }.map { name, number in
            (name, RecordedDisk.cut(files[number] ?? File(), sector, lost: lost, &generator))
        }
    }

    private static func cut(
        _ file: File, _ sector: Int, lost: UInt64, _ generator: inout SeededGenerator
    ) -> [UInt8] {
        guard let last = file.pending.last else { return file.durable }
        var bytes = file.durable
        /// The last write of which each sector has something.
        var newest: [Int: Int] = [:]
        for write in file.pending {
            for number in write.offset / sector...(write.range.upperBound - 1) / sector {
                let limit =
                    newest[number]
                    ?? (generator.below(100) < lost
                        ? -1
                        : generator.below(4) > 0
                            ? last.place
                            : file.pending[Int(generator.below(UInt64(file.pending.count)))].place)
                newest[number] = limit
                let place = number * sector..<(number + 1) * sector
                if write.place <= limit { put(write.part(place)!, into: &bytes) }
            }
        }
        let sizes = file.pending.map { max($0.range.upperBound, file.durable.count) }
        grow(&bytes, to: sizes.max()!)
        guard generator.below(3) == 0 else { return bytes }
        let size = ([file.durable.count] + sizes)[Int(generator.below(UInt64(sizes.count + 1)))]
        return Array(bytes.prefix(size))
    }
}
