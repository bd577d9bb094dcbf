import Testing
import Wire

@testable import Join

@Suite struct LeavingTests {
    private static let ca = String(repeating: "a", count: 64)
    private let last = LastCluster(id: 7, authorities: [ca], members: ["10.0.0.2", "10.0.0.3"])

    /// Its cloud-config is from when the cluster had one member.
    private func reset(_ number: Int) throws -> JoiningMachine {
        var machine = try JoiningMachine(.member, number, listed: 1)
        machine.state.lastCluster = last
        return machine
    }

    @Test(arguments: [Joiner.Probe.notJoined, .otherFounding, .unreachable("down")])
    func theFirstMemberWaitsAfterAResetAndThenJoins(_ answer: Joiner.Probe) throws {
        var machine = try reset(1)
        machine.answers = ["10.0.0.2": answer, "10.0.0.3": answer]
        machine.persist()
        #expect(machine.state.store == nil)
        #expect(machine.status?.message.contains("--new-cluster") == true)
        machine.answers["10.0.0.3"] = .joined
        machine.attempt()
        #expect(machine.state.store?.stage == .joiner("10.0.0.3"))
    }

    @Test func aRecoveryIsAnOrderToFound() throws {
        var machine = try reset(1)
        machine.state.recovery = RecoveryJob(.restore, RecoveryRecord(id: 1), address: "10.0.0.1")
        machine.state.recovery?.phase = .ready
        machine.attempt()
        #expect(machine.state.store?.stage == .founder)
    }

    @Test(
        arguments: [(7, 7, 1), (8, 8, 2), (8, 7, 1), (8, 0, 1), (0, 0, 1)]
            as [(UInt64, UInt64, Int)])
    func onlyAnotherFoundingIsPassedOver(cluster: UInt64, founding: UInt64, member: Int) throws {
        var machine = try reset(3)
        let status = JoinStatusResponse(joined: true, clusterID: cluster, foundingID: founding)
        let answer = Joiner.Probe(status, former: machine.state.formerCluster)
        machine.answers = ["10.0.0.1": answer, "10.0.0.2": .joined]
        machine.attempt()
        #expect(machine.state.store?.stage == .joiner("10.0.0.\(member)"))
    }

    @Test func theRecordCountsOnlyForItsCA() throws {
        let token = try #require(JoinToken(sampleToken))
        let file =
            #"{"version":1,"id":"0000000000000007","authorities":["\#(Self.ca)"],"#
            + #""members":["10.0.0.2","10.0.0.3"]}"#
        #expect(LastCluster(decoding: Array(file.utf8), for: token) == last)
        #expect(LastCluster(decoding: last.encoded, for: token) == last)
        #expect(LastCluster(decoding: LastCluster(authorities: ["b"]).encoded, for: token) == nil)
        #expect(LastCluster(decoding: Array("{".utf8), for: token) == LastCluster())
    }

    @Test func aMachineWithoutTheStoreKeepsTheID() throws {
        var state = try JoiningMachine.joined(.member, 2).state
        state.lastCluster = last
        let record = state.currentCluster(store: nil, authorities: [])
        #expect(record == LastCluster(id: 7, members: ["10.0.0.1", "10.0.0.2", "10.0.0.3"]))
    }

    @Test(arguments: [MachineRole.member, .worker])
    func aRemovedMachineStopsItsUnitsAndDoesNothingElse(_ role: MachineRole) throws {
        var machine = try JoiningMachine.joined(role, 4)
        (machine.state.isRemoved, machine.state.certificate) = (true, nil)
        machine.failure = { _ in .transient("systemd is busy") }
        for steps in [[Joiner.Step.leave], [.leave], []] {
            machine.attempt()
            #expect(machine.steps == steps && machine.status?.state == .removed)
            machine.failure = { _ in nil }
        }
    }
}
