import Base
import ClusterModel
import Patches
import Problems
import ReleaseBundle
import Testing
import Wire

@Suite struct PatchJobTests {
    @Test func aDayWithoutChangesBuildsNothing() {
        var cluster = Cluster()
        #expect(cluster.isDue && cluster.plan.jobMachine == "m2")
        #expect(cluster.run(first) == "no package has changed")
        cluster.time += day - 1
        #expect(!cluster.isDue && cluster.plan.waiting == nil)
        cluster.time += 1
        #expect(cluster.isDue)
    }

    @Test func aNewClusterHasItsFirstCheckAfterAnHour() {
        var cluster = Cluster()
        cluster.view.patches.settings.generation = 0
        #expect(!cluster.isDue)
        cluster.time += hour
        #expect(cluster.isDue)
    }

    @Test func theFirstBuilderTurnsPatchesOnUnlessAnOperatorHasDeclined() throws {
        var cluster = Cluster()
        cluster.view.patches.settings = PatchSettings()
        cluster.view.updateRecords["w1"]?.hasBuilder = true
        #expect(cluster.plan.startingMachine == nil)
        cluster.view.updateRecords["m2"]?.hasBuilder = true
        #expect(cluster.plan.startingMachine == "m2")

        var (start, off) = (PatchChange(), PatchChange())
        (start.isOn, start.isDefault, start.builder) = (true, true, ReleaseBuilder(version: "1"))
        off.isOn = false
        var declined = cluster
        declined.view.patches.settings = try off.applied(in: declined.view, at: declined.time)
        #expect(declined.plan.startingMachine == nil)
        #expect(try !start.applied(in: declined.view, at: declined.time).on)

        cluster.view.patches.settings = try start.applied(in: cluster.view, at: cluster.time)
        #expect(cluster.plan.current == "1" && cluster.plan.startingMachine == nil)
    }

    @Test func aRolloutsBuilderTurnsPatchesOnOnceTheMembersRunItsRelease() {
        var cluster = Cluster()
        cluster.view.patches.settings = PatchSettings(builders: [ReleaseBuilder(version: "2")])
        #expect(cluster.plan.startingMachine == nil && cluster.problems.isEmpty)
        cluster.view.updateRecords["m1"]?.version = "2"
        cluster.rollOut("2", phase: .running)
        #expect(cluster.plan.startingMachine == nil)
        cluster.rollOut("2")
        #expect(cluster.plan.startingMachine == "m1")
    }

