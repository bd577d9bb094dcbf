import Catalog
import DNS
import Names
import NetworkModel
import Testing
import Wire

@Suite struct ServiceNameTests {
    private var cluster = NetworkCluster(machines: 2)

    /// `namespace` is nil for a client that is no container.
    private func resolve(_ name: String, in namespace: String? = nil, type: RecordType = .a)
        -> String
    {
        var resolver = NameResolver(
            domain: DomainName("martlet")!, skyDomain: DomainName("skydns.local")!)
        (resolver.machine, resolver.clientNamespace) = ("m1", namespace)
        resolver.clientNetworks = namespace.map { [$0 + "_default"] } ?? []
        guard
            case .answer(let answer, _) = resolver.resolve(
                Question(DomainName(name)!, type, id: 1), in: cluster.catalog)
        else { return "forwarded" }
        let addresses = answer.records.compactMap { record -> String? in
            if case .address(let address) = record.content { "\(address)" } else { nil }
        }
        return answer.code == .noSuchName ? "unknown" : addresses.joined(separator: " ")
    }

    @Test(arguments: [
        ("off", "10.24.18.9", "db", true), ("off", "10.24.18.9", "db.default", true),
        ("m1", "10.24.16.9", "db", false), ("off", "10.88.0.9", "db", false),
        ("off", "10.24.18.9", "db.com", false),
    ])
    mutating func aMachineThatLeftTheNetworkLosesNames(
        machine: String, client: String, name: String, isLost: Bool
    ) {
        cluster.submit("db.service")
        var resolver = NameResolver(
            domain: DomainName("martlet")!, skyDomain: DomainName("skydns.local")!)
        (resolver.machine, resolver.clientNamespace) = (machine, "")
        let question = Question(DomainName(name)!, .a, id: 1)
        let lost = resolver.lostService(question, from: client, in: cluster.catalog)
        #expect(lost == (isLost ? "db" : nil))
    }

    @Test mutating func aSharedNetworkGivesBareNamesOnlyWithIsolation() {
        cluster.submit("shop:db.service", "Port=80\n[X-Network]\nNetwork=blog_default")
        #expect(resolve("db", in: "blog") == "forwarded")
        cluster.put(SystemKeys.isolation, [])
        #expect(resolve("db", in: "blog") == cluster.address("shop:db"))
        #expect(resolve("db", in: "other") == "forwarded")
        cluster.submit("blog:db.service")
        #expect(resolve("db", in: "blog") == cluster.address("blog:db"))
    }

