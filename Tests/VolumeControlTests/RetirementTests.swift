import ClusterModel
import Membership
import Records
import Testing
import VolumeControl
import Volumes
import Wire

/// m1 has the database.
@Suite struct RetirementTests {
    private func members(_ names: String..., learner: String? = nil) -> [MemberInfo] {
        names.map { MemberInfo(id: UInt64($0.dropFirst())!, name: $0, learner: $0 == learner) }
    }

    private func drain(_ bench: Bench) {
        let mark = MachineMark(cordoned: true, draining: true, movesVolumes: true)
        bench.commit([
            .init(key: [], operation: .put(SystemKeys.machineMarks + "m1".utf8, mark.encoded))
        ])
    }

    private func without(_ machine: String, _ bench: Bench) -> ClusterView {
        var view = bench.view
        view.machines[machine] = nil
        return view
    }

    private var healthy: ClusterView {
        var view = Bench().view
        let status = StatusResponse(
            header: ResponseHeader(clusterID: 7, memberID: 1), name: "m1", role: .leader,
            leaderID: 1)
        view.store = StoreReport([.init(id: 1, name: "m1", response: .status(status, at: ""))])
        return view
    }

    @Test func theDataLeavesFirstThenTheMembershipAndThenTheMachine() {
        let bench = Bench()
        var retirement = Retirement(of: "m1", bench.view, isForced: false, mayPromote: true)
        #expect(retirement.next(bench.view, members: members("m1")) == .drain)
        drain(bench)
        retirement.finished(.drain)
        #expect("\(retirement.next(bench.view, members: members("m1")))".hasPrefix("wait"))
        bench.run(60)
        #expect(bench.home != "m1")
        retirement.soleDomains = ["shop.test"]
        #expect(
            "\(retirement.next(bench.view, members: members("m1")))".contains(
                "shop.test lead only to it"))
        retirement.soleDomains = []
        let lists = [
            members("m1"), members("m1", "m2", learner: "m2"), members("m1", "m2"), members("m2"),
        ]
        #expect(
            lists.map { retirement.next(bench.view, members: $0) }
                == [.promote("m2"), .wait("'m2' to catch up with the store"), .removeMember, .stop])
        #expect(retirement.next(without("m1", bench), members: members("m2")) == .forget)
    }

    @Test func aRolloutThatHasReachedTheMachineGoesFirst() {
        var view = Bench().view
        let retirement = Retirement(of: "m1", view, isForced: false, mayPromote: false)
        view.releaseRollout = ReleaseRollout(version: "2")
        view.releaseRollout?.machines = [RolloutMachine(name: "m1")]
        let wait = "the rollout of version 2 to finish with 'm1'"
        for (stage, step) in [
            (.preparing, .drain), (.changing, .wait(wait)), (.verifying, .wait(wait)),
            (.done, .drain),
        ] as [(RolloutStage, Retirement.Step)] {
            view.releaseRollout?.machines[0].stage = stage
            #expect(retirement.next(view, members: []) == step)
        }
    }

    @Test func aMachineThatRebootsIsNotTakenForDeadUntilItIsOverdue() {
        var view = without("m1", Bench())
        view.rebootLocks["m1"] = RebootRecord(asked: 1, granted: 2)
        let retirement = Retirement(of: "m1", view, isForced: false, mayPromote: false)
        #expect(!retirement.isDead && retirement.losses(in: view) == [])
        #expect(
            "\(retirement.next(view, members: []))".hasPrefix("wait(\"the planned reboot of"))
        view.problemRecords["machine/m1"] = ProblemRecord(kind: "machine-offline")
        #expect(Retirement(of: "m1", view, isForced: false, mayPromote: false).isDead)
    }

    @Test func aMemberWaitsForTheRebootOfAnother() {
        var (retirement, view) = emptied()
        view.rebootLocks["m3"] = RebootRecord(asked: 1, granted: 2)
        #expect(
            retirement.next(view, members: members("m1", "m2", "m3"))
                == .wait("the planned reboot of 'm3'"))
        #expect(retirement.next(view, members: members("m2", "m3")) == .stop)
        retirement.finished(.stop)
        view.rebootLocks["m1"] = RebootRecord(asked: 1, granted: 2)
        view.machines["m1"] = nil
        #expect(retirement.next(view, members: members("m2", "m3")) == .forget)
    }

    /// A retirement of m1 whose volumes have moved.
    private func emptied(isForced: Bool = false) -> (Retirement, ClusterView) {
        let bench = Bench()
        var retirement = Retirement(of: "m1", bench.view, isForced: isForced, mayPromote: false)
        drain(bench)
        retirement.finished(.drain)
        bench.run(60)
        return (retirement, bench.view)
    }

    @Test func aMachineStaysUntilAnOnlineOneHasItsImages() {
        var (retirement, view) = emptied()
        let blob = ImageBlob(sha256: Array(repeating: 7, count: 32), size: 1)
        view.pushedImages.images[ImageKey(.image, "app@d", in: "")] =
            PushedImage(platforms: [ImagePlatform(manifest: blob)])
        for name in ["m1", "m2"] {
            view.pushedImages.inventories[BlobHolder(name, isWorker: false)] =
                BlobInventory(blobs: blob.sha256)
        }
        #expect(retirement.next(view, members: []) == .stop)
        view.machines["m3"] = view.machines.removeValue(forKey: "m2")
        #expect(
            retirement.next(view, members: []) == .wait("other machines to copy its pushed images"))
    }

    @Test func aMachineStaysWhileDataIsOnItsWayThere() {
        var (retirement, view) = emptied()
        var move = VolumeOperation()
        (move.id, move.kind, move.phase, move.target) = (1, .move, .copying, "m1")
        move.data = view.volumeGroups.first?.data
        view.volumeTransfers.apply(move.key, move.encoded)
        #expect("\(retirement.next(view, members: []))".contains("on the way"))
    }

    @Test func aLiveMemberStaysWhileAnotherIsDown() {
        var (retirement, view) = emptied()
        view.store = StoreReport([.init(id: 3, name: "m3", response: .unreachable("refused"))])
        let all = members("m1", "m2", "m3", "m4")
        let fresh = Retirement(of: "m1", view, isForced: false, mayPromote: false)
        for retirement in [fresh, retirement] {
            #expect("\(retirement.next(view, members: all))".contains("is down"))
        }
        #expect(retirement.next(view, members: members("m2", "m3", "m4")) == .stop)
        #expect(emptied(isForced: true).0.next(view, members: all) == .removeMember)
    }

    @Test(arguments: [
        ("Standby=5s", Retirement.Step.promoteCopy(volume: "db")), ("", .restore(volume: "db")),
    ])
    func theDataOfADeadMachineComesFromItsNewestCopy(options: String, step: Retirement.Step) throws
    {
        let bench = Bench(options)
        bench.run()
        var view = without("m1", bench)
        let backup = VolumeBackup(
            data: try #require(MachineVolumes(on: "m1", view).groups.first).data, time: 1)
        view.volumeTransfers.apply(backup.key, backup.encoded)
        let retirement = Retirement(of: "m1", view, isForced: true, mayPromote: true)
        #expect(retirement.next(view, members: members("m1", "m2", "m3")) == step)
        #expect(retirement.losses(in: view).count == 1)
        #expect("\(retirement.next(bench.view, members: []))".contains("online again"))
    }

    @Test func aDeadMachineWithTheOnlyCopyLeavesOnlyByForce() {
        let view = without("m1", Bench())
        let (plain, forced) = (
            Retirement(of: "m1", view, isForced: false, mayPromote: true),
            Retirement(of: "m1", view, isForced: true, mayPromote: true)
        )
        #expect(plain.losses(in: view).first?.contains("no standby copy and no backup") == true)
        #expect("\(plain.next(view, members: []))".contains("martlet volume abandon db"))
        #expect(forced.next(view, members: []) == .forget)
    }

    /// Neither the run that was under way nor the next one goes back to the older copy.
    @Test func aMachineThatFailsWhileItIsEmptiedKeepsItsData() {
        let bench = Bench("Standby=5s")
        bench.run()
        let first = Retirement(of: "m1", bench.view, isForced: true, mayPromote: true)
        #expect(
            "\(first.next(without("m1", bench), members: []))".contains("Run this command again"))
        drain(bench)
        let view = without("m1", bench)
        for retirement in [first, Retirement(of: "m1", view, isForced: true, mayPromote: true)] {
            #expect(
                "\(retirement.next(view, members: []))".contains(
                    "The move continues when it returns"))
        }
    }

    @Test(arguments: [(1, 1, 0, 0), (2, 1, 1, 1), (1, 2, 2, 0), (2, 3, 3, 1), (3, 0, 0, 2)])
    func membersAreOneThreeOrFive(machines: Int, new: Int, joining: Int, promoted: Int) {
        let bench = Bench(zones: Array(repeating: "a", count: machines))
        let changes = Membership(bench.view, members: members("m1")).changes(adding: new)
        #expect((changes.members, changes.promotions.count) == (joining, promoted))
    }

    @Test func aReplacementDoesNotAddMembers() {
        let bench = Bench(zones: Array(repeating: "a", count: 6))
        let changes = Membership(bench.view, members: members("m1", "m2", "m3"), leaving: "m1")
            .changes(adding: 1)
        #expect(changes.members == 1 && changes.promotions == [])
    }

    @Test func aMachineBehindNATIsAwaitedUntilItHasItsTunnelsAddress() {
        let view = healthy
        let obstacle = {
            Settling(machines: ["m2"], members: [], behindNAT: $0, earlier: []).obstacle(
                in: view, problems: [])
        }
        #expect(obstacle([]) == nil && obstacle(["m2"])?.contains("do not reach 'm2'") == true)
    }

    @Test func aNewMemberIsAwaitedUntilItsFirewallIsOpen() {
        var view = healthy
        let settling = Settling(machines: [], members: ["m1"], behindNAT: [], earlier: [])
        view.networkStatuses["m1"] = NetworkStatus(hasFirewall: true)
        #expect(
            settling.obstacle(in: view, problems: []) == "'m1' does not serve the store's clients")
        view.networkStatuses["m1"]?.openPorts = [OpenPort(ports: "2390/tcp")]
        #expect(settling.obstacle(in: view, problems: []) == nil)
    }

    @Test func theConfigFileFollowsTheMembers() {
        let all = (1...3).map {
            EndpointList.Member(
                MemberInfo(id: UInt64($0), clientAddresses: ["in\($0)"]),
                outside: $0 == 2 ? "out2" : nil)
        }
        let list = EndpointList(
            ["name", "unknown"], members: all, leaving: 1,
            answers: ["name": 1, "out2": 2, "in2": 2])
        #expect(list.entries == ["unknown", "out2"] && list.isUsable)
        let recovered = EndpointList(
            ["lost", "reused", "own"], members: all, leaving: nil, former: ["lost", "reused"],
            answers: ["reused": 1])
        #expect(recovered.entries == ["reused", "own"])
        #expect(!EndpointList(["name"], members: all, leaving: 1, answers: ["name": 1]).isUsable)
    }
}
