import Base
import Store
import WAL

/// The files of one member's log, with what power cuts and a bad disk leave of them.
///
/// Written bytes are seen at once, as through a page cache, but are durable only after a sync. A crash
/// keeps, of what was not synced, any subset of its sectors. A disk that lies says that it has synced,
/// and keeps what it was given in a cache that forgets. And what is durable may rot.
///
/// One rule: what is done to durable bytes hits groups that the slots beside the log know to be durable,
/// or that a later one follows. Only `spoilLastGroup` damages the last one, which then looks like a write
/// that a crash cut short.
struct LogDisk {
    static let sector = 512

    private struct Patch {
        var offset: Int
        var bytes: [UInt8]

        func apply(to file: inout [UInt8]) {
            file.replaceSubrange(offset..<offset + bytes.count, with: bytes)
        }

        /// Its parts, each in one sector.
        func sectors(_ body: (Range<Int>, ArraySlice<UInt8>) -> Void) {
            var start = offset
            let end = offset + bytes.count
            while start < end {
                let next = min((start / LogDisk.sector + 1) * LogDisk.sector, end)
                body(start..<next, bytes[start - offset..<next - offset])
                start = next
            }
        }
    }

    private struct File {
        var number: UInt64
        /// What the disk holds, and what it held before the file had this name.
        var bytes: [UInt8]
        let before: [UInt8]
        /// Not synced.
        var dirty: [Patch] = []
        /// Synced, as the disk says.
        var cached: [Patch] = []
        /// Its name is durable.
        var isNamed: Bool
        /// The groups in it: their numbers and where they end.
        var groups: [(number: UInt64, end: Int)] = []
        /// The newest group that was synced.
        var synced: UInt64 = 0
        var isWounded = false

        init(number: UInt64, bytes: [UInt8], isNamed: Bool) {
            self.number = number
            self.bytes = bytes
            self.isNamed = isNamed
            before = bytes
        }

        /// Where the groups end that are known to be durable; 0 when there are none.
        func end(of known: UInt64) -> Int { groups.last { $0.number <= known }?.end ?? 0 }

        /// Up to where damage is noticed: in groups known to be durable, and in whole sectors before the
        /// newest that is; 0 when there are none.
        func reach(of known: UInt64) -> Int {
            let durable = groups.prefix { $0.number <= synced }
            guard let followed = durable.dropLast().last else { return end(of: known) }
            return max(end(of: known), followed.end / LogDisk.sector * LogDisk.sector)
        }

        /// Whether other bytes in a sector would damage what must be there: its header or groups.
        func isDamaged(by bytes: [UInt8], at offset: Int, _ known: UInt64) -> Bool {
            let end = offset == 0 ? File.header : min(offset + bytes.count, reach(of: known))
            return self.bytes[offset..<end] != bytes[..<(end - offset)]
        }

        /// Bytes of a segment's header.
        private static let header = 72

        var seen: [UInt8] {
            var seen = bytes
            for patch in cached + dirty { patch.apply(to: &seen) }
            return seen
        }
    }

    /// Why a list of writes was not carried out to its end.
    enum Failure: Equatable {
        /// May be tried again from its start.
        case noSpace
        /// A sync of this segment failed. What it was to save is forgotten, and a second one would say
        /// that all is well.
        case broken(segment: UInt64)
    }

    private var files: [File] = []
    /// Contents of dropped files, to be served again under another number.
    private var spares: [[UInt8]] = []
    private(set) var syncs = 0
    /// How often a crash took what was said to be durable.
    private(set) var losses = 0
    /// It does not sync, and says that it does.
    var isLying = false
    /// There is no room for another file.
    var isFull = false
    /// If false, a crash leaves nothing of a write that was not synced.
    var tearsWrites = true

    var segments: [UInt64] { files.map(\.number) }
    var bytes: Int { files.reduce(0) { $0 + $1.bytes.count } }
    /// Something is said to be durable, and is not.
    var mayForget: Bool { files.contains { !$0.cached.isEmpty || !$0.isNamed } }
    /// Something in use is not what was written.
    var isWounded: Bool { files.contains(where: \.isWounded) }

    func contents(of segment: UInt64) -> [UInt8] {
        files.first { $0.number == segment }?.seen ?? []
    }

    // MARK: Writes

