import Base
import EventLoop
import Testing
import Wire

@testable import Client

@Suite struct MachineLineTests {
    @Test func whatIsTypedWaitsForRoom() {
        let bench = Bench(members: 1)
        var typed: [FakeMember.Request] = []
        var opened: FakeMember.Request?
        bench.members[0].onRequest = { request in
            guard request.header.method == .machineCall else { return typed.append(request) }
            opened = request
            request.part(MachineOutput())
        }
        let line = bench.client.machine(at: bench.members[0].address)
        var said: [UInt8] = []
        var hasBegun = false
        var code: UInt32?
        let call = line.call(
            MachineCallRequest(key: [0]),
            onOutput: {
                hasBegun = true
                said += $0.output
            }, then: { code = try? $0.get().code })
        bench.run { hasBegun }
        let block = [UInt8](repeating: 7, count: 16 * 1024)
        while !call.isFull { call.type(block) }
        bench.run { typed.count == Client::Limits.typed / block.count }
        #expect(
            typed.allSatisfy {
                $0.decoded(MachineInputRequest.self).call == opened?.header.stream
            })
        var hasRoom = false
        call.onRoom = { hasRoom = true }
        typed[0].answer(MachineInputResponse())
        bench.run { hasRoom }
        #expect(!call.isFull)
        opened?.part(MachineOutput(output: [1, 2]))
        opened?.answer(MachineCallResponse(code: 7))
        bench.run { code != nil }
        #expect(code == 7)
        #expect(said == [1, 2])
        line.close()
    }

    @Test func aLostMachineIsToldOfOnce() {
        let bench = Bench(members: 1)
        bench.members[0].onRequest = { $0.hangUp() }
        let line = bench.client.machine(at: bench.members[0].address)
        var failures: [ClientFailure] = []
        _ = line.call(
            MachineCallRequest(key: [0]), onOutput: { _ in },
            then: { outcome in
                if case .failure(let failure) = outcome { failures.append(failure) }
            })
        bench.run { !failures.isEmpty }
        guard case .lost = failures[0] else {
            Issue.record("it was \(failures[0])")
            return
        }
        let nowhere = bench.client.machine(at: FakeMember.nowhere(on: bench.loop))
        nowhere.status(within: .seconds(5)) { outcome in
            if case .failure(let failure) = outcome { failures.append(failure) }
        }
        bench.run { failures.count == 2 }
        guard case .unreachable = failures[1] else {
            Issue.record("it was \(failures[1])")
            return
        }
        nowhere.close()
        line.close()
    }
}
