import Base
import ClusterModel
import Plans
import Records
import Testing
import UnitFiles
import Wire

@testable import Projects

/// A project whose variables and secrets go the way that `up` takes them.
struct Shop {
    var cluster = TestCluster()
    /// The variables that come from `.env`.
    var outside: Set<String> = ["KEY", "OLD", "EDITION"]
    /// It deploys as 66f1161e did, which concealed only those.
    var isReleased = false
    var source = ProjectSource(folder: "laptop:/shop")

    init() {
        let machine = MachineRecord(
            runsProjects: true, takesSecretVariables: true, takesSecretFiles: true)
        cluster.put(SystemKeys.machines + "m1".utf8, machine.encoded)
    }

    var secrets: [String: [UInt8]] {
        let prefix = SystemKeys.secrets + "shop:".utf8
        return cluster.store.filter { $0.key.starts(with: prefix) }.reduce(into: [:]) {
            $0[String(decoding: $1.key.dropFirst(prefix.count), as: UTF8.self)] = $1.value.value
        }
    }

    /// Each service has lines that are separated by ";". "@token" is the secret with `token` in it.
    func plan(
        _ services: KeyValuePairs<String, String>, token: String = "", commit: String = ""
    ) throws -> DeploymentPlan {
        var request = DeploymentRequest("shop", [])
        request.secrets = ProjectSecrets(
            [("token", Array(token.utf8))], stored: secrets, owned: cluster.record?.secrets ?? [])
        for (name, lines) in services {
            var service = TestCluster.service(
                name, "ok 0",
                lines.replacing(";", with: "\n").replacing(
                    "@token", with: request.secrets.names["token"]!))
            let literals = isReleased ? [] : Set(PlainVariables(service.text).values.keys)
            let wanted = Concealment(outside: outside, literals: literals, takesFiles: !isReleased)
            try request.secrets.conceal(wanted, in: &service)
            request.services.append(service)
        }
        request.removesOrphans = true
        request.origin.commit = commit
        request.source = isReleased ? nil : source
        return try DeploymentPlan(request, cluster.view, id: cluster.second + 1, at: cluster.now)
    }

    /// Returns what it has asked about.
    @discardableResult
    mutating func up(
        _ services: KeyValuePairs<String, String>, token: String = "", commit: String = ""
    ) throws -> [String] {
        let plan = try plan(services, token: token, commit: commit)
        cluster.commit(plan.writes)
        cluster.settle()
        return plan.losses
    }

    func rollback(to version: UInt64? = nil) throws -> Rollback {
        try cluster.rollback(to: version, secrets: Set(secrets.keys))
    }

    @discardableResult
    mutating func rollBack(to version: UInt64? = nil) throws -> Rollback {
        let rollback = try rollback(to: version)
        cluster.commit(rollback.writes)
        #expect(cluster.settle() == .succeeded)
        return rollback
    }

    func unit(_ service: String) -> ServiceUnit {
        let name = try! UnitName("shop:\(service).service")
        return ServiceUnit(service, name, text: cluster.view.desiredStates["\(name)"]?.text ?? "")
    }

    func values(_ key: String, of service: String) -> [String] {
        unit(service).file.settings.filter { $0.key == key }.map(\.value)
    }

    func variables(of service: String) -> [String: String] {
        unit(service).variables(secrets).mapValues { String(decoding: $0, as: UTF8.self) }
    }
}

private let data = "Volume=shop_data:/data;[X-Martlet];"
private let site = ";[X-Service];Port=80;"
private let opensToAll = "opens the domain 'a.test' to all addresses, and not only to 10.0.0.0/8"

/// What `up` asks about.
@Suite struct LossTests {
    private var shop = Shop()

