import Base
import EventLoop
import RPC
import Testing
import Wire

@testable import Client

/// The client knows only a unix socket. Member 0 is the local member's TCP port, and 1 another member.
@Suite final class LocalFailoverTests {
    private let bench = Bench()
    private let socket = Address.unix("/tmp/martlet-failover-\(Loop.seed()).sock")
    private var local: FakeMember
    private let client: Client
    private let sync: EndpointSync

    init() {
        local = FakeMember(on: bench.loop, at: socket)
        client = Client(on: bench.loop, [socket], software: "test/1")
        sync = client.syncEndpoints { Issue.record("\($0)") }
        for member in bench.members + [local] { serve(member) }
    }

    deinit {
        sync.close()
        client.close()
        local.server.close()
    }

    private func serve(_ member: FakeMember) {
        let members = bench.members.enumerated().map {
            MemberInfo(
                id: UInt64($0 + 1), peerAddress: "127.0.0.1:1", clientAddresses: ["\($1.address)"])
        }
        let list = MemberListResponse(header: ResponseHeader(memberID: 1), members: members)
        member.onRequest = { $0.header.method == .memberWatch ? $0.part(list) : $0.serve() }
    }

    private func put() -> Result<PutResponse, ClientFailure> {
        let policy = CallPolicy(mayRepeat: true)
        return client.wait { client.put(PutRequest(key: [1]), policy, then: $0) }
    }

    private func stopLocalMember() {
        bench.run { client.addresses.count == 3 }
        local.server.close()
        bench.members[0].goDown()
    }

    @Test func otherMembersServeUntilTheLocalOneIsBack() {
        stopLocalMember()
        #expect(put().isSuccess && bench.members[1].count(.put) == 1)
        local = FakeMember(on: bench.loop, at: socket)
        serve(local)
        bench.run { client.failedLocalEndpoint == nil }
        #expect(put().isSuccess && local.count(.put) == 1)
    }

    @Test func aDenialByAnotherMemberCountsAsAnOutage() {
        stopLocalMember()
        bench.members[1].onRequest = { $0.fail(.unauthenticated) }
        let failure = put().failure
        #expect(failure != nil && failure?.code == nil)
    }

    @Test func otherMembersAreNotUsedUnlessTheLocalOneServesOverTCP() {
        bench.members[0].onRequest = { $0.fail(.unauthenticated) }
        bench.run { bench.members[0].count(.range) == 2 }
        #expect(client.addresses == [socket])
    }

    @Test func anotherMachinesLoopbackAddressIsNotUsed() {
        let addresses = ["127.0.0.1:2390", "0.0.0.0:2390", "unix:/run/x", "10.0.0.2:2390"]
        let member = MemberInfo(peerAddress: "10.0.0.2:2380", clientAddresses: addresses)
        #expect(EndpointSync.reachable(member) == [.host("10.0.0.2", port: 2390)])
    }
}
