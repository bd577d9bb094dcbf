import Base
import ClusterModel
import RolloutEngine
import Testing
import Wire

@Suite struct RolloutPlanTests {
    private let now = Instant(nanoseconds: 7_000_000_000)

    @Test func workersRebootFirstAndTheLeaderLast() {
        let plan = Cluster().plan()
        #expect(plan.steps.map(\.machine) == ["w", "m2", "m3", "m1"])
        #expect(plan.steps.map(\.role) == ["worker", "member", "member", "leader"])
        #expect(plan.blockers == [] && plan.warnings == [])
    }

    @Test func wavesGrowUpToATenthOfTheWorkers() {
        let cluster = Cluster(workers: (100..<397).map { "w\($0)" })
        #expect(
            cluster.waves.map(\.count) == [1, 1, 2, 4, 8, 16] + Array(repeating: 30, count: 8) + [
                26, 1, 1,
            ])
        #expect(cluster.plan().steps.filter(\.isCanary).map(\.machine) == ["w100", "m2"])
        #expect(cluster.plan().estimatedSeconds == 17 * 65)
    }

    @Test func aWaveStaysInOneZone() {
        var cluster = Cluster(workers: ["a", "b", "c", "d"])
        cluster.options.parallel = 3
        for name in ["b", "d"] { cluster.add(name, zone: "south") }
        #expect(cluster.waves.dropFirst(2).prefix(2) == [["c"], ["b", "d"]])
    }

    @Test func aWaveLeavesHalfOfTheIngressMachines() {
        var cluster = Cluster(workers: ["a", "b", "c", "d"])
        cluster.options.parallel = 2
        cluster.view.apply(SystemKeys.ingressHead, IngressHead(machines: ["b", "c"]).encoded)
        let waves = cluster.waves
        #expect(!waves.contains { Set($0).isSuperset(of: ["b", "c"]) })
        #expect(waves.contains { $0.count == 2 } && cluster.plan().blockers == [])
    }

    @Test func aWaveNeedsRoomForItsUnits() {
        var cluster = Cluster(workers: ["a", "b", "c"])
        cluster.options.parallel = 2
        cluster.run("big@.service", "CPU=1", on: ["b", "c", "m1", "m2", "m3"])
        #expect(cluster.waves.allSatisfy { $0.count == 1 } && cluster.plan().blockers == [])
    }

    @Test func replicasWithDataAreNotDownTogether() {
        var cluster = Cluster(workers: ["a", "b", "c", "d"])
        cluster.options.parallel = 2
        cluster.run("db@.service", "Sticky=yes", on: ["b", "c"])
        cluster.view.volumes = [("db@1.service", "b"), ("db@2.service", "c")].map {
            VolumeRecord(name: $0, kind: .stickyUnit, unit: $0, machine: $1, machineID: $1)
        }
        #expect(cluster.waves.dropFirst(2).prefix(2) == [["d", "b"], ["c"]])
        #expect(cluster.plan().steps.flatMap(\.outages) == ["db@1.service", "db@2.service"])
    }

    @Test func aCloudConfigNeedsTheQuorumAndASchedulerThatRunsRollouts() {
        expectBlocker("'m2' cannot change: the store would lose its quorum") {
            ($0.kind, $0.view.store!.members[2].response) = (.config, .unreachable("refused"))
        }
        expectBlocker("the scheduler of 'm3' is of an earlier release") {
            ($0.kind, $0.view.machines["m3"]!.runsRollouts) = (.config, false)
        }
    }

    @Test func skippedAndUpdatedMachinesAreLeftOut() {
        var cluster = Cluster()
        cluster.options.skipped = ["w"]
        cluster.view.machines["w"] = nil
        cluster.view.updateRecords["m2"]?.version = "2"
        #expect(cluster.plan().steps.map(\.machine) == ["m3", "m1"])
        #expect(cluster.plan().blockers == [])
    }

    private func expectBlocker(_ text: String, _ change: (inout Cluster) -> Void) {
        var cluster = Cluster()
        change(&cluster)
        let plan = cluster.plan()
        #expect(plan.blockers.contains { $0.contains(text) }, "\(text): \(plan.blockers)")
        #expect(throws: RequestError.self) { try plan.rollout(at: now) }
    }

    @Test func eachObstacleBlocksTheRollout() {
        expectBlocker("'w' is offline") { $0.view.machines["w"] = nil }
        expectBlocker("'m2' does not report a version") { $0.view.updateRecords["m2"] = nil }
        expectBlocker("'w' does not answer: refused") { $0.unreachable["w"] = "refused" }
        expectBlocker("'w' is on hold (tests)") { $0.view.updateRecords["w"]?.hold = "tests" }
        expectBlocker("'w' has not confirmed") { $0.view.updateRecords["w"]?.confirmed = false }
        expectBlocker("'w' has no certificate") { $0.view.updateRecords["w"]?.address = "" }
        expectBlocker("this is a downgrade") { $0.view.updateRecords["w"]?.floor = "3" }
        expectBlocker("would lose its quorum") {
            $0.view.store?.members[2].response = .unreachable("refused")
        }
        expectBlocker("the member on 'm3' takes no new entries") {
            $0.view.store?.members[2].isStalled = true
        }
        expectBlocker(
            "'m2' cannot be updated: it is unhealthy already: its store member has the alarm 'disk'"
        ) {
            $0.view.store?.alarms.alarms = [Alarm(kind: .disk, member: 2)]
        }
        expectBlocker("machine 'w' has a disk that is 100% full") {
            $0.view.machines["w"]?.health = MachineHealth(disks: [
                DiskUsage(path: "/var", usedPercent: 100)
            ])
        }
        expectBlocker("has not ended") { $0.view.releaseRollout = ReleaseRollout(version: "2") }
    }

    @Test func optionsLiftABlockerAndAWarning() {
        var cluster = Cluster()
        cluster.view.updateRecords["w"]?.floor = "3"
        cluster.view.updateRecords["w"]?.windows = ["Sun 02:00 1h"]
        #expect(cluster.plan().blockers.count == 1 && cluster.plan().warnings.count == 1)
        cluster.options = .init(allowsDowngrade: true, ignoresWindows: true)
        #expect(cluster.plan().blockers == [] && cluster.plan().warnings == [])
    }

    @Test func theRecordFollowsThePlan() throws {
        var cluster = Cluster()
        cluster.options.drainTimeout = .seconds(30)
        let rollout = try #require(try cluster.plan().rollout(at: now))
        #expect(rollout.version == "2" && rollout.content == "abc" && rollout.since == 7)
        #expect(rollout.machines.map(\.name) == ["w", "m2", "m3", "m1"])
        #expect(rollout.drainSeconds == 30 && rollout.rebootSeconds == 1_200)
        #expect(try cluster.plan("1").rollout(at: now) == nil)
    }

    @Test func aVersionWithoutAFileNeedsExactlyOneBuild() {
        var cluster = Cluster()
        cluster.download("other", on: "m1")
        let reasons = [
            "2": "the machines have different builds of it", "3": "no machine has its full bundle",
        ]
        for (version, reason) in reasons {
            let message = "cannot roll out version \(version): \(reason). Specify the file"
            #expect(throws: RequestError.failed(message)) {
                try cluster.plan(version).rollout(at: now)
            }
        }
    }

    @Test func controlsChangeOnlyARolloutInProgress() throws {
        var view = Cluster().view
        #expect(throws: RequestError.failed("cannot pause the rollout: none is in progress")) {
            try RolloutControl.pause.apply(to: .release, in: view, at: now)
        }
        view.releaseRollout = try Cluster().plan().rollout(at: now)
        view.releaseRollout = try RolloutControl.pause.apply(to: .release, in: view, at: now)
        #expect(view.releaseRollout?.phase == .paused)
        let resumed = try RolloutControl.resume(skipping: ["w"]).apply(
            to: .release, in: view, at: now)
        #expect(resumed.phase == .running && resumed.machines.count == 3)
        #expect(throws: RequestError.invalid("'x' is not in the rollout")) {
            try RolloutControl.resume(skipping: ["x"]).apply(to: .release, in: view, at: now)
        }
        #expect(try RolloutControl.abort.apply(to: .release, in: view, at: now).phase == .aborted)
        #expect(try RolloutControl.rollBack.apply(to: .release, in: view, at: now).rollingBack)
    }
}
