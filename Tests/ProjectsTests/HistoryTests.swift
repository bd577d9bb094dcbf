import Base
import ClusterModel
import ImageCatalog
import Plans
import Records
import Testing
import UnitFiles
import Wire

@testable import Projects

/// `history`, `rollback`, and scaling without the file.
@Suite struct HistoryTests {
    private var cluster = TestCluster()
    private var history: DeploymentHistory { DeploymentHistory(of: "shop", cluster.view) }
    private var secrets: Set<String> {
        let prefix = SystemKeys.secrets + "shop:".utf8
        return Set(
            cluster.store.keys.filter { $0.starts(with: prefix) }.map {
                String(decoding: $0.dropFirst(prefix.count), as: UTF8.self)
            })
    }

    private func release(_ number: Int, web: String = "ok 0", _ more: String = "")
        -> [DeploymentRequest.Service]
    {
        [
            TestCluster.service(
                "migrate", "ok 1", "Environment=RELEASE=\(number)\n[X-Martlet]\nJob=yes"),
            TestCluster.service(
                "web", web, after: ["migrate": .serviceCompleted], count: 2,
                "Environment=RELEASE=\(number)\n\(more)"),
        ]
    }

    private func release(of unit: String) -> String? {
        UnitFile(cluster.view.desiredStates["shop:\(unit).service"]?.text ?? "").value(
            "Container", "Environment")
    }

    private func plan(to version: UInt64? = nil) throws(PlanRefusal) -> Rollback {
        try cluster.rollback(to: version, secrets: secrets)
    }

    private func refusal(to version: UInt64? = nil) -> String {
        do { _ = try plan(to: version) } catch { return error.message }
        return ""
    }

    @discardableResult
    private mutating func rollBack(to version: UInt64? = nil) throws -> Rollback {
        let rollback = try plan(to: version)
        cluster.commit(rollback.writes)
        #expect(cluster.settle() == .succeeded)
        return rollback
    }

    /// Whether the scheduler has started its present file.
    private func hasRun(_ unit: String) -> Bool {
        let desired = cluster.view.desiredStates["shop:\(unit).service"]!
        return desired.earlierRun?.version != UnitReport.version(desired.hash, desired.restarts)
    }

