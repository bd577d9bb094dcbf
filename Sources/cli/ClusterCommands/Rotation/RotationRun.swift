internal import Base
internal import Client
internal import ClusterQueries
internal import CommandBase
internal import EventLoop
internal import Join
internal import RPC
internal import TLS
internal import Wire

/// Performs the steps of a `Rotation`.
final class RotationRun {
    /// The cloud-configs in which the credentials were not found.
    private(set) var unchangedConfigs: [String] = []
    /// With the folder's current credentials.
    private(set) var session: CommandContext
    private let folder: ClusterFolder
    private let connect: () -> CommandContext
    private let confirm: () throws(CommandError) -> Void
    private var rotation: Rotation
    /// The store's revision before the last observation, and the mod revision of its record.
    private var revisions: (store: Int64, record: Int64) = (0, 0)
    private var waiting: (names: [String], since: Instant)?
    private var said: Set<String> = []

    /// `confirm` is called before a new rotation begins.
    init(
        _ rotation: Rotation, _ folder: ClusterFolder, connect: @escaping () -> CommandContext,
        confirm: @escaping () throws(CommandError) -> Void
    ) {
        (self.rotation, self.folder, self.connect, self.confirm) = (
            rotation, folder, connect, confirm
        )
        session = connect()
    }

    /// Returns the record at the end. It gives up waiting at `deadline`.
    func run(until deadline: Instant) throws(CommandError) -> Authorities {
        var seen = try observe()
        while true {
            switch rotation.step(seen) {
            case .introduce(let generation): try introduce(generation, seen.authorities)
            case .wait(let laggards): try wait(for: laggards, seen.authorities, until: deadline)
            case .switchCredentials:
                try folder.rotation.save(seen.authorities)
                try folder.switchCredentials(to: try newIssuer(seen.authorities), seen.authorities)
                session.close()
                session = connect()
            case .store(let next):
                try folder.rotation.save(seen.authorities)
                store(next)
            case .rewriteFolder:
                unchangedConfigs = try folder.rewrite(
                    for: try newIssuer(seen.authorities), seen.authorities)
            case .pause: return seen.authorities
            case .finish:
                folder.rotation.remove()
                return seen.authorities
            case .refuse(let why): throw .failed("cannot rotate the CA: \(why.printable)")
            }
            seen = try observeThroughOutage()
        }
    }

    // MARK: Observing

    private func observeThroughOutage() throws(CommandError) -> Rotation.Observation {
        let deadline = Loop.clock + Limits.rotationOutage
        while Loop.clock < deadline {
            if let seen = try? observe() { return seen }
            pause()
        }
        return try observe()
    }

    private func observe() throws(CommandError) -> Rotation.Observation {
        let current = try folder.issuer()
        let authorities = try readAuthorities(own: Authority(current.certificate))
        let next = try folder.next()
        let token = try folder.issuer(of: authorities.newest).map {
            TokenRecord(JoinToken(of: $0), note: "from the cloud-config", created: Validity.now)
        }
        return Rotation.Observation(
            authorities: authorities, machines: try readMachines(),
            key: current.certificate.fingerprint,
            nextKey: authorities.chain.first { $0.issuer(with: next) != nil }?.fingerprint,
            token: token)
    }

    private func readAuthorities(own: Authority) throws(CommandError) -> Authorities {
        let answer: RangeResponse = try session.call("read the cluster's CAs") {
            $0.range(RangeRequest(key: SystemKeys.authorities), session.retryPolicy, then: $1)
        }
        revisions = (answer.header?.revision ?? 0, answer.kvs.first?.modRevision ?? 0)
        guard let record = answer.kvs.first else {
            guard own.generation > 1 else { return Authorities(only: own) }
            throw .failed(
                "the store has no record of the CA in '\(folder.pki)' yet; try again when a member has joined"
            )
        }
        guard let authorities = Authorities(decoding: record.value) else {
            throw .failed(
                "a newer release has written the cluster's CAs; use that release of 'martlet'")
        }
        return authorities
    }

