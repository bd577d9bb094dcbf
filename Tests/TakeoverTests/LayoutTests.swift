import Join
import NetworkModel
import Takeover
import Testing

@Suite struct LayoutTests {
    private struct Host {
        var own: [String]
        var dialled: String?
        var name = "debian"
        var more: [String: String?] = [:]
    }

    /// `reach` returns the host that answers when the first calls the address.
    private func survey(_ hosts: [Host], reach: (Int, String, _ owner: Int) -> Int? = { $2 })
        -> [SurveyedHost]
    {
        var surveyed = hosts.enumerated().map { index, host in
            let links = host.own.enumerated().map { card("eth\($0)", $1 + "/24") }.joined(
                separator: ",")
            let facts: [String: String?] = [
                "boot": "b\(index)", "host-name": host.name, "links": "[\(links)]",
            ]
            return SurveyedHost(
                "h\(index)", report(facts.merging(host.more) { $1 }), dialled: host.dialled)
        }
        let all = surveyed.enumerated().flatMap { owner, host in host.addresses.map { ($0, owner) }
        }
        for index in surveyed.indices {
            let lines = all.map { address, owner in
                "@reach-ssh \(address)\n"
                    + (reach(index, address, owner).map { "@reach \(address) b\($0)\n" } ?? "")
            }
            surveyed[index].noteAnswers(lines.joined() + "@reach 10.0.0.9 open")
            surveyed[index].reachedByWorkstation = all.map(\.0).filter { $0.hasPrefix("203.") }
        }
        return surveyed
    }

