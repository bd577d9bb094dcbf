internal import Base
package import MVCC
package import Raft
internal import WAL
internal import Wire

/// Identifies a client connection. The shell assigns it and never reuses it.
package struct ClientConnectionID: RawRepresentable, Hashable, Comparable, Sendable {
    package var rawValue: UInt64

    package init(rawValue: UInt64) { self.rawValue = rawValue }

    package static func < (left: ClientConnectionID, right: ClientConnectionID) -> Bool {
        left.rawValue < right.rawValue
    }
}

/// What the world tells a member. Requests and messages of peers come by `request` and `receive`.
package enum Event {
    /// Time has passed.
    case tick
    case opened(ClientConnectionID, streamCredit: Int, connectionCredit: Int)
    /// Follows `opened` when the connection itself tells who is there.
    case identified(ClientConnectionID, Caller)
    case closed(ClientConnectionID)
    /// Stream 0 is the connection.
    case credit(ClientConnectionID, stream: UInt32, bytes: Int)
    /// Too much is unsent on the connection: nothing is streamed on it until credit comes for stream 0,
    /// be it 0 bytes.
    case heldUp(ClientConnectionID)
    case cancelled(ClientConnectionID, stream: UInt32)
    /// The connection to a member broke.
    case peerLost(MemberID)
    /// The log write that was asked for is durable.
    case logWritten
    /// That write found no disk space; the shell tries it again.
    case logOutOfSpace
    /// The slots write that was asked for is durable.
    case slotsSaved
    /// The checkpoint that was asked for is durable; read from these tables.
    case checkpointed(any Tables)
    /// That checkpoint found no disk space, and the shell does not try it again. Until the next one,
    /// snapshots include it all the same.
    case checkpointOutOfSpace
    case snapshot(SnapshotEvent)
    /// A password was turned into what may be kept of it; empty when that failed.
    case passwordDerived(job: UInt64, verifier: [UInt8])
    case passwordVerified(job: UInt64, matches: Bool)
    /// The part of the disk that was to be read again was.
    case scrubbed(ScrubResult, ScrubEnd)
    /// A record of the state was found to be damaged on another occasion.
    case stateDamaged(String)
    /// The member will stop: hand leadership on.
    case retiring
}

package enum SnapshotEvent {
    /// A snapshot of the newest checkpoint was opened for this transfer.
    case opened(transfer: UInt64, mark: Mark, membership: [UInt8], digest: UInt64)
    /// The next records were read; `last` when there are no more.
    case read(transfer: UInt64, records: [UInt8], last: Bool)
    /// So many chunks of the snapshot, which have this hash, are there from before.
    case begun(transfer: UInt64, chunks: UInt64, hash: UInt64)
    /// The records were put into the state under construction.
    case stored(transfer: UInt64)
    /// The new state is durable and in place; read from these tables.
    case restored(transfer: UInt64, tables: any Tables)
    /// Reading or storing failed; the transfer is void.
    case failed(transfer: UInt64)
    /// There is no room for what was to be stored; the transfer is void.
    case full(transfer: UInt64)
}