    private func readMachines() throws(CommandError) -> [Rotation.Machine] {
        let identities = try values(under: SystemKeys.identities)
        let reports = try values(under: SystemKeys.trustReports)
        let online = try values(under: SystemKeys.machines)
        let members = try session.members().members
        return Set(identities.keys).union(members.map(\.name)).sorted().map { name in
            Rotation.Machine(
                name: name, identity: identities[name].flatMap(Identity.init(decoding:)),
                report: reports[name].flatMap(TrustReport.init(decoding:)),
                isOnline: online[name] != nil,
                memberHost: members.first { $0.name == name }.flatMap {
                    Join.host(of: $0.peerAddress)
                })
        }
    }

    private func values(under prefix: [UInt8]) throws(CommandError) -> [String: [UInt8]] {
        var found: [String: [UInt8]] = [:]
        try session.scan(prefix, "list the machines") {
            found[String(decoding: $0.key.dropFirst(prefix.count), as: UTF8.self)] = $0.value
        }
        return found
    }

    // MARK: Steps

    private func newIssuer(_ authorities: Authorities) throws(CommandError) -> Issuer {
        guard let issuer = try folder.issuer(of: authorities.newest) else {
            throw .failed("'\(folder.pki)' no longer has the key of the new CA")
        }
        return issuer
    }

    private func introduce(_ generation: Int64, _ authorities: Authorities) throws(CommandError) {
        try confirm()
        let (authority, key) = Authority.make(
            generation: generation, after: try folder.issuer(), .ofClusterCA(from: Validity.now))
        try folder.save(next: key)
        var request = authorities.introducing(authority).transaction(replacing: revisions.record)
        // No former member gets the new key, and until the end `health` warns of the rotation itself.
        let exposed = DeleteRangeRequest(
            key: SystemKeys.exposedKeys, rangeEnd: SystemKeys.end(of: SystemKeys.exposedKeys))
        request.success.append(Operation(operation: .deleteRange(exposed)))
        // A repetition fails the comparison, and the next observation shows whose CA is there.
        let policy = CallPolicy(timeout: Limits.rotationOutage, rounds: nil, mayRepeat: true)
        let _: TxnResponse = try session.call("introduce the new CA") {
            $0.transact(request, policy, then: $1)
        }
    }

    /// The next observation shows whether it has worked.
    private func store(_ next: Authorities) {
        var request = next.transaction(replacing: revisions.record)
        request.compare.append(
            Compare(
                result: .less, target: .mod, key: SystemKeys.identities,
                rangeEnd: SystemKeys.end(of: SystemKeys.identities), number: revisions.store + 1))
        do throws(CommandError) {
            let _: TxnResponse = try session.call("begin the next phase") {
                $0.transact(request, session.retryPolicy, then: $1)
            }
        } catch {
            say("\(error.message); retrying")
            pause()
        }
    }

    private func wait(
        for laggards: [Rotation.Laggard], _ authorities: Authorities, until deadline: Instant
    )
        throws(CommandError)
    {
        let names = laggards.map(\.name)
        if waiting?.names != names { waiting = (names, Loop.clock) }
        let line = "waiting for \(names.joined(separator: ", ")) to \(authorities.phase.goal)"
        say(line)
        for laggard in laggards {
            if let host = laggard.needsKeyAt {
                try send(newIssuer(authorities).key, to: laggard.name, at: host)
            }
        }
        let isOver = Loop.clock >= deadline
        if isOver || Loop.clock.since(waiting?.since ?? Loop.clock) >= Limits.rotationDelay {
            for laggard in laggards {
                say("'\(laggard.name)': \(laggard.advice)")
            }
        }
        guard !isOver else {
            throw .failed("still \(line.printable). Run this command again to continue")
        }
        pause()
    }

    private func send(_ key: PrivateKey, to member: String, at host: String) throws(CommandError) {
        let failures = try JoinPortClient(session, session.keyring())
            .send(JoinNewCaRequest(key: key.pem), to: [host], Limits.rotationDelay)
        if let failure = failures[0] {
            say("cannot give '\(member)' the new CA's key: \(failure.message); retrying")
        }
    }

    private func say(_ line: String) {
        guard said.insert(line).inserted else { return }
        session.note(line.printable)
    }

    private func pause() { _ = session.loop.run(for: Limits.rotationInterval) { false } }
}

extension Authorities.Phase {
    fileprivate var goal: String {
        switch self {
        case .trusting: "trust the new CA (step 1 of 3)"
        case .reissuing: "get a new certificate (step 2 of 3)"
        case .done: "drop the old CA (step 3 of 3)"
        }
    }
}