    @Test(
        arguments: [
            ("Standby=15s", "", "deletes the standby copy of the volume 'shop_data'"),
            ("Standby=15s", "Standby=no", "deletes the standby copy"),
            ("Standby=15s", "Standby=1m", nil), ("", "Standby=15s;Backup=keep=9", nil),
            ("Backup=keep=20 keep-days=90", "", "from keep=20 keep_days=90 to keep=3 keep_days=7"),
            ("", "Backup=keep=9 keep-days=6", "shortens the retention of the volume 'shop_data'"),
            ("", "Backup=keep=2", "shortens"), ("Backup=1h", "", nil),
            ("", "Backup=no", "turns off the backups of the volume 'shop_data'"),
            ("", "Ephemeral=yes", "turns off the backups"), ("Backup=no", "Backup=keep=1", nil),
        ] as [(String, String, String?)])
    mutating func ofVolumes(old: String, new: String, loss: String?) throws {
        #expect(try shop.up(["db": data + old]) == [])
        #expect(shop.cluster.record?.phase == .deployed)
        let losses = try shop.up(["db": data + new])
        #expect(losses.map { $0.contains(loss ?? "") } == (loss == nil ? [] : [true]), "\(losses)")
    }

    @Test mutating func aReplacedValueIsKnownAfterItsServiceHasGone() throws {
        for key in 1...2 { try shop.up(["web": "Label=1", "worker": "Environment=KEY=\(key)"]) }
        try shop.up(["web": "Label=1"])
        #expect(try shop.plan(["web": "Label=1", "worker": "Environment=KEY=2"]).losses == [])
        #expect(
            try shop.plan(["web": "Label=1", "worker": "Environment=KEY=1"]).losses == [
                "returns the variable 'KEY' of 'worker' to an earlier value"
            ])
        #expect(
            try shop.plan(["web": "Label=1", "renamed": "Environment=KEY=1"]).losses.count == 1)
        shop.outside = []
        #expect(
            try shop.plan(["web": "Label=1", "worker": "Environment=KEY=1"]).losses == [
                "replaces the secret value of 'KEY' in 'worker' with a plain one"
            ])
    }

    @Test mutating func aCheckoutWithoutItsVariablesWouldDeployTheirDefaults() throws {
        try shop.up(["web": "Environment=KEY=rotated;Environment=OLD=1"])
        shop.outside = []
        #expect(
            try shop.plan(["web": "Environment=KEY=default"]).losses == [
                "replaces the secret value of 'KEY' in 'web' with a plain one"
            ])
    }

    @Test(arguments: [false, true], [false, true])
    mutating func aRenamedServiceDoesNotBringAKeyBack(wasDefault: Bool, isDefault: Bool) throws {
        let outside = shop.outside
        shop.outside = wasDefault ? [] : outside
        try shop.up(["web": "Environment=KEY=leaked"])
        shop.outside = outside
        try shop.up(["web": "Environment=KEY=rotated"])
        shop.outside = isDefault ? [] : outside
        let losses = try shop.plan(["site": "Environment=KEY=leaked"]).losses
        #expect(losses.count == 1 && losses[0].contains("'KEY'"))
        #expect(try shop.plan(["site": "Environment=KEY=other"]).losses == [])
    }

    @Test mutating func aPolicyBelongsToTheVolumeAndNotToAService() throws {
        try shop.up(["db": data + "Standby=1m", "dump": data])
        #expect(try shop.up(["db": data, "dump": data + "Standby=1m"]) == [])
        #expect(try shop.up(["db": data]) == ["deletes the standby copy of the volume 'shop_data'"])
    }

    @Test(
        arguments: [
            ("Domain=a.test allow=10.0.0.0/8", "Domain=a.test", opensToAll),
            ("Domain=a.test allow=10.0.0.0/8", "Domain=a.test allow=10.1.0.0/16,10.2.3.4", nil),
            ("Domain=a.test allow=10.0.0.0/8", "Domain=a.test allow=10.0.0.0/7", "to 10.0.0.0/7,"),
            ("Domain=a.test allow=0.0.0.0/0", "Domain=a.test allow=1.2.3.4,::1", "to ::1,"),
            ("Domain=a.test allow=fd00::/8", "Domain=a.test allow=fd12::/16", nil),
            ("Domain=a.test password=staff", "Domain=a.test allow=::1", "without the password"),
            (
                "Domain=a.test;Domain=a.test/x password=staff", "Domain=a.test",
                "'a.test/x' to clients"
            ),
            ("Domain=a.test/x password=staff;Domain=b.test", "Domain=a.test/xy;Domain=b.test", nil),
            (
                "Domain=a.test allow=::1", "Domain=a.test allow=::1;Domain=a.test/x",
                "'a.test/x' to all"
            ),
            ("Domain=*.a.test allow=::1;Domain=b.test", "Domain=x.a.test", "'x.a.test' to all"),
            ("Domain=a.test allow=::1", "Domain=b.test", "'b.test' to all"),
            (
                "Domain=a.test allow=::1", "Domain=a.test allow=::1;Domain=b.test redirect=a.test",
                nil
            ),
            ("Domain=a.test allow=::1", "", nil), ("Domain=a.test", "Domain=a.test b.test", nil),
            (
                "Domain=a.test;IngressPort=2222 allow=::1", "IngressPort=2222",
                "the port 2222/tcp to all"
            ),
            (
                "Domain=a.test;IngressPort=2222 allow=::1", "Domain=a.test;[X-Martlet];Public=2222",
                "publishes the port 2222"
            ),
            (
                "Domain=a.test;IngressPort=2222 allow=::1", "Domain=a.test;[X-Martlet];Public=2223",
                "and not only to ::1"
            ),
            ("Domain=a.test;IngressPort=2222", "Domain=a.test;[X-Martlet];Public=2223", nil),
            (
                "Domain=a.test;IngressPort=2222 allow=::1;[X-Martlet];Public=25",
                "Domain=a.test;IngressPort=2222 allow=::1;[X-Martlet];Public=25;Public=587", nil
            ),
        ] as [(String, String, String?)])
    mutating func ofDomains(old: String, new: String, loss: String?) throws {
        #expect(try shop.up(["web": site + old]) == [])
        #expect(shop.cluster.record?.phase == .deployed)
        let losses = try shop.plan(["web": site + new]).losses
        #expect(losses.map { $0.contains(loss ?? "") } == (loss == nil ? [] : [true]), "\(losses)")
    }

    @Test mutating func aReplacedValueIsKnownLongAfterItHasLeftTheHistory() throws {
        let web = { (key: String, edition: Int) in
            "Environment=KEY=\(key);Environment=EDITION=\(edition);[X-Martlet];Secret=@token:token"
        }
        try shop.up(["web": web("leaked", 0)], token: "leaked")
        for edition in 1...25 {
            #expect(try shop.up(["web": web("new", edition)], token: "new") == [])
        }
        #expect(!shop.secrets.values.contains { $0.contains(Array("leaked".utf8)) })
        #expect(
            try shop.plan(["web": web("leaked", 26)], token: "leaked").losses == [
                "returns the variable 'KEY' of 'web' to an earlier value",
                "returns the secret 'token' of 'web' to an earlier value",
            ])
        #expect(try shop.plan(["renamed": web("leaked", 26)], token: "new").losses.count == 1)
        try shop.cluster.down()
        shop.cluster.settle()
        #expect(shop.secrets.isEmpty)
    }

    @Test mutating func theHistoryHasTheValuesThatAnEarlierReleaseHasReplaced() throws {
        let web = { (key: String) in "Environment=KEY=\(key);[X-Martlet];Secret=@token:token" }
        for value in ["1", "2"] { try shop.up(["web": web(value)], token: value) }
        shop.cluster.put(SystemKeys.secrets + "shop:\(ReplacedSecrets.name)".utf8, nil)
        #expect(try shop.plan(["web": web("1")], token: "1").losses.count == 2)
    }

    @Test mutating func aValueThatFailedOrThatAnotherServiceHasIsNotAnEarlierOne() throws {
        let (one, two) = ("Environment=KEY=1", "Environment=KEY=2")
        try shop.up(["a": one, "b": one])
        try shop.up(["a": two + ";Exec=crash", "b": two])
        #expect(shop.cluster.record?.phase == .rolledBack)
        #expect(try shop.up(["a": two, "b": one]) == [])
        #expect(try shop.plan(["a": one, "b": one]).losses.count == 1)
        #expect(try shop.up(["a": two, "b": two]) == [])
    }

    @Test func whatChangesOftenPushesOutNoKey() {
        let use = { (service: Int, title: String, value: Int) in
            SecretUse(service: "\(service)", title: title, value: Array("\(value)".utf8))
        }
        var replaced = ReplacedSecrets(stored: nil)
        replaced.add([use(0, "key", 0)])
        for edition in 0..<12 { replaced.add((0..<256).map { use($0, "edition", edition) }) }
        let stored = replaced.encoded
        #expect(stored.count < 65_000 && ReplacedSecrets(stored: stored) == replaced)
        #expect(
            replaced.returning([use(0, "key", 0)], after: [use(0, "key", 1)], others: []).count == 1
        )
    }

    /// These bytes are a stored format.
    @Test func storedHashesKeepTheirMeaning() {
        let use = { (value: String) in
            SecretUse(service: "web", title: "variable 'KEY'", value: Array(value.utf8))
        }
        var replaced = ReplacedSecrets(stored: nil)
        replaced.add([use("1")])
        #expect(
            String(decoding: replaced.encoded, as: UTF8.self)
                == "martlet-replaced-1:69184cb60d3a29c2bdfa06f63eda7093")
    }

    @Test mutating func aFailedDeploymentIsUndoneWholeAndSaysWhatThatOpens() throws {
        try shop.up(["web": "Environment=KEY=1" + site + "Domain=a.test"])
        let before = shop.unit("web").text
        let plan = try shop.plan([
            "web": "Exec=crash;Environment=KEY=2" + site + "Domain=a.test allow=10.0.0.0/8"
        ])
        shop.cluster.commit(plan.writes)
        shop.cluster.settle()
        #expect(shop.unit("web").text == before && shop.variables(of: "web") == ["KEY": "1"])
        #expect(
            plan.lossesByFailure == [
                opensToAll, "returns the variable 'KEY' of 'web' to an earlier value",
            ])
    }

    @Test mutating func thePlanHasOnlyValuesThatAreNotSecret() throws {
        let db = { (number: Int, more: String) in
            """
            Environment=LEVEL=l\(number);Environment=KEY=planted\(number);\
            Environment=DB_PASSWORD=planted\(number);Environment=URL=db://a:planted\(number)@db;\
            Environment=SK=planted\(number)abcdefghijklmnop;Label=a=planted\(number);\
            HealthCmd=login planted\(number);\(data)\(more);[Service];MemoryMax=\(number << 28)
            """
        }
        try shop.up(["db": db(1, "Standby=15s")])
        let plan = try shop.plan(["db": db(2, "Backup=1h")])
        #expect(
            plan.values(of: plan.entries[0]).map(\.text) == [
                "Backup: (none) -> 1h", "MemoryMax: 256M -> 512M", "Standby: 15s -> (none)",
            ])
        #expect(plan.entries[0].details.contains("Environment (DB_PASSWORD KEY LEVEL SK URL)"))
    }

    @Test func noVariableIsShownWhileThoseFromOutsideArePlain() throws {
        var cluster = TestCluster()
        try cluster.deploy([TestCluster.service("web", "ok 0", "Environment=LEVEL=1")])
        let plan = try cluster.up([TestCluster.service("web", "ok 0", "Environment=LEVEL=2")])
        #expect(plan.entries[0].action == .update && plan.values(of: plan.entries[0]) == [])
    }

    // MARK: Commits

    private func isOlder(_ commit: String, at time: UInt64 = 0, _ relation: Checkout.Relation)
        -> Bool
    {
        RunningCommit(of: "shop", shop.cluster.view)?
            .loss(to: Checkout(commit: commit, time: time, running: relation)) != nil
    }

    @Test mutating func anOlderCommit() throws {
        try shop.up(["web": "Label=1"], commit: "aaaa")
        shop.cluster.skip(seconds: 1_000)
        try shop.up(["web": "Label=2"], commit: "bbbb-dirty")
        #expect(isOlder("aaaa", .descendant) && isOlder("aaaa-dirty", .descendant))
        #expect(!isOlder("bbbb", .descendant) && !isOlder("cccc", .ancestor))
        #expect(isOlder("cccc", at: 5, .other(time: 6)) && !isOlder("cccc", at: 6, .other(time: 6)))
        #expect(isOlder("cccc", at: 900, .missing(isShallow: false)))
        #expect(!isOlder("cccc", at: 2_000, .missing(isShallow: false)))
        #expect(!isOlder("cccc", at: 900, .missing(isShallow: true)))
        #expect(isOlder("aaaa", .missing(isShallow: true)))
    }

    @Test mutating func theRunningCommitIsThatOfTheCodeWhichRuns() throws {
        let running = { (shop: Shop) in RunningCommit(of: "shop", shop.cluster.view)?.hash }
        try shop.up(["web": "Label=1"], commit: "aaaa")
        try shop.up(["web": "Label=2"], commit: "bbbb")
        try shop.up(["web": "Exec=crash"], commit: "cccc")
        #expect(running(shop) == "bbbb")
        let restart = try ServiceSwitch(
            .restart, [], of: "shop", shop.cluster.view, id: 7, at: shop.cluster.now)
        shop.cluster.commit(restart.writes)
        shop.cluster.settle()
        #expect(running(shop) == "bbbb")
        try shop.rollBack(to: 1)
        #expect(running(shop) == "aaaa" && !isOlder("bbbb", .missing(isShallow: true)))
        shop.cluster.commit(try shop.plan(["web": "Label=4"], commit: "dddd").writes)
        #expect(running(shop) == "dddd")
        try shop.up(["web": "Label=5"])
        #expect(running(shop) == nil)
    }
}

