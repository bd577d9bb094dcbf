internal import Base
package import Raft
internal import Wire

/// Tracks incoming peer connections to detect two processes with the same member ID.
///
/// The process that connected first wins; the shell must detect dead connections promptly.
struct PeerIncarnations {
    private var connections: [(member: MemberID, incarnation: UInt64, connection: UInt64)] = []

    /// Whether a different incarnation of this member is also connected.
    func hasOtherIncarnation(_ member: MemberID, besides incarnation: UInt64) -> Bool {
        connections.contains { $0.member == member && $0.incarnation != incarnation }
    }

    mutating func add(_ member: MemberID, _ incarnation: UInt64, _ connection: UInt64) {
        connections.append((member, incarnation, connection))
    }

    mutating func remove(_ connection: UInt64) {
        connections.removeAll { $0.connection == connection }
    }
}

extension Store {
    /// A member has connected: why it is not let in, if so.
    ///
    /// - Parameters:
    ///   - incarnation: of its Hello; 0 when it says none.
    ///   - connection: the shell's number, never used twice; to be given back by `peerDisconnected`.
    package mutating func peerConnected(
        by member: MemberID, incarnation: UInt64, connection: UInt64
    ) -> PeerRejection? {
        guard incarnation != 0 else { return nil }
        let isOurs = member == identity.member && incarnation != proposals.origin
        guard !isOurs, !peerIncarnations.hasOtherIncarnation(member, besides: incarnation) else {
            return PeerRejection(
                member: member, code: .identityTaken,
                message:
                    "another running process claims to be member '\(plainName(of: member))'; stop "
                    + "one of them, and never start a member from a copy of a data directory")
        }
        peerIncarnations.add(member, incarnation, connection)
        return nil
    }

    package mutating func peerDisconnected(connection: UInt64) {
        peerIncarnations.remove(connection)
    }
}
