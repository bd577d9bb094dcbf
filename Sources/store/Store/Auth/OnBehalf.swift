internal import Base
internal import MVCC
internal import Wire

/// A command with the user who gave it, as it travels in the log while rights are asked for. Layout in
/// proto/raft.proto.
struct OnBehalf: Equatable {
    private static let headerSize = 14
    /// In the place of a user: the member itself. No user has this name, and no client is let in
    /// under it.
    static let member = ""

    var user: String
    /// The auth revision at which the request was admitted.
    var revision: Int64
    var method: UInt32
    /// Where the client's request lies in the wrapping.
    var body: Range<Int>

    static func wrapped(_ method: UInt32, _ body: Bytes, user: String, revision: Int64) -> [UInt8] {
        precondition(method < InternalMethod.first, "only clients' commands have a user")
        precondition(revision >= 0, "auth revisions start at 0")
        var bytes: [UInt8] = []
        bytes.reserveCapacity(headerSize + user.utf8.count + body.count)
        bytes.append(little: revision)
        bytes.append(little: method)
        bytes.append(little: UInt16(user.utf8.count))
        bytes.append(contentsOf: user.utf8)
        precondition(
            bytes.count == headerSize + user.utf8.count, "the body lies where readers look for it")
        bytes.append(body)
        return bytes
    }

    /// Nil when the bytes are no wrapping.
    init?(_ bytes: Bytes) {
        guard bytes.count >= OnBehalf.headerSize else { return nil }
        let length = Int(bytes.little(UInt16.self, at: 12))
        guard bytes.count >= OnBehalf.headerSize + length else { return nil }
        revision = bytes.little(at: 0)
        method = bytes.little(at: 8)
        body = (OnBehalf.headerSize + length)..<bytes.count
        precondition(body.lowerBound - OnBehalf.headerSize == length, "the body follows the name")
        user = String(
            decoding: bytes.extracting(OnBehalf.headerSize..<body.lowerBound).array, as: UTF8.self)
        precondition(body.upperBound == bytes.count, "the request is the rest")
    }

    /// The method of a command, wrapped or not.
    static func method(of method: UInt32, _ body: Bytes) -> UInt32 {
        guard method == InternalMethod.onBehalf, body.count >= headerSize else { return method }
        return body.little(at: 8)
    }
}

extension Store {
    /// Carries out what the user may do by now, whatever it was when the command was let in.
    mutating func carryOut(onBehalf bytes: Bytes, answer: Bool) throws(RequestError) {
        checkApplyingInvariants()
        precondition(applying.start <= effects.bytes.count, "what others are answered stays")
        precondition(carrying == nil, "one command at a time")
        guard let command = OnBehalf(bytes), command.method < InternalMethod.first else {
            throw .invalid("cannot parse the authenticated command")
        }
        let body = bytes.extracting(command.body)
        if auth.isEnabled, command.user != OnBehalf.member {
            try authorise(
                RequiredPermissions.of(command.method, body), user: command.user,
                revision: command.revision)
        }
        carrying = command
        defer { carrying = nil }
        try execute(command.method, body, answer: answer)
    }

    /// Checks at apply time whether a user who was admitted at auth `revision` may still do this.
    mutating func authorise(
        _ needs: [RequiredPermission], user: String, revision: Int64
    ) throws(RequestError) {
        auth.checkInvariants()
        precondition(!needs.isEmpty, "what needs nothing says so")
        guard auth.isEnabled else { return }
        guard !user.isEmpty else { throw .authEnabledInFlight }
        guard let grants = auth.grants(of: user, mvcc), grants.credentials <= revision else {
            CoverageMark.userChangedMeanwhile.mark()
            throw .unauthenticated(
                "user '\(user)' was deleted or its password changed while the request was in "
                    + "flight")
        }
        precondition(grants.user == user, "rights are those of who asks")
        try check(needs, for: grants)
    }

    @inline(__always)
    func refuseUnnamed(_ method: UInt32) throws(RequestError) {
        guard auth.isEnabled, method < InternalMethod.first else { return }
        precondition(carrying == nil, "whoever is named is not refused for that")
        CoverageMark.enabledMeanwhile.mark()
        throw .authEnabledInFlight
    }
}

extension RequestError {
    /// The error for a request accepted before authentication was enabled and applied after.
    fileprivate static var authEnabledInFlight: RequestError {
        .unauthenticated("authentication was enabled while the request was in flight")
    }
}
