import Base
import EventLoop
import RPC
import Testing
import Wire

@testable import Client

@Suite struct EndpointSyncTests {
    private func list(_ members: [Address], at index: UInt64) -> MemberListResponse {
        MemberListResponse(
            members: members.map { MemberInfo(clientAddresses: ["\($0)"]) }, appliedIndex: index)
    }

    @Test func aClientFindsMembersThatItWasNotToldOf() {
        let bench = Bench(members: 1)
        let newcomer = FakeMember(on: bench.loop)
        defer { newcomer.server.close() }
        newcomer.onRequest = { $0.serve() }
        bench.members[0].onRequest = { [self] request in
            guard request.header.method == .memberWatch else { return request.fail(.unknownMethod) }
            request.part(list([newcomer.address], at: 5))
        }
        var warnings: [String] = []
        let sync = bench.client.syncEndpoints { warnings.append($0) }
        defer { sync.close() }
        bench.run { bench.client.addresses.count == 2 }
        #expect(warnings.count == 1 && warnings[0].contains("\(newcomer.address)"))
        bench.members[0].server.close()
        #expect(bench.range().isSuccess)
    }

    @Test func oldWordIsPassedOver() {
        let bench = Bench(members: 1)
        let (old, new) = (FakeMember.nowhere(on: bench.loop), FakeMember.nowhere(on: bench.loop))
        let first = bench.members[0].address
        var isTold = false
        bench.members[0].onRequest = { [self] request in
            request.part(list([first, new], at: 5))
            request.part(list([first, old], at: 4))
            request.part(list([first, new], at: 6))
            isTold = true
        }
        let sync = bench.client.syncEndpoints { Issue.record("\($0)") }
        defer { sync.close() }
        bench.run { isTold && bench.client.addresses.count > 1 }
        #expect(bench.client.addresses == [first, new])
    }

    @Test func nobodyIsCalledFurtherAwayThanBefore() {
        let here = Address.host("127.0.0.1", port: 1)
        let abroad = Address.host("10.0.0.1", port: 1)
        let all = [here, abroad, .host("0.0.0.0", port: 1)]
        #expect(EndpointSync.usable(all, [.unix("/run/x")]) == [])
        #expect(EndpointSync.usable(all, [.host("localhost", port: 2)]) == [here])
        #expect(EndpointSync.usable(all, [.host("store.example", port: 2)]) == [abroad])
    }
}
