import ClusterModel
import Problems
import Testing
import VolumeControl
import Volumes
import Wire

/// Volumes are made and removed without a unit.
struct VolumeLifecycleTests {
    private let bench = Bench("Standby=10s")

    @discardableResult
    private func create(
        _ name: String, on machine: String? = nil, for units: [String: String] = [:]
    ) throws -> String {
        let creation = try VolumeCreation(
            [VolumeName(name: name)], namespace: "", machine: machine, units: units, in: bench.view)
        bench.commit(try creation.writes(in: bench.view))
        bench.submit(creation.operation)
        bench.run(6)
        return creation.machine
    }

    private func remove(_ name: String, on machine: String? = nil) throws {
        let removal = try VolumeRemoval(
            VolumeAddress(name, namespace: nil), on: machine, in: bench.view)
        bench.commit(removal.writes(at: bench.time + 500, cluster: bench.cluster))
        bench.run(6)
    }

    private func units(of name: String) -> [String] {
        (bench.view.volumes ?? []).filter { $0.name == name }.map(\.unit)
    }

    @Test func aNewVolumeGoesWhereItsUnitsCanUseIt() throws {
        try create("a", on: "m3")
        #expect(try create("b") == "m3")
        #expect(try create("c", for: ["db.service": ""]) == "m1")
        let pinned = "[Container]\nImage=a\nVolume=d:/d\n[X-Martlet]\nMachineID=m3\n"
        #expect(try create("d", for: ["web.service": pinned]) == "m3")
        #expect(bench.view.volumes?.allSatisfy(\.movingTo.isEmpty) == true && bench.problems == [])
    }

    @Test(arguments: ["", "a/b", "..", "-a", "a b", "taken"])
    func aBadNameIsRefused(_ name: String) throws {
        try create("taken")
        #expect(throws: RequestError.self) { try create(name) }
    }

    @Test func theFirstUnitTakesItOver() throws {
        try create("a", on: "m3")
        let record = VolumeRecord(
            name: "a", namespace: "shop", unit: "shop:web.service", machine: "m3")
        bench.apply(.volume(record, isStored: true))
        bench.run(1)
        #expect(units(of: "a") == ["shop:web.service"])
        #expect(!VolumeAddress("a", namespace: nil).isNew(in: bench.view))
        #expect(throws: RequestError.self) { try remove("a") }
    }

    @Test func anOfflineMachineDeletesItsCopyLater() throws {
        try create("a", on: "m3")
        bench.apply(.machine("m3", nil))
        try remove("a")
        #expect(bench.copies.contains("discarded m3") && bench.problems == [])
        bench.boot("m3")
        bench.run()
        #expect(units(of: "a") == [] && !bench.copies.contains("discarded m3"))
    }

    @Test func theLastBackupOfARemovedVolumeIsNoProblem() throws {
        try create("a", on: "m3")
        let (images, kept) = (VolumeSet(), try bench.request.single)
        let data = try #require(bench.view.volumes?.first { $0.name == "a" }).data
        for each in [images, kept, data] { bench.put(VolumeBackup(data: each, failure: "denied")) }
        bench.run()
        try #require(bench.view.volumeTransfers.backups.count == 3 && bench.problems.count == 2)
        try remove("a")
        #expect(Set(bench.view.volumeTransfers.backups.map(\.contents.id)) == [images.id, kept.id])
    }

    @Test func onlyACopyThatNoUnitUsesIsRemoved() throws {
        var stray = bench.view.machines["m1"]
        stray?.id = "m3"
        bench.apply(.machine("m3", stray))
        #expect(bench.losses == [])
        bench.apply(.problem("diverged/m3/db", ProblemRecord(kind: "volume-diverged")))
        #expect(
            bench.losses.map(\.command) == [
                "martlet volume export db --machine m3 --copy diverged --output db-m3.tar"
            ])
        let export = try VolumeExport(
            VolumeAddress("db", namespace: nil), machine: "m3", copy: "diverged", in: bench.view)
        #expect(export.machine == "m3" && export.aside == nil)
        for machine in [nil, "m1"] {
            #expect(throws: RequestError.self) { try remove("db", on: machine) }
        }
        bench.failing = .retire
        try remove("db", on: "m3")
        #expect(bench.home == "m1" && bench.tasks["m3"]?.map(\.deletes) == [true])
    }
}
