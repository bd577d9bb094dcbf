import Testing

@testable import Join

@Suite struct PromotionTests {
    private func promotedWorker() throws -> JoiningMachine {
        var machine = try JoiningMachine(.member, 9)
        machine.state = try JoiningMachine.joined(.worker, 9).state
        (machine.state.isPromoting, machine.answers) = (true, ["10.0.0.1": .joined])
        return machine
    }

    @Test(arguments: 1...7) func aCrashAfterAnyStepIsRecovered(_ steps: Int) throws {
        var machine = try promotedWorker()
        machine.stepsToLive = steps
        machine.attempt()
        machine.stepsToLive = .max
        machine.attempt()
        #expect(machine.status?.message == "joined as member 'n9'" && !machine.state.isPromoting)
        #expect(
            machine.state.store?.stage == .joiner("10.0.0.1")
                && machine.state.cluster?.first == "127.0.0.1")
    }

    @Test func aWorkerThatIsRefusedKeepsItsCertificate() throws {
        var machine = try promotedWorker()
        machine.failure = { _ in .refused("too old") }
        machine.attempt()
        #expect(machine.state.certificate?.commonName == "worker:n9" && machine.state.store == nil)
        #expect(machine.status == JoinStatus(.joined, "cannot become a member: too old"))
    }

    @Test(arguments: [
        "  members:\n    - a=1\n    # old\n    - b=2\n  token: t\n",
        "  members:\n  - a=1\n  token: t\n",
        "  members: [a=1,\n    b=2] # all\n  token: t\n",
    ])
    func theMembersOfACloudConfigAreReplaced(text: String) {
        for ending in ["\n", "\r\n"] {
            var config = CloudConfigText(Array(text.replacing("\n", with: ending).utf8))
            let isReplaced = config.replaceMembers(with: [
                ClusterMember(name: "c", address: "fd00::3")
            ])
            let wanted = "  members:\n    - \"c=fd00::3\"\n  token: t\n".replacing(
                "\n", with: ending)
            #expect(isReplaced && config.bytes == Array(wanted.utf8))
        }
    }
}
