internal import Base
internal import MVCC
internal import Wire

/// Checks requests and open streams against the permissions of their user.
extension Store {
    /// Before a request is taken, and before a read that waited is answered.
    mutating func authorise(_ call: Call, _ body: Bytes) throws(RequestError) {
        precondition(!performing, "requests come between steps")
        auth.checkInvariants()
        guard auth.isEnabled else { return }
        let needs = try RequiredPermissions.of(call.method, body)
        precondition(!needs.isEmpty, "what needs nothing says so")
        if needs == [.nothing] { return }
        guard let user = user(of: call.connection), let grants = auth.grants(of: user, mvcc) else {
            throw .unauthenticated("authentication required")
        }
        precondition(grants.user == user, "rights are those of who asks")
        try check(needs, for: grants)
    }

    func check(_ needs: [RequiredPermission], for grants: Grants) throws(RequestError) {
        precondition(auth.isEnabled, "nobody is asked for rights while there are none")
        precondition(!grants.user.isEmpty, "rights are somebody's")
        for need in needs
        where !grants.permits(
            need, leaseKeys: { mvcc.keys(of: $0) }, isDirectory: { isDirectory($0) })
        {
            CoverageMark.notPermitted.mark()
            throw RequestError(
                .notPermitted, "permission denied: user '\(grants.user)' may not \(need.phrase)")
        }
    }

    private func isDirectory(_ path: Tree.Path) -> Bool {
        do throws(Tree.Failure) {
            return try mvcc.look(at: path, recursive: false, time: mvcc.clusterTime) { _ in false }
                .isDirectory
        } catch {
            return false
        }
    }

    /// The user that a connection belongs to; nil for nobody.
    mutating func user(of id: ClientConnectionID) -> String? {
        guard let session = connections[id] else { return nil }
        if let login = session.login {
            let grants = auth.grants(of: login.user, mvcc)
            return grants?.credentials == login.credentials ? login.user : nil
        }
        guard let name = settings.user(for: session.caller) else { return nil }
        return auth.grants(of: name, mvcc) == nil ? nil : name
    }

    /// The command as it goes into the log: with its user, when rights are asked for.
    mutating func named(_ method: UInt32, _ body: Bytes, _ session: ClientConnectionID) -> [UInt8]?
    {
        guard auth.isEnabled, let user = user(of: session) else { return nil }
        precondition(user != OnBehalf.member, "no client speaks for a member")
        precondition(method < InternalMethod.first, "a client has none of the leader's commands")
        return OnBehalf.wrapped(method, body, user: user, revision: auth.revision)
    }

    // MARK: Streams

    /// Ends every open stream whose right is gone.
    mutating func reviewStreams() {
        guard auth.hasChanged else { return }
        auth.hasChanged = false
        guard auth.isEnabled else { return }
        precondition(!performing, "streams end between steps")
        for id in connections.order {
            for stream in connections[id]?.order ?? [] { review(id, stream) }
        }
        precondition(!auth.hasChanged, "streams were checked after the last auth change")
    }

    private mutating func review(_ id: ClientConnectionID, _ stream: UInt32) {
        precondition(auth.isEnabled, "nobody is asked for rights while there are none")
        guard let kind = connections.stream(id, stream)?.kind else { return }
        do throws(RequestError) {
            guard let user = user(of: id), let grants = auth.grants(of: user, mvcc) else {
                throw .unauthenticated("this connection's credentials are no longer valid")
            }
            let call = CallKey(session: id, stream: stream)
            precondition(grants.user == user, "rights are those of who asks")
            try check(needs(of: kind, call), for: grants)
        } catch {
            CoverageMark.streamLosesRight.mark()
            end(id, stream, error)
            precondition(connections.stream(id, stream) == nil, "whose right is gone is sent away")
        }
    }

