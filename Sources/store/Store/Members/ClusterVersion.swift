internal import Base
package import MVCC
internal import Raft
package import WAL
internal import Wire

/// What a log may hold is agreed upon: a command that older programs do not know is carried out only
/// when every member has said that it knows it. See CLUSTER VERSION in proto/raft.proto.
package struct ClusterVersion: RawRepresentable, Comparable, Hashable, Sendable {
    package var rawValue: UInt32

    package init(rawValue: UInt32) { self.rawValue = rawValue }

    /// Program version 0.1.
    package static let first = ClusterVersion(rawValue: 1)
    /// Program version 0.2: sessions, locks, the directory, users, alarms, replacing members.
    package static let second = ClusterVersion(rawValue: 2)
    /// Secrets are encrypted.
    package static let third = ClusterVersion(rawValue: 3)
    /// The newest that this program knows.
    package static let newest = third

    /// As programs are called: "0.2".
    package var name: String { "0.\(rawValue)" }

    package static func < (left: ClusterVersion, right: ClusterVersion) -> Bool {
        left.rawValue < right.rawValue
    }

    /// Since when a command may be in the log, for its method and for all that is in it; nil when this
    /// program does not know it.
    static func since(_ method: UInt32, _ body: Bytes) throws(RequestError) -> ClusterVersion? {
        guard Method(rawValue: Int32(truncatingIfNeeded: method)) == .txn else {
            return since(method)
        }
        return since(try TxnRequest(request: body))
    }

    private static func since(_ request: TxnRequest) -> ClusterVersion {
        // 0.1 refuses long ones, whatever they write.
        let longest = max(
            request.compare.count, request.success.count, request.failure.count)
        var newest = longest > MVCC::Limits.operations ? second : first
        for operation in request.success + request.failure {
            switch operation.operation {
            case .range(let range): newest = max(newest, since(range))
            case .txn(let nested): newest = max(newest, since(nested))
            case .put, .deleteRange, nil: break
            }
        }
        precondition(
            newest >= first && newest <= second, "what is known is known since some version")
        return newest
    }

    /// 0.1 passes over orders and filters: where one of them is refused, a transaction would be
    /// carried out on some members and not on others.
    private static func since(_ request: RangeRequest) -> ClusterVersion {
        let isPlain =
            request.sortOrder == .unsorted && request.sortTarget == .byKey
            && request.minModRevision == 0 && request.maxModRevision == 0
            && request.minCreateRevision == 0 && request.maxCreateRevision == 0
            && request.limitBytes == 0
        return isPlain ? first : second
    }

    /// The same for the method alone.
    static func since(_ method: UInt32) -> ClusterVersion? {
        switch Method(rawValue: Int32(truncatingIfNeeded: method)) {
        case .put, .deleteRange, .txn, .compact, .leaseGrant, .leaseRevoke, .leaseKeepAlive: .first
        case .unrecognized:
            switch method {
            case InternalMethod.expireLeases, InternalMethod.clusterVersion: .first
            case InternalMethod.known: .second
            case InternalMethod.encryptSecret: .third
            default: nil
            }
        case .none: nil
        default: .second
        }
    }
}

/// Who supports what, as far as this member has heard.
struct Versions {
    /// What was agreed upon, as applied.
    var cluster = ClusterVersion.first
    private var peers: [PeerVersion] = []
    /// The last that was proposed, and in which term.
    var proposed: (term: Term, version: ClusterVersion)?
    /// After a `VersionHold`, the leader does not read the records again before this.
    var nextReview = Instant.zero

    private struct PeerVersion {
        var id: MemberID
        var version: ClusterVersion
    }

    subscript(id: MemberID) -> ClusterVersion? { peers.first { $0.id == id }?.version }

    mutating func record(_ version: ClusterVersion, of id: MemberID) {
        precondition(version >= .first, "versions begin with the first")
        if let place = peers.firstIndex(where: { $0.id == id }) {
            peers[place].version = version
        } else {
            peers.append(PeerVersion(id: id, version: version))
        }
        precondition(self[id] == version, "the last word counts")
    }

    mutating func forget(_ id: MemberID) { peers.removeAll { $0.id == id } }
}

