import Base
import ClusterModel
import ImageCatalog
import Problems
import Records
import Testing
import UnitFiles
import VolumeControl
import Volumes
import Wire

@testable import Projects

/// The clock starts on a Thursday at midnight. Each step is that of a new leader.
@Suite struct AutoUpdateTests {
    private static let (hour, day): (UInt64, UInt64) = (3_600, 86_400)
    private static let volume = "Volume=shop_data:/data"

    private var cluster = TestCluster()
    /// The image that each tag has; 1 for the others, and nil while the registry is down.
    private var registry: [String: UInt8]? = [:]
    private var config = ImageConfig(volumes: [])
    private var hasTarget = true
    private var asked: [TagQuery.Kind] = []

    private var images: ProjectImages { ProjectImages(of: "shop", cluster.view) }
    private var warnings: [String] {
        cluster.view.problems(at: cluster.now).filter { $0.id.hasPrefix("image-update/") }
            .map { "\($0.severity) \($0.kind.rawValue): \($0.sentence)" }
    }

    init() {
        cluster.skip(seconds: 1)
        set(window: "00:00 24h")
    }

    private static func digest(_ number: UInt8) -> String {
        "sha256:" + Hex.text(Array(repeating: number, count: 32))
    }

    private func service(
        _ name: String, _ number: UInt8 = 1, tag: String? = nil, isAutomatic: Bool = true,
        after: [String: DependencyCondition] = [:], count: Int? = nil, _ more: String = ""
    ) -> DeploymentRequest.Service {
        let tag = tag ?? "\(name):1"
        let lines =
            "Image=\(tag)@\(Self.digest(number))\n\(more)\n[X-Image]\nName=\(tag)\nConfig={}"
        var service = TestCluster.service(
            name, after: after, count: count, lines, restartsWith: Array(after.keys))
        service.isAutoUpdated = isAutomatic
        return service
    }

    private func running(_ service: String) -> UInt8? {
        (1...9).first { images.image(of: service)?.reference.hasSuffix(Self.digest($0)) == true }
    }

    private mutating func set(window: String, generation: UInt64 = 0) {
        let settings = PatchSettings(windows: [window], generation: generation)
        cluster.put(SystemKeys.patchSettings, settings.encoded)
    }

    private mutating func step() -> ImageUpdates.Step? {
        guard var updates = ImageUpdates.all(cluster.view, at: cluster.now).first else {
            return nil
        }
        if let query = updates.queries.first {
            asked.append(query.kind)
            let name = ImageName(query.image)
            let digest =
                query.kind == .config
                ? name.digest : registry.map { Self.digest($0[name.tagged] ?? 1) }
            updates.record(digest.map { .found($0, config) } ?? .failed("no route"), to: query)
        }
        return updates.step(hasBackupTarget: hasTarget, id: cluster.second + 1_000)
    }

    /// Steps until nothing is left to write.
    private mutating func lead(after seconds: UInt64 = 0) {
        cluster.skip(seconds: seconds)
        for _ in 0..<20 {
            guard let step = step() else { return }
            cluster.transact(step.transaction)
            cluster.settle()
        }
        Issue.record("the writes do not end")
    }

    private mutating func deployDatabase(_ more: String = "") throws {
        try cluster.deploy([service("db", 1, Self.volume + more)])
        let record = VolumeRecord(
            name: "shop_data", kind: VolumeKind(.podman), unit: "shop:db.service", machine: "m1")
        cluster.put(record.key, record.encoded)
        registry = ["db:1": 2]
    }

    private var requestedBackup: UInt64? {
        cluster.view.volumeGroups.first?.requestedBackup(in: cluster.view, at: cluster.second)
    }