    /// - Parameter fails: whether the first sync does.
    @discardableResult
    mutating func perform(_ writes: [WAL.Write], fails: Bool = false) -> Failure? {
        for write in writes {
            if isFull, spares.isEmpty, case .prepare = write { return .noSpace }
            if fails, case .sync(let segment) = write { return .broken(segment: segment) }
            perform(write)
        }
        return nil
    }

    private mutating func perform(_ write: WAL.Write) {
        switch write {
        case .prepare(let segment, let count): prepare(segment, count)
        case .write(let segment, let offset, let bytes):
            let place = place(of: segment)
            files[place].dirty.append(Patch(offset: offset, bytes: bytes))
            guard let number = write.group else {
                return files[place].groups.removeAll { $0.end > offset }
            }
            while let last = files[place].groups.last, last.number >= number {
                files[place].groups.removeLast()
            }
            files[place].groups.append((number, offset + bytes.count))
        case .sync(let segment): sync(segment)
        case .drop(let segment): drop(segment)
        }
    }

    private func place(of segment: UInt64) -> Int {
        guard let place = files.firstIndex(where: { $0.number == segment }) else {
            preconditionFailure("segment \(segment) is used, which was never prepared")
        }
        return place
    }

    private mutating func prepare(_ segment: UInt64, _ count: Int) {
        files.removeAll { $0.number == segment }
        var bytes = spares.popLast() ?? []
        if bytes.count != count { bytes = [UInt8](repeating: 0, count: count) }
        files.append(File(number: segment, bytes: bytes, isNamed: !isLying))
    }

    private mutating func sync(_ segment: UInt64) {
        let place = place(of: segment)
        syncs += 1
        guard !isLying else {
            files[place].cached += files[place].dirty
            files[place].dirty.removeAll()
            return
        }
        flushCache()
        for patch in files[place].dirty { patch.apply(to: &files[place].bytes) }
        files[place].dirty.removeAll(keepingCapacity: true)
        files[place].synced = files[place].groups.last?.number ?? 0
    }

    /// A disk that syncs does so with all that it has.
    private mutating func flushCache() {
        for place in files.indices where !files[place].cached.isEmpty || !files[place].isNamed {
            for patch in files[place].cached { patch.apply(to: &files[place].bytes) }
            files[place].cached.removeAll()
            files[place].isNamed = true
        }
    }

    private mutating func drop(_ segment: UInt64) {
        guard let place = files.firstIndex(where: { $0.number == segment }) else { return }
        let file = files.remove(at: place)
        if spares.count < 2 { spares.append(file.bytes) }
    }

    /// The program ends, and the machine goes on: what was written reaches the disk, but of what a failed
    /// sync was to save only a part.
    mutating func flush(except broken: UInt64?, _ generator: inout SeededGenerator) {
        flushCache()
        for place in files.indices {
            if files[place].number == broken { tear(place, 0, &generator) }
            for patch in files[place].dirty { patch.apply(to: &files[place].bytes) }
            files[place].dirty.removeAll()
        }
    }

    // MARK: Power cuts

    /// Power goes while these writes were being performed: some of them were, and the one that was
    /// under way maybe, or in part.
    ///
    /// - Parameter forgets: up to which group the disk may have lied.
    mutating func crash(
        during writes: [WAL.Write], forgets known: UInt64 = 0, _ generator: inout SeededGenerator
    ) {
        let done = generator.draw(0...writes.count)
        if perform(Array(writes.prefix(done))) == nil, done < writes.count {
            switch writes[done] {
            case .write: perform(writes[done])
            case .prepare, .drop: if generator.coin() { perform([writes[done]]) }
            case .sync: break
            }
        }
        if known > 0 { loseNames(known, &generator) }
        for place in files.indices { tear(place, known, &generator) }
    }

    private mutating func loseNames(_ known: UInt64, _ generator: inout SeededGenerator) {
        for place in files.indices.reversed()
        where !files[place].isNamed && files[place].end(of: known) > 0 && generator.once(in: 4) {
            files.remove(at: place)
            losses += 1
        }
    }

