import Base
import BootSlots
import ClusterModel
import Testing
import UpdateEngine
import Wire

@Suite struct PatchAgentTests {
    /// A worker on version 1 without a source, on a Monday. The member has built version 1-0.1.
    private struct Harness {
        static let bundle = CachedBundle(version: "1-0.1", content: "c", signers: ["cluster"])

        var agent: UpdateAgent
        var view = MachineView(
            name: "w1", boot: "1", table: MachineModel([("martlet-a.conf", "1", 1)]).table,
            now: .zero,
            time: UTC.seconds("2027-01-04T12:00:00Z")!)

        init(isNew: Bool = false, _ configure: (inout UpdatePolicy) -> Void = { _ in }) {
            var policy = UpdatePolicy()
            configure(&policy)
            agent = UpdateAgent(
                policy, journal: UpdateJournal(floor: "1", joined: 1), isInterrupted: false,
                seed: 1,
                at: .zero)
            var cluster = ClusterView()
            cluster.updateRecords["m1"] = UpdateRecord(
                version: "1", confirmed: true, address: "m1", bundles: [Self.bundle],
                buildsPatches: true)
            cluster.patches.settings = PatchSettings(
                on: true, builders: [ReleaseBuilder(version: "1")])
            cluster.updateRecords["w1"] = isNew ? nil : UpdateRecord(version: "1")
            cluster.patches.record.release = PatchRelease(version: "1-0.1", content: "c")
            (view.cluster, view.isWorker, view.keys) = (cluster, true, ["owner", "cluster"])
        }

        var record: UpdateRecord { agent.record(view) }

        mutating func download(_ outcome: UpdateAgent.Outcome = .done) throws {
            let action = try #require(agent.next(view) as UpdateAgent.Action?)
            guard case .download(_, ["m1"]) = action else { throw RequestError.failed("\(action)") }
            if outcome == .done { view.bundles = [Self.bundle] }
            agent.finish(action, outcome, view)
            #expect(agent.next(view) == nil)
        }
    }

    @Test func aPatchIsFetchedAtOnceAndWaitsForTheClustersWindow() throws {
        var machine = Harness(isNew: true)
        try machine.download()
        #expect(machine.record.offer?.version == "1-0.1" && machine.record.outsideWindow)
        #expect(machine.agent.progress == "waiting for a maintenance window (Sun 02:00 4h UTC)")
        machine.view.time = UTC.seconds("2027-01-10T02:00:00Z")!
        #expect(!machine.record.outsideWindow)
        machine.view.cluster?.patches.settings.on = false
        #expect(machine.agent.next(machine.view) == nil && machine.record.offer == nil)
    }

    @Test func neitherAnOperatorNorAMachinesOwnWindowYieldsToTheClusters() throws {
        var own = Harness { $0.windows = [MaintenanceWindow("Mon 11:00 2h")!] }
        try own.download()
        #expect(own.record.offer != nil && !own.record.outsideWindow)
        var machine = Harness()
        try machine.download()
        machine.view.cluster?.releaseRollout = ReleaseRollout(
            version: "2", machines: [.init(name: "w1")])
        #expect(!machine.record.outsideWindow)
    }

    @Test(arguments: [true, false]) func onlyANewMachineCatchesUpOutsideTheWindow(isNew: Bool)
        throws
    {
        var machine = Harness(isNew: isNew)
        machine.view.cluster?.updateRecords["m1"]?.version = "1-0.1"
        machine.view.cluster?.updateRecords["m1"]?.updated = machine.view.time - 60
        try machine.download()
        #expect(machine.record.offer?.version == "1-0.1" && machine.record.outsideWindow != isNew)
        machine.view.time += 3_600
        #expect(machine.record.outsideWindow)
    }

    @Test func aFailedDownloadIsRepeatedAfterAPause() throws {
        var machine = Harness()
        try machine.download(.unavailable("connection refused"))
        machine.view.now = machine.view.now + .seconds(120)
        try machine.download()
        #expect(machine.record.offer?.version == "1-0.1")
    }

    @Test func aBundleOfARetiredKeyIsNotFetched() {
        var machine = Harness()
        machine.view.keys = ["owner"]
        #expect(machine.agent.next(machine.view) == nil && machine.record.offer == nil)
    }

    @Test func aMachineWithASourceOrAnotherStrategyTakesNoPatches() {
        for var machine in [Harness { $0.hasSource = true }, Harness { $0.strategy = .off }] {
            #expect(machine.agent.next(machine.view) == nil && !machine.record.takesPatches)
        }
    }
}
