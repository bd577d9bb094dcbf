import CloudConfig
import Testing

@Suite struct PlanTests {
    private let key = sampleKey + " one"
    private let keyFile = "/home/core/.ssh/authorized_keys"

    @Test func keysReplaceOnlyTheirOwnBlock() throws {
        func file(_ keys: String, over old: String) throws -> String {
            let facts = machine {
                $0.files[keyFile] = Plan.Entry(
                    path: keyFile, content: .file(Array(old.utf8), mode: 0o600))
            }
            let entry = try #require(
                try plan(read("ssh_authorized_keys: [\(keys)]"), for: facts)[keyFile])
            return String(entry.dropFirst("600 500:501 ".count))
        }
        let first = try file(key, over: "ssh-rsa AAAA own")
        #expect(first.hasPrefix("ssh-rsa AAAA own\n") && first.contains("\n\(key)\n"))
        #expect(try file(key, over: first) == first)
        #expect(
            try file(sampleKey + " two", over: first)
                == first.replacing(key, with: sampleKey + " two"))
        #expect(try file("", over: first) == "ssh-rsa AAAA own\n")
    }

    @Test func keysWithoutTheUserCoreWarn() throws {
        let plan = try plan(read("ssh_authorized_keys: [\(key)]"), for: MachineFacts())
        #expect(plan.entries.isEmpty && plan.diagnostics.map(\.kind) == [.warning])
        #expect(plan.diagnostics[0].message.contains("no user 'core'"))
    }

    @Test(
        arguments: [
            ("core", "500:0"), ("core:", "500:501"), (":sudo", "0:27"), ("7:8", "7:8"),
            ("nobody", nil), ("core:nogroup", nil),
        ] as [(String, String?)])
    func owners(owner: String, ids: String?) throws {
        let plan = try plan(read("write_files: [{path: /a, owner: '\(owner)'}]"))
        #expect(plan["/a"] == ids.map { "644 \($0) " })
        #expect(plan.diagnostics.map(\.kind) == (ids == nil ? [.error] : []))
    }

    @Test func aFileCannotBeADirectory() {
        let reading = read("write_files:\n- path: /a/b\n- path: /a.txt\n- path: /a")
        #expect(reading.draft.pathConflicts.map(\.line) == [5])
    }

    @Test func hostNamesInOrderOfPrecedence() throws {
        func name(_ reading: Reading, _ change: (inout MachineFacts) -> Void) throws -> String? {
            try plan(reading, for: machine(change), naming: .ensure).hostName
        }
        let cluster = try read(case: "09-cluster")
        #expect(try name(read("hostname: a.example.org")) { _ in } == "a.example.org")
        #expect(try name(read("hostname: my_host")) { _ in } == "my-host")
        #expect(try name(cluster) { $0.addresses = ["10.0.0.1"] } == "m1")
        #expect(try name(cluster) { $0.addresses = ["10.0.0.3"] } == "n1")
        #expect(try name(cluster) { ($0.hostName, $0.leasedHostName) = ("martlet", "n7") } == "n7")
        #expect(try name(cluster) { $0.hostName = "localhost" } == "martlet-01234567")
        #expect(try plan(read("")).hostName == nil)
    }

    private func refusal(
        _ reading: Reading, naming: Plan.Naming = .ensure, _ change: (inout MachineFacts) -> Void
    ) throws -> String {
        let plan = try plan(reading, for: machine(change), naming: naming)
        #expect(plan.abandonsData == plan.diagnostics.contains { $0.kind == .error })
        return plan.diagnostics.map(\.message).joined()
    }

    @Test func storeDataKeepsItsHostName() throws {
        #expect(try refusal(read("hostname: b")) { $0.stores = ["n1"] }.contains("'hostname: n1'"))
        #expect(
            try refusal(read(""), naming: .verify) { $0.stores = ["a"] }.contains("'hostname: a'"))
        #expect(try refusal(read("hostname: n1.example.org")) { $0.stores = ["n1"] } == "")
        #expect(try refusal(read("hostname: a")) { $0.stores = ["a"] } == "")
        #expect(try refusal(read(""), naming: .leave) { $0.stores = ["a", "b"] } == "")
        #expect(
            try refusal(read("hostname: b")) { $0.hasJoined = true }.contains("cannot be renamed"))
    }

    @Test func joiningAbandonsNoOtherCluster() throws {
        let cluster = try read(case: "09-cluster")
        func joined(_ role: CloudConfig.Cluster.Role, ca: String, isDone: Bool = true) throws
            -> String
        {
            try refusal(cluster) {
                ($0.clusterRole, $0.caCertificate, $0.hasJoined) = (role, Array(ca.utf8), isDone)
            }
        }
        #expect(try refusal(cluster) { $0.stores = ["n1"] }.contains("martlet store backup"))
        #expect(try joined(.member, ca: "OTHER").contains("another CA"))
        #expect(try joined(.worker, ca: "CERTIFICATE").contains("joined as a worker"))
        #expect(try joined(.member, ca: "CERTIFICATE") == "")
        #expect(try joined(.worker, ca: "OTHER", isDone: false) == "")
    }

    @Test func aCloudConfigFromBeforeARotationLeavesTheCAAlone() throws {
        let cluster = try read(case: "09-cluster")
        func rotated(from old: String) -> MachineFacts {
            machine {
                ($0.clusterRole, $0.caCertificate, $0.hasJoined) = (
                    .member, Array("NEW".utf8), true
                )
                $0.rotatedCA = RotatedCA(signer: "4567", fingerprints: [old, "4567"])
            }
        }
        let own = try plan(cluster, for: rotated(from: "0123"))
        #expect(!own.abandonsData && own[Paths.caCertificate] == nil && own[Paths.caKey] == nil)
        #expect(own[Paths.joinSettings]?.contains("token = martlet1.4567.s3cret") == true)
        #expect(try plan(cluster, for: rotated(from: "89ab")).abandonsData)
    }
}