/// What a rollback keeps.
@Suite struct KeptProtectionTests {
    private var shop = Shop()

    @Test mutating func itTakesBackTheProgramAndNothingElse() throws {
        let plain = "Environment=KEY=1;" + data + "Secret=@token:token" + site + "Domain=a.test"
        let guarded =
            "Environment=KEY=2;" + data + "Secret=@token:token;Backup=keep=20;Standby=15s" + site
            + "Domain=a.test password=@token allow=10.0.0.0/8"
        try shop.up(["web": "Label=1;" + plain], token: "1")
        try shop.up(["web": "Label=2;" + guarded], token: "2")
        let rollback = try shop.rollBack()
        #expect(rollback.warnings == [])
        #expect(rollback.plan.entries.map(\.details) == [["Label"]])
        #expect(
            rollback.notes.contains(
                "the rollback keeps what is set now: the standby of 'web', the backup of 'web', who "
                    + "may reach 'a.test', the secret 'token', the variable 'KEY'"))
        #expect(
            shop.values("Label", of: "web") == ["1"] && shop.variables(of: "web") == ["KEY": "2"])
        #expect(try shop.plan(["web": "Label=1;" + guarded], token: "2").writes.isEmpty)
        #expect(try shop.rollback(to: 1).writes.isEmpty)
    }

    @Test mutating func aServiceThatDiffersOnlyInThatDoesNotRestart() throws {
        try shop.up(["web": "Label=1", "db": "Environment=KEY=1;" + data + "Backup=no;CPU=1"])
        try shop.up(["web": "Label=2", "db": "Environment=KEY=2;" + data + "CPU=1;Standby=1m"])
        #expect(try shop.rollBack().plan.changedServices == ["web"])
    }

    @Test mutating func itIsRefusedIfNothingElseDiffers() throws {
        for key in 1...2 { try shop.up(["web": "Environment=KEY=\(key)"]) }
        let deployed = shop
        let refusal = #expect(throws: PlanRefusal.self) { _ = try deployed.rollback() }
        #expect(refusal?.message.contains("only in the variable 'KEY'") == true)
    }

    @Test mutating func aRollbackCannotPublishThePortThatItTakesFromTheIngress() throws {
        try shop.up(["cache": "PublishPort=6380:80"])
        try shop.up(["cache": "Label=1" + site + "Domain=a.test;IngressPort=6380"])
        let deployed = shop
        let refusal = #expect(throws: PlanRefusal.self) { _ = try deployed.rollback() }
        #expect(String(describing: refusal).contains("until this deployment is complete"))
    }

    @Test mutating func aVolumeKeepsThePolicyOfAServiceThatGoes() throws {
        try shop.up(["old": data])
        try shop.up(["db": data + "Standby=1m", "dump": data + "Backup=keep=9"])
        #expect(try shop.rollBack().warnings == [])
        #expect(shop.unit("old").spec.standby != nil && shop.unit("old").spec.backup?.keep == 9)
    }

    @Test mutating func itAsksAboutWhatItCannotKeep() throws {
        try shop.up(["db": data + "MachineID=m1"])
        try shop.up(["db": data + "Standby=1m"])
        #expect(
            try shop.rollback().warnings == [
                "this deletes the standby copy of the volume 'shop_data'"
            ]
        )
    }

    @Test(arguments: [
        ("a.test allow=::1", "a.test allow=::2", ["a.test allow=::2"]),
        ("a.test allow=::1", "a.test", ["a.test allow=::1"]),
        ("a.test b.test", "a.test;Domain=b.test allow=::2", ["a.test", "b.test allow=::2"]),
        ("a.test", "a.test;Domain=a.test/x allow=::2", ["a.test", "a.test/x allow=::2"]),
        ("a.test/x", "a.test allow=::2", ["a.test/x allow=::2"]),
        ("a.test sticky=yes", "b.test allow=::2", ["a.test allow=::2 sticky=yes"]),
    ])
    mutating func noDomainOpens(old: String, new: String, kept: [String]) throws {
        try shop.up(["web": "Label=1" + site + "Domain=" + old])
        try shop.up(["web": "Label=2" + site + "Domain=" + new])
        #expect(try shop.rollBack().warnings == [] && shop.values("Domain", of: "web") == kept)
    }

    @Test mutating func aServiceThatComesBackGetsThePresentValuesOfWhatItShared() throws {
        let (old, file) = (
            "Environment=KEY=1;Environment=OLD=1", ";[X-Martlet];Secret=@token:token"
        )
        try shop.up(["web": old + file, "worker": old + file], token: "1")
        try shop.up(["web": "Environment=KEY=2" + file], token: "2")
        #expect(try shop.rollBack().warnings == [])
        for service in ["web", "worker"] {
            #expect(shop.variables(of: service) == ["KEY": "2", "OLD": "1"])
            #expect(shop.unit(service).spec.secrets.contains("token.2"))
        }
        try shop.cluster.down()
        shop.cluster.settle()
        #expect(shop.secrets.isEmpty)
    }

    @Test mutating func itAsksIfARenamedServiceWouldGetItsOldValue() throws {
        try shop.up(["api": "Environment=KEY=1"])
        try shop.up(["web": "Environment=KEY=2"])
        #expect(
            try shop.rollback().warnings == [
                "this returns the variable 'KEY' of 'api' to an earlier value"
            ])
    }

    @Test mutating func aLeakedValueThatWasRemovedIsNotNeeded() throws {
        for number in 1...2 { try shop.up(["web": "Label=\(number);Environment=KEY=\(number)"]) }
        shop.cluster.put(SystemKeys.secrets + "shop:web.env.1".utf8, nil)
        try shop.rollBack()
        #expect(
            shop.values("Label", of: "web") == ["1"] && shop.variables(of: "web") == ["KEY": "2"])
    }

    @Test mutating func itAsksBeforeItTakesBackTheSecretOfADeploymentThatHangs() throws {
        try shop.up(["web": "Environment=KEY=1"])
        shop.cluster.commit(try shop.plan(["web": "Exec=hang;Environment=KEY=wrong"]).writes)
        shop.cluster.run(seconds: 5)
        #expect(
            try shop.rollBack().warnings.count == 1 && shop.variables(of: "web") == ["KEY": "1"])
    }

    @Test mutating func aRoleThatCannotReadSecretsIsAsked() throws {
        for key in 1...2 { try shop.up(["web": "Environment=KEY=\(key)"]) }
        let history = DeploymentHistory(of: "shop", shop.cluster.view)
        let rollback = try Rollback(
            to: 1, in: history, units: shop.cluster.store[history.keys.units(1)], secrets: nil,
            by: "ann", id: 9, at: shop.cluster.now)
        #expect(
            rollback.warnings == ["this returns the variable 'KEY' of 'web' to an earlier value"])
    }
}
