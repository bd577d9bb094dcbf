import Base
import ClusterModel
import Plans
import Records
import Testing
import UnitFiles
import Wire

@testable import Projects

/// The variables that `up` moves from a unit into a secret.
@Suite struct SecretVariableTests {
    private var cluster = TestCluster()
    private var history: DeploymentHistory { DeploymentHistory(of: "shop", cluster.view) }
    private var secrets: [String: [UInt8]] {
        let prefix = SystemKeys.secrets + "shop:".utf8
        return cluster.store.filter { $0.key.starts(with: prefix) }.reduce(into: [:]) {
            $0[String(decoding: $1.key.dropFirst(prefix.count), as: UTF8.self)] = $1.value.value
        }
    }

    /// Whether a key other than a secret has "planted".
    private var isExposed: Bool {
        cluster.store.values.contains {
            !$0.key.starts(with: SystemKeys.secrets) && $0.value.contains(Array("planted".utf8))
        }
    }

    private func web(_ variables: String, _ behaviour: String = "ok 0", _ more: String = "")
        -> DeploymentRequest.Service
    {
        let lines = variables.split(separator: " ").map { "Environment=\($0)\n" }
        return TestCluster.service("web", behaviour, lines.joined() + more)
    }

    @discardableResult
    private mutating func up(
        _ service: DeploymentRequest.Service, hiding: Set<String> = ["A", "B"]
    )
        throws -> DeploymentPlan
    {
        var (service, wanted) = (
            service, ProjectSecrets([], stored: secrets, owned: cluster.record?.secrets ?? [])
        )
        try wanted.conceal(Concealment(outside: hiding), in: &service)
        let plan = try cluster.up([service]) { $0.secrets = wanted }
        cluster.settle()
        return plan
    }

    /// What the stored unit's container gets from its secret.
    private var values: [String: String] {
        let name = try! UnitName("shop:web.service")
        let file = UnitFile(cluster.view.desiredStates[name.description]?.text ?? "")
        let secret = UnitSpec(file, of: name).environmentSecret.flatMap { secrets[$0] }
        return SecretValues(parsing: secret ?? []).values
            .filter { file.secretVariables.map(\.name).contains($0.key) }
            .mapValues { String(decoding: $0, as: UTF8.self) }
    }

    private mutating func rollBack(to version: UInt64) throws {
        cluster.commit(try cluster.rollback(to: version, secrets: Set(secrets.keys)).writes)
        #expect(cluster.settle() == .succeeded)
    }

    @Test mutating func aPlanNamesOnlyTheVariablesThatChange() throws {
        try up(web("A=planted-1 B=planted-2 C=plain"))
        #expect(!isExposed && values == ["A": "planted-1", "B": "planted-2"])
        #expect(try up(web("A=planted-1 B=planted-2 C=plain")).writes.isEmpty)
        let plan = try up(web("A=planted-1 B=planted-3 C=plain"))
        #expect(plan.entries.map(\.details) == [["Environment (B)"]])
        #expect(history.entries[0].services[0].changes == ["Environment (B)"])
        #expect(!isExposed && values["B"] == "planted-3")
    }

    @Test func theUnitDoesNotDependOnTheValues() throws {
        let texts = try ["A=one", "A=two"].map {
            var (service, secrets) = (web($0), ProjectSecrets())
            try secrets.conceal(Concealment(outside: ["A"]), in: &service)
            return service.text
        }
        #expect(texts[0] == texts[1] && texts[0].contains("\nSecretEnvironment=A:1\n"))
    }

    @Test mutating func aRollbackGetsOnlyTheValuesThatAreGoneFromItsTime() throws {
        try up(web("A=1 B=1"))
        try up(web("A=2"))
        try up(web("A=3", "crash"))
        #expect(cluster.record?.phase == .rolledBack && values == ["A": "2"])
        try rollBack(to: 1)
        #expect(values == ["A": "2", "B": "1"])
    }

    @Test mutating func valuesGoWithTheirLastVersion() throws {
        for number in 1...12 { try up(web("A=\(number)")) }
        #expect(Set(secrets.keys) == Set((3...12).map { "web.env.\($0)" } + [ReplacedSecrets.name]))
        try cluster.down()
        cluster.settle()
        #expect(secrets.isEmpty)
    }

    @Test mutating func everyFormOfAValueIsTakenExactly() throws {
        let lines = #"""
            Environment="A=5%% $$HOME \"q\"\x0a\\"
            Environment=B=
            Environment="a b=c=d"
            PodmanArgs=--env=CRLF
            [Service]
            Environment="CRLF=planted $%%\x0d\x0a"
            """#
        try up(web("", "ok 0", lines), hiding: ["A", "B", "a b", "CRLF"])
        #expect(
            values == ["A": "5% $HOME \"q\"\n\\", "B": "", "a b": "c=d", "CRLF": "planted $%\r\n"])
        #expect(!isExposed && !cluster.view.desiredStates.values.first!.text.contains("PodmanArgs"))
    }

    @Test mutating func theHistoryLosesItsPlainValuesAndStillRollsBack() throws {
        try up(web("A=planted-1 OLD=planted-0 C=plain"), hiding: [])
        try up(web("A=planted-2 C=plain"), hiding: [])
        try up(web("A=planted-2 C=plain"))
        #expect(isExposed)
        let next = { (cluster: TestCluster) in
            HistoryConcealment(of: "shop", cluster.view)?.next(Array(cluster.store.values))
        }
        for _ in 1...2 { cluster.transact(try #require(next(cluster))) }
        #expect(next(cluster) == nil && !isExposed)
        #expect(history.entries[0].fingerprint == history.entries[1].fingerprint)
        try rollBack(to: 1)
        #expect(values == ["A": "planted-2", "OLD": "planted-0"] && !isExposed)
        try cluster.down()
        cluster.settle()
        #expect(secrets.isEmpty)
    }

    @Test(arguments: [("A=planted", false), ("A=other", true)])
    mutating func aJobRunsAgainOnlyForANewValue(variable: String, runs: Bool) throws {
        try up(web("A=planted", "ok 1", "[X-Martlet]\nJob=yes"), hiding: [])
        try up(web(variable, "ok 1", "[X-Martlet]\nJob=yes"))
        let desired = try #require(cluster.view.desiredStates["shop:web.service"])
        let version = UnitReport.version(desired.hash, desired.restarts)
        #expect(values.count == 1 && (desired.earlierRun?.version != version) == runs)
    }

    private var obstacle: String? {
        Concealment.obstacles(forProject: "shop", in: cluster.view).variables
    }

    @Test mutating func anEarlierReleaseHoldsBackOnlyAProjectWithoutSecretVariables() throws {
        let new = MachineRecord(runsProjects: true, takesSecretVariables: true)
        cluster.put(SystemKeys.machines + "m2".utf8, new.encoded)
        #expect(obstacle == "m1")
        try up(web("A=1"))
        #expect(obstacle == nil)
        cluster.put(SystemKeys.machines + "m2".utf8, nil)
        #expect(obstacle == "m1")
    }
}
