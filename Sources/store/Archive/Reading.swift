package import Base

extension Archive {
    /// A backup that is being read, piece by piece: whoever holds the file hands in the next
    /// `wanted` bytes from `offset` on, or as many as there are, until `isOver`.
    package struct Reading: Equatable, Sendable {
        /// What a piece turned out to be.
        package enum Part: Equatable, Sendable {
            case header(Header)
            /// Its content comes next.
            case head
            /// The bytes passed in are the complete, verified content of a block.
            case content
            /// Nothing is missing.
            case end(Totals)
        }

        private enum Place: Equatable {
            case header
            /// A block's head or the trailer.
            case head
            case content(start: Int, count: Int, seed: UInt32, checksum: UInt32)
            case trailer(start: Int, [UInt8])
            /// There must be nothing more.
            case end
            case over
        }

        /// Where the next piece begins.
        package private(set) var offset = 0
        package private(set) var totals = Totals()
        private var place = Place.header
        private var chain: UInt32 = 0
        private var hash: UInt64 = 0

        package init() {}

        package var isOver: Bool { place == .over }

        /// How many bytes the next piece has.
        package var wanted: Int {
            switch place {
            case .header: Archive.headerBytes
            case .head: Archive.headBytes
            case .content(_, let count, _, _): count
            case .trailer: Archive.trailerBytes - Archive.headBytes
            case .end: 1
            case .over: 0
            }
        }

        /// Takes the next piece; after a fault it takes no more.
        package mutating func take(_ piece: Bytes) throws(Fault) -> Part {
            precondition(piece.count <= wanted, "more than was wanted")
            guard place == .end || piece.count == wanted else {
                throw .cut(at: offset + piece.count)
            }
            defer { offset += piece.count }
            switch place {
            case .header: return try header(piece)
            case .head: return try head(piece)
            case .content(let start, _, let seed, let checksum):
                return try content(piece, start, seed, checksum)
            case .trailer(let start, let before): return try trailer(before + piece.array, start)
            case .end:
                guard piece.isEmpty else { throw .excess(at: offset) }
                place = .over
                return .end(totals)
            case .over: preconditionFailure("the backup was read to its end")
            }
        }

        private mutating func header(_ piece: Bytes) throws(Fault) -> Part {
            guard piece.little(UInt64.self, at: 0) == Archive.headerMagic else {
                // A bbolt database has its magic number after the 16 bytes of a page header.
                throw piece.little(UInt32.self, at: 16) == 0xED0C_DAED ? .etcdSnapshot : .noArchive
            }
            let checksum = CRC32C.of(piece.extracting(0..<Archive.headerBytes - 4))
            guard checksum == piece.little(at: Archive.headerBytes - 4) else { throw .badHeader }
            let format = piece.little(UInt32.self, at: 8)
            guard format <= Limits.format else { throw .newerFormat(format) }
            guard let kind = Header.Kind(rawValue: piece.little(at: 12)) else { throw .badHeader }
            chain = checksum
            hash = Hash64.of(piece)
            place = .head
            return .header(
                Header(
                    kind: kind, cluster: piece.little(at: 16), member: piece.little(at: 24),
                    from: Mark(index: piece.little(at: 32), term: piece.little(at: 40)),
                    mark: Mark(index: piece.little(at: 48), term: piece.little(at: 56)),
                    revision: piece.little(at: 64), digest: piece.little(at: 72),
                    clusterTime: piece.little(at: 80), wallTime: piece.little(at: 88)))
        }

        private mutating func head(_ piece: Bytes) throws(Fault) -> Part {
            if piece.little(UInt64.self, at: 0) == Archive.trailerMagic {
                place = .trailer(start: offset, piece.array)
                return .head
            }
            let count = Int(piece.little(UInt32.self, at: 8))
            guard piece.little(UInt32.self, at: 0) == Archive.blockMagic,
                piece.little(UInt32.self, at: 4) == UInt32(truncatingIfNeeded: totals.blocks),
                (1...Limits.block).contains(count)
            else { throw .badBlock(totals.blocks, at: offset) }
            let seed = CRC32C.of(piece.extracting(0..<12), seed: chain)
            hash = Hash64.of(piece, seed: hash)
            place = .content(
                start: offset, count: count, seed: seed, checksum: piece.little(at: 12))
            return .head
        }

        private mutating func content(
            _ piece: Bytes, _ start: Int, _ seed: UInt32, _ checksum: UInt32
        ) throws(Fault) -> Part {
            chain = CRC32C.of(piece, seed: seed)
            guard chain == checksum else { throw .badBlock(totals.blocks, at: start) }
            hash = Hash64.of(piece, seed: hash)
            totals.blocks += 1
            totals.bytes += UInt64(piece.count)
            place = .head
            return .content
        }

        private mutating func trailer(_ bytes: [UInt8], _ start: Int) throws(Fault) -> Part {
            let trailer = bytes.span
            let checksum = CRC32C.of(trailer.extracting(0..<Archive.trailerBytes - 4))
            guard checksum == trailer.little(at: Archive.trailerBytes - 4) else {
                throw .badTrailer(at: start)
            }
            guard trailer.little(UInt64.self, at: 8) == totals.blocks,
                trailer.little(UInt64.self, at: 16) == totals.bytes,
                trailer.little(UInt64.self, at: 24) == hash
            else { throw .otherTotals(at: start) }
            place = .end
            return .head
        }
    }

    /// Why a file is no backup, or no longer one; offsets are bytes from the file's start.
    package enum Fault: Error, Equatable, Sendable {
        case noArchive
        /// The file is from `etcdctl snapshot save`, or is etcd's database.
        case etcdSnapshot
        case newerFormat(UInt32)
        case badHeader
        case badBlock(UInt64, at: Int)
        case badTrailer(at: Int)
        /// Every block is valid, but the totals or the hash in the trailer do not match.
        case otherTotals(at: Int)
        /// The file ends here, too early.
        case cut(at: Int)
        /// The backup ends here, the file does not.
        case excess(at: Int)
        /// A block holds an entry that makes no sense.
        case badEntry(at: Int)
    }
}

extension Archive.Fault: CustomStringConvertible {
    /// What follows "'FILE': " for people.
    package var description: String {
        switch self {
        case .noArchive: "it is not a store backup (byte 0)"
        case .etcdSnapshot:
            "it is an etcd snapshot, which Martlet cannot read. Copy the keys from a running etcd "
                + "with 'martlet store import --from-etcd URL'; if only this file is left, first "
                + "start etcd on a directory from 'etcdctl snapshot restore'"
        case .newerFormat(let format):
            "it was written by a newer version (format \(format); this version supports "
                + "\(Archive.Limits.format)); install the newer version"
        case .badHeader: "its header is corrupt (byte 0)"
        case .badBlock(let number, let offset): "block \(number) is corrupt (byte \(offset))"
        case .badTrailer(let offset): "its trailer is corrupt (byte \(offset))"
        case .otherTotals(let offset): "its blocks do not match its trailer (byte \(offset))"
        case .cut(let offset): "it is truncated (byte \(offset))"
        case .excess(let offset): "it has trailing data (byte \(offset))"
        case .badEntry(let offset): "it contains a malformed log entry (byte \(offset))"
        }
    }
}
