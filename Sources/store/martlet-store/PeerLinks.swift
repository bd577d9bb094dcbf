import Base
import EventLoop
import RPC
import Raft
import Store
import TLS
import Wire

/// Connections to the other members: to each one for small messages and one for bulk. What members
/// send to us comes in by the connections that they made.
final class PeerLinks {
    /// A network that was cut and healed must be used again at once: not after the pauses of TCP,
    /// which grow to many seconds.
    private static let longestPause = Instant.Span.milliseconds(500)
    private static let ping = Instant.Span.milliseconds(500)
    private static let silence = Instant.Span.seconds(1)
    /// A member that is only slow keeps its connections: new ones would cost it handshakes, and lose
    /// the messages that are under way.
    private static let longestStall = Instant.Span.seconds(30)

    /// Unsent bytes of a connection above which messages are lost: who sends them will see to it.
    private static let mostUnsent = 16 << 20

    private let loop: Loop
    private let identity: Identity
    private let software: String
    private let keyring: Keyring?
    private var links: [Link] = []
    private var generator: SeededGenerator
    /// The body of a PeerMessage, and the member by whose connection it came; false when it says
    /// that it is of another.
    var onMessage: ((Bytes, MemberID) -> Bool)?
    /// The body of a SecretsKeyExchange, and its sender.
    var onSecretsKeys: ((Bytes, MemberID) -> Void)?
    var onLost: ((MemberID) -> Void)?
    var onState: ((Shell.Report) -> Void)?
    /// A member calls: its incarnation, a number of ours, and why it is not let in, if so.
    var onCall: ((MemberID, UInt64, UInt64) -> PeerRejection?)?
    var onCallEnd: ((UInt64) -> Void)?
    var incarnation: UInt64 = 0
    /// What the cluster agreed upon; programs that do not know it are not talked to.
    var version = ClusterVersion.first

    /// Connections that members made to us.
    private var callers: [Caller] = []
    private var lastCaller: UInt64 = 0
    /// Since when we are told that another process is this member, and when last.
    private var taken: (since: Instant, last: Instant)?
    /// So long it may be an earlier life of ours that others have not missed yet.
    private static let takenGracePeriod = Instant.Span.seconds(5)

    private struct Caller {
        let number: UInt64
        let member: MemberID
        let connection: Connection
    }

    private struct Link {
        let member: Member
        let small: Dialer
        let bulk: Dialer
        var isDown = false
    }

    /// With a keyring, members speak TLS with one another.
    init(on loop: Loop, identity: Identity, software: String, keyring: Keyring? = nil) {
        self.keyring = keyring
        self.loop = loop
        self.identity = identity
        self.software = software
        generator = SeededGenerator(seed: Loop.seed(), name: "dial")
    }

    /// Dials who is new, hangs up on who is gone or has moved.
    func connect(to members: [Member]) {
        let wanted = members.filter { $0.id != identity.member }
        links.removeAll { link in
            let isWanted = wanted.contains {
                $0.id == link.member.id && $0.peerAddress == link.member.peerAddress
            }
            if !isWanted {
                link.small.stop()
                link.bulk.stop()
            }
            return !isWanted
        }
        for member in wanted where !links.contains(where: { $0.member.id == member.id }) {
            add(member)
        }
        for caller in callers { _ = check(caller.connection, caller.member) }
    }

    /// Whose connection is up, or was never seen to break, and whose is down or stalled.
    var reach: (up: [MemberID], down: [MemberID]) {
        let (down, up) = (links.filter(\.isDown), links.filter { !$0.isDown })
        return (up.map(\.member.id), down.map(\.member.id))
    }

    private func add(_ member: Member) {
        guard let address = try? Address(member.peerAddress) else {
            onState?(.peerDown(member.name, "invalid peer address '\(member.peerAddress)'"))
            return
        }
        let link = Link(
            member: member, small: dialer(address, member), bulk: dialer(address, member))
        link.small.onUp = { [weak self] connection, _ in
            connection.onGoaway = { [weak self] in self?.wasRejected($1) }
            connection.onStall = { [weak self] in self?.stallChanged(member, isStalled: $0) }
            self?.isUp(member)
        }
        link.bulk.onUp = { [weak self] connection, _ in
            connection.onGoaway = { [weak self] in self?.wasRejected($1) }
        }
        link.small.onDown = { [weak self] connection, words in
            self?.isDown(member, words, wasUp: connection != nil)
        }
        links.append(link)
        link.small.start()
        link.bulk.start()
    }

    private func dialer(_ address: Address, _ member: Member) -> Dialer {
        var settings = RPC::Settings(
            software: software, clusterID: identity.cluster,
            memberID: identity.member.rawValue, targetID: member.id.rawValue)
        settings.hello.incarnation = incarnation
        if version >= .second { settings.hello.requiredFeatures |= RPC::Settings.secondVersion }
        return Dialer(
            on: loop, to: address, PeerLinks.attentive(settings),
            generator: SeededGenerator(seed: generator.next(), name: member.name),
            security: keyring.map { Security($0, expecting: .member(member.name)) })
    }

    /// Notices soon that the other side is gone.
    static func attentive(_ settings: RPC::Settings) -> RPC::Settings {
        var settings = settings
        settings.longestPause = longestPause
        settings.ping = ping
        settings.silence = silence
        settings.longestStall = longestStall
        return settings
    }

