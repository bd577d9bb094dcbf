import Base
import ServiceRegistration
import Testing
import Wire

@Suite struct ServiceSectionsTests {
    private func read(_ text: String, unit: String = "web.service") -> ServiceSections {
        ServiceSections([("f", Array(text.utf8))], unit: unit)
    }

    @Test func readsTheSectionsThatSystemdIgnores() {
        let text = """
            [Unit]
            Port=1
            [X-Service]
            # a comment
            Name = shop
            Port=8080
            [Service]
            ExecStart=/bin/true
            """
        let offers = read(text).services
        #expect(offers.map(\.name) == ["shop"])
        #expect(offers.map(\.port) == [8080])
    }

    @Test func aServiceWithoutAPortHasNoCheckByDefault() {
        let sections = read("[X-Service]\nPort=none\n[X-Service b]\nName=my_db\nPort=none")
        #expect(sections.faults.isEmpty && sections.services.map(\.name) == ["web", "my_db"])
        #expect(sections.services.allSatisfy { $0.port == 0 && $0.check == .none })
    }

    @Test(arguments: ["Check=tcp", "Check=http:/", "Meta.Route=127.1.0.1:80", "Domain=example.org"])
    func whatNeedsAPortIsRefusedWithoutOne(option: String) {
        let sections = read("[X-Service]\nPort=none\n\(option)")
        #expect(sections.services.isEmpty)
        #expect(sections.faults.first?.message.hasSuffix("combined with Port=none") == true)
    }

    @Test(arguments: ["86400000ms", "86400", "86400s", "86400sec", "1440m", "1440min", "24h", "1d"])
    func aDurationHasTheSameUnitsInEveryOption(day: String) {
        func declared(_ time: String) -> [ServiceRegistration] {
            read("[X-Service]\nPort=80\nCheckInterval=\(time)\nDomain=a.test timeout=\(time)")
                .services
        }
        #expect(declared(day).count == 1 && declared(day) == declared("24h"))
        #expect(declared(day) != declared("23h"))
    }

    @Test func aContainersVerdictIsSeenSoonAndCountsAtOnce() throws {
        var services = LocalServices(
            Host(machine: "m", address: "10.0.0.1"), generator: SeededGenerator(seed: 1, name: ""))
        var now = Instant.zero
        let declared = read("[X-Service]\nPort=none\nCheck=container\nCheckInterval=30s").services
        services.declare("web.service", declared, at: now, wall: now)
        services.setState("web.service", .up, at: now, wall: now)
        func probe(_ failure: String?) throws -> ServiceCondition? {
            now = services.nextDue
            let probe = try #require(services.takeDueProbes(at: now).first)
            #expect(probe.readyFile == "/run/martlet-readiness/web.service")
            services.recordProbe(probe.id, failure, at: now, wall: now)
            return services.takeChanges().last?.instance?.condition
        }
        for _ in 0..<50 { #expect(try probe("no") != .failing) }
        #expect(services.nextDue.since(now) <= .milliseconds(110))
        #expect(try [probe(nil), probe("no"), probe(nil)] == [.healthy, .failing, .healthy])
    }

    @Test func aDropInChangesSingleSettings() {
        let files = [
            ("/usr/lib/web.service", "[X-Service]\nPort=80\nTags=a\nWeight=5"),
            ("/etc/web.service.d/x.conf", "[X-Service]\nPort=81\nTags=b"),
        ]
        let read = ServiceSections(files.map { ($0.0, Array($0.1.utf8)) }, unit: "web.service")
        #expect(read.services.first?.port == 81)
        #expect(read.services.first?.tags == ["a", "b"])
        #expect(read.services.first?.weight == 5)
    }

    @Test func aSectionMayContinueAndInstancesHaveTheirOwnPorts() {
        let read = read("[X-Service]\nPort=80%i\nTags=a \\\n# no\n b", unit: "web@05.service")
        #expect(read.services.first?.name == "web")
        #expect(read.services.first?.port == 8005)
        #expect(read.services.first?.tags == ["a", "b"])
    }

    @Test(arguments: [
        (
            "[X-Service]\nPort=0",
            "f:2: invalid value '0' for Port=; expected a port from 1 to 65535, or none"
        ),
        ("[X-Service]\nPort 80", "f:2: expected 'Option=value'"),
        ("[X-Service]\nName=x", "f:1: [X-Service] has no Port="),
        (
            "[X-Service]\nName=a.b",
            "f:2: invalid value 'a.b' for Name=; expected up to 63 letters"
        ),
        (
            "[X-Service]\nPort=1\nCheck=ping",
            "f:3: invalid value 'ping' for Check=; expected none, tcp,"
        ),
        (
            "[X-Service]\nPort=1\nCheckInterval=1ms",
            "f:3: invalid value '1ms' for CheckInterval=; expected a duration"
        ),
        ("[X-Service]\nPort=1\nProt=tcp", "f:3: unknown option 'Prot'; use one of Name, Port,"),
        ("[X-Service]\nPort=1\nMeta.=x", "f:3: invalid value 'x' for Meta.=; expected text"),
    ]) func reportsTheInvalidOption(_ text: String, _ fault: String) {
        let read = read(text + "\n[X-Service other]\nName=other\nPort=9")
        #expect(read.faults.first?.description.hasPrefix(fault) == true)
        // The others go on.
        #expect(read.services.map(\.name) == ["other"])
    }

    @Test func theDocumentedDefaultsAreTheParsers() {
        let plain = read("[X-Service]\nPort=80").services
        var checked: [String] = []
        for (term, text) in ServiceOption.manual {
            let words = text.split(separator: " ")
            guard words.dropLast().last == "Default:", words.last != "none." else { continue }
            let line = term + (words.last ?? "").dropLast()
            #expect(read("[X-Service]\nPort=80\n" + line).services == plain, "\(line)")
            checked.append(term)
        }
        #expect(checked.count == 8, "\(checked)")
    }

    @Test func declaresEachPortOnce() {
        let read = read("[X-Service]\nPort=1\n[X-Service again]\nPort=1")
        #expect(read.services.count == 1)
        #expect(read.faults.map(\.message) == ["service 'web' is already declared on port 1"])
    }

    @Test(arguments: [
        ("tcp", true), ("none", true), ("watchdog", true), ("ttl", true), ("http:/a 200", true),
        ("https:/a body~well done", true), ("dns:example.org", true), ("exec:/bin/x -a", true),
        ("", false), ("tcp:1", false), ("http:a", false), ("http:/a 99", false), ("exec:x", false),
        ("dns:", false), ("http:/a 200 else", false),
    ]) func readsChecks(_ text: String, _ isSound: Bool) {
        #expect((Check(text) != nil) == isSound)
    }

    @Test(arguments: [
        ("http:/", 200, "", true), ("http:/", 302, "", true), ("http:/", 500, "", false),
        ("http:/ 404", 404, "", true), ("http:/ 200", 204, "", false),
        ("http:/ body~ok", 200, "it is ok", true), ("http:/ 200 body~ok", 200, "o", false),
    ]) func judgesAnswers(_ check: String, _ status: Int, _ body: String, _ isHealthy: Bool) {
        guard case .http(let look)? = Check(check) else {
            Issue.record("no check")
            return
        }
        #expect((look.failure(status: status, body: Array(body.utf8)) == nil) == isHealthy)
    }

    @Test func asksNameServers() {
        let question = DNSCheckResponse.query("a.bc")
        #expect(question.count == 2 + 12 + 6 + 4)
        #expect(DNSCheckResponse([0, 12, 0]) == nil)
        let head: [UInt8] = [0, 12, 0x4D, 0x4C, 0x81, 0x80, 0, 1]
        #expect(DNSCheckResponse(head + [0, 1, 0, 0, 0, 0])?.failure("a") == nil)
        #expect(
            DNSCheckResponse(head + [0, 0, 0, 0, 0, 0])?.failure("a")
                == "the DNS response has no records for 'a'")
        #expect(DNSCheckResponse([0, 0])?.failure("a") != nil)
    }

