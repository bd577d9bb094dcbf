import Base
import DNS
import Testing

@testable import Names

@Suite struct SkyDNSTests {
    private var fixture = ResolverFixture()

    private func outcome(_ name: String, _ type: RecordType) -> NameResolver.Outcome {
        fixture.names.resolve(Question(DomainName(name)!, type, id: 1), in: fixture.catalog)
    }

    @Test(arguments: [
        (
            #"{"Host":"10.0.0.1","PORT":80,"Priority":3}"#, RecordType.srv,
            "3 100 80 x.skydns.local."
        ),
        (#"{"host":"10.0.0.1","Host":"10.0.0.2","HOST":null}"#, .a, "10.0.0.2"),
        (#"{"host":"a.b.example","targetstrip":1}"#, .srv, "10 100 0 b.example."),
        (#"{"host":"10.0.0.1","TargetStrip":3}"#, .srv, "10 100 0 x.skydns.local."),
        (#"{"host":"a.mx.example","Mail":true,"targetstrip":1}"#, .mx, "10 mx.example."),
        (#"{"host":"none.skydns.local"}"#, .a, "noSuchName, none.skydns.local."),
        (#"{"host":"no.node.martlet"}"#, .a, "noSuchName, no.node.martlet."),
    ])
    mutating func records(_ json: String, _ type: RecordType, _ expected: String) {
        fixture.sky("/local/skydns/x", json)
        #expect(fixture.ask("X.skydns.local", type) == expected)
    }

    @Test func problemsAreNamed() {
        #expect(
            SkyRecord(Array(#"{"host":"a","Port":"80"}"#.utf8))?.problem?.contains("'Port'") == true
        )
        #expect(SkyRecord(Array(#"{"ip":"10.0.0.1"}"#.utf8))?.problem?.contains("'host'") == true)
        #expect(SkyRecord(Array(#"{"host":"a","ttl":5,"other":1}"#.utf8))?.problem == nil)
    }

    @Test mutating func aRecordSetHasOneTTLAndNoDuplicates() {
        fixture.sky("/local/skydns/x/a", #"{"host":"10.0.0.1","port":1,"ttl":60}"#)
        fixture.sky("/local/skydns/x/b", #"{"host":"10.0.0.1","port":2}"#)
        let expiring = SkyRecord(Array(#"{"host":"10.0.0.2","ttl":60}"#.utf8), expiresIn: 9)
        fixture.names.sky.set("/local/skydns/x/c", expiring)
        let records = ["10.0.0.1", "10.0.0.2"].map {
            Record(DomainName("x.skydns.local")!, 9, .address(IPAddress($0)!))
        }
        #expect(outcome("x.skydns.local", .a) == .answer(Answer(records), about: .sky))
    }

    @Test mutating func longTextIsSplitBetweenCharacters() {
        let start = String(repeating: "a", count: 254)
        fixture.sky("/local/skydns/x", #"{"text":"\#(start)é"}"#)
        #expect(fixture.ask("x.skydns.local", .txt) == "\"\(start)\" \"é\"")
    }

    @Test mutating func hiddenNamesAreReadAndNotListed() {
        let path = "/local/skydns/shop/_tcp/_ipp"
        #expect(outcome("_ipp._tcp.shop.skydns.local", .srv) == .read(path))
        fixture.names.skyReadings = [path: .unavailable, "/local/skydns/shop": .directory]
        #expect(fixture.ask("_ipp._tcp.shop.skydns.local", .srv) == "failed")
        fixture.sky(path, #"{"host":"p.example","port":631}"#)
        #expect(fixture.ask("_ipp._tcp.shop.skydns.local", .srv) == "10 100 631 p.example.")
        #expect(fixture.ask("shop.skydns.local", .srv) == "")
        fixture.names.sky.replace(path, with: [])
        fixture.names.skyReadings[path] = .noDirectory
        #expect(fixture.ask("_ipp._tcp.shop.skydns.local", .srv) == "noSuchName")
    }

    @Test func aRestrictedClientCausesNoRead() {
        let names = fixture.names.restricted(to: nil, withSky: false)
        let question = Question(DomainName("_a._tcp.skydns.local")!, .srv, id: 1)
        guard case .answer(let answer, _) = names.resolve(question, in: fixture.catalog) else {
            return #expect(Bool(false), "the store would be read")
        }
        #expect(answer.code == .noSuchName)
    }

    @Test(arguments: [
        ("_tcp.service.martlet", ""), ("_v1.service.east.martlet", ""), ("api.service.martlet", ""),
        ("east.martlet", ""), ("_udp.service.martlet", "noSuchName"),
        ("north.martlet", "noSuchName"),
    ])
    func aNameWithNamesBelowItExists(_ name: String, _ expected: String) {
        #expect(fixture.ask(name) == expected)
    }
}
