internal import Base
internal import CLMDB
internal import Glibc
internal import MVCC
package import WAL

/// What one part of a scrub came to.
package struct Scrubbed: Equatable, Sendable {
    /// Bytes that were read.
    package var bytes = 0
    /// Records or groups that were checked.
    package var checked = 0
    /// How many of them are not what was written, and words about the first.
    package var damaged = 0
    package var words = ""
    /// Where to go on; empty at the end.
    package var next: [UInt8] = []

    package init() {}
}

extension Engine {
    /// Reads records of the newest checkpoint and looks at their checksums, from `place` on (empty: the
    /// start), at most about `limit` bytes of them. The place stays good whatever is committed later.
    package func scrub(from place: [UInt8], limit: Int) throws(DiskFailure) -> Scrubbed {
        let transaction = try environment.begin(writing: false)
        var found = Scrubbed()
        var pages = try PageCheck(transaction)
        if place.isEmpty { try pages.checkFree() }
        let all = databases.all
        var number = Int(place.first ?? 0)
        var key = Array(place.dropFirst())
        while number < all.count {
            guard try pages.check(number, from: key, limit: limit - found.bytes) else {
                found.damaged += 1
                found.words = "the database file is corrupt: \(pages.words)"
                return found
            }
            guard var cursor = transaction.cursor(all[number]) else { break }
            cursor.seek(key.span)
            while cursor.isValid {
                guard found.bytes < limit else {
                    found.next = [UInt8(number)] + cursor.key.array
                    return found
                }
                look(at: cursor, in: number, &found)
                cursor.next()
            }
            number += 1
            key = []
        }
        return found
    }

    /// LMDB believes what is on its pages, and stops the program where they are damaged. So what it
    /// will read is looked at before it reads.
    private struct PageCheck {
        private var walk: PageWalk?
        private var faults: [String] = []

        init(_ transaction: Transaction) throws(DiskFailure) {
            let file = try PageFile(transaction.file())
            faults = file.faults
            guard faults.isEmpty, let meta = file.meta(of: transaction.number) else { return }
            walk = PageWalk(meta, in: file)
            try walk?.walkMain()
        }

        mutating func checkFree() throws(DiskFailure) { try walk?.walkFree() }

        /// Of table `number`, what a reader of about `limit` bytes comes to.
        mutating func check(
            _ number: Int, from key: [UInt8], limit: Int
        ) throws(DiskFailure) -> Bool {
            if let tree = walk?[Databases.name(number)] {
                _ = try walk?.walk(tree, from: key, limit: limit)
            }
            return faults.isEmpty && walk?.faults.isEmpty == true
        }

        var words: String {
            let rest = walk?.faults ?? ["the meta pages do not match the open transaction"]
            return (faults + rest).joined(separator: "; ")
        }
    }

    private func look(at cursor: borrowing Cursor, in number: Int, _ found: inout Scrubbed) {
        found.bytes += cursor.storedBytes
        found.checked += 1
        guard !cursor.verifies else { return }
        if found.damaged == 0 {
            let table =
                Table.allCases.indices.contains(number)
                ? "\(Table.allCases[number])" : Databases.name(number)
            found.words = "a record of table '\(table)' fails its checksum"
        }
        found.damaged += 1
    }
}

/// Reads segments of the log while they are in use. Belongs to one thread at a time.
package final class SegmentScrub: @unchecked Sendable {
    private let path: String
    private let identity: WAL.Identity

    package init(_ path: String, identity: WAL.Identity) {
        self.path = path
        self.identity = identity
    }

    /// Looks at the groups of a segment up to the one numbered `last`, about `limit` bytes of them. A
    /// segment whose file is gone is not damaged: it was needed no more.
    package func scrub(
        _ segment: UInt64, from place: SegmentPlace?, through last: UInt64, limit: Int
    ) throws(DiskFailure) -> (found: Scrubbed, next: SegmentPlace?) {
        let name = "\(path)/\(WALSegmentFiles.name(segment))"
        var found = Scrubbed()
        let file: Descriptor
        do throws(DiskFailure) { file = try Descriptor(opening: name, O_RDONLY) } catch {
            if error.fault.code == ENOENT { return (found, nil) }
            throw error
        }
        file.dropCache()
        var check = SegmentCheck(
            identity: identity, segment: segment, through: last, from: place)
        while found.bytes < limit || check.isInside, case .read(let range) = check.wants {
            let bytes = try file.read(range)
            found.bytes += bytes.count
            check.take(bytes.span)
        }
        found.checked = check.groups
        if case .damaged(let offset) = check.wants {
            found.damaged = 1
            found.words = "WAL segment \(segment) is corrupt at byte \(offset)"
        }
        return (found, check.place)
    }
}