    /// Whatever stands in a file, reading it ends.
    @Test func fuzz() {
        var generator = SeededGenerator(seed: 5, name: "unit text")
        let pieces = [
            "[X-Service]", "[X-Service b]", "[", "]", "\n", "\n", "=", "\\\n", "#", "%", "%i",
            "Port",
            "=80", "Name", "Tags", "Check", "=http:/", " body~", "Meta.", "CheckInterval=9",
            "\u{0}",
            "é", "99999999999999999999", "Drain=4294967295h", ";",
        ]
        for _ in 0..<5_000 {
            let count = Int(generator.below(30))
            let text = (0..<count).map { _ in pieces[Int(generator.below(UInt64(pieces.count)))] }
            let read = read(text.joined(), unit: generator.below(2) == 0 ? "a@b.service" : "x")
            #expect(read.services.allSatisfy { $0.port > 0 && ServiceRegistration.isName($0.name) })
        }
        for _ in 0..<2_000 {
            let bytes = (0..<Int(generator.below(40))).map { _ in UInt8(generator.below(256)) }
            _ = DNSCheckResponse(bytes)
            _ = ServiceSections([("f", Array("[X-Service]\n".utf8) + bytes)], unit: "x")
        }
    }
}

@Suite struct LegacyRecordFormatTests {
    private let instance = Instance(
        service: "web", machine: "m1", unit: "web@1.service", address: "10.0.0.1", port: 80,
        weight: 5)

    @Test(arguments: [
        (
            LegacyRecordFormat.registrator(prefix: "/services/"),
            "/services/web/martlet-80-m1-web-1-service", "10.0.0.1:80"
        ),
        (
            .skydns(domain: "cluster.local"),
            "/skydns/local/cluster/web/martlet-80-m1-web-1-service",
            #"{"host":"10.0.0.1","port":80,"priority":10,"weight":5}"#
        ),
    ]) func exportedRecordsAreNotImported(
        _ form: LegacyRecordFormat, _ path: String, _ value: String
    ) {
        #expect(form.path(of: instance) == path)
        #expect(String(decoding: form.value(of: instance), as: UTF8.self) == value)
        #expect(form.instance(at: path, Array(value.utf8)) == nil)
        let read = form.instance(at: "\(form.root)/web/host:web:80", Array(value.utf8))
        #expect(read?.address == "10.0.0.1")
        #expect(read?.port == 80)
        #expect(read?.service == "web")
    }

    @Test(arguments: ["", "10.0.0.1", "name:80", "10.0.0.1:0", "10.0.0.1:99999", "{}", "\u{0}:1"])
    func invalidRecordsAreIgnored(_ value: String) {
        for form in [LegacyRecordFormat.registrator(prefix: "s"), .skydns(domain: "s")] {
            #expect(form.instance(at: form.root + "/web/x", Array(value.utf8)) == nil)
        }
    }
}
