import ClusterModel
import Testing
import Wire

@testable import ImageCatalog

@Suite struct LayerAccessTests {
    private var records = ImageRecords()
    private let manifest = BlobID(repeating: 1, count: 32)
    private let config = BlobID(repeating: 2, count: 32)
    private let layer = BlobID(repeating: 3, count: 32)

    init() {
        let platform = ImagePlatform(
            manifest: ImageBlob(sha256: manifest), config: ImageBlob(sha256: config),
            layers: [ImageBlob(sha256: layer)])
        records.images[ImageKey(.image, "shop-web@sha256:01", in: "shop")] = PushedImage(
            platforms: [platform])
    }

    @Test func onlyALayerIsGuarded() {
        #expect(
            [manifest, config, layer].map { LayerAccess(to: $0, records) != nil } == [
                false, false, true,
            ])
    }

    @Test(arguments: [
        ("shop:web@1.service", "Image=localhost/shop-web:1", true),
        ("shop:db.service", "Image=postgres", false),
        ("blog:web.service", "Image=localhost/shop-web:1", false),
        ("shop:a@web.service", "Image=shop-%i", true),
    ])
    func aWorkerNeedsItForAUnitOrAStandbyCopyOfThatNamespace(
        unit: String, text: String, isNeeded: Bool
    ) throws {
        let access = try #require(LayerAccess(to: layer, records))
        #expect(access.isNeeded(by: [unit: Assignment(text: text)], VolumeTasks()) == isNeeded)
        let standby = VolumeTasks(standbyImages: [VolumeImage(unit: unit, image: text)])
        #expect(access.isNeeded(by: [:], standby) == isNeeded)
    }

    @Test(arguments: [(1, true), (2, false)])
    mutating func aWorkerKeepsItOnlyForWantOfASecondMember(members: Int, isKept: Bool) throws {
        for number in 1...members {
            records.inventories[BlobHolder("m\(number)", isWorker: false)] = BlobInventory()
        }
        records.inventories[BlobHolder("w1", isWorker: true)] = BlobInventory(blobs: layer)
        #expect(try #require(LayerAccess(to: layer, records)).isKept(by: "w1") == isKept)
    }

    @Test func aUserIsNeitherRootNorAMachineByItsName() {
        let callers = ["root", "member:m1", "worker:w1", "root:x", "member"].map(
            LayerAccess.Caller.init)
        #expect(callers == [.trusted, .trusted, .worker("w1"), .user("root:x"), .user("member")])
    }
}
