import Base
import ClusterModel
import NetworkModel
import Testing
import UnitFiles
import Wire

@testable import Projects

/// No value of a variable and no content of a file is in a unit, a plan or the history.
@Suite struct ConcealmentTests {
    private var shop = Shop()

    private func web(level: String, key: String = "planted-key", file: String) -> String {
        let files = [
            AttachedFile(path: "", content: nil, mode: 0o755),
            AttachedFile(path: "a.env", content: Array(file.utf8), mode: 0o600),
            AttachedFile(path: "empty", content: [], mode: 0o644),
            AttachedFile(path: "bin", content: [0, 1, 255], mode: 0o755),
        ]
        return "Environment=LEVEL=\(level);Environment=KEY=\(key);"
            + FileMount(target: "/etc/app", files: files, isReadOnly: true).unitText
    }

    private var plainKeys: [String] {
        shop.cluster.store.filter {
            !$0.key.starts(with: SystemKeys.secrets)
                && $0.value.value.contains(Array("planted".utf8))
        }.map { String(decoding: $0.key, as: UTF8.self) }
    }

    /// What the container of 'web' gets.
    private func delivered() throws -> [String] {
        let unit = shop.unit("web")
        let secret = SecretValues(
            parsing: try #require(unit.spec.environmentSecret.flatMap { shop.secrets[$0] }))
        let files = try FileMount.all(in: unit.file).flatMap { try $0.revealed(by: secret).files }
        #expect(files.map(\.content).dropFirst(2) == [[], [0, 1, 255]])
        return [secret.values["LEVEL"], secret.values["KEY"], files[1].content].map {
            String(decoding: $0 ?? [], as: UTF8.self)
        }
    }

    @Test mutating func aUnitHasOnlyTheNames() throws {
        try shop.up(["web": web(level: "planted-1", file: "planted\nlines")])
        #expect(plainKeys == [] && shop.unit("web").text.contains("\"a.env\""))
        #expect(try delivered() == ["planted-1", "planted-key", "planted\nlines"])
        #expect(shop.unit("web").spec.releaseRequirements == [.secretVariables, .secretFiles])
        #expect(
            try shop.plan(["web": web(level: "planted-1", file: "planted\nlines")]).writes.isEmpty)
    }

    @Test(arguments: [("2", "a", "Environment (LEVEL)"), ("1", "b", "File (/etc/app)")])
    mutating func aPlanNamesWhatChanges(level: String, file: String, detail: String) throws {
        try shop.up(["web": web(level: "1", file: "a")])
        let plan = try shop.plan(["web": web(level: level, file: file)])
        #expect(plan.entries.map(\.details) == [[detail]] && plan.values(of: plan.entries[0]) == [])
    }

    @Test mutating func whatTheComposeFileSaysBelongsToItsVersion() throws {
        try shop.up(["web": web(level: "1", key: "old", file: "a")])
        try shop.up(["web": web(level: "2", key: "new", file: "b")])
        #expect(try shop.rollBack().warnings == [])
        #expect(try delivered() == ["1", "new", "a"])
        #expect(try shop.up(["web": web(level: "2", key: "new", file: "b")]) == [])
    }

    @Test mutating func aRemovedSecretIsNeededOnlyForWhatNoOtherHas() throws {
        try shop.up(["web": "Label=1;" + web(level: "1", key: "leaked", file: "a")])
        try shop.up(["web": "Label=2;" + web(level: "1", key: "new", file: "a")])
        try shop.up(["web": "Label=3;" + web(level: "1", key: "new", file: "b")])
        shop.cluster.put(SystemKeys.secrets + "shop:web.env.1".utf8, nil)
        try shop.rollBack(to: 1)
        #expect(try delivered() == ["1", "new", "a"])
        shop.cluster.put(SystemKeys.secrets + "shop:web.env.3".utf8, nil)
        #expect(throws: (any Error).self) { try shop.rollback(to: 3) }
    }

    @Test mutating func theHistoryOfTheLastReleaseIsConcealedAndStillRuns() throws {
        shop.isReleased = true
        try shop.up(["web": web(level: "planted-1", file: "planted-a")])
        try shop.up(["web": web(level: "planted-2", file: "planted-b")])
        #expect(plainKeys != [])
        shop.isReleased = false
        #expect(try shop.up(["web": web(level: "planted-2", file: "planted-b")]) == [])
        for _ in 0..<5 { shop.concealHistory() }
        #expect(plainKeys == [])
        try shop.rollBack(to: 1)
        #expect(try delivered() == ["planted-1", "planted-key", "planted-a"])
    }

    @Test mutating func aMachineOfTheLastReleaseHoldsBackOnlyTheFiles() throws {
        let old = MachineRecord(runsProjects: true, takesSecretVariables: true)
        shop.cluster.put(SystemKeys.machines + "m2".utf8, old.encoded)
        let obstacles = Concealment.obstacles(for: [], in: shop.cluster.view)
        #expect(obstacles.variables == nil && obstacles.files == "m2")
    }

    @Test func theSecretsOfARunAreThoseOfItsLastTwoFiles() throws {
        var (cluster, unit) = (shop.cluster, try UnitName("web@.service"))
        for value in ["planted-1", "planted-2", "planted-3"] {
            let stored = cluster.store.filter { $0.key.starts(with: RunSecrets.prefix(of: unit)) }
            let run = try RunSecrets(
                "[Container]\nImage=a\nEnvironment=A=\(value)\n", of: unit,
                stored: stored.map { ($0.key, $0.value.value) }, cluster.view)
            #expect(!run.text.contains("planted") && run.text.contains("SecretEnvironment=A:"))
            cluster.commit(run.writes)
            cluster.put(
                SystemKeys.units + "web@.service".utf8, DesiredUnitRecord(text: run.text).encoded)
        }
        let names = cluster.store.keys.filter { $0.starts(with: SystemKeys.secrets) }.map {
            String(decoding: $0.dropFirst(SystemKeys.secrets.count), as: UTF8.self)
        }
        #expect(names.sorted() == ["web.run.env.2", "web.run.env.3"])
    }
}

extension Shop {
    /// One step of the leader.
    fileprivate mutating func concealHistory() {
        let pairs = cluster.store.map { KeyValue(key: $0.key, value: $0.value.value) }
        for operation in HistoryConcealment(of: "shop", cluster.view)?.next(pairs)?.success ?? [] {
            if case .put(let put)? = operation.operation { cluster.put(put.key, put.value) }
        }
    }
}
