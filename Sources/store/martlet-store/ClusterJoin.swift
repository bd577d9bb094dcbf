import Base
import EventLoop
import MemberConfig
import RPC
import Raft
import Store
import TLS
import Wire

/// Asks an existing cluster to add this member, before its data directory is initialized.
///
/// The member joins as a learner: it receives the log but does not vote until it is promoted.
enum ClusterJoin {
    /// The timeout of one join request.
    static let timeout = Instant.Span.seconds(30)
    /// The number of redirects to allow for.
    static let redirects = 5

    static func join(
        _ options: Options, at first: Address, _ keyring: Keyring?
    ) throws(StartupError) -> ClusterBootstrap {
        var address = first
        var retriesLeft = retries
        var backoff = Backoff(
            first: firstPause, longest: longestPause,
            generator: SeededGenerator(seed: Loop.seed(), name: "join"))
        for _ in 0...(redirects + retries) {
            switch requestJoin(options, at: address, keyring) {
            case .success(let response): return try bootstrap(options, response)
            case .failure(let failure) where retriesLeft > 0 && isTransient(failure):
                retriesLeft -= 1
                pause(for: backoff.pause())
            case .failure(let failure) where failure.code == .versionTooLow:
                throw .tooOld(errorMessage(failure, address))
            case .failure(let failure):
                guard failure.code == .notLeader, !failure.leaderAddress.isEmpty,
                    let next = try? Address(failure.leaderAddress)
                else { throw .other(errorMessage(failure, address)) }
                address = next
            }
        }
        throw .other("cannot join the cluster at \(first): too many redirects")
    }

    /// The number of retries while the cluster is busy or has no leader, and the pauses between
    /// them.
    static let retries = 20
    static let firstPause = Instant.Span.milliseconds(250)
    static let longestPause = Instant.Span.seconds(1)

    private static func isTransient(_ failure: CallFailure) -> Bool {
        failure.code == .membershipBusy || failure.code == .noLeader
    }

    private static func pause(for span: Instant.Span) {
        let loop = Loop()
        _ = loop.run(for: span) { false }
    }

    private static func errorMessage(_ failure: CallFailure, _ address: Address) -> String {
        "cannot join the cluster at \(address): \(failure.message)"
    }

    private static func requestJoin(
        _ options: Options, at address: Address, _ keyring: Keyring?
    ) -> Result<MemberListResponse, CallFailure> {
        let loop = Loop()
        let channel = Channel(
            on: loop, to: address,
            RPC::Settings(software: Options.software, clusterID: options.cluster),
            generator: SeededGenerator(seed: Loop.seed(), name: "join"), keyring: keyring)
        let request = MemberAddRequest(
            name: options.name, peerAddress: options.peerAddress,
            clientAddresses: options.clientAddresses, standing: options.isLearner,
            version: options.settings.supportedVersion.rawValue)
        var result: Result<MemberListResponse, CallFailure>?
        channel.initialCall = options.joinLogin
        channel.start()
        channel.call(.memberAdd, timeout: timeout) {
            request.encode(into: &$0)
        } then: { failure, body in
            result = decodeResponse(failure, body)
        }
        _ = loop.run(for: timeout) { result != nil }
        channel.close()
        return result
            ?? .failure(
                CallFailure(
                    .deadline, .deadlineExceeded, "no response within 30 seconds", mayHaveRun: true)
            )
    }

    private static func decodeResponse(
        _ failure: CallFailure?, _ body: Bytes
    ) -> Result<MemberListResponse, CallFailure> {
        if let failure { return .failure(failure) }
        do throws(MessageFault) {
            return .success(try MemberListResponse(decoding: body))
        } catch {
            return .failure(
                CallFailure(.answered, .badMessage, error.message, mayHaveRun: true))
        }
    }

    private static func bootstrap(
        _ options: Options, _ response: MemberListResponse
    ) throws(StartupError) -> ClusterBootstrap {
        let members = response.members.map { member in
            Member(
                id: MemberID(rawValue: member.id), name: member.name,
                peerAddress: member.peerAddress, clientAddresses: member.clientAddresses,
                isLearner: member.learner, isStanding: member.standing)
        }
        let added = MemberID(rawValue: response.addedID)
        guard
            let own = members.first(where: {
                added == .none ? $0.name == options.name : $0.id == added
            }),
            let cluster = response.header?.clusterID
        else {
            throw .other(
                "cannot join the cluster: it accepted this member, but the member list in its "
                    + "response does not include it")
        }
        // Leave this member out: it becomes one when it applies the entry that adds it, after all
        // earlier membership changes.
        return ClusterBootstrap(
            cluster: cluster, member: own.id, members: members.filter { $0.id != own.id })
    }
}
