import Balance
import Base
import Testing
import Wire

@Suite struct FrontendTests {
    @Test func termsAreRead() throws {
        let route = try Frontend(
            "web=127.0.0.1:8080,policy=least-connections,zone-first,proxy-protocol,"
                + "connections=5,per-instance=2,connect=2s,idle=10m,response=30s,drain=1h")
        #expect(route.service == "web" && route.address == "127.0.0.1:8080")
        #expect(route.policy == .leastConnections && route.transport == .tcp)
        #expect(route.isZoneFirst && route.sendsProxyHeader)
        #expect(route.connections == 5 && route.perInstance == 2)
        #expect(route.connectTimeout == .seconds(2) && route.idle == .seconds(600))
        #expect(route.responseTimeout == .seconds(30) && route.drain == .seconds(3_600))
    }

    @Test func answerIsAnAliasOfResponse() throws {
        #expect(try Frontend("web=1,answer=3s") == Frontend("web=1,response=3s"))
    }

    @Test func aPortAloneIsOfTheLoopback() throws {
        let route = try Frontend("names=5353,transport=udp")
        #expect(route.address == "127.0.0.1:5353" && route.transport == .udp)
        #expect(route.idle == Balance.Limits.idleDatagrams)
    }

    @Test(arguments: [
        ("web", "expected 'SERVICE=ADDRESS"), ("=1", "expected 'SERVICE=ADDRESS"),
        ("web=", "no address"), ("web=1,policy=best", "expected one of round-robin"),
        ("web=1,weight=2", "unknown route option 'weight'; use one of policy"),
        ("web=1,connections=0", "a number from 1 to"), ("web=1,idle=soon", "a duration such as"),
        ("web=1,idle=0s", "a duration such as"), ("web=1,zone-first=yes", "expected no value"),
        ("web=1,policy", "invalid value '' for 'policy'"),
        ("web=" + String(repeating: "1", count: 2_000), "longer than 1024 bytes"),
    ])
    func mistakesAreNamed(_ text: String, _ words: String) {
        do throws(Frontend.Fault) {
            _ = try Frontend(text)
            Issue.record("'\(text)' was taken")
        } catch {
            #expect("\(error)".contains(words), "\(error)")
        }
    }

    private static func labelRoute(_ value: String) -> LabelRoute? {
        LabelRoute.parse("web", value)
    }

    @Test func aServiceMayAskForALoopbackAddress() throws {
        for value in [
            "8080", "127.0.0.1:8080,policy=consistent-hash", "127.1.0.1:80", "[::1]:8080",
        ] {
            #expect(Self.labelRoute(value) == .route(try Frontend(of: "web", value)))
        }
    }

    @Test(arguments: [
        ("80", "below port 1024"), ("[::1]:80", "below port 1024"),
        ("0.0.0.0:8080", "not a loopback address"), ("10.0.0.1:8080", "not a loopback address"),
        ("127.example.org:8080", "not a loopback address"),
        ("127.1:8080", "not a loopback address"),
        ("localhost", "no port"), ("127.1.0.1:0", "no port"), ("8080,policy=x", "invalid value"),
    ])
    func otherLabelsAreRefused(_ value: String, _ words: String) {
        guard case .refused(let why)? = Self.labelRoute(value) else {
            Issue.record("'\(value)' was granted")
            return
        }
        #expect(why.contains(words), "\(why)")
    }

    @Test func nonsenseIsRefusedAndNothingElse() {
        var generator = SeededGenerator(seed: 3, name: "routes")
        let words = [
            "web", "=", ",", "127.0.0.1", ":", "8080", "policy", "idle", "5s", "zone-first", "é",
            "[::1]", "-1", "transport", "udp", "99999999999999999999", "h", "\0",
        ]
        for _ in 0..<20_000 {
            let text = (0..<generator.below(9)).map { _ in
                words[Int(generator.below(UInt64(words.count)))]
            }.joined()
            if let route = try? Frontend(text) { #expect(!route.address.isEmpty) }
            _ = Self.labelRoute(text)
        }
    }

    @Test func theCallerIsNamedFirst() {
        let four = ProxyHeader.bytes(from: ([127, 0, 0, 1], 0x1234), to: ([127, 0, 0, 2], 80))
        #expect(
            Array(four[12...]) == [
                0x21, 0x11, 0, 12, 127, 0, 0, 1, 127, 0, 0, 2, 0x12, 0x34, 0, 80,
            ])
        let one = [UInt8](repeating: 0, count: 15) + [1]
        let six = ProxyHeader.bytes(from: (one, 1), to: (one, 2))
        #expect(six.count == 16 + 36 && Array(six[12..<16]) == [0x21, 0x21, 0, 36])
        #expect(six.starts(with: Array("\r\n\r\n\0\r\nQUIT\n".utf8)))
    }
}
