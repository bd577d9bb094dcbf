import Base
import ClusterModel
import ImageCatalog
import Testing
import UnitFiles
import Wire

@testable import Projects

@Suite struct ImageTests {
    private typealias Pull = ProjectImages.Pull

    private var cluster = TestCluster()
    private var images: ProjectImages { ProjectImages(of: "shop", cluster.view) }

    /// The registry's digest of an image.
    private static func digest(_ number: UInt8) -> String {
        "sha256:" + Hex.text(Array(repeating: 100 + number, count: 32))
    }

    private static func image(_ number: UInt8, _ name: String = "db:1") -> ServiceImage {
        ServiceImage(name, reference: "\(name)@\(digest(number))", config: ImageConfig(volumes: []))
    }

    private func service(
        _ name: String, _ image: ServiceImage, _ behaviour: String = "ok 0", more: String = ""
    ) -> DeploymentRequest.Service {
        let section = image.settings.map { "\($0)=\($1)\n" }.joined()
        return TestCluster.service(
            name, behaviour, "Image=\(image.reference)\n\(more)\n[X-Image]\n\(section)")
    }

    private mutating func perform(_ request: TxnRequest?) {
        for operation in request?.success ?? [] {
            guard case .put(let put)? = operation.operation else {
                cluster.put(operation.key, nil)
                continue
            }
            cluster.put(put.key, put.value)
        }
    }

    /// Puts an image into the cluster as a pull does, or as a push does.
    @discardableResult
    private mutating func keep(_ number: UInt8, isPushed: Bool = false) throws -> PushedImage {
        let blob = ImageBlob(sha256: Array(repeating: number, count: 32), size: 1)
        let (image, records) = (
            PushedImage(platforms: [ImagePlatform(manifest: blob)]), cluster.view.pushedImages
        )
        let name = ImageName(isPushed ? "db:1" : Self.image(number).reference)
        perform(
            try PushPlan(image, upload: "u", beside: records).commit(
                as: [name], in: "shop", isBuild: !isPushed, beside: records, seconds: 1))
        let all = cluster.view.pushedImages.namedBlobs.keys.flatMap { $0 }
        cluster.put(BlobHolder("m1", isWorker: false).key, BlobInventory(blobs: all).encoded)
        return try #require(cluster.view.pushedImages.find(name, in: "shop")).content
    }

    private mutating func pull(_ number: UInt8) throws {
        try keep(number)
        cluster.commit(images.writes(afterPulling: ["db": Self.image(number)]))
    }

    private mutating func deploy(more: String = "") throws {
        try keep(1)
        try cluster.deploy([service("db", Self.image(1), more: more)])
    }

    private func source(
        _ service: String = "db", _ name: String = "db:1", _ policy: PullPolicy = .missing,
        at seconds: UInt64 = 2
    ) -> ProjectImages.Source {
        images.source(of: service, name, policy, at: .zero + .seconds(seconds))
    }

    private var reference: String? {
        switch source() {
        case .deployed(let image): image.reference
        case .cluster(let reference, _): reference
        case .machine: nil
        }
    }

    private mutating func collect() {
        for seconds: UInt64 in [10, 10_000] {
            perform(ImageUsage(cluster.view).collection(at: seconds, after: 0))
        }
    }