    private mutating func backUp(failure: String = "") throws {
        var backup = VolumeBackup(data: try #require(cluster.view.volumeGroups.first).data)
        (backup.time, backup.failure) = (failure.isEmpty ? cluster.second : 0, failure)
        cluster.put(backup.key, backup.encoded)
    }

    @Test mutating func aNewImageWaitsForTheWindowAndStaysAtTheNextUp() throws {
        set(window: "Thu 02:00 4h")
        try cluster.deploy([service("web")])
        registry = ["web:1": 2]
        lead()
        #expect(running("web") == 1 && images.note(on: "web")?.contains("Thu 02:00 4h") == true)
        registry = ["web:1": 3]
        lead(after: 2 * Self.hour)
        #expect(running("web") == 3 && asked == [.pull, .pull] && warnings.isEmpty)
        #expect(images.newer(for: "web") == nil && cluster.record?.autoUpdated == ["web"])
        #expect(try cluster.up([service("web", 3)]).writes.isEmpty)
    }

    @Test mutating func aServiceWithoutTheKeyIsOnlyToldOfANewerImage() throws {
        try cluster.deploy([service("web", isAutomatic: false)])
        registry = ["web:1": 2]
        lead(after: Self.hour)
        #expect(asked.isEmpty && cluster.record?.tags == [])
        lead(after: Self.day)
        #expect(asked == [.check] && images.newer(for: "web") == "web:1@\(Self.digest(2))")
        #expect(running("web") == 1 && images.next(for: "web") == nil)
        registry = nil
        for _ in 0..<48 { lead(after: Self.hour) }
        #expect(asked.count == 3 && warnings.isEmpty)
    }

    @Test mutating func theKeyIsTurnedOnAndOffWithoutARestart() throws {
        try cluster.deploy([service("web", isAutomatic: false)])
        #expect(try cluster.up([service("web")]).switchedAutoUpdates.on == ["web"])
        #expect(cluster.settle() == .succeeded && cluster.events.isEmpty)
        #expect(
            try cluster.up([service("web", isAutomatic: false)]).switchedAutoUpdates.off == ["web"])
        #expect(cluster.settle() == .succeeded && cluster.events.isEmpty)
        registry = ["web:1": 2]
        lead(after: Self.day)
        #expect(running("web") == 1)
    }

    @Test mutating func anAnswerOnItsWayDoesNotServeALaterRequest() throws {
        try cluster.deploy([service("web")])
        let early = ImageUpdates.all(cluster.view, at: cluster.now)[0].queries[0]
        set(window: "00:00 24h", generation: 1)
        var updates = ImageUpdates.all(cluster.view, at: cluster.now)[0]
        updates.record(.found(Self.digest(1), config), to: early)
        #expect(updates.queries.count == 1)
    }

    @Test mutating func aRegistryThatStaysDownIsAWarning() throws {
        try cluster.deploy([service("web")])
        registry = nil
        for _ in 0..<6 { lead(after: Self.hour) }
        #expect(asked.count == 6 && warnings.isEmpty)
        lead(after: Self.hour)
        #expect(warnings.first?.hasSuffix("cannot be checked for updates: no route") == true)
        registry = [:]
        lead(after: Self.hour)
        #expect(warnings.isEmpty)
    }

    @Test mutating func aBadImageIsRolledBackAndTheNextOneIsTried() throws {
        try cluster.deploy([service("cache"), service("web")])
        (registry, cluster.brokenImages) = (["web:1": 2, "cache:1": 3], [Self.digest(2)])
        lead()
        #expect(running("web") == 1 && running("cache") == 3 && cluster.record?.version == 3)
        let opening =
            "warning image-rejected: image 'web:1@sha256:020202020202' for service 'web' of "
            + "project 'shop' was rolled back"
        #expect(warnings.count == 1 && warnings[0].hasPrefix(opening))
        lead(after: 2 * Self.day)
        #expect(cluster.record?.version == 3 && warnings.count == 1)
        registry?["web:1"] = 4
        lead(after: Self.day)
        #expect(running("web") == 4 && warnings.isEmpty)
    }