@Suite struct UnitRequestTests {
    private func units(_ content: String) -> [CloudConfig.Unit] {
        read("coreos: {units: [{name: a@1.service, command: start, content: \(content)}]}").draft
            .units
    }

    @Test func aCommandRunsOncePerBootAndAgainAfterAChange() {
        var log = CommandLog()
        let first = UnitRequests(units("x"), changed: [], log: log)
        #expect(first.starts == ["a@1.service"] && first.commands.isEmpty)
        log.record(first.units[0])
        #expect(UnitRequests(units("x"), changed: [], log: log).units.isEmpty)
        for again in [
            UnitRequests(units("z"), changed: [], log: log),
            UnitRequests(units("x"), changed: ["a@.service"], log: log),
        ] {
            #expect(again.commands.map(\.verb) == [.tryRestart] && again.starts == first.starts)
        }
    }

    @Test func unitsThatNeedTheCluster() {
        let after = [
            ["b"], ["martlet-discovery.service"], ["network.target"], ["martlet-update.service"],
        ]
        #expect(
            UnitRequests.orderedAfterDaemons(["a", "b", "c", "d"], after: after) == ["a", "b"])
    }

    @Test(
        arguments: [
            (["ActiveState": "active"], .done), (["ConditionTimestampMonotonic": "100"], .done),
            (["ConditionTimestampMonotonic": "99"], .notStarted), (["Job": "7"], .pending),
            (["LoadState": "masked"], .notLoaded("masked")),
            (["ActiveState": "failed", "Result": "timeout"], .failed("timeout")),
            (["ActiveState": "activating", "SubState": "auto-restart"], .restarting),
        ] as [([String: String], StartResult)])
    func startResults(properties: [String: String], result: StartResult) {
        let usual = ["LoadState": "loaded", "ActiveState": "inactive"]
        #expect(StartResult(since: 100) { properties[$0] ?? usual[$0] ?? "" } == result)
    }
}
