import ClusterModel
import ImageCatalog
import Testing
import UnitFiles
import Wire

@Suite struct UsageTests {
    private var view = ClusterView()
    private static let text = "[Container]\nImage=shop:1\n"

    /// The first byte of each digest that is left after an hour.
    private mutating func collect() -> [UInt8] {
        for now: UInt64 in [1_000, 4_599] {
            let count = view.pushedImages.images.count
            view.perform(ImageUsage(view).collection(at: now, after: 0))
            #expect(view.pushedImages.images.count == count)
        }
        view.perform(ImageUsage(view).collection(at: 4_600, after: 0))
        #expect(ImageUsage(view).collection(at: 4_601, after: 0) == nil)
        return view.pushedImages.images.values.map { $0.root.sha256[0] }.sorted()
    }

    private mutating func remove(_ name: String) throws {
        view.perform(try ImageUsage(view).removal(of: ImageName(name), in: "", after: 0))
    }

    @Test mutating func aTagKeepsAnOperatorsImageButNoBuild() {
        view.add(image(10), as: "shop:1")
        view.add(image(20), as: "shop:1")
        view.add(image(30, isBuild: true), as: "web")
        #expect(collect() == [20])
        #expect(view.pushedImages.tags.count == 1)
    }

    @Test mutating func theFilesThatARollbackMountsAreKept() {
        view.add(image(10, isBuild: true), as: "martlet-files/a:1")
        view.add(image(20, isBuild: true), as: "martlet-files/a:2")
        let text =
            Self.text
            + "Mount=type=image,source=localhost/martlet-files/a@\(blob(10).digest),destination=/a\n"
        view.apply(
            ClusterRecord.projectUnit(
                "a:web.service", ProjectUnit(before: ProjectUnitState(text: text))))
        #expect(collect() == [10])
    }

    private static let users: [ClusterRecord] = [
        .unit("a:web.service", DesiredUnitRecord(text: text)),
        .unit(
            "web.service",
            DesiredUnitRecord(text: "[X-Martlet]\nImage=localhost/shop@\(blob(10).digest)\n")),
        .rollingUpdate(of: "web@.service", RolloutRecord(before: text)),
        .assignment(
            of: "web@1.service", on: "m1", Assignment(text: "[Container]\nImage=shop:%i\n")),
        .projectUnit("a:web.service", ProjectUnit(wanted: ProjectUnitState(text: text))),
        .projectUnit("a:web.service", ProjectUnit(before: ProjectUnitState(text: text))),
    ]

    @Test(arguments: users) mutating func anImageInUseIsNeitherCollectedNorRemoved(
        user: ClusterRecord
    ) {
        view.add(image(10, isBuild: true), as: "shop:1")
        view.apply(user)
        #expect(collect() == [10])
        let usage = ImageUsage(view)
        let error = #expect(throws: RequestError.self) {
            try usage.removal(of: ImageName("shop:1"), in: "", after: 0)
        }
        #expect(error?.message.contains("in use by") == true)
    }

    @Test mutating func aPinKeepsTheImageThatItsTagHasLeft() throws {
        let name = try UnitName("web.service")
        let pin = try #require(UnitImage(UnitSpec(Self.text, of: name), text: Self.text, of: name))
        for number: UInt8 in [10, 20, 30] { view.add(image(number), as: "shop:1") }
        view.addUnit("web.service", image: "shop:1")
        view.apply(SystemKeys.key(pin.pinKey), Array(blob(10).digest.utf8))
        view.apply(SystemKeys.key("images/web.service/earlier"), Array(blob(20).digest.utf8))
        #expect(collect() == [10, 30])
    }

    @Test mutating func aNewUseStartsTheHourAgain() {
        view.add(image(10, isBuild: true), as: "shop:1")
        view.perform(ImageUsage(view).collection(at: 1, after: 0))
        let key = view.pushedImages.stored[0].key
        var renewed = view
        renewed.perform(view.pushedImages.renewal(of: key))
        view.addUnit("web.service", image: "shop:1")
        view.perform(ImageUsage(view).collection(at: 9_000, after: 0))
        #expect(view.pushedImages.images[key]?.unusedSince == 0)
        #expect(renewed.pushedImages == view.pushedImages)
    }

    @Test mutating func anImageGoesWithItsLastTagOrByItsDigest() throws {
        for tag in ["1", "2"] { view.add(image(10), as: "shop:" + tag) }
        for tag in ["3", "4"] { view.add(image(20), as: "shop:" + tag) }
        try remove("shop:1")
        #expect(view.pushedImages.images.count == 2)
        try remove("shop:2")
        try remove("shop@sha256:1414")
        #expect(view.pushedImages == ImageRecords())
    }

    @Test mutating func aBuildDoesNotTakeOverAnOperatorsImage() throws {
        view.add(image(10), as: "shop:1")
        let (records, names) = (view.pushedImages, [ImageName("shop:1")])
        let plan = try PushPlan(image(10), upload: "a", beside: records)
        view.perform(plan.commit(as: names, in: "", isBuild: true, beside: records, seconds: 1))
        #expect(collect() == [10])
    }
}