    @Test mutating func aPushedImageThatWasRolledBackNeedsAPull() throws {
        try cluster.deploy([service("web")])
        let blob = ImageBlob(sha256: Array(repeating: 2, count: 32), size: 1)
        let (image, records) = (
            PushedImage(platforms: [.init(manifest: blob)]), cluster.view.pushedImages
        )
        let push = try PushPlan(image, upload: "u", beside: records).commit(
            as: [ImageName("web:1")], in: "shop", isBuild: false, beside: records, seconds: 1)
        cluster.transact(TxnRequest(success: push.success))
        cluster.put(
            BlobHolder("m1", isWorker: false).key, BlobInventory(blobs: blob.sha256).encoded)
        cluster.brokenImages = [Self.digest(2)]
        lead()
        #expect(running("web") == 1 && warnings.count == 1)
        let own = ProjectImages.Source.deployed(try #require(images.image(of: "web")))
        #expect(images.source(of: "web", "web:1", .missing, at: cluster.now) == own)
        #expect(images.source(of: "web", "web:1", .always, at: cluster.now) != own)
    }

    @Test mutating func anUpdateThatBreaksAnUnrelatedServiceIsNotRepeated() throws {
        try cluster.deploy([service("cache"), service("web", isAutomatic: false)])
        registry = ["cache:1": 2]
        cluster.transact(try #require(step()).transaction)
        cluster.broken = ["shop:web.service"]
        cluster.settle()
        cluster.broken = []
        cluster.run(seconds: 1)
        lead(after: Self.day)
        #expect(running("cache") == 1 && cluster.record?.version == 2 && warnings.count == 1)
    }

    @Test mutating func anImageThatFailedForTheUserIsNotTried() throws {
        try cluster.deploy([service("web")])
        (registry, cluster.brokenImages) = (["web:1": 2], [Self.digest(2)])
        try cluster.up([service("web", 2)])
        cluster.settle()
        lead()
        #expect(cluster.record?.version == 2 && warnings.count == 1)
    }

    @Test mutating func anImageWithAnotherVolumeIsLeftToTheUser() throws {
        try cluster.deploy([service("db")])
        (registry, config) = (["db:1": 2], ImageConfig(volumes: ["/data"]))
        lead()
        #expect(running("db") == 1 && warnings.first?.hasSuffix("it changes VOLUME") == true)
        try cluster.deploy([service("db", 2)])
        lead()
        #expect(warnings.isEmpty)
    }

    @Test mutating func anUpdateChangesNothingButTheImage() throws {
        var web = service("web", count: 2, "Volume=shared:/files\n[X-Martlet]\nEphemeral=yes")
        web = DeploymentRequest.Service(
            web.name, unit: web.unit, text: web.text, externalVolumes: ["shared"])
        (web.isAutoUpdated, web.count) = (true, 3)
        let worker = service(
            "worker", tag: "web:1", isAutomatic: false, after: ["web": .serviceStarted])
        try cluster.deploy([web, worker])
        registry = ["web:1": 2]
        lead()
        #expect(running("web") == 2 && running("worker") == 1 && images.next(for: "worker") == nil)
        #expect(cluster.view.desiredStates["shop:web@.service"]?.count == 3)
        #expect(cluster.view.desiredStates["shop:worker.service"]?.restarts == 1)
        #expect(cluster.record?.volumes == [])
    }

    @Test mutating func anEarlierPullDoesNotUndoAnUpdate() throws {
        try cluster.deploy([service("web")])
        let pulled = ServiceImage("web:1", reference: "web:1@\(Self.digest(2))", config: config)
        cluster.commit(images.writes(afterPulling: ["web": pulled]))
        registry = ["web:1": 3]
        lead()
        #expect(running("web") == 3 && cluster.record?.pendingImages == [])
    }

    @Test mutating func aPushCountsAsANewImage() throws {
        try cluster.deploy([service("web")])
        lead()
        let manifest = ImageBlob(sha256: Array(repeating: 2, count: 32), size: 1)
        let name = ImageName("web:1")
        cluster.put(
            name.imageKey(Self.digest(2), in: "").key,
            PushedImage(platforms: [ImagePlatform(manifest: manifest)]).encoded)
        cluster.put(name.tagKey(in: "").key, Array(Self.digest(2).utf8))
        lead()
        #expect(images.image(of: "web")?.reference == "localhost/web:1@\(Self.digest(2))")
        lead(after: 2 * Self.day)
        #expect(asked == [.pull, .config] && warnings.isEmpty)
    }

    enum Hindrance: CaseIterable { case rollout, otherUpdate, unhealthy, stopped, down }

    @Test(arguments: Hindrance.allCases)
    mutating func nothingIsDeployedInDoubt(_ hindrance: Hindrance) throws {
        try cluster.deploy([service("web"), service("cache", isAutomatic: false)])
        registry = ["web:1": 2]
        let early = try #require(step())
        switch hindrance {
        case .rollout: cluster.put(SystemKeys.configRollout, ReleaseRollout(version: "2").encoded)
        case .otherUpdate:
            let other = ProjectRecord(phase: .deploying, autoUpdated: ["web"])
            cluster.put(ProjectKeys(project: "blog").record, other.encoded)
        case .unhealthy:
            cluster.broken = ["shop:cache.service"]
            cluster.run(seconds: 1)
        case .stopped:
            cluster.commit(
                try ServiceSwitch(
                    .stop, ["cache"], of: "shop", cluster.view, id: 7, at: cluster.now
                )
                .writes)
        case .down: try cluster.down()
        }
        cluster.settle()
        #expect(early.isDeployment && cluster.holds(early.transaction) == (hindrance == .unhealthy))
        #expect(step()?.isDeployment != true)
    }

    @Test mutating func aVolumeIsBackedUpJustBefore() throws {
        try deployDatabase()
        try backUp()
        lead(after: 60)
        #expect(running("db") == 1 && requestedBackup == cluster.second && warnings.isEmpty)
        try backUp(failure: "the bucket is full")
        lead(after: 60)
        #expect(running("db") == 1 && warnings.first?.hasSuffix("the bucket is full") == true)
        try backUp()
        lead(after: 60)
        #expect(running("db") == 2 && requestedBackup == 0 && warnings.isEmpty)
    }

    @Test mutating func aBackupThatHasAgedIsTakenAgain() throws {
        try deployDatabase()
        lead()
        try backUp()
        cluster.broken = ["shop:db.service"]
        cluster.run(seconds: 1)
        lead()
        cluster.broken = []
        cluster.run(seconds: 1)
        lead(after: Self.hour)
        #expect(running("db") == 1 && requestedBackup == cluster.second)
    }

    @Test(arguments: [true, false])
    mutating func aBackupServesOnlyTheUpdateThatAskedForIt(tagMoves: Bool) throws {
        try deployDatabase()
        lead()
        try backUp()
        if tagMoves {
            registry = ["db:1": 3]
            set(window: "00:00 24h", generation: 1)
        } else {
            try cluster.deploy([service("db", 1, Self.volume + "\nEnvironment=A=1")])
        }
        lead(after: 60)
        #expect(running("db") == 1 && requestedBackup == cluster.second)
    }

    @Test mutating func aWindowThatEndsWithoutABackupIsAWarning() throws {
        set(window: "Thu 00:00 1h")
        try deployDatabase()
        lead()
        lead(after: Self.hour)
        #expect(requestedBackup == 0 && warnings.first?.hasSuffix("was taken in time") == true)
    }

    @Test(arguments: [
        (false, "", "no backup target"), (true, "\n[X-Martlet]\nBackup=no", "'backup: no'"),
    ])
    mutating func withoutBackupsNothingIsDeployed(hasTarget: Bool, more: String, reason: String)
        throws
    {
        self.hasTarget = hasTarget
        try deployDatabase(more)
        lead()
        #expect(running("db") == 1 && requestedBackup == 0)
        #expect(warnings.first?.hasSuffix(reason) == true)
    }
}
