import Base
import ClusterModel
import ImageCatalog
import Testing
import UnitFiles
import Wire

@Suite struct PinnedImagesTests {
    private var view = ClusterView()
    private var pinned = PinnedImages()
    private let digest = blob(200).digest

    init() {
        for name in ["m1", "m2", "m3", "w1"] {
            view.machines[name] = MachineRecord(takesContainerCalls: true)
        }
        view.store = StoreReport(
            (1...3).map {
                StoreReport.Member(id: UInt64($0), name: "m\($0)", response: .unreachable(""))
            })
    }

    /// Stores a unit, with the digest that its first machine has found.
    private mutating func run(_ unit: String, _ image: String, on machine: String = "w1") throws {
        let (name, text) = (try UnitName(unit), "[Container]\nImage=\(image)\n")
        view.addUnit(unit, image: image)
        view.apply(.assignment(of: unit, on: machine, Assignment(text: text, target: .running)))
        let own = try #require(UnitImage(UnitSpec(text, of: name), text: text, of: name))
        view.apply(SystemKeys.key(own.pinKey), Array(digest.utf8))
    }

    /// What a member stores when it has pulled the image.
    private mutating func keep(_ reference: String, in namespace: String) {
        var content = image(1)
        content.origins = [ImageName(reference).origin]
        view.apply(
            ImageName(reference).imageKey(content.root.digest, in: namespace).key, content.encoded)
        let inventory = BlobInventory(blobs: content.blobs.flatMap(\.sha256))
        view.apply(holder("m1").key, inventory.encoded)
    }

    private mutating func pull(at time: UInt64 = 1) -> PinnedImages.Pull? {
        pinned.pull(in: view, at: second(time))
    }

    @Test(arguments: ["", "shop"])
    mutating func aPinnedDigestIsKeptForAsLongAsItsUnit(namespace: String) throws {
        let unit = namespace.isEmpty ? "web.service" : "shop:web.service"
        try run(unit, "a.test/web:1", on: "m3")
        let asked = pull()
        let first = try #require(asked)
        #expect(first.image == "a.test/web:1@\(digest)" && first.namespace == namespace)
        #expect(first.machines == ["m3", "m1"] && pull(at: 500) == first)
        keep(first.image, in: namespace)
        #expect(pull(at: 501) == nil && ImageUsage(view).collection(at: 9, after: 0) == nil)
        view.apply(holder("m1").key, nil)
        #expect(pull(at: 502) == first)
        view.apply(.unit(unit, nil))
        view.apply(.assignment(of: unit, on: "m3", nil))
        #expect(pull(at: 503) == nil && ImageUsage(view).collection(at: 9, after: 0) != nil)
    }

    @Test mutating func aDigestInTheFileIsKeptAndATagAloneIsNot() {
        view.addUnit("tag.service", image: "a.test/web:1")
        #expect(pull() == nil)
        view.addUnit("web.service", image: "a.test/web@\(digest)")
        #expect(pull()?.image == "a.test/web@\(digest)" && pull()?.machines == ["m1", "m2"])
    }

    @Test mutating func noRegistryIsAskedForAnImageThatWasPushed() throws {
        view.add(image(200), as: "shop:1")
        try run("web.service", "shop:1")
        try run("own.service", "localhost/own:1")
        #expect(pull() == nil)
    }

    @Test mutating func aFailureIsRetriedEverMoreRarelyAndHoldsUpNoOtherImage() throws {
        try run("a.service", "a.test/gone:1")
        var times: [UInt64] = []
        for time in stride(from: UInt64(0), through: 8_000, by: 10) where pull(at: time) != nil {
            times.append(time)
            pinned.finish(at: second(time))
        }
        #expect(times == [0, 30, 150, 750, 4_350, 7_950])
        #expect(pinned.due(after: second(8_000)) == second(11_550))
        try run("b.service", "a.test/new:1")
        #expect(pull(at: 20_000)?.image == "a.test/new:1@\(digest)")
    }
}
