import ActiveRollouts
import Base
import ClusterModel
import IngressModel
import Plans
import Records
import Testing
import UnitFiles
import Wire

@testable import Projects

private typealias T = TestCluster

/// A project at some of the limits in the reference.
enum Shape {
    /// 256 services, each with secret variables.
    case services
    /// Units of 256 KiB, which are too large for one transaction and for one key of the history.
    case unitFiles
    /// 2,048 secrets, 64 in each service, and some of them of 256 KiB.
    case secrets
    /// One service with 256 volumes, 64 ports and 100 domains.
    case lists
    /// Names of 63 characters, and services that depend on many others.
    case dependencies

    fileprivate var count: Int {
        switch self {
        case .services: 256
        case .unitFiles: 5
        case .secrets: 32
        case .lists: 2
        case .dependencies: 70
        }
    }

    fileprivate func name(_ number: Int) -> String {
        self == .dependencies ? String(repeating: "s", count: 60) + "\(100 + number)" : "s\(number)"
    }

    fileprivate func secrets(_ edition: Int) -> [(name: String, value: [UInt8])] {
        (0..<(self == .secrets ? 2_048 : 0)).map {
            ("k\($0)", [UInt8](repeating: UInt8(edition), count: $0 < 7 ? 256 << 10 : 1))
        }
    }

    fileprivate func options(of number: Int, _ secrets: ProjectSecrets) -> String {
        let lines = { (count: Int, line: (Int) -> String) in (0..<count).map(line).joined() }
        switch self {
        case .unitFiles: return "#" + String(repeating: "x", count: UnitFiles::Limits.file - 200)
        case .secrets:
            return "[X-Martlet]\n"
                + lines(64) { "Secret=\(secrets.names["k\(number * 64 + $0)"]!)\n" }
        case .lists where number == 0:
            return lines(256) { "Volume=shop_v\($0):/v\($0)\n" }
                + lines(64) { "PublishPort=\(1_000 + $0):80\n" } + "[X-Service]\nPort=80\n"
                + lines(100) { "Domain=d\($0).test\n" }
        case .services, .lists, .dependencies: return ""
        }
    }
}

extension TestCluster {
    fileprivate var secrets: [String: [UInt8]] {
        let prefix = SystemKeys.secrets + "shop:".utf8
        return store.values.filter { $0.key.starts(with: prefix) }.reduce(into: [:]) {
            $0[String(decoding: $1.key.dropFirst(prefix.count), as: UTF8.self)] = $1.value
        }
    }

    /// The keys that name the project.
    fileprivate var ownKeys: [String] {
        store.keys.map { String(decoding: $0.dropFirst(), as: UTF8.self) }
            .filter { $0.contains("/shop:") }.sorted()
    }

    /// Every service has the edition in its unit, and in a secret variable. The last one may crash.
    fileprivate func plan(_ shape: Shape, _ edition: Int, count: Int? = nil, crashes: Bool = false)
        throws -> DeploymentPlan
    {
        var request = DeploymentRequest("shop", [])
        request.secrets = ProjectSecrets(
            shape.secrets(edition), stored: secrets, owned: record?.secrets ?? [])
        request.removesOrphans = true
        let count = count ?? shape.count
        for number in 0..<count {
            let needed = shape == .dependencies && number >= 35 ? 0..<35 : 0..<0
            var service = T.service(
                shape.name(number), crashes && number == count - 1 ? "crash" : "ok \(edition) 0",
                after: needed.reduce(into: [:]) { $0[shape.name($1)] = .serviceHealthy },
                "Environment=EDITION=\(edition)\n" + shape.options(of: number, request.secrets))
            try request.secrets.conceal(Concealment(outside: ["EDITION"]), in: &service)
            request.services.append(service)
        }
        return try DeploymentPlan(request, view, id: 1 + second, at: now)
    }

    /// Makes the writes, and runs in long ticks until the project has settled.
    fileprivate mutating func complete(_ writes: [GuardedWrite]) -> ProjectPhase? {
        commit(writes)
        for _ in 0..<40 where record?.isActive == true {
            skip(seconds: 20)
            run(seconds: 1)
        }
        return record?.phase
    }

    @discardableResult
    fileprivate mutating func up(
        at shape: Shape, _ edition: Int, count: Int? = nil, crashes: Bool = false
    )
        throws -> ProjectPhase?
    {
        complete(try plan(shape, edition, count: count, crashes: crashes).writes)
    }

    /// The edition of each stored unit whose secrets are stored too.
    fileprivate var editions: [String] {
        let known = secrets
        return view.desiredStates.compactMap { unit, spec in
            let file = UnitFile(spec.text)
            let isWhole = file.neededSecrets(of: try! UnitName(unit)).allSatisfy {
                known[$0] != nil
            }
            return isWhole ? file.value("Container", "Exec") : nil
        }
    }

