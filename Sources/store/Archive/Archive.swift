/// The backup file format: encoding (`Writing`) and decoding (`Reading`).
///
/// A backup is a header that identifies the cluster and the point in time, numbered blocks with
/// chained checksums, and a trailer with totals and a hash. A reader reports the offset of any
/// corruption or truncation, and never accepts a partial file.
///
/// All numbers are little endian; checksums are CRC-32C. Sizes are in bytes.
///
///     header    magic 8 "MRTLARCH", format 4, kind 4 (1 full, 2 increment, 3 changes),
///               cluster 8, member 8, from index 8, from term 8, index 8, term 8, revision 8,
///               digest 8, cluster time 8, wall time 8, checksum of the preceding bytes 4
///     block     magic 4 "BOX:", number 4 (0, 1, 2 …), length 4, checksum 4, then the content
///     trailer   magic 8 "MRTLDONE", block count 8, content bytes 8, hash 8,
///               checksum of the trailer's preceding bytes 4
///
/// A block's checksum covers its first 12 bytes and its content, and is seeded with the previous
/// block's (the header's, for block 0), so blocks cannot be dropped or reordered. The hash is
/// `Hash64` of the header, then of each block's first 16 bytes and of its content, each seeded with
/// the previous result.
///
/// The blocks of a full backup hold state records as in proto/raft.proto, SnapshotChunk. Those of
/// an increment hold log entries (`LogRecord`). Neither is ever split across blocks. Those of a
/// changes backup hold the key records written since another backup, and all records that are not
/// keys (`SnapshotCodec`).
///
/// "From index" and "from term" are zero in a full backup, and otherwise identify the entry that
/// the backup continues from. Index and term identify the last entry included; revision and digest
/// describe the state after it. Cluster time is as in proto/raft.proto, Batch. Wall time is in
/// nanoseconds since 1970.
///
/// Imports: `Base`. Never: files, clocks, the meaning of records.
package enum Archive {}

extension Archive {
    /// A place in the log.
    package struct Mark: Equatable, Sendable {
        package var index: UInt64
        package var term: UInt64

        package init(index: UInt64, term: UInt64) {
            self.index = index
            self.term = term
        }

        package static let zero = Mark(index: 0, term: 0)
    }

    /// The header of a backup file.
    package struct Header: Equatable, Sendable {
        package enum Kind: UInt32, Sendable {
            /// The complete state.
            case full = 1
            /// The log entries between two positions.
            case increment = 2
            /// The difference between the states at two log positions.
            case changes = 3
        }

        package var kind: Kind
        package var cluster: UInt64
        /// The member that produced the backup.
        package var member: UInt64
        /// The entry that the backup continues from; zero in a full backup.
        package var from: Mark
        /// The last entry included.
        package var mark: Mark
        package var revision: Int64
        package var digest: UInt64
        /// The clock that leases use, in nanoseconds.
        package var clusterTime: UInt64
        /// Nanoseconds since 1970.
        package var wallTime: UInt64

        package init(
            kind: Kind, cluster: UInt64, member: UInt64, from: Mark = .zero, mark: Mark,
            revision: Int64, digest: UInt64, clusterTime: UInt64, wallTime: UInt64
        ) {
            self.kind = kind
            self.cluster = cluster
            self.member = member
            self.from = from
            self.mark = mark
            self.revision = revision
            self.digest = digest
            self.clusterTime = clusterTime
            self.wallTime = wallTime
        }
    }

    /// The number of blocks and of content bytes.
    package struct Totals: Equatable, Sendable {
        package var blocks: UInt64 = 0
        package var bytes: UInt64 = 0

        package init() {}
    }
}
