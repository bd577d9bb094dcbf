import Testing

@testable import Join

@Suite struct MachineAddressTests {
    @Test(arguments: 1...5) func aMemberMovesDespiteACrashAfterAnyStep(_ steps: Int) throws {
        var machine = try JoiningMachine.joined(.member, 2)
        machine.setAddresses("10.0.0.22")
        machine.stepsToLive = steps
        machine.attempt()
        let before = machine.steps
        machine.stepsToLive = .max
        machine.attempt()
        let all = before + machine.steps
        #expect(all.contains(.restartStore) && !all.contains(.startDaemons))
        #expect(machine.state.store == StoreConfig(.joiner("10.0.0.1"), address: "10.0.0.22"))
        #expect(machine.state.certificate?.addresses.contains("10.0.0.22") == true)
        #expect(machine.state.announcedAddress == "10.0.0.22")
        machine.attempt()
        #expect(machine.steps == [] && machine.joiner.addressFailure == nil)
    }

    @Test(arguments: [
        ("192.0.2.1", false, "no other member responds"),
        ("10.0.0.3", true, "another member has that address"),
        ("fd00::2", true, "a member cannot change between IPv4 and IPv6"),
    ])
    func aMemberSaysWhyItCannotMove(address: String, isConnected: Bool, reason: String) throws {
        var machine = try JoiningMachine.joined(.member, 2)
        machine.state.storeMembers = ["10.0.0.1", "10.0.0.2", "10.0.0.3"]
        if !isConnected { machine.answers = [:] }
        machine.setAddresses(address)
        machine.attempt()
        let message = "this member lacks its address 10.0.0.2; cannot move to \(address): \(reason)"
        #expect(machine.status == JoinStatus(.joined, message))
        #expect(machine.joiner.addressFailure == message)
        #expect(machine.state.store?.address == "10.0.0.2")
    }

    @Test func aCopyOfARunningMemberDoesNotTakeItsPlace() throws {
        var machine = try JoiningMachine.joined(.member, 2)
        machine.answers["10.0.0.2"] = .joined
        machine.setAddresses("10.0.0.22")
        machine.attempt()
        #expect(machine.state.store?.address == "10.0.0.2")
        #expect(machine.status?.message.hasSuffix("still responds at 10.0.0.2") == true)
    }

    @Test func theOnlyMemberNeedsNoOtherToMove() throws {
        var machine = try JoiningMachine(.member, 1, listed: 1)
        machine.attempt()
        machine.state.storeMembers = ["10.0.0.1"]
        machine.setAddresses("10.0.0.11")
        machine.attempt()
        #expect(machine.state.store == StoreConfig(.founder, address: "10.0.0.11"))
    }

    @Test func aWorkerAnnouncesAnAddressOnlyOnceItIsCertified() throws {
        var machine = try JoiningMachine.joined(.worker, 9)
        machine.answers = [:]
        machine.setAddresses("10.0.0.99")
        machine.attempt()
        #expect(machine.state.announcedAddress == "10.0.0.9" && machine.pause == Limits.firstRetry)
        machine.answers = ["10.0.0.1": .joined]
        machine.attempt()
        #expect(machine.state.announcedAddress == "10.0.0.99")
    }

    @Test func aSettingThatMatchesNothingIsNamed() throws {
        var machine = try JoiningMachine.joined(.worker, 9)
        (machine.state.addressSetting, machine.state.chosenAddress) = ("eth7", nil)
        machine.attempt()
        #expect(machine.joiner.addressFailure?.hasSuffix("martlet.address 'eth7'") == true)
    }

    @Test func theEndpointsFollowTheMembers() throws {
        var machine = try JoiningMachine.joined(.worker, 9)
        machine.state.storeMembers = ["10.0.0.1", "10.0.0.22", "10.0.0.3"]
        machine.attempt()
        #expect(machine.state.cluster == ["10.0.0.1", "10.0.0.22", "10.0.0.3", "10.0.0.2"])
        machine.attempt()
        #expect(machine.steps == [])
    }
}