    @Test mutating func aBareNameMeansTheOwnNamespaceAlone() {
        for unit in ["db.service", "staging:db.service"] { cluster.submit(unit) }
        let (production, staging) = (cluster.address("db"), cluster.address("staging:db"))
        #expect(production != staging)
        #expect(resolve("db", in: "") == production && resolve("DB", in: "staging") == staging)
        #expect(resolve("db", in: "other") == "forwarded" && resolve("db") == "forwarded")
        #expect(
            resolve("db.default", in: "other") == production
                && resolve("db.svc.martlet") == production)
        #expect(
            resolve("db.staging.svc.martlet") == staging
                && resolve("db.staging.svc.cluster.local") == staging)
    }

    @Test(arguments: [
        ("my-shop-api-1", "10.24.16.9"), ("my_shop-api-2", "10.24.17.9"),
        ("my_shop_api_2", "10.24.17.9"), ("my_shop-api-3", "forwarded"),
        ("my_shop_api", "api"), ("my_shop-db-1", "db"), ("my_shop-db-2", "forwarded"),
        ("tasks.api", "10.24.16.9 10.24.17.9"), ("tasks.my_shop_api", "10.24.16.9 10.24.17.9"),
        ("api.my_shop_default", "api"), ("my_shop-api-2.my_shop_default", "10.24.17.9"),
        ("tasks.org", "forwarded"), ("my_shop_", "forwarded"), ("blog_api", "forwarded"),
    ])
    mutating func aProjectHasDockersNames(name: String, answer: String) {
        cluster.run("api", "my-shop:api@1.service", on: "m1")
        cluster.run("api", "my-shop:api@2.service", on: "m2") { $0.condition = .failing }
        cluster.run("db", "my-shop:db.service", on: "m2")
        let expected =
            ["api", "db"].contains(answer) ? cluster.address("my-shop:\(answer)") : answer
        #expect(resolve(name, in: "my-shop") == expected)
        #expect(resolve(name, in: "other") == "forwarded" && resolve(name) == "forwarded")
    }

    @Test(arguments: ["db.internal.shop", "DB.shop", String(repeating: "long.", count: 20) + "org"])
    mutating func aNameWithDotsResolvesWithinItsProject(name: String) {
        let service = ServiceID.name(forDotted: name)
        cluster.submit("shop:sql.service", "Name=\(service)\nPort=none")
        let address = cluster.address("shop:\(service)")
        #expect(address != "none" && resolve(name, in: "shop") == address)
        #expect(resolve(name, in: "shop", type: .aaaa) == "")
        #expect(resolve(name, in: "shop", type: .txt) == "forwarded")
        #expect(resolve(name, in: "blog") == "forwarded")
    }

    @Test mutating func aServiceDoesNotHideAPublicNameThatLooksLikeIt() {
        cluster.submit("shop:socket-io.service")
        #expect(resolve("socket.io", in: "shop") == "forwarded")
    }

    @Test mutating func aServiceWithoutAPortHasAllPortsAndNoSRVRecord() {
        cluster.run("my_db", "shop:my_db.service", on: "m2") {
            ($0.port, $0.containerPort) = (0, 0)
        }
        #expect(resolve("my_db", in: "shop") == cluster.address("shop:my_db"))
        #expect(resolve("my_db.service.martlet") == "10.24.17.9")
        let rules = cluster.host("m1").rules
        #expect(rules.contains("dnat to numgen inc mod 1 map { 0 : 10.24.17.9 }"))
        #expect(!rules.contains("dport 0"))
        let outcome = NameResolver(domain: DomainName("martlet")!, skyDomain: DomainName("sky")!)
            .resolve(
                Question(DomainName("my_db.service.martlet")!, .srv, id: 1), in: cluster.catalog)
        guard case .answer(let answer, _) = outcome else {
            Issue.record("the query was not answered")
            return
        }
        #expect(answer.code == .noError && answer.records.isEmpty)
    }

    @Test mutating func aNameThatOnlyOneNamespaceHasResolvesEverywhere() {
        cluster.run("db", "staging:db.service", on: "m2")
        #expect(resolve("db.service.martlet") == "10.24.17.9" && cluster.catalog.names == ["db"])
        cluster.submit("db.service")
        #expect(
            resolve("db.service.martlet") == "unknown"
                && cluster.catalog.names == ["db", "staging:db"])
        #expect(resolve("db.service.martlet", in: "staging") == "10.24.17.9")
    }

    @Test mutating func singleInstancesHaveNames() {
        cluster.run("web", "shop:web@1.service", on: "m1")
        cluster.run("web", "shop:web@2.service", on: "m2") { $0.condition = .starting }
        for name in [
            "web-2", "web-2.web", "m2.web.shop", "web-2.web.shop.svc.martlet",
            "web-2.web.shop.svc.cluster.local",
        ] {
            #expect(resolve(name, in: "shop") == "10.24.17.9", "\(name)")
        }
        #expect(resolve("web-3.web.shop.svc.martlet") == "unknown")
    }

    @Test mutating func aChosenHostPortKeepsTheMachinesAddress() {
        cluster.run("web", "web.service", on: "m2") { $0.port = 8_080 }
        #expect(resolve("web.service.martlet") == "192.168.0.2")
    }

    @Test mutating func aDeclaredRouteExistsWithoutTheNetworkAndStaysWithItsNamespace() {
        cluster = NetworkCluster()
        for unit in ["shop:db.service", "a:db.service"] {
            cluster.submit(unit, "Port=80\nMeta.Route=127.1.0.2:80")
        }
        cluster.run("db", "a:db.service", on: "m1") {
            $0.labels = [ServiceLabel(name: "Route", value: "127.1.0.2:80")]
        }
        #expect(resolve("db.route.martlet", in: "shop") == "127.1.0.2")
        #expect(
            resolve("db.route.martlet", in: "a") == "unknown"
                && resolve("db", in: "shop") == "forwarded")
    }
}
