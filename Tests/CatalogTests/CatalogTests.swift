import Base
import Catalog
import Testing
import Wire

/// The catalog as a program sees it that follows the store.
@Suite struct CatalogTests {
    var catalog = Catalog()

    static func key(_ id: String) -> [UInt8] { SystemKeys.services + Array(id.utf8) }

    static func instance(
        _ service: String, _ machine: String, _ condition: ServiceCondition = .healthy
    ) -> Instance {
        Instance(
            service: service, machine: machine, unit: "\(service).service", address: "10.0.0.1",
            port: 80, condition: condition)
    }

    mutating func put(_ machine: String, _ condition: ServiceCondition = .healthy) {
        catalog.note(
            Self.key("web/\(machine)"), Self.instance("web", machine, condition).encoded)
    }

    var routes: [String] { catalog["web"].routable.map(\.machine) }

    @Test mutating func recordsComeInOrderAndGo() {
        put("m2")
        put("m1")
        #expect(routes == ["m1", "m2"])
        #expect(catalog.names == ["web"])
        #expect(catalog.note(Self.key("web/m2"), nil) == "web")
        #expect(catalog.note(Self.key("web/m2"), nil) == nil)
        #expect(routes == ["m1"])
        catalog.note(Self.key("web/m1"), nil)
        #expect(catalog == Catalog())
    }

    @Test mutating func whatCannotBeReadIsGone() {
        put("m1")
        let foreign = Self.instance("mail", "m1").encoded
        for value in [[0xFF], [], foreign] as [[UInt8]] {
            put("m1")
            #expect(catalog.note(Self.key("web/m1"), value) == "web")
            #expect(routes == [])
        }
        #expect(catalog.note(Array("other".utf8), []) == nil)
    }

    @Test mutating func anewIsWhole() {
        for machine in ["m1", "m2", "m3"] { put(machine) }
        catalog.set("elsewhere", of: "web", Self.instance("web", "old"), isFromStore: false)
        let changed = catalog.keep(only: [Self.key("web/m2")], under: SystemKeys.services)
        #expect(changed == ["web"])
        #expect(routes == ["old", "m2"])
        #expect(catalog.keep(only: [], under: SystemKeys.nodes) == [])
    }

    @Test mutating func whoGoesIsTheLastChoice() {
        put("m1", .draining)
        #expect(routes == ["m1"])
        put("m2")
        #expect(routes == ["m2"])
        put("m2", .starting)
        #expect(routes == ["m1"])
    }

    @Test mutating func mostAreNotBelievedToBeDead() {
        for machine in ["m1", "m2", "m3"] { put(machine) }
        put("m1", .failing)
        #expect(routes == ["m2", "m3"])
        put("m2", .failing)
        #expect(catalog["web"].isDoubted)
        #expect(routes == ["m2", "m3"], "the last good set goes on")
        put("m3", .failing)
        #expect(routes == ["m2", "m3"])
        put("m1")
        #expect(routes == ["m1", "m2", "m3"], "one that has recovered is not left out")
        put("m2")
        #expect(!catalog["web"].isDoubted)
        #expect(routes == ["m1", "m2"])
    }

    @Test mutating func nodesAreKnownByName() {
        let node = NodeRecord(name: "m1", addresses: ["10.0.0.1"], zone: "a")
        let key = SystemKeys.nodes + Array("m1".utf8)
        catalog.note(key, node.encoded)
        #expect(catalog.nodes == [node])
        catalog.note(key, NodeRecord(name: "other").encoded)
        #expect(catalog.nodes == [])
        catalog.note(key, node.encoded)
        #expect(catalog.keep(only: [], under: SystemKeys.nodes) == [])
        #expect(catalog.nodes == [])
    }

    @Test func prefixesEnd() {
        #expect(SystemKeys.end(of: [1, 2]) == [1, 3])
        #expect(SystemKeys.end(of: [1, 255]) == [2])
        #expect(SystemKeys.end(of: [255]) == [0])
        #expect(SystemKeys.owns(SystemKeys.nodes) && !SystemKeys.owns(SystemKeys.users))
    }
}