    /// A member turned us away.
    private func wasRejected(_ goaway: Goaway) {
        switch goaway.code {
        case .memberRemoved: onState?(.removed)
        case .identityLost, .versionTooLow: onState?(.mustStop(goaway.message))
        case .identityTaken:
            let now = loop.now
            let since = taken.flatMap {
                now.since($0.last) < PeerLinks.takenGracePeriod ? $0.since : nil
            }
            taken = (since ?? now, now)
            guard now.since(since ?? now) >= PeerLinks.takenGracePeriod else { return }
            onState?(.duplicateMember(goaway.message))
        default: break
        }
    }

    /// Turns a member away that calls us.
    func reject(_ dismissal: PeerRejection) {
        for caller in callers where caller.member == dismissal.member {
            caller.connection.drain(dismissal.code, dismissal.message)
        }
    }

    private func stallChanged(_ member: Member, isStalled: Bool) {
        guard isStalled else { return isUp(member) }
        isDown(member, "its machine responds, but its process does not", wasUp: false)
    }

    private func isUp(_ member: Member) {
        guard let place = links.firstIndex(where: { $0.member.id == member.id }) else { return }
        links[place].isDown = false
        onState?(.peerUp(member.name))
    }

    private func isDown(_ member: Member, _ words: String, wasUp: Bool) {
        if wasUp { onLost?(member.id) }
        guard let place = links.firstIndex(where: { $0.member.id == member.id }),
            !links[place].isDown
        else { return }
        links[place].isDown = true
        onState?(.peerDown(member.name, words))
    }

    /// Sends, or loses, one message.
    func send(_ body: Bytes, to member: MemberID, _ lane: OutgoingMessage.Lane) {
        guard let place = links.indices.first(where: { links[$0].member.id == member }) else {
            return
        }
        let dialer = lane == .bulk ? links[place].bulk : links[place].small
        guard let connection = dialer.connection, connection.buffered <= PeerLinks.mostUnsent else {
            return
        }
        _ = connection.open(.peer, oneWay: true) { $0.append(body) }
    }

    /// Sends, or loses, one message. It goes to the member's address, whoever asked for it.
    func send(_ message: SecretsKeyExchange, to member: MemberID) {
        guard let connection = links.first(where: { $0.member.id == member })?.small.connection,
            connection.buffered <= PeerLinks.mostUnsent
        else { return }
        _ = connection.open(.peerSecretsKeys, oneWay: true) { message.encode(into: &$0) }
    }

    /// Takes messages from a member that has connected to us.
    func serve(_ connection: Connection) {
        connection.onReady = { [weak self] in self?.greeted($0, $1) }
        connection.onFrame = { [weak self] connection, header, body in
            guard header.method == .peer || header.method == .peerSecretsKeys else {
                connection.fail(
                    header.stream, header.method,
                    WireError(
                        code: .unknownMethod,
                        message: "this is a peer address; clients must use the client address"))
                return
            }
            self?.took(header.method, body, by: connection)
        }
    }

    /// Who speaks is the member that HELLO named, and with TLS the certificate; nobody speaks for
    /// another.
    private func took(_ method: Method, _ body: Bytes, by connection: Connection) {
        guard let caller = callers.first(where: { $0.connection === connection }) else {
            return connection.refuse(
                .memberMismatch, "peer did not send a member ID in HELLO")
        }
        guard method == .peer else { return onSecretsKeys?(body, caller.member) ?? () }
        guard onMessage?(body, caller.member) == false else { return }
        connection.refuse(
            .memberMismatch,
            "the connection belongs to member '\(name(of: caller.member))', but a message on it "
                + "names a different sender")
    }

    private func greeted(_ connection: Connection, _ hello: Hello) {
        let member = MemberID(rawValue: hello.memberID)
        guard check(connection, member), member != .none else { return }
        lastCaller += 1
        if let dismissal = onCall?(member, hello.incarnation, lastCaller) {
            onState?(.peerRejected(name(of: member), dismissal.message))
            connection.onFrame = nil
            return connection.drain(dismissal.code, dismissal.message)
        }
        callers.append(Caller(number: lastCaller, member: member, connection: connection))
    }

    private func name(of id: MemberID) -> String {
        links.first { $0.member.id == id }?.member.name ?? hex(id)
    }

    func left(_ connection: Connection) {
        guard let place = callers.firstIndex(where: { $0.connection === connection }) else {
            return
        }
        onCallEnd?(callers.remove(at: place).number)
    }

    /// A member that we know must have a certificate of its name. One that we do not know yet may
    /// have been taken in by entries that it is about to send us; it is looked at again when we do.
    private func check(_ connection: Connection, _ member: MemberID) -> Bool {
        guard keyring != nil else { return true }
        guard let shown = connection.certificate?.memberName else {
            connection.refuse(
                .unauthenticated,
                "the certificate for \(connection.certificate?.holder ?? "an unknown subject") is "
                    + "not a member certificate; create one with 'martlet cert member NAME'")
            return false
        }
        guard let known = links.first(where: { $0.member.id == member })?.member,
            known.name != shown
        else { return true }
        connection.refuse(
            .memberMismatch,
            "the certificate is for member '\(shown)', but the peer identified itself as "
                + "'\(known.name)'")
        return false
    }
}