extension Store {
    /// What the members agreed upon, as far as it is applied here.
    package var clusterVersion: ClusterVersion { versions.cluster }

    /// Which version a state stands at.
    package static func clusterVersion(of state: MVCC) -> ClusterVersion {
        guard let record = state.record(.facts, Fact.version.key.span), record.count == 4 else {
            return .first
        }
        return ClusterVersion(rawValue: record.span.little(at: 0))
    }

    /// The number of the first record whose kind this program does not know.
    package static func unknown(among records: [WAL.Record]) -> UInt64? {
        records.first { !Entry.knows(kind: $0.kind) }?.index
    }

    /// What members of an older version do not know is not put into the log, and is not carried out
    /// should it be there.
    @inline(__always)
    func checkVersion(_ method: UInt32, _ body: Bytes) throws(RequestError) {
        guard let known = ClusterVersion.since(method) else { throw .unknownMethod(method) }
        precondition(
            known >= .first && known <= .newest, "what is known is known since some version")
        if known > versions.cluster { try require(known, for: "this request") }
        // No later version depends on the body.
        guard versions.cluster < .second else { return }
        if let since = try ClusterVersion.since(method, body) {
            try require(since, for: "a feature used by this request")
        }
    }

    func require(_ version: ClusterVersion, for what: String) throws(RequestError) {
        guard versions.cluster < version else { return }
        CoverageMark.callTooNew.mark()
        let late = members.filter { supported(by: $0.id).map { $0 < version } ?? true }
        precondition(version <= .newest, "only what exists is asked for")
        let names = late.map { "'\($0.name)'" }.joined(separator: ", ")
        let start =
            "\(what) requires cluster version \(version.name), but the cluster is at "
            + versions.cluster.name
        if late.isEmpty, raft.role == .leader,
            let reason = VersionHold(mvcc, members: members).reason(against: version)
        {
            throw RequestError(.versionTooLow, "\(start): waiting for \(reason)")
        }
        throw RequestError(
            .versionTooLow,
            start
                + (late.isEmpty || raft.role != .leader
                    ? "; the version is raised when all members run \(version.name) or later"
                    : ": waiting for \(names) to report support for it; upgrade or start "
                        + "\(late.count == 1 ? "that member" : "those members")"))
    }

    func supported(by id: MemberID) -> ClusterVersion? {
        id == identity.member ? settings.supportedVersion : versions[id]
    }

    /// The leader raises the version when all members have said that they know the next, and none
    /// may still return to an older release.
    mutating func raiseVersion() {
        guard raft.role == .leader, versions.cluster < settings.supportedVersion,
            let common = commonVersion, common > versions.cluster
        else { return }
        if let last = versions.proposed, last.term == raft.term, last.version >= common { return }
        guard now >= versions.nextReview else { return }
        let hold = VersionHold(mvcc, members: members)
        // A new leader may not have applied the latest records yet.
        if hold.hasRecords, mvcc.meta.mark.term != raft.term.rawValue { return }
        guard hold.reason(against: common) == nil else {
            versions.nextReview = now + Limits.versionReview
            return
        }
        precondition(common <= settings.supportedVersion, "nobody promises more than they can")
        precondition(raft.leader == identity.member, "a leader knows that it leads")
        versions.proposed = (raft.term, common)
        var body: [UInt8] = []
        body.append(little: common.rawValue)
        precondition(body.count == 4, "a version has four bytes")
        proposeInternally(InternalMethod.clusterVersion, body)
    }

    private var commonVersion: ClusterVersion? {
        var common = settings.supportedVersion
        for member in raft.membership.members where member.id != identity.member {
            guard let version = versions[member.id] else { return nil }
            common = min(common, version)
        }
        return common
    }

    /// All members are at this version, says the log.
    mutating func raise(_ body: Bytes) {
        checkApplyingInvariants()
        guard body.count == 4 else { return }
        let version = ClusterVersion(rawValue: body.little(at: 0))
        guard version > versions.cluster else { return }
        mvcc.setRecord(.facts, Fact.version.key.span, body.array)
        precondition(Store.clusterVersion(of: mvcc) == version, "the state knows its version")
        let startsEncryption = versions.cluster < .third && version >= .third
        versions.cluster = version
        if startsEncryption { beginEncryptingSecrets() }
        precondition(versions.cluster > .first, "versions only rise")
        CoverageMark.versionRaised.mark()
        effects.versionRaised = true
    }