    private mutating func tear(_ place: Int, _ known: UInt64, _ generator: inout SeededGenerator) {
        var file = files[place]
        files[place].bytes = []
        let end = file.end(of: known)
        for patch in file.cached {
            patch.sectors { range, bytes in
                if range.lowerBound < end, generator.coin() {
                    guard file.bytes[range] != bytes else { return }
                    file.isWounded = true
                    losses += 1
                } else {
                    file.bytes.replaceSubrange(range, with: bytes)
                }
            }
        }
        for patch in file.dirty where tearsWrites {
            patch.sectors { range, bytes in
                if generator.coin() { file.bytes.replaceSubrange(range, with: bytes) }
            }
        }
        file.cached.removeAll()
        file.dirty.removeAll()
        file.isNamed = true
        files[place] = file
    }

    // MARK: Damage

    /// Ways in which a durable sector can be corrupted.
    enum Corruption {
        /// Some bits are flipped.
        case rot
        /// A lost write: the sector has its previous contents.
        case stale
        /// A misdirected write: the data went to another sector, and this one has its previous
        /// contents.
        case misdirected
    }

    /// A sector in which damage is noticed: where it is, by file and offset.
    private func victim(_ known: UInt64, _ generator: inout SeededGenerator) -> (
        file: Int, offset: Int
    )? {
        // Between the header and the first group is nothing.
        let start = WAL.Limits.segmentHeaderBytes
        let places = files.indices.filter { files[$0].reach(of: known) > start }
        guard !places.isEmpty else { return nil }
        let file = generator.pick(places)
        let first = start / LogDisk.sector
        let last = (files[file].reach(of: known) - 1) / LogDisk.sector
        let sector = generator.once(in: 16) ? 0 : generator.draw(first...last)
        return (file, sector * LogDisk.sector)
    }

    /// Damages durable groups; says whether it did. Those up to `known` are known to be.
    mutating func spoil(_ how: Corruption, _ known: UInt64, _ generator: inout SeededGenerator)
        -> Bool
    {
        guard let (file, offset) = victim(known, &generator) else { return false }
        let range = offset..<offset + LogDisk.sector
        var bytes = Array(files[file].bytes[range])
        switch how {
        case .rot:
            for _ in 0..<generator.draw(1...8) {
                bytes[generator.draw(0...LogDisk.sector - 1)] ^= 1 << UInt8(generator.below(8))
            }
        case .stale: bytes = Array(files[file].before[range])
        case .misdirected:
            guard let (other, place) = victim(known, &generator), (other, place) != (file, offset),
                overwrite(other, place, with: bytes, known)
            else { return false }
            _ = overwrite(file, offset, with: Array(files[file].before[range]), known)
            return true
        }
        return overwrite(file, offset, with: bytes, known)
    }

    private mutating func overwrite(
        _ file: Int, _ offset: Int, with bytes: [UInt8], _ known: UInt64
    ) -> Bool {
        guard files[file].isDamaged(by: bytes, at: offset, known) else { return false }
        files[file].bytes.replaceSubrange(offset..<offset + bytes.count, with: bytes)
        files[file].isWounded = true
        return true
    }

    /// Flips a bit of the newest synced group, or zeroes all of it; says whether there was one.
    mutating func spoilLastGroup(erasing: Bool, _ generator: inout SeededGenerator) -> Bool {
        guard let place = files.indices.last, let last = files[place].groups.last,
            last.number == files[place].synced
        else { return false }
        let start = files[place].groups.dropLast().last?.end ?? WAL.Limits.segmentHeaderBytes
        if erasing {
            for offset in start..<last.end { files[place].bytes[offset] = 0 }
        } else {
            files[place].bytes[generator.draw(start...last.end - 1)] ^= 1 << generator.below(8)
        }
        files[place].isWounded = true
        return true
    }

    /// What a read of a segment gives that fetched one sector from the wrong place.
    func misread(_ known: UInt64, _ generator: inout SeededGenerator) -> (
        segment: UInt64, bytes: [UInt8]
    )? {
        guard let (file, offset) = victim(known, &generator),
            let (other, place) = victim(known, &generator)
        else { return nil }
        let sector = Array(files[other].bytes[place..<place + LogDisk.sector])
        guard files[file].isDamaged(by: sector, at: offset, known) else { return nil }
        var bytes = files[file].seen
        bytes.replaceSubrange(offset..<offset + LogDisk.sector, with: sector)
        return (files[file].number, bytes)
    }
}
