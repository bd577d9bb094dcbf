import ClusterModel
import Projects
import Testing
import UnitFiles
import Wire

@Suite struct RelativeMountTests {
    private var cluster = TestCluster()
    private let section = RelativeMount(
        UnitVolume(.podman, "shop.a"), at: "/a", .owner, mountPoints: []
    ).unitText
    private let files = FileMount(
        target: "/a", files: [AttachedFile(path: "", content: nil, mode: 0o755)], isReadOnly: false
    ).unitText

    private func web(_ more: String) -> [DeploymentRequest.Service] {
        [TestCluster.service("web", "ok 0", more)]
    }

    @Test mutating func aVolumeOfAnEarlierReleaseRestartsOnlyForAnEdit() throws {
        try cluster.deploy(web("Volume=shop.a:/a"))
        let services = web("Volume=shop.a:/a" + section)
        #expect(try cluster.up(services).writes.isEmpty)
        let plan = try cluster.up(services) { $0.edited = ["web"] }
        #expect(plan.entries.map(\.action?.rawValue) == ["restart"])
    }

    @Test(arguments: [false, true])
    mutating func anEarlierReleaseObjectsOnlyToANewMount(isNew: Bool) throws {
        try cluster.deploy(web(isNew ? "" : files))
        let plan = try cluster.up(web(files + section))
        #expect(
            plan.entries.map(\.action?.rawValue) == ["update"]
                && (plan.unkeptWrites != nil) == isNew)
    }

    @Test(arguments: ["", "Mount=type=image,source=localhost/martlet-files/a,destination=/a"])
    mutating func besideAnEarlierReleaseOnlyAProjectWithImagesGetsThem(mount: String) throws {
        try cluster.deploy(web(mount))
        #expect(cluster.view.mountsImages(inProject: "shop") == !mount.isEmpty)
    }

    @Test(arguments: [0, 1])
    mutating func aMountCountsAsDataOnceItIsWritten(written: Int) throws {
        try cluster.deploy(web(files + section))
        let found = VolumeInventory(volumes: written == 0 ? [] : [VolumeUsage(name: "shop.a")])
        cluster.put(
            SystemKeys.machines + Array("m1".utf8),
            MachineRecord(inventory: found, runsProjects: true).encoded)
        let plan = try cluster.up(web(""))
        #expect(plan.startsWithoutData.count == written && plan.record.volumes.count == written)
    }
}
