import Base
import ClusterModel
import ImageCatalog
import Problems
import Testing
import Wire

@Suite struct CopyTests {
    private var cluster = TestCluster("m1", "m2", "m3", "w1")

    @Test mutating func aPushEndsWithTwoCopiesOnMembersAndSendsOnlyWhatIsMissing() throws {
        cluster.settle()
        #expect(cluster.view.pushedImages.inventories.isEmpty)
        let first = try cluster.push(image(10), as: "shop:1")
        #expect(first.end == .done(copies: 2) && first.sent.count == 3)
        #expect(cluster.holders == ["m1", "m2"])
        #expect(cluster.view.pushedImages.inventories[holder("w1")] == nil)
        #expect(try cluster.push(image(20), as: "shop:2").sent == [blob(20), blob(21)])
        #expect(try cluster.push(image(20), as: "other:2").sent == [])
    }

    @Test mutating func smallClustersUseWhatTheyHave() throws {
        cluster = TestCluster("m1")
        #expect(try cluster.push(image(10), as: "shop:1").end == .done(copies: 1))
        cluster.start("w1")
        cluster.start("w2")
        cluster.settle(after: 5)
        #expect(cluster.holders == ["m1", "w1"])
    }

    @Test mutating func aLostCopyIsReplacedAndAThirdOneDeletedLater() throws {
        try cluster.push(image(10), as: "shop:1")
        cluster.crash("m1")
        cluster.settle(after: 4)
        #expect(cluster.holders == ["m1", "m2"])
        cluster.settle(after: 1)
        #expect(cluster.holders == ["m1", "m2", "m3"])
        cluster.start("m1")
        cluster.settle(after: 599)
        #expect(cluster.holders == ["m1", "m2", "m3"])
        cluster.settle(after: 1)
        #expect(cluster.holders == ["m1", "m2"])
    }

    @Test mutating func aDamagedBlobIsFetchedAgain() throws {
        try cluster.push(image(10), as: "shop:1")
        cluster.keepers["m2"]?.lost(blob(0).sha256)
        cluster.settle(after: 5)
        #expect(BlobPlacement(cluster.view.pushedImages.inventories).copies(of: image(10)) == 2)
    }

    @Test mutating func membersDoNotRelyOnWhatWorkersClaim() throws {
        try cluster.push(image(10), as: "shop:1")
        let claim = cluster.view.pushedImages.inventories[holder("m1")]
        for name in ["a", "b"] {
            cluster.view.pushedImages.inventories[BlobHolder(name, isWorker: true)] = claim
        }
        cluster.crash("m1")
        cluster.settle(after: 1_000)
        #expect(cluster.holders == ["m1", "m2", "m3"])
    }

    @Test mutating func aFullOrUnreachableMachineIsPassedOver() throws {
        cluster.fullDisks = ["m1"]
        #expect(try cluster.push(image(10), as: "a", unreachable: ["m2"]).end == .done(copies: 2))
        #expect(cluster.holders == ["m2", "m3"])
    }

    @Test mutating func aPushWithoutRoomForTwoCopiesFailsAndLeavesNothing() throws {
        cluster = TestCluster("m1", "w1")
        cluster.fullDisks = ["w1"]
        let end = try cluster.push(image(10), as: "shop:1").end
        #expect(end == .fail("it needs 2 machines ('w1': the disk is full)"))
        #expect(cluster.holders == [] && cluster.view.pushedImages == ImageRecords())
        cluster.fullDisks = []
        #expect(try cluster.push(image(10), as: "shop:2").end == .done(copies: 2))
    }

    @Test mutating func aFailedFetchIsRepeatedTwice() throws {
        cluster = TestCluster("m1", "w1")
        for number: UInt8 in [10, 20] {
            cluster.failingFetches = 2
            #expect(try cluster.push(image(number), as: "shop").end == .done(copies: 2))
        }
        cluster.failingFetches = 3
        let end = try cluster.push(image(30), as: "shop").end
        #expect(end == .fail("it needs 2 machines ('w1': timed out)"))
    }

