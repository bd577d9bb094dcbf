import Base
import TLS
import Testing

@testable import Join

let sampleToken = "martlet1.\(String(repeating: "a", count: 64)).secret"
private let day: Int64 = 86_400
private typealias Machine = JoiningMachine

@Suite struct JoinerTests {
    private static let probes: [Joiner.Probe] = [
        .joined, .notJoined, .otherCluster, .unreachable("down"),
    ]

    @Test(arguments: probes, probes)
    func onlyTheFirstMemberFoundsAndOnlyWithAMajorityOfUnjoined(
        _ one: Joiner.Probe, _ other: Joiner.Probe
    ) throws {
        for (role, number) in [(MachineRole.member, 1), (.member, 2), (.member, 4), (.worker, 1)] {
            var machine = try Machine(role, number)
            let peers = (1...3).filter { $0 != number }.map { "10.0.0.\($0)" }
            machine.answers = [peers[0]: one, peers[1]: other]
            machine.persist()
            let answers = [one, other]
            let founds =
                role == .member && number == 1 && answers.contains(.notJoined)
                && !answers.contains(.joined)
            #expect(machine.hasAccessControl == founds)
            #expect((machine.status?.state == .joined) == (founds || answers.contains(.joined)))
        }
    }

    @Test(arguments: [(1, 0, true), (2, 0, false), (4, 1, false), (5, 1, false), (5, 2, true)])
    func aMajorityCountsTheFounder(listed: Int, present: Int, founds: Bool) throws {
        var machine = try Machine(.member, 1, listed: listed)
        for number in 0..<present { machine.answers["10.0.0.\(number + 2)"] = .notJoined }
        machine.persist()
        #expect(machine.hasAccessControl == founds)
    }

    @Test func aSelfFoundedMachineTurnsAccessControlOnAndRestartsNothing() throws {
        var machine = try Machine(.member, 1, listed: 1)
        machine.state.isSelfFounded = true
        (machine.state.store, machine.state.cluster) = (
            StoreConfig(.founder, address: "10.0.0.1"), ["10.0.0.1"]
        )
        machine.attempt()
        #expect(machine.steps.last == .enableAccessControl && machine.status?.state == .joined)
        #expect(!machine.steps.contains(.restartStore) && !machine.steps.contains(.startDaemons))
        machine.attempt()
        #expect(machine.steps == [])
    }

    @Test(arguments: 1...8) func aCrashAfterAnyStepIsRecovered(_ steps: Int) throws {
        for (role, number) in [(MachineRole.member, 1), (.member, 2), (.worker, 9)] {
            var machine = try Machine(role, number)
            let blank: [String: Joiner.Probe] = ["10.0.0.2": .notJoined, "10.0.0.3": .notJoined]
            machine.answers = number == 1 ? blank : ["10.0.0.1": .joined]
            machine.stepsToLive = steps
            machine.attempt()
            let isFinished = machine.status?.state == .joined
            machine.stepsToLive = .max
            machine.attempt()
            #expect(machine.status?.state == .joined)
            #expect(isFinished ? machine.steps.isEmpty : machine.steps.last == .startDaemons)
            #expect(machine.hasAccessControl == (number == 1))
        }
    }

    @Test func aFirstMemberThatBeganToJoinNeverFounds() throws {
        var machine = try Machine(.member, 1)
        machine.state.store = StoreConfig(.joiner("10.0.0.2"), address: "10.0.0.1")
        machine.answers = ["10.0.0.3": .notJoined]
        machine.attempt()
        #expect(!machine.hasAccessControl && machine.status?.state == .joining)
    }