    @Test func aMachineThatIsNamedTwiceIsRefused() throws {
        let hosts = ["a", "b", "c"].map { ($0, report(["boot": $0 == "b" ? "2" : "1"])) }
        try HostCheck.refuseRepeats(Array(hosts.prefix(2)))
        #expect(throws: Refusal("'a' and 'c' are the same machine")) {
            try HostCheck.refuseRepeats(hosts)
        }
    }

    @Test func aRebootDuringTheChecksIsNoticed() {
        let reports = [["boot": "1"], ["boot": "2"], ["boot": "1", "systemd": "stopping"]]
        #expect(reports.map { report($0).isStill(in: "1") } == [true, false, false])
    }

    @Test func aMachineSucceedsItsNamesakeOnlyUntilItHasJoined() {
        var (known, machine) = (KnownMachines(), PlannedMachine(host: "h"))
        machine.hostName = "m1"
        known.record(machine)
        #expect(!known.isSuccessor("h", of: "m1"))
        known.retired = ["m1"]
        #expect(known.isSuccessor("h", of: "m1") && !known.isSuccessor("other", of: "m1"))
        machine.isPending = false
        known.record(machine)
        #expect(known.retired.isEmpty)
    }

    @Test func aMachineOfTheClusterReplacesOnlyTheOneThatItWasAddedFor() throws {
        var (known, machine) = (KnownMachines(), PlannedMachine(host: "h"))
        (machine.hostName, machine.replaces) = ("m4", "m1")
        known.record(machine)
        #expect(known.mayReplace("m2", with: "h") && !known.mayReplace("m1", with: "other"))
        machine.isPending = false
        known.record(machine)
        known = try #require(KnownMachines(decoding: known.encoded))
        #expect(known.mayReplace("m1", with: "h") && !known.mayReplace("m2", with: "h"))
        (machine.host, machine.hostName, machine.replaces) = ("other", "m1", nil)
        known.record(machine)
        #expect(!known.mayReplace("m1", with: "h"))
    }

    private let three = (1...3).map {
        Host(own: ["203.0.113.\($0)", "10.0.0.\($0)"], dialled: "203.0.113.\($0)")
    }

    @Test func privateAddressesAreChosenAndTheOperatorKeepsThePublicOnes() throws {
        var layout = try Layout(survey(three), joining: nil)
        layout.makeMembers(3)
        #expect(
            layout.machines.compactMap(\.member?.description) == [
                "debian=10.0.0.1", "debian-2=10.0.0.2", "debian-3=10.0.0.3",
            ])
        #expect(
            layout.machines.map(\.outside) == three.map(\.dialled) && !layout.isSpread
                && layout.range == nil)
        #expect(layout.machines[2].publicAddresses == ["203.0.113.3"])
    }

    @Test func aStrangerAtThePrivateAddressDoesNotCount() throws {
        var layout = try Layout(
            survey(three) { $1 == "10.0.0.3" ? 77 : $0 == 2 && $1.hasPrefix("10.") ? nil : $2 },
            joining: nil)
        layout.makeMembers(3)
        #expect(layout.machines.map(\.address) == three.map(\.dialled) && layout.isSpread)
    }

    @Test func aTranslatedAddressIsGivenToTheMachineAndOneBehindNATStaysAWorker() throws {
        let hosts = [
            Host(own: ["192.168.1.5"], dialled: "192.168.1.5"), three[0],
            Host(own: ["172.31.0.4"], dialled: "203.0.113.7"),
        ]
        let surveyed = survey(hosts) { $1.hasPrefix("203.") ? $2 : nil }
        var layout = try Layout(surveyed, joining: nil)
        layout.makeMembers(1)
        #expect(
            layout.machines.map(\.address) == [nil, "203.0.113.1", "203.0.113.7"]
                && layout.reachable == 2)
        #expect(layout.machines.map(\.role) == [.worker, .member, .worker])
        let texts = zip(surveyed, layout.machines).map {
            String(decoding: KeptFiles(of: $0.report, as: $1, userData: []).input, as: UTF8.self)
        }
        #expect(texts.map { $0.contains("etc/martlet/address") } == [false, false, true])
    }

    @Test func aClosedPortIsRefusedUnlessTheOldFirewallMayHaveClosedIt() throws {
        let closed = { (_: Int, _: String, owner: Int) in owner == 1 ? nil : owner }
        #expect(
            refusal { try Layout(survey(three, reach: closed), joining: nil) }.contains(
                "port 2386 of 'h1'"))
        var hosts = three
        hosts[1].more = ["firewall": ""]
        #expect(try Layout(survey(hosts, reach: closed), joining: nil).reachable == 3)
    }

    @Test func theWorkstationMustReachAMember() throws {
        var layout = try Layout(survey([Host(own: ["10.0.0.1"])]), joining: nil)
        layout.makeMembers(1)
        #expect(refusal { try layout.requireWayIn() }.contains("this workstation cannot connect"))
    }

    @Test func theContainersRangeAvoidsTheMachinesRoutes() throws {
        var host = three[0]
        host.more = ["routes4": #"[{"dst":"10.0.0.0/8","gateway":"10.0.0.254","dev":"eth1"}]"#]
        #expect(try Layout(survey([host]), joining: nil).range == AddressRange("172.24.0.0/14"))
        var surveyed = survey([host])
        surveyed[0].reachedByCluster = ["10.0.0.1"]
        let cluster = Layout.Cluster(
            names: [], memberAddresses: ["10.0.0.9"], range: NetworkLimits.defaultRange)
        #expect(
            refusal { try Layout(surveyed, joining: cluster) }.contains(
                "overlaps the containers' range"))
    }

    @Test func aNewMachineGetsAFreeNameAndMustReachEveryMember() throws {
        var surveyed = survey([three[0]])
        surveyed[0].reachedByCluster = ["203.0.113.1"]
        var cluster = Layout.Cluster(
            names: ["Debian", "debian-2"], memberAddresses: ["10.0.0.9"], range: nil)
        let machine = try Layout(surveyed, joining: cluster).machines[0]
        #expect(machine.name == "debian-3" && machine.address == "203.0.113.1")
        var known = KnownMachines()
        known.record(machine)
        #expect(KnownMachines(decoding: known.encoded) == known)
        cluster.memberAddresses.append("10.0.0.8")
        #expect(
            refusal { try Layout(surveyed, joining: cluster) }.contains("the member at 10.0.0.8"))
    }
}
