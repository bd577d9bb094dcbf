import Balance
import Base
import HostNetwork
import Testing

@Suite struct KernelRouteRulesTests {
    static func backend(_ address: String, weight: Int = 100, priority: UInt32 = 0) -> Backend {
        Backend(address: address, port: 80, weight: weight, priority: priority)
    }

    static func shortcut(
        _ terms: String, _ backends: [Backend] = [backend("10.0.0.1")]
    ) throws -> KernelRoute? {
        KernelRoute(try Frontend(of: "web", terms), backends, zone: nil)
    }

    /// The commands, without those for the table itself and its base chains.
    static func words(_ ruleset: inout KernelRouteRules) -> [String] {
        let lines = (ruleset.takeCommands() ?? "").split(separator: "\n").map(String.init)
        return lines.filter { $0.contains(" to-") || $0.contains(" element ") }
    }

    @Test func aRouteIsAddedChangedAndTakenAway() throws {
        var ruleset = KernelRouteRules()
        ruleset.set("a", try Self.shortcut("8080"), present: [])
        #expect(
            Self.words(&ruleset) == [
                "add chain ip martlet to-127.0.0.1-8080-tcp",
                "add rule ip martlet to-127.0.0.1-8080-tcp meta l4proto tcp dnat to 10.0.0.1:80",
                "add element ip martlet routes { 127.0.0.1 . tcp . 8080 : goto to-127.0.0.1-8080-tcp }",
            ])
        #expect(ruleset.takeCommands() == nil)
        let two = [Self.backend("10.0.0.1"), Self.backend("10.0.0.2", weight: 50)]
        ruleset.set("a", try Self.shortcut("8080", two), present: [])
        #expect(
            Self.words(&ruleset) == [
                "flush chain ip martlet to-127.0.0.1-8080-tcp",
                "add rule ip martlet to-127.0.0.1-8080-tcp meta l4proto tcp dnat to numgen inc mod 3 "
                    + "map { 0 : 10.0.0.1 . 80, 1 : 10.0.0.2 . 80, 2 : 10.0.0.1 . 80 }",
            ])
        ruleset.set("a", nil, present: [])
        #expect(
            Self.words(&ruleset) == [
                "delete element ip martlet routes { 127.0.0.1 . tcp . 8080 }",
                "flush chain ip martlet to-127.0.0.1-8080-tcp",
                "delete chain ip martlet to-127.0.0.1-8080-tcp",
            ])
    }

    @Test func aLostTableIsReplacedWhole() throws {
        var ruleset = KernelRouteRules()
        ruleset.set("a", try Self.shortcut("8080"), present: [])
        let first = ruleset.takeCommands()
        ruleset.forgetInstalled()
        #expect(
            first?.hasPrefix(KernelRouteRules.removal) == true && ruleset.takeCommands() == first)
    }

    @Test func callersStayWithTheirInstance() throws {
        let all = (1...3).map { Self.backend("10.0.0.\($0)") }
        var ruleset = KernelRouteRules()
        ruleset.set(
            "a", try Self.shortcut("53,transport=udp,policy=consistent-hash", all), present: [])
        let rule = Self.words(&ruleset)[1]
        #expect(rule.contains("meta l4proto udp dnat to jhash ip saddr mod 64 map { 0 : 10.0.0."))
        #expect(all.allSatisfy { rule.contains($0.address) })
    }

    @Test func datagramsAreForgottenWhenTheirInstanceIsGone() throws {
        let both = [Self.backend("10.0.0.1"), Self.backend("10.0.0.2")]
        var ruleset = KernelRouteRules()
        ruleset.set("a", try Self.shortcut("53,transport=udp", both), present: both)
        #expect(ruleset.takeGone().isEmpty)
        // The first goes, and serves whom it has until it is gone.
        let one = try Self.shortcut("53,transport=udp", [both[1]])
        ruleset.set("a", one, present: both)
        #expect(ruleset.takeGone().isEmpty)
        ruleset.set("a", one, present: [both[1]])
        #expect(ruleset.takeGone().map(\.address) == ["10.0.0.1"])
        #expect(ruleset.takeGone().isEmpty)
        ruleset.set("b", try Self.shortcut("8080", both), present: both)
        ruleset.set("b", nil, present: [])
        #expect(ruleset.takeGone().isEmpty)
    }

    @Test func theLowestPriorityTakesAll() throws {
        let both = [Self.backend("10.0.0.1", priority: 1), Self.backend("10.0.0.2")]
        var ruleset = KernelRouteRules()
        ruleset.set("a", try Self.shortcut("8080", both), present: [])
        #expect(Self.words(&ruleset)[1].hasSuffix("dnat to 10.0.0.2:80"))
    }

    @Test(arguments: [
        "8080", "127.7.7.7:80", "8080,transport=udp", "8080,zone-first",
        "8080,policy=round-robin,transport=tcp",
    ])
    func theKernelCan(_ terms: String) throws {
        #expect(try Self.shortcut(terms) != nil)
    }

    @Test(arguments: [
        "10.0.0.1:80", "0.0.0.0:80", "[::1]:80", "127.1:80", "localhost:80", "127.0.0.1:0",
        "8080,proxy-protocol", "8080,connect=5s", "8080,connections=10", "8080,per-instance=3",
        "8080,idle=1h", "8080,answer=1s", "8080,drain=1s", "8080,policy=least-connections",
    ])
    func theKernelCannot(_ terms: String) throws {
        #expect(try Self.shortcut(terms) == nil)
    }

    @Test func itTakesInstancesThatIPv4Reaches() throws {
        for address in ["::1", "host", "10.0.0.1; flush ruleset", "10.0.0.01", "1.2.3", ""] {
            #expect(try Self.shortcut("8080", [Self.backend(address)]) == nil)
        }
        #expect(try Self.shortcut("8080", []) == nil)
        let many = (0...Balance::Limits.slots).map { Self.backend("10.0.\($0 / 256).\($0 % 256)") }
        #expect(try Self.shortcut("8080", many) == nil)
        #expect(try Self.shortcut("8080", Array(many.dropLast())) != nil)
    }
}