    @Test func aChangeIsBuiltOnceAndReplacedByTheNext() {
        var cluster = Cluster()
        #expect(cluster.run(fixed) == "built version 1-0.1")
        #expect(cluster.run(fixed) == "no package has changed since version 1-0.1 was built")
        #expect(cluster.run(later) == "built version 1-0.2")
        #expect(cluster.plan.offers(isNew: false).map(\.version) == ["1-0.2", "1"])
        #expect(
            cluster.status.lines == [
                "patches: on, in the window Sun 02:00 4h UTC",
                "packages: the newest in version 1 is of 2027-01-01, 3 days ago",
                "next release: version 1-0.2 changes libssl3 3.5-2 (security), zlib1g 1:1.4",
                "last check: 2027-01-04T12:00:00Z on 'm2': built version 1-0.2",
            ])
        cluster.rollOut("1-0.2")
        cluster.time += 60
        #expect(cluster.isDue && cluster.status.changes.isEmpty && cluster.plan.waiting == nil)
        #expect(cluster.run(later, on: later) == "no package has changed" && !cluster.isDue)
    }

    @Test func aBadReleaseIsNotBuiltAgainUntilAPackageChanges() {
        var cluster = Cluster()
        cluster.run(fixed)
        cluster.rollOut("1-0.1", back: true)
        cluster.view.updateRecords["m2"]?.bundles = []
        #expect(cluster.run(fixed) == "no package has changed since version 1-0.1 was given up")
        #expect(cluster.plan.offers(isNew: false).map(\.version) == ["1"])
        #expect(cluster.run(later) == "built version 1-0.2")
        #expect(cluster.problems.map(\.kind) == [.releaseRejected])
        #expect(
            cluster.problems[0].cause.contains("1-0.1, which changes libssl3 3.5-2 (security),"))
    }

    @Test func aReleaseIsWithdrawnWithItsPackages() {
        var cluster = Cluster()
        cluster.run(fixed)
        #expect(cluster.run(first) == "no package has changed" && cluster.plan.waiting == nil)
        cluster.run(fixed)
        #expect(cluster.plan.waiting?.version == "1-0.1")
    }

    @Test func aReleaseStillGoesOutIfTheBuildOfItsSuccessorFails() throws {
        var cluster = Cluster()
        cluster.run(fixed)
        var job = try #require(PatchJob(on: "m2", cluster.view, at: cluster.time))
        let step = job.compare(first, with: later, signer: "key", cluster.view, at: cluster.time)
        job.end(failure: "the root is too large", at: cluster.time)
        cluster.view.patches.record = job.record
        #expect(step == .build(version: "1-0.2") && cluster.plan.waiting?.version == "1-0.1")
    }

    @Test func patchesGoOnAfterTheClustersReleaseHasFailedOnANewMachine() {
        var cluster = Cluster()
        cluster.run(fixed)
        cluster.rollOut("1-0.1")
        cluster.rollOut("1-0.1", back: true)
        #expect(cluster.run(later, on: fixed) == "built version 1-0.2")
    }

    @Test func aBuildThatIsLostOrHasAnOldSignatureIsRepeatedUnderANewVersion() {
        var cluster = Cluster()
        cluster.run(fixed)
        cluster.view.machines["m2"] = nil
        #expect(cluster.run(fixed) == "built version 1-0.2")
        cluster.view.updateRecords["m1"]?.bundles[0].signers = ["old"]
        #expect(cluster.run(fixed) == "built version 1-0.3")
        cluster.view.patches.record = PatchRecord()
        #expect(cluster.run(fixed) == "built version 1-0.4")
    }

    @Test func aRolloutIsNotDisturbedByNewerPackages() {
        var cluster = Cluster()
        cluster.run(fixed)
        cluster.rollOut("1-0.1", phase: .running)
        #expect(cluster.run(later) == "the next build waits for the rollout of version 1-0.1")
        #expect(cluster.plan.offers(isNew: true).first?.version == "1-0.1")
        cluster.time += day
        #expect(cluster.isDue)
        cluster.view.releaseRollout?.machines[0].stage = .verifying
        #expect(!cluster.isDue)
    }

    @Test func anArchiveThatGoesBackIsRefusedAndRetriedWithGrowingPauses() {
        var cluster = Cluster()
        for (minutes, machine) in [(UInt64(10), "m2"), (20, "m1"), (40, "m2")] {
            let failure = "the archive is stale: it has libssl3 3.5-1, and the release has 3.5-2"
            #expect(cluster.run(first, on: fixed) == failure)
            #expect(
                cluster.problems.map(\.cause) == [
                    "cannot build patches on '\(machine)': \(failure)"
                ])
            let due = UTC.text(seconds: cluster.time + minutes * 60)
            #expect(cluster.status.lines.last?.hasPrefix("next try: by \(due)") == true)
            cluster.time += minutes * 60 - 1
            #expect(!cluster.isDue)
            cluster.time += 1
            #expect(cluster.isDue)
        }
        cluster.run(fixed, on: fixed)
        #expect(cluster.problems.isEmpty)
    }

    @Test func aBuilderWithAnotherKindOfKernelIsRefused() {
        let cloud = packages("linux-image-6.12.1-cloud-amd64 6.12.1-1 linux 6.12.1-1")
        let generic = packages("linux-image-6.12.1-amd64 6.12.1-1 linux 6.12.1-1")
        #expect(PatchJob.objection(to: cloud, after: generic) != nil)
        var cluster = Cluster()
        cluster.run(packages("linux-image-6.12.2-cloud-amd64 6.12.2-1 linux 6.12.2-1"), on: cloud)
        #expect(
            cluster.status.changes.map { [$0.oldVersion, $0.newVersion] } == [
                ["6.12.1-1", "6.12.2-1"]
            ])
        cluster.view.updateRecords["w1"]?.genericKernel = true
        #expect(!cluster.plan.serves(cluster.view.updateRecords["w1"]!))
    }

    @Test func aCrashOfTheJobIsReportedOnceItsKeyIsGone() throws {
        var cluster = Cluster()
        cluster.view.patches.record = try #require(
            PatchJob(on: "m2", cluster.view, at: cluster.time)
        ).record
        cluster.view.patches.job = "building"
        #expect(
            cluster.problems.isEmpty && PatchJob(on: "m1", cluster.view, at: cluster.time) == nil)
        cluster.view.patches.job = nil
        #expect(cluster.problems.map(\.kind) == [.patchFailed] && cluster.plan.jobMachine == "m1")
    }

    @Test func anOperatorsReleaseIsTheNewBaseOnlyWithItsBuilder() throws {
        var cluster = Cluster()
        cluster.run(fixed)
        cluster.view.updateRecords["m1"]?.version = "2"
        #expect(cluster.plan.current == "1")
        cluster.rollOut("2")
        #expect(
            cluster.problems.map(\.cause) == [
                "cannot build patches: the members need the builder of version 2"
            ])
        var change = PatchChange()
        change.builder = ReleaseBuilder(version: "2")
        cluster.view.patches.settings = try change.applied(in: cluster.view, at: cluster.time)
        #expect(cluster.plan.waiting == nil && cluster.run(fixed) == "built version 2-0.1")
    }

    @Test func aMachineThatJoinsGetsABundleOfTheClustersRelease() {
        var cluster = Cluster()
        cluster.rollOut("1-0.1")
        cluster.run(first)
        cluster.time += 60
        #expect(!cluster.isDue)
        cluster.add("w2", version: "1")
        #expect(cluster.plan.needsBundle && cluster.isDue)
        #expect(["w1", "w2"].map(cluster.plan.catchUp) == [nil, "it runs version 1"])
        cluster.view.updateRecords["m1"]?.bundles = [
            CachedBundle(version: "1-0.1", signers: ["old"])
        ]
        #expect(cluster.plan.needsBundle)
        cluster.view.updateRecords["m1"]?.bundles[0].signers = ["key"]
        #expect(!cluster.isDue)
        cluster.run(fixed)
        #expect(cluster.plan.offers(isNew: true).map(\.version) == ["1-0.1", "1-0.2"])
    }

    @Test func securityUpdatesAreOverdueAfterTwoWindows() {
        var cluster = Cluster()
        cluster.run(fixed)
        cluster.time += 13 * day - 6 * hour - 60
        cluster.run(later)
        #expect(cluster.problems.isEmpty)
        cluster.time += 60
        #expect(
            cluster.problems.map(\.cause) == [
                "has security updates that have waited for 2 windows: libssl3 3.5-2 (security)"
            ])
    }

    @Test func anOldReleaseIsAWarningOnlyIfNothingReplacesIt() {
        var cluster = Cluster()
        cluster.time += 60 * day
        cluster.run(first)
        #expect(cluster.problems.isEmpty)
        cluster.view.updateRecords["w1"]?.version = "2"
        #expect(cluster.problems.map(\.kind) == [.releaseOld])
        cluster.view.patches.settings.on = false
        cluster.view.updateRecords["m1"]?.hasSource = true
        #expect(cluster.problems.map(\.kind) == [.releaseOld])
        #expect(cluster.problems[0].cause.contains("of 'm2', 'w1' is over 60 days old"))
    }

    @Test func onlyTheBuildersInUseAndTheLastTwoAreKept() throws {
        var cluster = Cluster()
        for version in ["2", "3", "4"] {
            var change = PatchChange()
            change.builder = ReleaseBuilder(version: version)
            cluster.view.patches.settings = try change.applied(in: cluster.view, at: 0)
        }
        #expect(cluster.view.patches.settings.builders.map(\.version) == ["1", "3", "4"])
    }

    @Test(arguments: [
        "ftp://a/debian", "http://", "http://me:secret@a/debian", "http://a/b c", "http://a?b",
    ])
    func aBadMirrorIsRefused(url: String) {
        var change = PatchChange()
        change.mirror = url
        #expect(throws: RequestError.self) { try change.validate() }
    }
}
