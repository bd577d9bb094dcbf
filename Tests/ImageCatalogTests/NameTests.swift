import ClusterModel
import ImageCatalog
import Testing
import Wire

@Suite struct NameTests {
    @Test(arguments: [
        "shop", "shop:latest", "localhost/shop", "docker.io/library/shop", "docker.io/shop",
    ])
    func shortNamesAreOne(text: String) throws {
        let name = try ImageName(validating: text)
        #expect(name.tagged == "shop:latest" && name.reference(to: "D") == "localhost/shop@D")
    }

    @Test func aRegistryStaysInTheName() throws {
        let name = try ImageName(validating: "Example.org:5000/a/b__c--d:V_1.0")
        #expect(name.reference(to: "D") == "Example.org:5000/a/b__c--d@D")
    }

    @Test(arguments: [
        "", "Shop", "shop:", "a//b", "a/../b", "-a", "a..b", "a:-1", "a b", "a\n", "é",
        "a@sha256:0", String(repeating: "a", count: 201),
    ])
    func invalidNamesAreRefused(text: String) {
        #expect(throws: RequestError.self) { try ImageName(validating: text) }
    }

    @Test func aNamespaceHasItsOwnImagesAndTheSharedOnes() {
        var view = ClusterView()
        view.add(image(10), as: "shop:1")
        view.add(image(20), as: "shop:1", in: "a")
        let find = { view.pushedImages.find(ImageName($0), in: $1)?.content }
        #expect(find("shop:1", "a") == image(20))
        #expect(find("shop:1", "b") == image(10) && find("shop:1", "") == image(10))
        #expect(find("shop@" + blob(10).digest, "a") == image(10))
        #expect(find("shop@" + blob(20).digest, "b") == nil)
        #expect(find("other@" + blob(10).digest, "") == nil && find("shop:2", "") == nil)
    }

    @Test func aLocalImageIsRecognisedUnderAnyNameOfItsNamespace() {
        var view = ClusterView()
        view.add(image(10), as: "web", in: "a")
        let (records, web, job) = (view.pushedImages, ImageName("web"), ImageName("job"))
        #expect(records.image(withID: blob(11).digest, named: job, in: "a") == image(10))
        #expect(records.image(withID: blob(11).digest, named: web, in: "b") == nil)
        #expect(records.keeps(image(10), as: [web], in: "a"))
        #expect(!records.keeps(image(10), as: [web, job], in: "a"))
        #expect(!records.keeps(image(20), as: [web], in: "a"))
        var unused = image(10)
        unused.unusedSince = 1
        view.add(unused, as: "web", in: "a")
        #expect(!view.pushedImages.keeps(image(10), as: [web], in: "a"))
    }

    @Test(arguments: [
        ([], ["amd64"]), (["arm64"], ["arm64"]), (["arm64", "", "arm64"], ["arm64", "amd64"]),
        (["arm64", "", "amd64"], ["amd64", "arm64"]),
    ])
    func theMostCommonArchitectureComesFirst(published: [String], expected: [String]) {
        var view = ClusterView()
        for (number, name) in published.enumerated() {
            view.machines["m\(number)"] = MachineRecord(architecture: name)
        }
        #expect(view.architectures == expected)
    }

    @Test func aRecordCannotClaimAnotherDigest() {
        var records = ImageRecords()
        records.images[ImageName("shop").imageKey(blob(10).digest, in: "")] = image(20)
        #expect(records.find(ImageName("shop@" + blob(10).digest), in: "") == nil)
    }

    @Test func aListIsFoundByEitherDigestAndLaidOutForOneProcessor() {
        var list = PushedImage(index: blob(1), platforms: image(10).platforms + image(20).platforms)
        list.platforms[1].architecture = "arm64"
        var view = ClusterView()
        view.add(list, as: "shop:1")
        #expect(
            view.pushedImages.find(ImageName("shop@" + blob(10).digest), in: "")?.content
                == image(10))
        #expect(ImageLayout(list, for: "arm64")?.files.map(\.blob) == [1, 20, 21, 0].map(blob))
        #expect(ImageLayout(image(10), for: "arm64") == nil)
    }
}
