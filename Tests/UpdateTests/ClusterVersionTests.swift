import Base
import BootSlots
import ClusterModel
import Testing
import UpdateEngine
import Wire

@testable import ReleaseBundle

@Suite struct ClusterVersionTests {
    private static let old = [KnownRelease(version: "1", clusterVersions: .init(1...2))]
    private static let tooOld =
        "the cluster version is 0.3, and that release's store supports at most 0.2"

    private func manifest(_ range: ClosedRange<UInt32>?) throws -> ReleaseManifest {
        var builder = BundleBuilder(level: 1)
        builder.add(part: "root", content: [1])
        builder.add(part: "uki", content: [2])
        return try builder.finish(version: "1", clusterVersions: range, keys: [testKey(1)])
            .header.manifest
    }

    @Test func theManifestCarriesTheRange() throws {
        #expect(try manifest(2...3).clusterVersions == 2...3)
        #expect(try manifest(nil).clusterVersions == nil)
        let text = String(decoding: try manifest(2...3).encoded, as: UTF8.self)
        for bad in ["0", "4", "\"2\""] {
            let edited = text.replacing("\"lowest\":2", with: "\"lowest\":\(bad)")
            #expect(throws: BundleError.self) { try ReleaseManifest(decoding: Array(edited.utf8)) }
        }
    }

    @Test func anInstallationNeedsAReleaseThatCanStart() throws {
        func refusal(
            _ range: ClosedRange<UInt32>?, at current: UInt32?, _ known: [KnownRelease] = []
        ) throws -> String? {
            ReleaseAdmission(floor: nil, clusterVersion: current, releases: known)
                .refusal(toInstall: try manifest(range))
        }
        #expect(try refusal(1...2, at: 3)?.hasSuffix(Self.tooOld) == true)
        #expect(try refusal(1...3, at: 3, Self.old)?.hasSuffix(Self.tooOld) == true)
        #expect(try refusal(3...4, at: 2)?.hasSuffix("needs at least 0.3") == true)
        #expect(try refusal(1...2, at: 2, Self.old) == nil)
        #expect(try refusal(nil, at: 3) == nil)
        #expect(try refusal(1...2, at: nil) == nil)
    }

    @Test func aRollbackIsRefusedAndAWithdrawalIsNot() {
        let admission = ReleaseAdmission(floor: nil, clusterVersion: 3, releases: Self.old)
        let updated = MachineModel([("martlet-a.conf", "2", 2), ("martlet-b.conf", "1", 1)])
        #expect(admission.refusal(toRollBack: updated.table)?.hasSuffix(Self.tooOld) == true)
        let staged = MachineModel([("martlet-a.conf", "2", 2), ("martlet-b+3.conf", "1", 3)])
        #expect(admission.refusal(toRollBack: staged.table) == nil)
    }

    @Test func whatTheMemberReportsCountsMoreThanTheManifest() {
        let table = MachineModel([("martlet-a.conf", "1", 1)]).table
        let view = MachineView(name: "m1", boot: "1", table: table, now: .zero, time: 1)
        var agent = UpdateAgent(
            UpdatePolicy(), journal: UpdateJournal(), isInterrupted: false, seed: 1, at: .zero)
        agent.learn(supported: 2, view)
        agent.learn(.init(1...3), of: "1")
        #expect(agent.record(view).releases == Self.old)
        agent.learn(supported: 3, view)
        #expect(agent.journal.releases.map(\.clusterVersions) == [.init(1...3)])
        for version in 2...20 { agent.learn(.init(1...3), of: "\(version)") }
        #expect(agent.journal.releases.map(\.version) == (13...20).map { "\($0)" })
    }

    @Test func thePlanUsesTheBundleAndTheRecords() {
        var view = ClusterView()
        view.updateRecords["m1"] = UpdateRecord(releases: Self.old)
        #expect(view.clusterVersionObstacle(to: "1", nil, on: "m1") == nil)
        view.store = StoreReport([
            .init(id: 1, name: "m1", response: .status(StatusResponse(clusterVersion: 3), at: ""))
        ])
        #expect(view.clusterVersionObstacle(to: "1", .init(1...3), on: "m1") == Self.tooOld)
        #expect(view.clusterVersionObstacle(to: "1", .init(1...2), on: "m2") == Self.tooOld)
        #expect(view.clusterVersionObstacle(to: "1", nil, on: "m2") == nil)
        view.updateRecords["m1"]?.bundles = [.init(version: "1", clusterVersions: .init(1...2))]
        #expect(view.clusterVersionObstacle(to: "1", nil, on: "m2") == Self.tooOld)
    }
}
