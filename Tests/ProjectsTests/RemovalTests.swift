import ClusterModel
import Testing
import UnitFiles
import Volumes
import Wire

@testable import Projects

private typealias T = TestCluster

@Suite struct RemovalTests {
    private let db = T.service("db", "ok 0", "Volume=shop_data:/d")

    private func cluster() throws -> TestCluster {
        var cluster = T()
        try cluster.up([db, T.service("web", after: ["db": .serviceStarted])])
        cluster.settle()
        let record = VolumeRecord(
            name: "shop_data", namespace: "shop", unit: "shop:db.service", machine: "m1")
        cluster.put(record.key, record.encoded)
        return cluster
    }

    @Test func dependentsStopFirstAndVolumesStay() throws {
        var cluster = try cluster()
        try cluster.down()
        #expect(throws: (any Error).self) { try cluster.up([db]) }
        #expect(cluster.settle() == .succeeded)
        #expect(
            cluster.order == [
                "delete shop:web.service", "gone shop:web.service", "delete shop:db.service",
                "gone shop:db.service",
            ])
        #expect(cluster.record?.volumes == ["shop_data"] && cluster.view.volumes?.count == 1)
    }

    @Test func aVolumeThatWasRemovedIsNotSaidToBeKept() throws {
        var cluster = try cluster()
        try cluster.deploy([T.service("db", "ok 0", "Volume=shop_new:/data")])
        #expect(cluster.view.existingVolumeEntries(ofProject: "shop") == ["shop_data", "shop_new"])
        cluster.put(try #require(cluster.view.volumes?.first).key, nil)
        #expect(cluster.view.existingVolumeEntries(ofProject: "shop") == ["shop_new"])
    }

    @Test func aRecordIsDeletedOnlyWithItsData() throws {
        var cluster = try cluster()
        try cluster.down()
        cluster.settle()
        let volumes = try ProjectVolumes(of: "shop", cluster.view)
        #expect(
            volumes.deletions.map(\.command.last) == ["shop_data"]
                && volumes.deletions.map(\.machine) == ["m1"])
        cluster.commit(volumes.writes(afterDeletingOn: []))
        #expect(cluster.record != nil && cluster.view.volumes?.count == 1)
        cluster.commit(volumes.writes(afterDeletingOn: ["m1"]))
        #expect(cluster.record == nil && cluster.view.volumes == [])
    }

    @Test func onlyItsOwnVolumesBelongToAProject() throws {
        let text =
            "[Container]\nImage=a\nVolume=shop_a:/a\nVolume=theirs:/b\nVolume=shop..c-%i:/c\n"
            + "[Service]\nStateDirectory=shop.db martlet\n[X-Martlet]\nCount=2\n"
        let service = DeploymentRequest.Service(
            "a", unit: try UnitName("shop:a@.service"), text: text, externalVolumes: ["theirs"])
        #expect(
            DeploymentRequest("shop", [service]).volumes(after: ["shop_old", "theirs"]) == [
                "/var/lib/shop.db", "shop..c-1", "shop..c-2", "shop_a", "shop_old",
            ])
        for entry in ["/var/lib/martlet", "/var/lib/shop./../martlet", "/etc", "--all"] {
            #expect(UnitVolume(entry: entry, inProject: "shop") == nil)
        }
    }

    @Test func aVolumeThatAnotherUnitNamesIsNotDeleted() throws {
        var cluster = try cluster()
        cluster.put(
            SystemKeys.units + Array("backup.service".utf8),
            DesiredUnitRecord(text: db.text).encoded)
        #expect(throws: (any Error).self) { try ProjectVolumes(of: "shop", cluster.view) }
    }
}

@Suite struct ProjectSecretsTests {
    private func stored(_ cluster: TestCluster) -> [String: [UInt8]] {
        let prefix = SystemKeys.secrets + Array("shop:".utf8)
        return Dictionary(
            uniqueKeysWithValues: cluster.store.values.filter { $0.key.starts(with: prefix) }.map {
                (String(decoding: $0.key.dropFirst(prefix.count), as: UTF8.self), $0.value)
            })
    }

    private func deploy(_ value: UInt8, _ behaviour: String, _ cluster: inout TestCluster) throws {
        let secrets = ProjectSecrets(
            [("db_password", [value])], stored: stored(cluster),
            owned: cluster.record?.secrets ?? [])
        let option = "[X-Martlet]\nSecret=\(secrets.names["db_password"]!):db_password"
        try cluster.up([T.service("db", behaviour, option)]) { $0.secrets = secrets }
        cluster.settle()
    }

    @Test func aValueStaysForAsLongAsARollbackMayNeedIt() throws {
        var cluster = T()
        try deploy(1, "ok 0", &cluster)
        try deploy(1, "ok 0", &cluster)
        #expect(cluster.record?.version == 1)
        try deploy(2, "crash", &cluster)
        #expect(
            cluster.view.desiredStates["shop:db.service"]?.text.contains("db_password.1:") == true)
        let values = { (cluster: TestCluster) in
            stored(cluster).filter { $0.key != ReplacedSecrets.name }
        }
        #expect(values(cluster) == ["db_password.1": [1], "db_password.2": [2]])
        try deploy(3, "ok 0", &cluster)
        #expect(values(cluster) == ["db_password.1": [1], "db_password.3": [3]])
        try cluster.down()
        cluster.settle()
        #expect(stored(cluster).isEmpty && cluster.record == nil)
    }

    @Test func anOperatorsSecretIsNotReplaced() {
        let secrets = ProjectSecrets(
            [("key", [2]), (".ü", [3])], stored: ["key.1": [1]], owned: [])
        #expect(secrets.names == ["key": "key.2", ".ü": "s_.1"])
    }
}