    @Test mutating func aPushThatReachesNoMachineEnds() throws {
        let end = try cluster.push(image(10), as: "a", unreachable: ["m1", "m2", "m3"]).end
        guard case .fail(let reason) = end else { throw RequestError.failed("\(end)") }
        #expect(reason.contains("'m3': refused"))
    }

    @Test mutating func aCopyCountsOnlyOnceItsMachineHasSeenTheUpload() throws {
        try cluster.push(image(10), as: "shop:1")
        var plan = try PushPlan(image(10), upload: "new", beside: cluster.view.pushedImages)
        #expect(plan.next(cluster.view, at: cluster.now) == .wait)
    }

    @Test mutating func aRemovalFreesOnlyTheBlobsThatNoOtherImageHas() throws {
        try cluster.push(image(10), as: "shop:1")
        try cluster.push(image(20), as: "shop:2")
        cluster.view.perform(
            try ImageUsage(cluster.view).removal(of: ImageName("shop:1"), in: "", after: 0))
        cluster.settle()
        #expect(Set(cluster.keepers["m1"]!.held.keys) == Set(image(20).blobs.map(\.sha256)))
    }

    @Test mutating func anEmptyStoreDeletesNothingForADay() throws {
        try cluster.push(image(10), as: "shop:1")
        var keeper = cluster.keepers["m1"]!
        keeper.update(ImageRecords(), isComplete: true)
        let plan = keeper.plan(at: second(100))
        #expect(plan.deletions == [] && plan.next == second(86_500))
        #expect(keeper.plan(at: second(86_500)).deletions.count == 3)
    }

    @Test mutating func healthReportsTooFewCopiesAndNone() throws {
        func findings(_ view: ClusterView) -> [String] {
            view.assessment(at: second(1)).transitions.filter { $0.subject.kind == .image }
                .map { "\($0.severity) \($0.kind.rawValue) \($0.subject.name)" }
        }
        try cluster.push(image(10), as: "shop:1")
        #expect(findings(cluster.view) == [])
        cluster.crash("m1")
        #expect(findings(cluster.view) == ["warning image-degraded shop:1"])
        cluster.crash("m2")
        #expect(findings(cluster.view) == ["warning image-lost shop:1"])
        cluster.view.addUnit("web.service", image: "shop:1")
        #expect(findings(cluster.view) == ["error image-lost shop:1"])
        cluster = TestCluster("m1")
        try cluster.push(image(10), as: "shop:1")
        #expect(findings(cluster.view) == [])
    }

    @Test func tooManyBlobsAreRefused() {
        var large = image(10)
        large.platforms[0].layers = (0..<16_384).map {
            ImageBlob(sha256: [UInt8($0 >> 8), UInt8($0 & 255)] + repeatElement(255, count: 30))
        }
        #expect(throws: RequestError.self) {
            try PushPlan(large, upload: "a", beside: ImageRecords())
        }
        var records = ImageRecords()
        records.inventories[holder("m1")] = BlobInventory(
            blobs: large.platforms[0].layers.flatMap(\.sha256))
        #expect(throws: RequestError.self) { try PushPlan(image(10), upload: "a", beside: records) }
    }

    @Test func aForgedRecordChangesNoOtherNamespace() {
        var (view, forged) = (ClusterView(), image(10))
        view.add(image(10), as: "web:1", in: "shop")
        let before = view.pushedImages
        forged.platforms[0].layers += [
            ImageBlob(sha256: [1], size: .max), ImageBlob(sha256: blob(0).sha256, size: .max),
        ]
        (forged.pushed, forged.unusedSince, forged.isBuild) = (.max, 1, true)
        for name in ["../shop/web:1", "shop/tag/web:1"] { view.add(forged, as: name, in: "blog") }
        #expect(view.imageSummaries(in: nil).map(\.json).count == 3)
        #expect(view.pushedImages.find(ImageName("web:1"), in: "blog") == nil)
        view.perform(ImageUsage(view).collection(at: 10_000, after: 0))
        #expect(view.pushedImages == before)
    }
}