    fileprivate mutating func remove() throws {
        _ = complete(try ProjectRemoval(of: "shop", view, id: 99, at: now).writes)
        guard record?.isActive == false else { return }
        commit(try ProjectVolumes(of: "shop", view).writes(afterDeletingOn: ["m1"]))
    }
}

/// `TestCluster` fails a test with any transaction that the store would refuse.
@Suite struct SizeTests {
    private var cluster = TestCluster()

    private func expect(
        _ edition: Int, in count: Int, at location: SourceLocation = #_sourceLocation
    ) {
        let editions = cluster.editions
        #expect(
            Set(editions) == ["ok \(edition) 0"] && editions.count == count,
            sourceLocation: location)
    }

    @Test(arguments: [Shape.services, .lists])
    mutating func aProjectAtTheLimitsIsCreatedChangedRolledBackAndRemoved(shape: Shape) throws {
        try live(at: shape)
    }

    @Test(arguments: [Shape.unitFiles, .secrets, .dependencies])
    mutating func soIsAProjectAtTheLimitsOfBytes(shape: Shape) throws { try live(at: shape) }

    private mutating func live(at shape: Shape) throws {
        if shape == .lists { cluster.planner = IngressPlanner() }
        for edition in 1...2 {
            #expect(try cluster.up(at: shape, edition) == .deployed)
        }
        #expect(try cluster.up(at: shape, 3, crashes: true) == .rolledBack)
        expect(2, in: shape.count)
        let rollback = try cluster.rollback(to: 1, secrets: Set(cluster.secrets.keys))
        #expect(cluster.complete(rollback.writes) == .deployed)
        expect(1, in: shape.count)
        #expect(cluster.record?.volumes.count == (shape == .lists ? 256 : 0))
        try cluster.remove()
        #expect(cluster.ownKeys == [])
    }

    @Test mutating func manyServicesAreRemovedByAFailedFirstDeploymentAndAsOrphans() throws {
        let failing = try cluster.plan(.services, 1, count: 70, crashes: true)
        #expect(cluster.complete(failing.writes) == .rolledBack && cluster.stored.isEmpty)
        #expect(try cluster.up(at: .services, 2, count: 70) == .deployed)
        #expect(try cluster.up(at: .services, 2, count: 1) == .deployed)
        expect(2, in: 1)
    }

    @Test(arguments: [
        (Shape.unitFiles, 3, [ServiceSwitch.Action.stop]),
        (.services, 100, [.restart, .stop, .start]),
    ])
    mutating func aLargeProjectIsRestartedStoppedAndStarted(
        shape: Shape, count: Int, actions: [ServiceSwitch.Action]
    ) throws {
        #expect(try cluster.up(at: shape, 1, count: count) == .deployed)
        for action in actions {
            let plan = try ServiceSwitch(
                action, [], of: "shop", cluster.view, id: cluster.second, at: cluster.now)
            #expect(plan.changed.count == count && cluster.complete(plan.writes) == .deployed)
            let targets = Set(cluster.view.desiredStates.values.map(\.target))
            #expect(targets == [action == .stop ? .loaded : .launched])
        }
    }

    @Test mutating func aStartThatIsInterruptedChangesNoUnitAndLeavesNothing() throws {
        let parts = GuardedWrite.transactions(try cluster.plan(.secrets, 1).writes)
        let other = try cluster.plan(.services, 2, count: 1)
        cluster.transact(parts[0])
        cluster.run(seconds: 3)
        #expect(parts.count > 1 && cluster.stored.isEmpty && !cluster.secrets.isEmpty)
        #expect(!cluster.holds(GuardedWrite.transactions(other.writes)[0]))
        try cluster.remove()
        #expect(cluster.ownKeys == [])
    }

    @Test mutating func aStartThatIsOvertakenWritesNoMore() throws {
        try cluster.up(at: .secrets, 1, count: 1)
        let parts = GuardedWrite.transactions(try cluster.plan(.secrets, 2, count: 1).writes)
        cluster.transact(parts[0])
        let next = parts[1].following(parts[0], storedAt: cluster.view.projectRevisions["shop"]!)
        #expect(cluster.holds(next))
        cluster.commit(try cluster.plan(.services, 3, count: 1).writes)
        #expect(!cluster.holds(next) && cluster.complete([]) == .deployed)
        expect(3, in: 1)
    }

    @Test mutating func onlyASmallDeploymentReplacesOneThatIsUnderWay() throws {
        cluster.commit(try cluster.plan(.services, 1, count: 1).writes)
        let busy = cluster
        let error = #expect(throws: PlanRefusal.self) { try busy.plan(Shape.secrets, 2) }
        #expect(error?.message.contains("martlet rollout follow") == true)
    }

    @Test mutating func aLeaderOfTheLastReleaseGetsNoDeploymentThatItCannotPerform() throws {
        cluster.put(SystemKeys.machines + "old".utf8, MachineRecord(runsProjects: true).encoded)
        let mixed = cluster
        let error = #expect(throws: PlanRefusal.self) { try mixed.plan(.secrets, 1, count: 1) }
        #expect(error?.message.contains("machine 'old' runs an earlier release") == true)
        #expect(try !mixed.plan(.services, 1, count: 1).writes.isEmpty)
    }

    @Test mutating func whatTheLeaderWouldNotReadIsRefused() throws {
        let volumes = (0..<8_000).map { "shop_\($0)" + String(repeating: "x", count: 100) }
        let start = DeploymentStart(keys: ProjectKeys(project: "shop"), view: cluster.view)
        for (record, words) in [
            (ProjectRecord(services: .init(repeating: .init(), count: 513)), "512 services"),
            (ProjectRecord(secrets: .init(repeating: "a", count: 8_193)), "8192 secrets"),
            (ProjectRecord(volumes: volumes), "768 KiB"),
        ] {
            let error = #expect(throws: PlanRefusal.self) { try start.writes(record, texts: []) }
            #expect(error?.message.contains(words) == true)
        }
    }

    @Test mutating func manyVolumesAreDeletedBySeveralCommands() throws {
        let volumes = (0..<1_500).map { "shop_v\($0)" }
        let record = ProjectRecord(phase: .deployed, volumes: volumes)
        cluster.put(SystemKeys.projects + "shop:".utf8, record.encoded)
        let commands = try ProjectVolumes(of: "shop", cluster.view).deletions.map(\.command)
        #expect(commands.allSatisfy { $0.count <= 1_024 })
        #expect(commands.flatMap { $0.filter { $0.hasPrefix("shop_v") } } == volumes.sorted())
    }

    @Test mutating func nothingGrowsOverManyDeployments() throws {
        var counts: [Int] = []
        for edition in 1...30 {
            let plan = try cluster.plan(.services, edition, count: 12, crashes: edition % 10 == 3)
            _ = cluster.complete(plan.writes)
            if edition % 10 == 6 {
                let rollback = try cluster.rollback(to: nil, secrets: Set(cluster.secrets.keys))
                #expect(cluster.complete(rollback.writes) == .deployed)
            }
            if edition >= 20, edition % 10 == 0 { counts.append(cluster.ownKeys.count) }
        }
        #expect(Set(counts).count == 1 && cluster.secrets.count <= 120)
        try cluster.remove()
        #expect(cluster.ownKeys == [])
    }

    @Test mutating func aLargeVersionLosesItsPlainValuesAndLeavesTheHistoryWhole() throws {
        let padding = Shape.unitFiles.options(of: 0, ProjectSecrets())
        try cluster.up(
            (0..<5).map { T.service("s\($0)", "ok 1 0", "Environment=EDITION=planted\n" + padding) }
        )
        _ = cluster.complete([])
        try cluster.up(at: .services, 2, count: 5)
        while let rewrite = HistoryConcealment(of: "shop", cluster.view)?.next(
            Array(cluster.store.values))
        {
            cluster.transact(rewrite)
        }
        let rollback = try cluster.rollback(to: 1, secrets: Set(cluster.secrets.keys))
        #expect(
            rollback.plan.entries.allSatisfy {
                $0.wanted?.text.prefix(300).contains("planted") == false
            })
        for edition in 3...11 {
            try cluster.up(at: .services, edition, count: 1)
        }
        #expect(cluster.ownKeys.count { $0.hasPrefix("history-units/") } == 10)
    }

    @Test mutating func aRemovalIsListedWithWhatHoldsItUp() throws {
        try cluster.up(at: .services, 1, count: 2)
        try cluster.down()
        let report = { (cluster: TestCluster) in
            ProjectController.report(refusal: "no space", of: "shop", cluster.view)
        }
        cluster.transact(try #require(report(cluster)))
        let listed = { (cluster: TestCluster) in
            RolloutList(cluster.view, unread: [], scope: nil, at: cluster.now).rollouts.first
        }
        let removal = try #require(listed(cluster))
        #expect(removal.what == "Compose removal" && removal.progress == "0 of 2 services done")
        #expect(removal.note?.hasSuffix("write: no space") == true && report(cluster) == nil)
        #expect(throws: PlanRefusal.self) { try removal.action(for: .abort) }
        cluster.run(seconds: 1)
        #expect(
            listed(cluster)?.note == nil && listed(cluster)?.waiting.contains("stopping") == true)
    }
}
