package import Base
package import Wire

/// What a request to `/v2/members` wants.
package enum MembersPlan: Equatable, Sendable {
    /// The answer is known already.
    case answer(KeysAnswer)
    case list
    case leader
    case add(MemberAddRequest)
    case update(MemberUpdateRequest)
    case remove(MemberRemoveRequest)

    package static let prefix = "/v2/members"

    /// - Parameter path: without the query, unescaped.
    package init(_ request: KeysRequest, path: String) {
        let name = path.dropFirst(MembersPlan.prefix.count).drop { $0 == "/" }
        do throws(Fault) {
            switch request.method {
            case "GET" where name.isEmpty: self = .list
            case "GET" where name == "leader": self = .leader
            case "GET": throw Fault(status: 404, words: "Not found")
            case "POST":
                let peer = try MembersPlan.peer(request)
                self = .add(MemberAddRequest(name: peer, peerAddress: peer))
            case "PUT" where !name.isEmpty:
                let id = try MembersPlan.id(name)
                let peer = try MembersPlan.peer(request)
                self = .update(MemberUpdateRequest(id: id, peerAddress: peer))
            case "DELETE" where !name.isEmpty:
                self = .remove(MemberRemoveRequest(id: try MembersPlan.id(name)))
            default: self = .answer(.plain(405, "Method Not Allowed"))
            }
        } catch {
            self = .answer(KeysAnswer(message: error.words, error.status))
        }
    }

    private struct Fault: Error {
        var status: Int
        var words: String
    }

    private static func id(_ name: Substring) throws(Fault) -> UInt64 {
        guard let id = Hex.number(String(name)) else {
            throw Fault(status: 404, words: "No such member: \(name)")
        }
        return id
    }

    /// The one address by which a member is reached by the others.
    private static func peer(_ request: KeysRequest) throws(Fault) -> String {
        let kind = request.contentType ?? ""
        guard kind.split(separator: ";").first == "application/json" else {
            throw Fault(
                status: 415, words: "Bad Content-Type \(kind), accept application/json")
        }
        guard let json = try? JSON(parsing: request.body) else {
            throw Fault(status: 400, words: "the request body is not valid JSON")
        }
        do throws(PeerURLs.Fault) {
            return try PeerURLs.address(json["peerURLs"]?.items?.map { $0.text ?? "" } ?? [])
        } catch {
            throw Fault(status: 400, words: error.message)
        }
    }
}

extension KeysAnswer {
    /// What has no number of its own is told in words.
    package init(message: String, _ status: Int) {
        var json = GoJSON()
        json.object { $0.field("message", text: Array(message.utf8)) }
        self.init(status, [KeysAnswer.json], json.bytes)
    }

    /// The one who leads; nil while nobody does.
    package init(leaderOf list: MemberListResponse) {
        guard let leader = list.members.first(where: { $0.id == list.leaderID }) else {
            self.init(message: "During election", 503)
            return
        }
        self.init(leader, 200)
    }

    /// The one who was added.
    package init(addedTo list: MemberListResponse) {
        self.init(list.members.first { $0.id == list.addedID } ?? MemberInfo(), 201)
    }

    private init(_ member: MemberInfo, _ status: Int) {
        var json = GoJSON()
        json.member(member)
        self.init(status, [KeysAnswer.json], json.line)
    }

    package static let done = KeysAnswer(204)

    /// Why members are as they were.
    package init(_ error: WireError, member id: UInt64) {
        switch error.code {
        case .memberNotFound: self.init(message: "No such member: \(GoJSON.hex(id))", 404)
        case .memberExists: self.init(message: "membership: peerURL exists", 409)
        case .notPermitted, .unauthenticated: self = .insufficientCredentials
        case .invalidArgument: self.init(message: error.message, 400)
        default: self.init(message: error.message, 500)
        }
    }

    // MARK: Statistics

    package init(self status: StatusResponse, leader: UInt64, now: Instant) {
        let start = Instant(
            nanoseconds: now.nanoseconds
                - UInt64(clamping: status.uptimeSeconds) &* 1_000_000_000)
        var json = GoJSON()
        json.object {
            $0.field("name", text: Array(status.name.utf8))
            $0.field("id", text: Array(GoJSON.hex(status.header?.memberID ?? 0).utf8))
            $0.field(
                "state",
                text: Array((status.role == .leader ? "StateLeader" : "StateFollower").utf8))
            $0.field("startTime", text: Array(UTC.exact(start).utf8))
            $0.field("leaderInfo") {
                $0.object {
                    $0.field("leader", text: Array(GoJSON.hex(leader).utf8))
                    $0.field("uptime", text: Array("\(status.uptimeSeconds)s".utf8))
                    $0.field("startTime", text: Array(UTC.exact(start).utf8))
                }
            }
            $0.field("recvAppendRequestCnt", 0)
            $0.field("sendAppendRequestCnt", 0)
        }
        self.init(200, [KeysAnswer.json], json.bytes)
    }

    /// The leader, and how far the others are behind it.
    package init(followersIn list: MemberListResponse) {
        var json = GoJSON()
        json.object {
            $0.field("leader", text: Array(GoJSON.hex(list.leaderID).utf8))
            $0.field("followers") {
                $0.object {
                    for member in list.members where member.id != list.leaderID {
                        $0.field(GoJSON.hex(member.id)) {
                            $0.object { $0.field("matchIndex", Int64(clamping: member.matchIndex)) }
                        }
                    }
                }
            }
        }
        self.init(200, [KeysAnswer.json], json.bytes)
    }
}