    private func needs(of kind: ClientConnections.Stream.Kind, _ call: CallKey)
        -> [RequiredPermission]
    {
        switch kind {
        case .range(let cursor): [.keys(cursor.range, .read)]
        case .watch(let id): watches[id].map { [.keys($0.range, .read)] } ?? []
        case .treeWatch(let id):
            directory.watches[id].map {
                RequiredPermissions.watch(of: $0.path, recursive: $0.recursive)
            } ?? []
        case .treeListing(let listing): RequiredPermissions.subtree(listing.path, .read)
        case .backup, .recording: [.right(.backups)]
        case .members: [.right(.inspect)]
        case .lockWaiter: lockQueues.prefix(of: call).map { [.keys(.prefix($0), .write)] } ?? []
        case .observer: lockQueues.prefix(of: call).map { [.keys(.prefix($0), .read)] } ?? []
        }
    }
}

extension Settings {
    /// The name that a connection's own identity stands for; whether there is such a user is
    /// another question.
    func user(for caller: Caller) -> String? {
        switch caller {
        case .anonymous: nil
        case .certificate(let name): name
        case .unix(let uid):
            unixUsers.first { $0.uid == uid }?.user
                ?? (unixRoots.contains(uid) ? AuthStore.root : nil)
        }
    }
}

extension RequestError {
    static func unauthenticated(_ words: String) -> RequestError {
        RequestError(.unauthenticated, "\(words); authenticate with a user name and password")
    }
}

extension RequiredPermission {
    /// A verb phrase that completes "may not" in errors, and is the subject in the audit log.
    var phrase: String {
        switch self {
        case .nothing, .user: "do this"
        case .specificUser(let name): "do this for user '\(name)'"
        case .role(let role): "view role '\(role)', which it does not have"
        case .keys(let range, let mode): "\(mode) \(range.words(of: "key"))"
        case .paths(let range, let mode): "\(mode) \(range.words(of: "path"))"
        case .listing(let path): "read the path \(Quoted.text(path.bytes)) and its children"
        case .lease(let id, let mode):
            "\(mode) every key attached to lease \(String(id.rawValue, radix: 16))"
        case .right(let right): "do this without the cluster permission '\(right)'"
        case .root: "do this without the role 'root'"
        }
    }
}

extension KeyRange {
    func words(of noun: String) -> String {
        if noun == "key", let records = systemRecords { return records }
        let first = Quoted.text(lower)
        return switch extent {
        case .single: "the \(noun) \(first)"
        case .below(let end):
            "all \(noun)s from \(first) up to but not including \(Quoted.text(end))"
        case .toEnd: "all \(noun)s from \(first) onward"
        }
    }

    /// Describes one system key, or all with a prefix, without their leading zero byte.
    private var systemRecords: String? {
        guard lower.first == SystemKeys.first, lower.count > 1 else { return nil }
        let name = Array(lower.dropFirst())
        switch extent {
        case .single: return "the cluster record \(Quoted.text(name))"
        case .below(let end) where end == SystemKeys.end(of: lower):
            return "the cluster records \(Quoted.text(name + Array("*".utf8)))"
        case .below, .toEnd: return nil
        }
    }
}

/// Quotes bytes for a message, escaping unprintable ones as \xHH and truncating long input. Quota
/// errors use it, so its output must not change; see `ClientSession`.
enum Quoted {
    static func text(_ bytes: [UInt8]) -> String {
        var text = "'"
        for byte in bytes.prefix(Limits.quoted) {
            if (0x20...0x7E).contains(byte), byte != 0x27, byte != 0x5C {
                text.unicodeScalars.append(Unicode.Scalar(byte))
            } else {
                let digits = String(byte, radix: 16)
                text += digits.count == 1 ? "\\x0\(digits)" : "\\x\(digits)"
            }
        }
        precondition(text.utf8.count > min(bytes.count, Limits.quoted), "what is shown is whole")
        precondition(text.utf8.count <= 4 * Limits.quoted + 1, "what is shown has its bound")
        return text + (bytes.count > Limits.quoted ? "…'" : "'")
    }
}