    @Test mutating func aServiceKeepsItsDigestUntilItsImageChanges() throws {
        #expect(source() == .machine(Pull(reference: "db:1", policy: .missing), otherwise: nil))
        try deploy()
        try keep(2)
        collect()
        #expect(cluster.view.pushedImages.images.count == 1)
        #expect(source() == .deployed(Self.image(1)))
        #expect(source("new", "docker.io/library/db:1") == .deployed(Self.image(1)))
        #expect(
            source("db", "db:2")
                == .machine(Pull(reference: "db:2", policy: .missing), otherwise: nil))
    }

    @Test mutating func aPolicyPullsAgain() throws {
        try deploy()
        let pull = Pull(reference: "db:1", policy: .always)
        #expect(source("db", "db:1", .always) == .machine(pull, otherwise: nil))
        #expect(source("db", "db:1", .every(seconds: 60), at: 60) == .deployed(Self.image(1)))
        #expect(
            source("db", "db:1", .every(seconds: 60), at: 61)
                == .machine(pull, otherwise: Self.image(1)))
    }

    @Test mutating func theLastPullWaitsForTheNextDeployment() throws {
        try deploy()
        try pull(2)
        try pull(3)
        collect()
        #expect(cluster.view.pushedImages.images.count == 2 && reference == Self.image(3).reference)
        #expect(images.next(for: "db") == Self.image(3).reference)
        try cluster.deploy([service("db", Self.image(3))])
        #expect(images.next(for: "db") == nil && cluster.record?.pendingImages == [])
    }

    @Test(arguments: [false, true])
    mutating func upKeepsTheImageOfARollback(hasDeploymentEnded: Bool) throws {
        try deploy()
        try pull(2)
        try cluster.up([service("db", Self.image(2))])
        if hasDeploymentEnded { cluster.settle() }
        let rollback = try cluster.rollback(to: 1)
        #expect(rollback.notes.contains { $0.contains("pull it again") } == !hasDeploymentEnded)
        cluster.commit(rollback.writes)
        #expect(cluster.settle() == .succeeded && reference == Self.image(1).reference)
        try pull(2)
        #expect(reference == Self.image(2).reference)
    }

    @Test(arguments: [false, true])
    mutating func aPullWaitsForEachServiceOfItsTag(hasPulledBefore: Bool) throws {
        try keep(1)
        try cluster.deploy(["db", "app"].map { service($0, Self.image(1)) })
        if hasPulledBefore { try pull(2) }
        try keep(3)
        try cluster.up(["db", "app"].map { service($0, Self.image(3)) }) { $0.select(["app"]) }
        cluster.settle()
        #expect(["db", "app"].map(images.next) == [Self.image(3).reference, nil])
    }

    @Test(arguments: [false, true])
    mutating func aPullOutlastsTheFailureOfAnUnrelatedService(isDependent: Bool) throws {
        try deploy()
        try pull(2)
        let other = TestCluster.service(
            "web", "crash", after: isDependent ? ["db": .serviceHealthy] : [:])
        try cluster.up([service("db", Self.image(2)), other])
        #expect(cluster.settle() != .succeeded)
        #expect(reference == Self.image(isDependent ? 1 : 2).reference)
    }

    @Test func aDigestInTheFileDoesNotMoveItsTag() {
        let pinned = Self.image(2)
        let image = ServiceImage(
            pinned.reference, reference: pinned.reference, config: pinned.config)
        #expect(images.writes(afterPulling: ["old": image]).isEmpty)
    }

    @Test mutating func aTagThatHasMovedBackEndsTheWaitOfAPull() throws {
        try deploy()
        try pull(2)
        try deploy()
        #expect(reference == Self.image(1).reference)
    }

    @Test mutating func aPullAloneLeavesNothingAfterDown() throws {
        try pull(1)
        #expect(reference == Self.image(1).reference)
        try cluster.down()
        #expect(cluster.record == nil)
    }

    @Test mutating func afterARollbackTheOldDigestStays() throws {
        try deploy()
        try pull(2)
        let plan = try cluster.up([service("db", Self.image(2), "crash")])
        #expect(plan.entries.first?.imageChange?.old == Self.image(1).reference)
        #expect(plan.entries.first?.changes == ["Exec", "Image"])
        #expect(reference == Self.image(2).reference)
        for _ in 0..<100 where cluster.record?.phase == .deploying { cluster.run(seconds: 1) }
        #expect(cluster.record?.phase == .rollingBack && reference == Self.image(1).reference)
        cluster.settle()
        #expect(reference == Self.image(1).reference)
    }

    @Test mutating func aPushReplacesTheDigestAndIsNeverPulled() throws {
        try deploy()
        let pushed = try keep(2, isPushed: true)
        let expected = "localhost/db:1@\(pushed.root.digest)"
        #expect(source("db", "db:1", .always) == .cluster(reference: expected, pushed))
    }

    @Test mutating func anImageThatTheClusterHasLostIsPulledByItsDigest() throws {
        try deploy()
        cluster.put(BlobHolder("m1", isWorker: false).key, nil)
        let pull = Pull(reference: Self.image(1).reference, policy: .missing)
        #expect(source() == .machine(pull, otherwise: Self.image(1)))
    }

    @Test mutating func aProjectWithVolumesKeepsItsDigestsWhileItIsDown() throws {
        try deploy(more: "Volume=shop_data:/data")
        try cluster.down()
        cluster.settle()
        collect()
        #expect(reference == Self.image(1).reference)
        try cluster.up([service("db", Self.image(1), "crash", more: "Volume=shop_data:/data")])
        cluster.settle()
        #expect(reference == Self.image(1).reference)
        cluster.commit(try ProjectVolumes(of: "shop", cluster.view).writes(afterDeletingOn: ["m1"]))
        collect()
        #expect(reference == nil && cluster.view.pushedImages.images.isEmpty)
    }

    @Test mutating func aUnitOfAnEarlierReleaseKeepsItsDigestAndItsVolumes() throws {
        let old = TestCluster.service("db", "ok 0", "Image=db:1\nVolume=shop..db.data-1:/data")
        try cluster.deploy([old])
        let image = try #require(
            UnitImage(UnitSpec(old.text, of: old.unit), text: old.text, of: old.unit))
        cluster.put(SystemKeys.key(image.pinKey), Array(Self.digest(1).utf8))
        let pull = Pull(reference: Self.image(1).reference, policy: .missing)
        #expect(source() == .machine(pull, otherwise: nil))
        #expect(images.guess(for: "db", "db:2").config.volumes == ["/data"])
        try cluster.down()
        cluster.settle()
        #expect(cluster.view.imagePins.isEmpty && source() == .machine(pull, otherwise: nil))
    }

    @Test(
        arguments: [(1, "ok 0", nil), (2, "ok 0", "update"), (1, "ok 1", "update")]
            as [(UInt8, String, String?)])
    mutating func aJobOfAnEarlierReleaseRunsAgainOnlyForOtherWork(
        number: UInt8, command: String, action: String?
    ) throws {
        let job = "[X-Martlet]\nJob=yes"
        let old = TestCluster.service("seed", "ok 0", "Image=db:1\n\(job)")
        try cluster.deploy([old])
        let image = try #require(
            UnitImage(UnitSpec(old.text, of: old.unit), text: old.text, of: old.unit))
        cluster.put(SystemKeys.key(image.pinKey), Array(Self.digest(1).utf8))
        let more = "Label=com.docker.compose.service=seed\nSysctl=a=1\n\(job)"
        let new = service("seed", Self.image(number), command, more: more)
        #expect(try cluster.up([new]).entries.map(\.action?.rawValue) == [action])
        cluster.settle()
        #expect(try cluster.up([new]) { $0.named = ["seed"] }.entries[0].wanted?.text == new.text)
    }

    @Test mutating func aJobDoesNotRunAgainJustToGetItsNetworks() throws {
        let job = "[X-Martlet]\nJob=yes"
        try cluster.deploy([TestCluster.service("seed", "ok 0", job)])
        let new = TestCluster.service("seed", "ok 0", job + "\n[X-Network]\nNetwork=shop_back")
        #expect(try cluster.up([new]).entries.map(\.action) == [nil])
        #expect(try cluster.up([new]) { $0.named = ["seed"] }.entries[0].wanted?.text == new.text)
    }

    @Test mutating func replicasTellWhichVolumesTheyDoNotKeep() throws {
        let config = #"Config={"Volumes":{"/data/":{},"/files":{},"/run/web":{}}}"#
        let more = "Volume=shop_files:/files\nTmpfs=/run\n[X-Image]\nName=a\n\(config)"
        try cluster.deploy([TestCluster.service("web", count: 2, more)])
        #expect(images.unkeptVolumes == ["web": ["/data/"]])
    }

    @Test mutating func membersAreAskedFirst() throws {
        for name in ["a", "b", "c", "m2", "m3", "m4"] {
            cluster.put(
                SystemKeys.machines + Array(name.utf8),
                MachineRecord(takesContainerCalls: true).encoded)
        }
        let machines = images.machines(
            toPull: Pull(reference: "db:1", policy: .missing), for: ["db"],
            members: ["m1", "m2", "m3", "m4"])
        #expect(machines == ["m2", "m3", "a", "b"])
    }
}
