import Placement
import Scheduling
import Testing
import Wire

@Suite struct ImagePullTests {
    private static let unit = "web@1.service"
    private static let digests = ["a", "b"].map { "sha256:" + String(repeating: $0, count: 64) }
    private var harness = AgentHarness()

    private mutating func assign(_ image: String) {
        harness.assign(Self.unit, "[Container]\nImage=\(image)\n")
    }

    private mutating func pin(_ value: String?) {
        let pairs = value.map { [KeyValue(key: [0], value: Array($0.utf8))] } ?? []
        harness.reply(.pinImage(Self.unit), .pairs(pairs))
    }

    private mutating func pulled(_ digest: String?) {
        harness.send(.image(.pulled(for: Self.unit, digest: digest)))
    }

    @Test mutating func theDigestOfTheFirstMachineWins() {
        assign("web:1")
        pin(nil)
        #expect(harness.pulls[Self.unit] == "web:1")
        pulled(Self.digests[0])
        harness.reply(.pinImage(Self.unit), .committed(false))
        pin(Self.digests[1])
        #expect(harness.pulls[Self.unit] == "web@" + Self.digests[1] && harness.takeJobs() == [])
        pulled(nil)
        #expect(harness.images[Self.unit] == "web@" + Self.digests[1])
        #expect(harness.takeJobs() == ["start \(Self.unit)"])
    }

    @Test mutating func withoutTheStoreAUnitStillGetsTheDigestThatWasPulled() {
        assign("web:1")
        harness.reply(.pinImage(Self.unit), .failed(nil, "no leader"))
        pulled(Self.digests[0])
        #expect(harness.images[Self.unit] == "web@" + Self.digests[0])
    }

    @Test mutating func aRegistrysDigestMayComeFromTheClusterUnderAnother() {
        harness.recallsImages = true
        assign("web:1@" + Self.digests[0])
        pulled(Self.digests[1])
        #expect(harness.images[Self.unit] == "web@" + Self.digests[1])
        harness.run(Self.unit)
        harness.send(.subnetChanged(units: [Self.unit]))
        #expect(harness.pulls[Self.unit] == "web@" + Self.digests[1])
        harness.send(.image(.pullFailed(for: Self.unit, "it is gone")))
        #expect(harness.pulls[Self.unit] == "web:1@" + Self.digests[0])
    }

    @Test mutating func aPinCannotNameAnotherRepository() {
        assign("web:1")
        pin("example.com/other@" + Self.digests[0])
        #expect(harness.pulls[Self.unit] == "web:1")
    }

    @Test(arguments: [false, true])
    mutating func aNewSubnetRestartsOnlyContainers(whilePulling: Bool) {
        harness.assign("once.service", "[Service]\nType=oneshot\nExecStart=podman run import")
        harness.run("once.service", through: ["activating", "inactive"])
        harness.assign("plain.service")
        harness.run("plain.service")
        assign("web@" + Self.digests[0])
        let change = Agent.Event.subnetChanged(units: [
            Self.unit, "plain.service", "once.service", "gone.service",
        ])
        if whilePulling { harness.send(change) }
        pulled(nil)
        harness.run(Self.unit)
        if !whilePulling { harness.send(change) }
        pulled(nil)
        harness.run(Self.unit, through: ["deactivating", "activating", "active"])
        harness.wait(10)
        #expect(
            harness.takeJobs() == [
                "start once.service", "start plain.service", "start \(Self.unit)",
                "restart \(Self.unit)",
            ])
    }

    @Test mutating func aFailedPullStopsNothing() {
        assign("web@" + Self.digests[0])
        pulled(nil)
        harness.run(Self.unit)
        _ = harness.takeJobs()
        assign("web@" + Self.digests[1])
        harness.send(.image(.pullFailed(for: Self.unit, "the registry is unreachable")))
        #expect(harness.takeJobs() == [])
        #expect(harness.report(Self.unit)?.trouble.hasSuffix("is unreachable") == true)
    }

    @Test(arguments: ["pulling", "failed", "crashed", "requested"])
    mutating func aRollbackRestartsOnlyAProcessThatMayHaveTheNewFile(event: String) {
        assign("web@" + Self.digests[0])
        pulled(nil)
        harness.run(Self.unit)
        harness.send(.health(Self.unit, .unchecked))
        let before = harness.report(Self.unit)
        assign("web@" + Self.digests[1])
        if event == "requested" {
            pulled(nil)
            harness.fail(Self.unit, .unconfirmed)
        } else if event != "pulling" {
            harness.send(.image(.pullFailed(for: Self.unit, "the disk is full")))
        }
        if event == "crashed" { harness.set(Self.unit, "activating", "active") }
        _ = harness.takeJobs()
        assign("web@" + Self.digests[0])
        pulled(nil)
        guard ["pulling", "failed"].contains(event) else {
            return #expect(harness.takeJobs() == ["restart \(Self.unit)"])
        }
        #expect(harness.report(Self.unit) == before)
        harness.restart()
        pulled(nil)
        #expect(harness.takeJobs() == [])
    }

    @Test(arguments: [false, true]) mutating func aStartWaitsForItsLatestFiles(pullsOwn: Bool) {
        let own = "web@" + Self.digests[0]
        for digest in Self.digests {
            let files = "localhost/martlet-files/a@" + digest
            assign(
                "\(own)\nMount=type=image,source=\(files),destination=/a"
                    + (pullsOwn ? "" : "\nPull=never"))
            #expect(harness.pulls[Self.unit] == files)
            // A withdrawn start stops the fence timer, in case the unit has one.
            #expect(harness.takeJobs().filter { !$0.hasPrefix("stop martlet-lock@") } == [])
        }
        pulled(Self.digests[1])
        if pullsOwn { pulled(nil) }
        #expect(harness.images[Self.unit] == (pullsOwn ? own : nil))
        #expect(harness.takeJobs() == ["start \(Self.unit)"])
    }

    @Test mutating func aRemovalDoesNotWaitForThePull() {
        assign("web@" + Self.digests[0])
        harness.assign(Self.unit, "", .gone)
        #expect(harness.pulls.isEmpty)
        pulled(nil)
        #expect(!harness.takeJobs().contains("start \(Self.unit)"))
    }
}
