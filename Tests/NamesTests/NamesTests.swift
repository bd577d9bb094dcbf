import Base
import Catalog
import DNS
import Testing
import Wire

@testable import Names

func read(_ message: [UInt8]) -> Response? { Response(reading: message.span) }

/// A small catalog and a resolver for it.
struct ResolverFixture {
    var catalog = Catalog()
    var names = NameResolver(domain: DomainName("martlet")!, skyDomain: DomainName("skydns.local")!)

    init() {
        node("m1", "10.0.0.1", "east")
        node("m2", "10.0.0.2", "west")
        put("web", "m1", "10.0.0.1", 80, "east", ["v1"])
        put("web", "m2", "10.0.0.2", 80, "west", ["v2"])
        put("web", "m3", "fd00::3", 8080, "west", ["v2"])
        put("web", "m4", "10.0.0.4", 80, "west", ["v2"], .failing)
        put("Big.Api", "m1", "172.17.0.5", 99, "east", [])
        put("sick", "m1", "10.0.0.1", 1, "east", [], .failing)
        names.addresses = [IPAddress("127.0.0.1")!]
        sky("/local/skydns/east/web/a", #"{"host":"10.1.0.1","port":80,"weight":1}"#)
        sky("/local/skydns/east/web/b", #"{"host":"10.1.0.2","port":81,"weight":2}"#)
        sky("/local/skydns/west/web/c", #"{"host":"c.example.com","priority":20}"#)
        sky("/local/skydns/alias", #"{"host":"b.web.east.skydns.local","ttl":60}"#)
        sky("/local/skydns/circle", #"{"host":"circle.skydns.local."}"#)
        sky("/local/skydns/ours", #"{"host":"m1.node.martlet"}"#)
        sky("/local/skydns/g/one", #"{"host":"10.2.0.1","group":"g1"}"#)
        sky("/local/skydns/g/more/two", #"{"host":"10.2.0.2","group":"g2"}"#)
        sky("/local/skydns/note", #"{"text":"hello","host":"10.3.0.1","mail":true}"#)
        sky("/local/skydns/dns/ns/x", #"{"host":"10.4.0.1"}"#)
        sky("/local/skydns/broken", "no JSON")
        sky("/arpa/in-addr/10/9/9/9", #"{"host":"old.example.com"}"#)
    }

    mutating func put(
        _ service: String, _ machine: String, _ address: String, _ port: UInt32, _ zone: String,
        _ tags: [String], _ condition: ServiceCondition = .healthy
    ) {
        let instance = Instance(
            service: service, machine: machine, unit: "u", address: address, port: port,
            condition: condition, tags: tags, zone: zone)
        let key = SystemKeys.services + Array("\(service)/\(machine)/u/\(port)".utf8)
        catalog.note(key, instance.encoded)
        _ = names.serviceChanged(service, in: catalog)
    }

    mutating func node(_ name: String, _ address: String, _ zone: String) {
        catalog.note(
            SystemKeys.nodes + Array(name.utf8),
            NodeRecord(name: name, addresses: [address], zone: zone).encoded)
    }

    mutating func sky(_ path: String, _ json: String) {
        names.sky.set(path, SkyRecord(Array(json.utf8)))
    }

    /// What is told, in one line: the code if it is not well, then each record.
    func ask(_ name: String, _ type: RecordType = .a) -> String {
        switch names.resolve(Question(DomainName(name)!, type, id: 1), in: catalog) {
        case .forward: return "elsewhere"
        case .forwardOr(let answer): return "elsewhere or \(answer.code)"
        case .read(let path):
            var informed = self
            informed.names.skyReadings[path] = .noDirectory
            return informed.ask(name, type)
        case .follow(let answer, let name):
            return (answer.records.map { "\($0.content)" } + ["-> \(name)"]).joined(separator: ", ")
        case .answer(let answer, _):
            let code = answer.code == .noError ? [] : ["\(answer.code)"]
            return (code + answer.records.map { "\($0.content)" }).joined(separator: ", ")
        }
    }
}

@Suite struct NamesTests {
    var house = ResolverFixture()

    @Test(arguments: [
        ("web.service.martlet", RecordType.a, "10.0.0.1, 10.0.0.2"),
        ("web.service.martlet", .aaaa, "fd00::3"),
        ("web.service.martlet", .any, "10.0.0.1, 10.0.0.2, fd00::3"),
        ("WEB.Service.Martlet.", .a, "10.0.0.1, 10.0.0.2"),
        ("v2.web.service.martlet", .a, "10.0.0.2"),
        ("web.service.east.martlet", .a, "10.0.0.1"),
        ("v1.web.service.west.martlet", .a, "noSuchName"),
        ("big.api.service.martlet", .a, "172.17.0.5"),
        ("sick.service.martlet", .a, ""),
        ("nobody.service.martlet", .a, "noSuchName"),
        (
            "_web._tcp.service.west.martlet", .srv,
            "0 100 80 m2.node.martlet., 0 100 8080 fd000000000000000000000000000003.addr.martlet."
        ),
        ("_web._udp.service.martlet", .srv, "noSuchName"),
        ("_web._v1.service.martlet", .srv, "0 100 80 m1.node.martlet."),
        ("big.api.service.martlet", .srv, "0 100 99 ac110005.addr.martlet."),
        ("v1.web.service.martlet", .txt, "\"machine=m1\" \"port=80\" \"tag=v1\""),
        ("ac110005.addr.martlet", .a, "172.17.0.5"),
        ("ac1100.addr.martlet", .a, "noSuchName"),
        ("m1.node.martlet", .a, "10.0.0.1"),
        ("m1.node.east.martlet", .a, "10.0.0.1"),
        ("m1.node.west.martlet", .a, "noSuchName"),
        ("m1.node.martlet", .aaaa, ""),
        ("martlet", .ns, "ns.martlet."),
        ("ns.martlet", .a, "127.0.0.1"),
        ("martlet", .a, ""), ("service.martlet", .a, ""), ("x.martlet", .a, "noSuchName"),
        ("2.0.0.10.in-addr.arpa", .ptr, "m2.node.martlet."),
        ("5.0.17.172.in-addr.arpa", .ptr, "big.api.service.martlet."),
        ("9.9.9.10.in-addr.arpa", .ptr, "old.example.com."),
        ("8.8.8.8.in-addr.arpa", .ptr, "elsewhere"),
        ("example.com", .a, "elsewhere"),
    ])
    func ourNames(name: String, type: RecordType, told: String) {
        #expect(house.ask(name, type) == told)
    }

    @Test(arguments: [
        ("web.east.skydns.local", RecordType.a, "10.1.0.1, 10.1.0.2"),
        (
            "web.east.skydns.local", .srv,
            "10 33 80 a.web.east.skydns.local., 10 66 81 b.web.east.skydns.local."
        ),
        (
            "web.*.skydns.local", .srv,
            "10 33 80 a.web.east.skydns.local., 10 66 81 b.web.east.skydns.local., 20 100 0 c.example.com."
        ),
        ("a.any.east.skydns.local", .a, "10.1.0.1"),
        ("web.west.skydns.local", .a, "c.example.com., -> c.example.com."),
        ("alias.skydns.local", .a, "b.web.east.skydns.local., 10.1.0.2"),
        ("circle.skydns.local", .a, ""),
        ("ours.skydns.local", .a, "m1.node.martlet., 10.0.0.1"),
        ("g.skydns.local", .a, "10.2.0.1"), ("more.g.skydns.local", .a, "10.2.0.2"),
        ("note.skydns.local", .txt, "\"hello\""),
        ("note.skydns.local", .mx, "10 note.skydns.local."),
        ("skydns.local", .ns, "x.ns.dns.skydns.local."), ("broken.skydns.local", .a, "noSuchName"),
        ("none.skydns.local", .a, "noSuchName"),
    ])
    func skyNames(name: String, type: RecordType, told: String) {
        #expect(house.ask(name, type) == told)
    }

    @Test(arguments: [
        ("web.service.martlet", "10.0.0.1, 10.0.0.2"), ("v2.web.service.martlet", "10.0.0.2"),
        ("big.api.service.martlet", "noSuchName"), ("api.service.martlet", "noSuchName"),
        ("web.east.skydns.local", "noSuchName"), ("m1.node.martlet", "10.0.0.1"),
        ("example.com", "elsewhere"),
    ])
    mutating func whoMayNotKnowOfAllHearsOfTheRest(name: String, told: String) {
        house.names = house.names.restricted(to: ["web"], withSky: false)
        #expect(house.ask(name) == told)
        let back = "5.0.17.172.in-addr.arpa"
        #expect(house.ask(back, .ptr) == "elsewhere")
        house.names = house.names.restricted(to: ["big.api"], withSky: true)
        #expect(house.ask(back, .ptr) == "big.api.service.martlet.")
    }

    @Test mutating func skyNamesGoWithAllBelowThem() {
        house.names.sky.set("/local/skydns/east", nil)
        #expect(house.ask("web.east.skydns.local") == "noSuchName")
        house.names.sky.set("", nil)
        #expect(house.names.sky == SkyTree())
    }

    @Test func nameServersOfTheMachine() {
        let file =
            "# nameserver 1.1.1.1\nnameserver 10.0.0.1\nsearch x\nnameserver\tfd00::1\nnameserver x\n"
        #expect(
            NameResolver.servers(in: Array(file.utf8)).map(\.description) == [
                "10.0.0.1", "fd00::1",
            ])
    }

    // MARK: What is kept

    @Test func theShelfAnswersInTurnsUntilToldToForget() {
        var shelf = AnswerCache(seed: 1)
        let question = Question(DomainName("a.b")!, .a, id: 0x0102).encoded
        var out: [UInt8] = []
        #expect(!shelf.answer(question.span, into: &out))
        shelf.store(question.span, [[0, 0, 1], [0, 0, 2]], about: .service("a"))
        for _ in 0..<3 { #expect(shelf.answer(question.span, into: &out)) }
        #expect(out == [1, 2, 2, 1, 2, 1, 1, 2, 2])
        shelf.invalidate(.sky)
        #expect(shelf.count == 1)
        shelf.invalidate(.service("a"))
        #expect(!shelf.answer(question.span, into: &out) && shelf.count == 0)
    }

    @Test func whatIsKeptHasALimit() throws {
        var shelf = AnswerCache(seed: 1)
        var cache = UpstreamCache()
        let answer = Answer([
            Record(DomainName("x")!, 60, .text([String(repeating: "x", count: 200)]))
        ])
        for number in 0..<50_000 {
            let question = Question(DomainName("\(number).b")!, .txt, id: 1)
            shelf.store(question.encoded.span, [question.encoded], about: .sky)
            guard number < 20_000 else { continue }
            let message = answer.encoded(to: question, limit: 512)
            let response = try #require(read(message))
            cache.store(RelayedAnswer(message, response, to: question), for: question, at: .zero)
            #expect(cache.answer(question, at: .zero)?.lifetime == 60)
        }
        #expect(shelf.count * Limits.perAnswer < Limits.shelf)
        #expect(cache.count * Limits.perAnswer < Limits.cache)
    }

    // MARK: Bytes that nobody should send

    @Test func anyBytesAreSurvived() {
        var generator = SeededGenerator(seed: 1, name: "messages")
        let seeds = ["web.service.martlet", "web.*.skydns.local", "alias.skydns.local", "x.y"]
            .flatMap { name in
                [RecordType.a, .srv, .any].map { Question(DomainName(name)!, $0, id: 1).encoded }
            }
        for round in 0..<20_000 {
            var bytes = seeds[round % seeds.count]
            for _ in 0...generator.below(4) {
                let place = Int(generator.below(UInt64(bytes.count)))
                switch generator.below(4) {
                case 0: bytes[place] = UInt8(truncatingIfNeeded: generator.next())
                case 1: bytes.insert(0xC0, at: place)
                case 2: bytes.append(UInt8(truncatingIfNeeded: generator.next()))
                default: if bytes.count > 1 { bytes.remove(at: place) }
                }
            }
            NamesProperty.check(bytes)
        }
    }
}