    @Test mutating func eachDeploymentIsListedWithWhatItChanged() throws {
        try cluster.up(release(1)) { $0.origin = DeploymentOrigin(user: "ann", commit: "abc") }
        cluster.settle()
        try cluster.up(release(2, web: "crash"))
        cluster.settle()
        cluster.commit(
            try ServiceSwitch(.restart, [], of: "shop", cluster.view, id: 7, at: cluster.now).writes
        )
        cluster.settle()
        #expect(history.entries.map(\.version) == [2, 1] && history.current?.version == 1)
        #expect(history.entries.map(\.result) == ["rolled-back", "deployed"])
        #expect(history.entries[1].user == "ann" && history.entries[1].origin?.commit == "abc")
        #expect(history.entries[1].changes == ["migrate: add", "web: add"])
        #expect(
            history.entries[0].changes == [
                "migrate: Environment (RELEASE)", "web: Environment (RELEASE), Exec",
            ])
        #expect(history.entries.map(\.jobs) == [["migrate"], ["migrate"]])
        #expect(refusal(to: 2).contains("it failed, because service 'web'"))
        #expect(refusal().contains("no earlier version") && refusal(to: 9).contains("no version 9"))
    }

    @Test mutating func aRollbackRunsNoJobAndSaysWhichHaveRun() throws {
        try cluster.deploy(release(1))
        try cluster.deploy(release(2) + [TestCluster.service("worker")])
        let rollback = try rollBack()
        #expect(rollback.jobsSince == ["migrate"] && rollback.warnings == [])
        #expect(release(of: "web@") == "RELEASE=1" && release(of: "migrate") == "RELEASE=1")
        #expect(!hasRun("migrate") && cluster.stored["shop:worker.service"] == nil)
        #expect(cluster.view.jobs["shop:migrate.service"]?.ended == 1)
        #expect(history.current?.version == 3 && history.entries[0].jobs == [])
        #expect(history.entries[0].changes.first == "rollback to version 1")
        #expect(try cluster.up(release(1)).writes.isEmpty)
        try cluster.deploy(release(2))
        #expect(hasRun("migrate"))
    }

    @Test mutating func aRollbackAsksBeforeItStopsAJobAndRecordsIt() throws {
        try cluster.deploy(release(1))
        let slow = TestCluster.service("migrate", "ok 50", "[X-Martlet]\nJob=yes")
        try cluster.up([slow, release(2)[1]])
        cluster.run(seconds: 5)
        let rollback = try rollBack()
        #expect(rollback.warnings == ["this stops the job 'migrate' before it has finished"])
        #expect(rollback.jobsSince == ["migrate"] && rollback.target.version == 1)
        #expect(history.entries.map(\.version) == [3, 1] && history.entries[0].jobs == ["migrate"])
    }

    @Test mutating func aOneOffDoesNotRunAgainInEitherDirection() throws {
        let seed = { (number: Int) in
            [
                TestCluster.service(
                    "seed", "ok 0", "Environment=RELEASE=\(number)\n[X-Lifecycle]\nEnds=on-exit")
            ]
        }
        try cluster.deploy(seed(1))
        try cluster.deploy(seed(2))
        let second = cluster.view.jobs["shop:seed.service"]
        try rollBack()
        #expect(release(of: "seed") == "RELEASE=1" && !hasRun("seed"))
        try cluster.deploy(seed(2))
        #expect(cluster.view.desiredStates["shop:seed.service"]?.earlierRun == second)
    }

    @Test mutating func aOneOffDoesNotRunAgainAfterAFailedRollbackOfADeployment() throws {
        let services = { (number: Int, web: String) in
            [
                TestCluster.service(
                    "seed", "ok 0", "Environment=RELEASE=\(number)\n[X-Lifecycle]\nEnds=on-exit"),
                TestCluster.service("web", web, "Environment=WEB=\(number)"),
            ]
        }
        for number in 1...2 { try cluster.deploy(services(number, "ok 0")) }
        let second = cluster.view.jobs["shop:seed.service"]
        try cluster.up(services(3, "hang"))
        cluster.run(seconds: 5)
        cluster.brokenImages = ["WEB=1"]
        cluster.commit(try plan(to: 1).writes)
        cluster.settle()
        #expect(
            release(of: "seed") == "RELEASE=2"
                && cluster.view.desiredStates["shop:seed.service"]?.earlierRun == second)
    }

    @Test mutating func aServerThatIsNeverRestartedIsRolledBackToo() throws {
        let server = { (number: Int) in
            [
                TestCluster.service(
                    "web", "ok 9999", "Environment=RELEASE=\(number)\n[X-Lifecycle]\nEnds=on-exit")
            ]
        }
        for number in 1...2 {
            try cluster.up(server(number))
            cluster.run(seconds: 60)
        }
        #expect(history.entries.map(\.jobs) == [[], []])
        #expect(try plan().plan.entries.map(\.service.earlierRun) == [[]])
    }

    @Test mutating func goingFurtherBackAfterAFailureTakesAConfirmation() throws {
        for number in 1...2 { try cluster.deploy(release(number)) }
        try cluster.up(release(3, web: "crash"))
        cluster.run(seconds: 2)
        #expect(try plan().target.version == 2)
        cluster.settle()
        cluster.commit(
            try ServiceSwitch(.restart, [], of: "shop", cluster.view, id: 7, at: cluster.now).writes
        )
        cluster.settle()
        #expect(try plan().target.version == 1 && plan().warnings.count == 1)
        #expect(try plan(to: 1).warnings == [])
    }

    @Test mutating func aRollbackThatFailsIsUndone() throws {
        try cluster.deploy(release(1))
        try cluster.deploy(release(2))
        cluster.brokenImages = ["RELEASE=1\n\n"]
        cluster.commit(try plan().writes)
        let message = cluster.settle()?.message ?? ""
        #expect(message.contains("back at its previous version") && !message.contains("had run"))
        #expect(release(of: "web@") == "RELEASE=2" && history.current?.version == 2)
    }

    @Test mutating func aChangeOfVolumesTakesAConfirmation() throws {
        try cluster.deploy([TestCluster.service("db", "ok 0", "Volume=shop_old:/data")])
        try cluster.deploy([TestCluster.service("db", "ok 0", "Volume=shop_new:/data")])
        let warnings = try plan().warnings
        #expect(warnings.count == 2 && warnings[0].contains("without its volume 'shop_new'"))
        #expect(warnings[1].contains("with an empty volume 'shop_old'"))
    }

    private mutating func deploy(password: String) throws {
        let stored = Dictionary(
            uniqueKeysWithValues: secrets.map {
                ($0, cluster.store[SystemKeys.secrets + "shop:\($0)".utf8]!.value)
            })
        let wanted = ProjectSecrets(
            [("key", Array(password.utf8))], stored: stored, owned: cluster.record?.secrets ?? [])
        try cluster.up(release(1, "[X-Martlet]\nSecret=\(wanted.names["key"]!)")) {
            $0.secrets = wanted
        }
        #expect(cluster.settle() == .succeeded)
    }

    @Test mutating func secretsLastAsLongAsTheirVersions() throws {
        for number in 1...12 { try deploy(password: "\(number)") }
        #expect(history.entries.map(\.version) == Array((3...12).reversed()))
        #expect(secrets == Set((3...12).map { "key.\($0)" } + [ReplacedSecrets.name]))
        #expect(cluster.record?.secrets.sorted() == [ReplacedSecrets.name, "key.12"])
        try cluster.deploy(release(1))
        try rollBack(to: 6)
        #expect(secrets.contains("key.6"))
        #expect(cluster.record?.secrets.sorted() == [ReplacedSecrets.name, "key.6"])
        try deploy(password: "6")
        #expect(cluster.record?.version == 14)
        try cluster.deploy(release(1))
        cluster.put(SystemKeys.secrets + "shop:key.8".utf8, nil)
        #expect(refusal(to: 8).contains("its secret 'shop:key.8' was removed"))
        try cluster.down()
        cluster.settle()
        #expect(
            secrets == []
                && !cluster.store.keys.contains { $0.starts(with: SystemKeys.key("history")) })
    }

    @Test mutating func failuresDoNotPushOutTheLastGoodVersions() throws {
        for number in 1...3 { try cluster.deploy(release(number)) }
        for number in 4...14 {
            try cluster.up(release(number, web: "crash"))
            cluster.settle()
        }
        #expect(history.entries.map(\.version) == (5...14).reversed() + [3, 2])
    }

    @Test mutating func theImagesOfTheHistoryAreKept() throws {
        let references = (1...2).map {
            "localhost/web@sha256:" + Hex.text([UInt8](repeating: $0, count: 32))
        }
        let keys = references.map { ImageName($0).imageKey(ImageName($0).digest!, in: "shop") }
        for (index, reference) in references.enumerated() {
            let manifest = ImageBlob(
                sha256: [UInt8](repeating: UInt8(index + 1), count: 32), size: 1)
            cluster.put(
                keys[index].key,
                PushedImage(platforms: [ImagePlatform(manifest: manifest)], isBuild: true).encoded)
            try cluster.deploy([TestCluster.service("web", "ok 0", "Image=\(reference)")])
        }
        #expect(history.entries.map(\.images) == [[references[1]], [references[0]]])
        #expect(ImageUsage(cluster.view).collection(at: 10, after: 0) == nil)
        cluster.put(keys[0].key, nil)
        #expect(refusal().contains("its image 'localhost/web@sha256:010101010101' was removed"))
    }

    @Test(arguments: [1, 2])
    mutating func anAutomaticUpdateDoesNotUndoARollback(count: UInt8) throws {
        let references = (0...count).map {
            "web:1@sha256:" + Hex.text([UInt8](repeating: $0, count: 32))
        }
        for reference in references {
            var web = TestCluster.service(
                "web", "ok 0", "Image=\(reference)\n[X-Image]\nName=web:1\nConfig={}")
            web.isAutoUpdated = true
            try cluster.deploy([web])
        }
        for version in (1...UInt64(count)).reversed() { try rollBack(to: version) }
        let tag = ProjectImages(of: "shop", cluster.view).tag(of: "web")
        #expect(
            tag?.rejected == references.last && tag?.isDeployable == false
                && tag?.isAutomatic == true
        )
    }

    @Test mutating func aProjectOfAnEarlierReleaseBeginsWithWhatRuns() throws {
        try cluster.deploy(release(1))
        for key in cluster.store.keys where key.starts(with: SystemKeys.key("history")) {
            cluster.put(key, nil)
        }
        cluster.run(seconds: 1)
        try cluster.deploy(release(2))
        try rollBack()
        #expect(release(of: "web@") == "RELEASE=1")
    }

    @Test mutating func scalingRestartsNothingAndCanBeRolledBack() throws {
        try cluster.deploy(release(1) + [TestCluster.service("db")])
        let scale = { (name: String, count: Int, cluster: TestCluster) throws(PlanRefusal) in
            try ServiceScaling.plan(
                name, to: count, of: "shop", cluster.view, by: "ann", id: 50 + UInt64(count),
                at: cluster.now)
        }
        let web = try #require(cluster.record?.services.first { $0.name == "web" })
        for count in [3, 4] {
            let plan = try scale("web", count, cluster)
            #expect(plan.entries.compactMap(\.action) == [.scale])
            cluster.commit(plan.writes)
            #expect(
                cluster.settle() == .succeeded
                    && ServiceScaling.replicas(of: web, cluster.view) == count)
        }
        try rollBack()
        #expect(
            ServiceScaling.replicas(of: web, cluster.view) == 3
                && cluster.record?.services.count == 3)
        for (name, count) in [("db", 2), ("migrate", 2), ("web", 1_001)] {
            #expect(throws: PlanRefusal.self) { try scale(name, count, cluster) }
        }
    }

    /// These bytes are a released format.
    @Test func storedEntriesKeepOpening() throws {
        let bytes = { (text: String) in Base64.decode(text) }
        let entry = try #require(
            DeploymentRecord(
                stored: bytes(
                    "CAEQgLzBlgsaChIDYW5uGgNhYmMgAToPCgN3ZWISAWEYAiIDYWRkSeViNPqZdl8jUgFh")))
        let units = try #require(
            DeployedUnits(
                stored: bytes(
                    "ClEKGAoDd2ViEhFzaG9wOndlYkAuc2VydmljZRI1CjNbQ29udGFpbmVyXQpJbWFnZT1h"
                        + "CkV4ZWM9b2sgMAoKW1gtTWFydGxldF0KQ291bnQ9Mgo=")))
        #expect(entry.version == 1 && entry.user == "ann" && entry.changes == ["web: add"])
        #expect(
            entry.fingerprint == units.fingerprint
                && units.units.map(\.service?.unit) == ["shop:web@.service"])
    }
}