    /// A recovery may have replaced the cluster that admitted it before.
    @Test(arguments: [true, false])
    func aMemberConfirmsItsIdentityAroundASecondAdmission(isFormerMemberDown: Bool) throws {
        let before = Joiner.Step.confirmIdentity(member: "10.0.0.1", isRequired: false)
        var machine = try Machine(.member, 2)
        machine.state.store = StoreConfig(.joiner("10.0.0.1"), address: "10.0.0.2")
        machine.answers = ["10.0.0.3": .joined]
        machine.failure = { $0 == before && isFormerMemberDown ? .transient("down") : nil }
        machine.attempt()
        #expect(
            Array(machine.steps.suffix(7)) == [
                before,
                .requestAdmission(
                    member: "10.0.0.3", addresses: ["10.0.0.2", "127.0.0.1"], withToken: true),
                .writeStoreConfig(StoreConfig(.joiner("10.0.0.3"), address: "10.0.0.2")),
                .restartStore, .confirmIdentity(member: "10.0.0.3", isRequired: true),
                .writeClusterConfig, .startDaemons,
            ])
    }

    @Test func aLaterBootDoesNothingEvenWithoutANetwork() throws {
        for role in [MachineRole.member, .worker] {
            var machine = try Machine.joined(role, 4)
            machine.joiner = Joiner(machine.settings)
            machine.setAddresses()
            machine.attempt()
            #expect(machine.steps == [] && machine.probed == [])
            #expect(machine.status?.state == .joined)
        }
    }

    @Test func anotherMemberIsAskedAfterAFailure() throws {
        var machine = try Machine(.worker, 9)
        machine.answers = ["10.0.0.1": .joined, "10.0.0.2": .joined]
        machine.failure = {
            if case .requestAdmission("10.0.0.1", _, _) = $0 { .transient("busy") } else { nil }
        }
        machine.attempt()
        #expect(machine.status == JoinStatus(.joining, "busy"))
        machine.attempt()
        #expect(machine.status?.state == .joined)
    }

    @Test func aRefusalIsReportedAndChangesNothing() throws {
        var machine = try Machine(.worker, 9)
        machine.answers = ["10.0.0.1": .joined]
        machine.failure = { _ in .refused("wrong") }
        machine.attempt()
        #expect(machine.status == JoinStatus(.refused, "wrong") && machine.steps.count == 1)
        #expect(machine.pause == .seconds(15))
        machine.answers = ["10.0.0.2": .otherCluster]
        machine.attempt()
        #expect(machine.status?.state == .refused && machine.steps == [])
    }

    @Test func aMemberWhoseTokenIsNotOfItsCADoesNothing() throws {
        var machine = try Machine(.member, 1, listed: 1)
        machine.state.hasPinnedCA = false
        machine.attempt()
        #expect(machine.status?.state == .refused && machine.steps == [])
    }

    @Test func theDataOfAnotherClusterIsNeverUsed() throws {
        var machine = try Machine(.member, 2)
        machine.answers = ["10.0.0.1": .joined]
        machine.state.hasStoreData = true
        machine.attempt()
        #expect(machine.status?.state == .refused && machine.steps == [])
    }

    @Test func aJoinedMachineKeepsItsNameAndCluster() throws {
        let changes: [(inout MachineState) -> Void] = [
            { $0.name = "other" }, { $0.hasPinnedCA = false }, { $0.hasForeignStoreConfig = true },
        ]
        for change in changes {
            var machine = try Machine.joined(.member, 2)
            change(&machine.state)
            machine.attempt()
            #expect(machine.status?.state == .refused && machine.steps == [])
        }
    }

    @Test(arguments: [(44, nil), (45, false), (90, true), (-2, true)] as [(Int64, Bool?)])
    func aWorkerRenewsAtHalfLifeAndWithTheTokenOnlyIfItMust(days: Int64, withToken: Bool?) throws {
        var machine = try Machine.joined(.worker, 9)
        machine.state.now += days * day
        machine.attempt()
        let renewal = withToken.map {
            [
                Joiner.Step.requestAdmission(
                    member: "10.0.0.1", addresses: ["10.0.0.9"], withToken: $0),
                .writeClusterConfig,
            ] + ($0 ? [.startDaemons] : [])
        }
        #expect(machine.steps == renewal ?? [])
    }

    @Test(arguments: [(45, false), (90, true), (-2, true)] as [(Int64, Bool)])
    func aMemberRestartsItsDaemonsOnceIfItsCertificateWasInvalid(days: Int64, restarts: Bool) throws
    {
        var machine = try Machine.joined(.member, 2)
        machine.state.now += days * day
        machine.attempt()
        let signing = Joiner.Step.signCertificate(addresses: ["10.0.0.2", "127.0.0.1"])
        #expect(machine.steps == [signing] + (restarts ? [.startDaemons] : []))
        machine.attempt()
        #expect(machine.steps == [])
    }

    @Test func aFailedRenewalLeavesTheMachineJoined() throws {
        var machine = try Machine.joined(.worker, 9)
        machine.state.now += 50 * day
        machine.answers = [:]
        machine.attempt()
        #expect(machine.status?.state == .joined)
        #expect(machine.status?.message.hasPrefix("cannot renew") == true)
    }

    @Test func aNewAddressIsCertifiedOnce() throws {
        var member = try Machine.joined(.member, 2)
        member.setAddresses("10.0.1.2", "10.0.0.2")
        member.attempt()
        #expect(
            member.steps == [.signCertificate(addresses: ["10.0.0.2", "10.0.1.2", "127.0.0.1"])])
        var worker = try Machine.joined(.worker, 9)
        worker.setAddresses("10.88.0.1")
        worker.attempt()
        #expect(worker.steps.count == 3)
        worker.attempt()
        #expect(worker.steps == [], "an address that the member left out is not asked for again")
    }

    @Test func aLateAnswerIsIgnored() throws {
        var machine = try Machine(.worker, 9)
        machine.attempt()
        _ = machine.joiner.step(.observed(machine.state))
        #expect(machine.joiner.step(.probed("10.0.0.1", .joined, round: 1)) == [])
    }

    @Test func certificatesAllowForSkewAndEndWithTheCA() throws {
        let ca = Issuer.Validity(from: 10 * day, to: 100 * day)
        let validity = try Issuer.Validity(lifetime: 90 * day, at: 20 * day, within: ca)
        #expect(validity == Issuer.Validity(from: 19 * day, to: 100 * day))
        for now in [9 * day, 100 * day] {
            #expect(throws: JoinFailure.self) {
                try Issuer.Validity(lifetime: day, at: now, within: ca)
            }
        }
    }
}
