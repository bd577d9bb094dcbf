import Base
import Catalog
import DNS
import Testing
import Wire

@testable import Names

@Suite struct KubernetesNamesTests {
    @Test(arguments: [
        ("db.shop.svc.cluster.local", "127.130.0.1"),
        ("db.prod.svc.cluster.local", "elsewhere or noSuchName"),
        ("web.default.svc.cluster.local", "elsewhere or noSuchName"),
        ("nas.cluster.local", "elsewhere or noSuchName"),
        ("db.shop.cluster.local", "elsewhere or noSuchName"),
        ("db.martlet.svc.cluster.local", "elsewhere or noSuchName"),
        ("example.org.shop.svc.cluster.local", "elsewhere or noSuchName"),
        ("prod.svc.cluster.local", "elsewhere or noError"),
        ("db.shop.default.svc.cluster.local", "noSuchName"),
        ("db.shop.svc.svc.cluster.local", "noSuchName"),
        ("db.shop.svc.cluster.local.default.svc.cluster.local", "noSuchName"),
        ("db.shop.svc.cluster.local.cluster.local", "noSuchName"),
        ("web.service.martlet.shop.svc.cluster.local", "noSuchName"),
    ])
    func onlyImportedServicesAndTheirSearchesAreAnsweredHere(name: String, expected: String) {
        var fixture = ResolverFixture()
        var instance = Instance(
            service: "shop_db", machine: "m1", unit: "u", address: "10.0.0.1", port: 80,
            condition: .healthy)
        instance.labels = [.init(name: "Route", value: "127.130.0.1:5432")]
        fixture.catalog.note(SystemKeys.services + Array("shop_db/m1/u/80".utf8), instance.encoded)
        #expect(fixture.ask(name) == expected)
    }
}