    // MARK: What this program does not know

    /// Why this entry must not be carried out here: another program would do what this one cannot.
    func unknownPart(of payload: Bytes) -> String? {
        // It has waited for the disks, and each command says where the next one is.
        payload.prefetch(at: 0, count: min(payload.count, Limits.batch))
        var cursor = BatchCursor()
        let put = Method.put.number
        while let command = cursor.next(in: payload) {
            guard command.method != put else { continue }
            if command.method == InternalMethod.clusterVersion, command.body.count == 4 {
                let wanted = ClusterVersion(
                    rawValue: payload.little(at: command.body.lowerBound))
                precondition(
                    command.body.upperBound <= payload.count, "a command lies in its batch")
                guard wanted > settings.supportedVersion else { continue }
                return "an upgrade to cluster version \(wanted.name)"
            }
            if ClusterVersion.since(command.method) == nil { return "method \(command.method)" }
        }
        return nil
    }

    /// Nothing more is applied: going on would lead to another state than the others'.
    mutating func halt(at index: LogIndex, _ what: String) {
        guard effects.halted == nil else { return }
        isHalted = true
        precondition(!what.isEmpty, "who halts says why")
        CoverageMark.halted.mark()
        effects.halted =
            "log entry \(index.rawValue) contains \(what), which this member (version "
            + "\(settings.supportedVersion.name)) does not support. Reinstall the newer "
            + "version, or remove this member"
    }

    mutating func answerVersion(_ call: Call, _ body: Bytes) throws(RequestError) {
        let request = try ClusterVersionRequest(request: body)
        precondition(!performing, "requests come between steps")
        answer(
            call,
            ClusterVersionResponse(
                header: header, clusterVersion: versions.cluster.rawValue,
                members: members.map {
                    MemberVersion(
                        memberID: $0.id.rawValue, name: $0.name,
                        supported: supported(by: $0.id)?.rawValue ?? 0)
                },
                objection: objection(toDowngrade: request.downgradeTo)
            ))
    }

    private func objection(toDowngrade wanted: UInt32) -> String {
        guard wanted != 0 else { return "" }
        let version = ClusterVersion(rawValue: wanted)
        guard version < versions.cluster else {
            return version > ClusterVersion.newest
                ? "version \(version.name) is not supported by this member" : ""
        }
        return "the cluster is at version \(versions.cluster.name), and version \(version.name) "
            + "cannot read its data: export the keys, create a new \(version.name) cluster "
            + "and import them there"
    }
}

/// The names of this room's records in the table of facts.
enum Fact {
    case version
    case birth(MemberID)
    case removed(MemberID)
    case replacement

    var key: [UInt8] {
        switch self {
        case .version: return Array("version".utf8)
        case .replacement: return Array("replacement".utf8)
        case .birth(let id): return Fact.births + Fact.bytes(id)
        case .removed(let id): return Fact.removals + Fact.bytes(id)
        }
    }

    static let births = Array("birth/".utf8)
    static let removals = Array("removed/".utf8)

    private static func bytes(_ id: MemberID) -> [UInt8] {
        (0..<8).map { UInt8(truncatingIfNeeded: id.rawValue >> (56 - 8 * $0)) }
    }

    static func id(at offset: Int, in key: Bytes) -> MemberID {
        MemberID(rawValue: key.head(at: offset))
    }
}

extension MVCC {
    /// The facts whose names begin with `prefix`, in order.
    func facts(_ prefix: [UInt8]) -> [(key: [UInt8], value: [UInt8])] {
        precondition(!prefix.isEmpty, "facts have names")
        var found: [(key: [UInt8], value: [UInt8])] = []
        var end = prefix
        end[end.count - 1] += 1
        scanRecords(.facts, from: prefix.span, to: end.span) { key, value in
            found.append((key.array, value.array))
            return true
        }
        return found
    }
}
