import Base
import ClusterModel
import Plans
import Problems
import Records
import Testing
import UnitFiles
import VolumeControl
import Volumes
import Wire

@testable import Projects

/// The deployer of 'blog' writes its records directly, beside the project 'shop'.
@Suite struct UntrustedRecordTests {
    private var cluster = TestCluster()
    private let foreign = "shop:web.service"

    private mutating func record(_ name: String, of unit: String, kind: UnitVolume.Kind = .podman) {
        let record = VolumeRecord(
            name: name, kind: VolumeKind(kind), namespace: String(unit.prefix { $0 != ":" }),
            unit: unit, machine: "m1")
        cluster.put(record.key, record.encoded)
    }

    @Test(
        arguments: [ProjectPhase.deploying, .deployed, .rollingBack, .rolledBack, .removing],
        [false, true])
    mutating func theLeaderStaysInTheNamespace(phase: ProjectPhase, hasOwnUnit: Bool) throws {
        try cluster.deploy([TestCluster.service("web", "ok 0", "Environment=A=planted")])
        cluster.put(SystemKeys.secrets + "shop:key".utf8, [1])
        let (before, text) = (cluster.store, "[Container]\nImage=a\nExec=ok 0\n")
        let own = hasOwnUnit ? ["blog:web.service", "blog:web.service"] : []
        let services = ([foreign, "martlet-store.service", "blog:../a"] + own).map {
            ProjectService(
                name: "web", unit: $0, change: .update, replaces: [foreign], earlierUpdate: .max,
                changedIn: .max, changedAt: .max)
        }
        let tag = FollowedTag(
            service: "web", isAutomatic: true, checked: .max, failure: "a", failingSince: .max,
            backupRequested: .max, backedUp: .max)
        let forged = ProjectRecord(
            version: .max, phase: phase, services: services, since: .max, failedUnit: foreign,
            failedMachine: "m1", secrets: ["../shop:key", "shop:key"], changedRevision: .max,
            tags: [tag])
        let texts = ProjectUnit(
            wanted: ProjectUnitState(
                text: text, target: UnitTarget.launched.rawValue, restarts: .max))
        for name in ["blog:", "blog:shop:"] {
            cluster.put(SystemKeys.projects + name.utf8, forged.encoded)
        }
        cluster.put(SystemKeys.projects + "blog:web.service".utf8, texts.encoded)
        #expect(cluster.view.projects["blog"]?.failedUnit == "" && cluster.view.projects.count == 2)
        cluster.run(seconds: 30)
        for var updates in ImageUpdates.all(cluster.view, at: cluster.now) {
            if let step = updates.step(hasBackupTarget: true, id: 1) {
                cluster.transact(step.transaction)
            }
        }
        #expect(!cluster.view.problems(at: cluster.now).contains { $0.subject.name == foreign })
        let isOwn = { (key: [UInt8]) in key.contains(Array("/blog:".utf8)) }
        #expect(cluster.store.filter { !isOwn($0.key) } == before)
        #expect(!cluster.store.contains { isOwn($0) && $1.value.contains(Array("planted".utf8)) })
    }

    @Test(arguments: [
        ("blog_files", nil), ("blog:blog..cache", nil), ("shop:shop_data", "has no volume"),
        ("shop_data", "also used outside"), ("shop_cache", "not named after"),
        ("blog_shared", "also used outside"), ("dpkg", "not named after"),
        ("blog_tied", "not named after"), ("blog_none", "has no volume"),
    ])
    mutating func onlyItsOwnVolumesAreTouched(name: String, refusal: String?) {
        for (name, unit) in [
            ("blog_files", "blog:a"), ("blog..cache", "blog:b"), ("shop_data", "shop:a"),
            ("shop_data", "blog:c"), ("shop_cache", "blog:d"), ("blog_shared", "blog:e"),
            ("blog_shared", "shop:b"), ("blog_tied", "blog:f"), ("other", "blog:f"),
        ] {
            record(name, of: unit + ".service")
        }
        record("dpkg", of: "blog:g.service", kind: .stateDirectory)
        let text = "[Container]\nImage=a\nVolume=blog_tied:/a\nVolume=other:/b\n"
        cluster.put(SystemKeys.units + "blog:f.service".utf8, DesiredUnitRecord(text: text).encoded)
        do {
            try ProjectShare("blog").check(name, in: cluster.view, mayBeNew: false)
            #expect(refusal == nil)
        } catch {
            #expect(error.message.contains(refusal ?? "no refusal"), "\(error.message)")
        }
    }

    @Test mutating func aForgedListDeletesNoOtherVolume() throws {
        let forged = ProjectRecord(
            phase: .deployed, volumes: ["blog_files", "shop_cache", "/var/lib/dpkg"])
        cluster.put(SystemKeys.projects + "blog:".utf8, forged.encoded)
        let volumes = try ProjectVolumes(of: "blog", cluster.view, isForDeployer: true)
        #expect(volumes.deletions.map { Array($0.command.dropFirst(4)) } == [["blog_files"]])
        let view = cluster.view
        let check = { try ProjectShare("blog").check("shop_cache", in: view, mayBeNew: true) }
        #expect(throws: RequestError.self, performing: check)
    }
}
