internal import Base
internal import ClusterModel
package import TLS
package import Wire

/// The record of a cluster's CAs, and of how far the last rotation has come. A cluster whose CA was never
/// rotated has none in its store.
package struct Authorities: Equatable, Sendable {
    package enum Phase: String, CaseIterable, Sendable {
        /// Both CAs are trusted, and the old one signs. → `reissuing` when every machine trusts both.
        case trusting
        /// Both are trusted, and the new one signs. → `done` when every machine has a new certificate.
        case reissuing
        /// Only the newest CA is trusted. → `trusting` with the next rotation.
        case done
    }

    /// A point in the life of a cluster. No machine ever goes back to an earlier one.
    package struct Position: Comparable, Sendable {
        package var generation: Int64
        package var phase: Phase

        private var rank: (Int64, Int) { (generation, Phase.allCases.firstIndex(of: phase) ?? 0) }
        package static func < (left: Position, right: Position) -> Bool { left.rank < right.rank }
    }

    /// The oldest comes first. Only `done` can have a single one.
    package private(set) var chain: [Authority]
    package private(set) var phase = Phase.done
    /// The `holderID`s of the machines that the last finished rotation has carried over.
    private(set) var reissued: [String] = []
    /// The token that it has put into the cloud-configs.
    private var token: TokenRecord?

    private static let version: Int64 = 1

    /// What a machine or folder knows that has nothing but this CA.
    package init(only authority: Authority) { chain = [authority] }

    package var newest: Authority { chain[chain.count - 1] }
    package var position: Position { Position(generation: newest.generation, phase: phase) }
    package var signer: Authority { trusted[0] }

    /// The signer comes first.
    package var trusted: [Authority] {
        switch phase {
        case .trusting: chain.suffix(2)
        case .reissuing: chain.suffix(2).reversed()
        case .done: [newest]
        }
    }

    /// Whether the CA of that generation is no longer trusted.
    package func hasRetired(_ generation: Int64) -> Bool {
        trusted.allSatisfy { generation < $0.generation }
    }

    package func authority(_ fingerprint: String) -> Authority? {
        chain.first { $0.fingerprint == fingerprint }
    }

    package func issuer(of certificate: Certificate) -> Authority? {
        chain.last { certificate.isSigned(by: $0.certificate) }
    }

    /// At the same position, the longer history counts.
    func supersedes(_ other: Authorities) -> Bool {
        guard position == other.position else { return position > other.position }
        return newest.fingerprint == other.newest.fingerprint && chain.count > other.chain.count
    }

    /// Whether endorsements lead from one of the CAs with these fingerprints to `target`. Nothing else in the
    /// record has to be true for that.
    package func leads(from anchors: [String], to target: String) -> Bool {
        guard let end = chain.lastIndex(where: { $0.fingerprint == target }),
            let start = chain[...end].lastIndex(where: { anchors.contains($0.fingerprint) })
        else { return false }
        return (start..<end).allSatisfy { chain[$0 + 1].isEndorsed(by: chain[$0]) }
    }

    // MARK: Phases

    /// Begins a rotation. In the phase `trusting`, the CA takes the place of the one that was introduced.
    package func introducing(_ authority: Authority) -> Authorities {
        precondition(phase != .reissuing, "a CA that signs cannot be withdrawn")
        var next = self
        next.chain = ((phase == .done ? chain : chain.dropLast()) + [authority]).suffix(
            Limits.authorities)
        next.phase = .trusting
        return next
    }

    var reissuing: Authorities {
        var next = self
        next.phase = .reissuing
        return next
    }

    func finished(reissued: [String], token: TokenRecord) -> Authorities {
        var next = self
        (next.phase, next.reissued, next.token) = (.done, reissued.sorted(), token)
        next.token?.generation = newest.generation
        return next
    }

    // MARK: Format

    /// Nil for a record that this version cannot read.
    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes) else { return nil }
        self.init(json)
    }

    init?(_ json: JSON) {
        guard json["version"]?.integer == Authorities.version,
            let phase = json["phase"]?.text.flatMap(Phase.init),
            let items = json["authorities"]?.items,
            ((phase == .done ? 1 : 2)...Limits.authorities).contains(items.count)
        else { return nil }
        let bytes = { (text: JSON?) in Array((text?.text ?? "").utf8) }
        chain = items.compactMap {
            Authority(pem: bytes($0["certificate"]), endorsement: bytes($0["endorsement"]))
        }
        guard chain.count == items.count else { return nil }
        self.phase = phase
        reissued = json["reissued"]?.items?.compactMap(\.text) ?? []
        token = TokenRecord(decoding: bytes(json["token"]))
    }

    var json: JSON {
        let text = { (bytes: [UInt8]) in JSON.string(String(decoding: bytes, as: UTF8.self)) }
        let items = chain.map {
            JSON(["certificate": text($0.pem), "endorsement": text($0.endorsement)])
        }
        return JSON([
            "version": .integer(Authorities.version), "phase": .string(phase.rawValue),
            "authorities": .array(items), "reissued": .strings(reissued),
            "token": token.map { text($0.encoded) } ?? .null,
        ])
    }

    package var encoded: [UInt8] { Array(json.line.utf8) }

    /// Stores the record in place of the one with that mod revision, and its token unless the store has it.
    /// An unfinished rotation is also marked among the records of health, which more roles can read.
    package func transaction(replacing revision: Int64) -> TxnRequest {
        let put = PutRequest(key: SystemKeys.authorities, value: encoded)
        let mark = Operation(
            operation: phase == .done
                ? .deleteRange(DeleteRangeRequest(key: SystemKeys.caRotation))
                : .put(PutRequest(key: SystemKeys.caRotation, value: Array(phase.rawValue.utf8))))
        return TxnRequest(
            compare: [Compare(target: .mod, key: put.key, number: revision)],
            success: [Operation(operation: .put(put)), mark]
                + (token.map { [Operation(operation: .txn($0.creation))] } ?? []))
    }
}
