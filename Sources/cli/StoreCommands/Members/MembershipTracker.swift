package import Base
internal import CommandBase
package import Wire

/// Tracks the last known members and leader, and turns each new member list into changes.
///
/// Responses can come from any member, including one that lags; older information is ignored.
package struct MembershipTracker: Equatable {
    package enum Change: Equatable {
        case joined(MemberInfo)
        case left(MemberInfo)
        /// A learner became a voting member.
        case promoted(MemberInfo)
        /// A voting member became a learner.
        case demoted(MemberInfo)
        case renamed(MemberInfo, from: String)
        /// Its peer address or client addresses changed.
        case moved(MemberInfo)
        case elected(MemberInfo, term: UInt64)
    }

    private var members: [MemberInfo] = []
    /// The applied index that `members` corresponds to.
    private var index: UInt64 = 0
    private var leader: UInt64 = 0
    private var term: UInt64 = 0

    package init() {}

    /// Returns the changes since the previous responses; the first response yields none.
    package mutating func update(_ answer: MemberListResponse) -> [Change] {
        let isFirst = members.isEmpty
        var changes: [Change] = []
        if answer.appliedIndex >= index {
            changes = MembershipTracker.changes(from: members, to: answer.members)
            (members, index) = (answer.members, answer.appliedIndex)
        }
        let newTerm = answer.header?.raftTerm ?? 0
        if newTerm > term, answer.leaderID != 0 {
            (leader, term) = (answer.leaderID, newTerm)
            let member = (members + answer.members).first { $0.id == leader }
            changes.append(.elected(member ?? MemberInfo(id: leader), term: term))
        }
        return isFirst ? [] : changes
    }

    private static func changes(from old: [MemberInfo], to new: [MemberInfo]) -> [Change] {
        var changes: [Change] = []
        for member in new {
            if let before = old.first(where: { $0.id == member.id }) {
                changes += self.changes(of: before, to: member)
            } else {
                changes.append(.joined(member))
            }
        }
        let gone = old.filter { member in !new.contains { $0.id == member.id } }
        return changes + gone.map(Change.left)
    }

    private static func changes(of old: MemberInfo, to new: MemberInfo) -> [Change] {
        var changes: [Change] = []
        if old.learner != new.learner {
            changes.append(new.learner ? .demoted(new) : .promoted(new))
        }
        if old.name != new.name { changes.append(.renamed(new, from: old.name)) }
        if old.peerAddress != new.peerAddress || old.clientAddresses != new.clientAddresses {
            changes.append(.moved(new))
        }
        return changes
    }
}

extension Rendering {
    package static func json(_ change: MembershipTracker.Change) -> JSON {
        switch change {
        case .joined(let member): json("joined", member)
        case .left(let member): json("left", member)
        case .promoted(let member): json("promoted", member)
        case .demoted(let member): json("demoted", member)
        case .renamed(let member, let name): json("renamed", member, ("old_name", .string(name)))
        case .moved(let member): json("moved", member)
        case .elected(let member, let term):
            json("leads", member, ("term", .integer(Int64(clamping: term))))
        }
    }

    private static func json(
        _ type: String, _ member: MemberInfo, _ more: (String, JSON)...
    ) -> JSON {
        let event = type == "leads" ? "elected" : type
        return object(
            [("type", .string(type)), ("event", .string(event))] + fields(of: member) + more)
    }

    package static func plainText(_ change: MembershipTracker.Change) -> String {
        switch change {
        case .joined(let member):
            line(
                "joined", member, member.learner ? "as a learner" : "as a voting member",
                addresses(member))
        case .left(let member): line("left", member)
        case .promoted(let member): line("promoted", member, "to voting member")
        case .demoted(let member): line("demoted", member, "to learner")
        case .renamed(let member, let name): line("renamed", member, "from \(name)")
        case .moved(let member): line("moved", member, addresses(member))
        case .elected(let member, let term): line("leads", member, "in term \(term)")
        }
    }

    private static func line(_ type: String, _ member: MemberInfo, _ more: String...) -> String {
        let name = member.name.isEmpty ? Hex.id(member.id) : member.name
        return ([type, name] + more).joined(separator: "\t")
    }

    private static func addresses(_ member: MemberInfo) -> String {
        let clients = member.clientAddresses.joined(separator: ", ")
        return "peer address \(member.peerAddress)"
            + (clients.isEmpty ? "" : ", client addresses \(clients)")
    }
}
