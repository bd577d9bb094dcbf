import Balance
import Base
import Testing
import Wire

@Suite struct BalancerTests {
    static func backend(
        _ name: String, weight: Int = 100, priority: UInt32 = 0, zone: String = ""
    ) -> Backend {
        Backend(address: name, port: 80, weight: weight, priority: priority, zone: zone)
    }

    static func balancer(
        _ backends: [Backend], _ policy: Frontend.Policy = .roundRobin, perInstance: Int = 1_000
    ) -> Balancer {
        var balancer = Balancer(policy, perInstance: perInstance)
        _ = balancer.setBackends(backends)
        return balancer
    }

    /// The addresses of so many choices, each of which stays connected.
    static func choices(
        _ balancer: inout Balancer, _ count: Int, at now: Instant = .zero
    ) -> String {
        (0..<count).map { _ in balancer.choose(for: 0, at: now)?.backend.address ?? "-" }
            .joined()
    }

    static func choose(_ balancer: inout Balancer) throws -> Balancer.Choice {
        let choice = balancer.choose(for: 0, at: .zero)
        return try #require(choice)
    }

    @Test func everybodyHasHisTurn() {
        var balancer = Self.balancer([Self.backend("b"), Self.backend("a"), Self.backend("c")])
        #expect(Self.choices(&balancer, 6) == "abcabc")
    }

    @Test func weightsAreSpreadOut() {
        var balancer = Self.balancer([
            Self.backend("a", weight: 300), Self.backend("b"), Self.backend("c"),
        ])
        #expect(Self.choices(&balancer, 10) == "abacaabaca")
    }

    @Test func theLeastBusyIsNext() {
        var balancer = Self.balancer(
            [Self.backend("a"), Self.backend("b", weight: 200)], .leastConnections)
        #expect(Self.choices(&balancer, 6).filter { $0 == "b" }.count == 4)
        var equal = Self.balancer(["a", "b", "c"].map { Self.backend($0) }, .leastConnections)
        let choices = (0..<3).compactMap { _ in equal.choose(for: 0, at: .zero) }
        equal.ended(choices[1].backendID)
        #expect(equal.choose(for: 0, at: .zero) == choices[1])
    }

    @Test func aCallerStaysWithHisOwn() {
        let all = (0..<10).map { Self.backend("\($0)") }
        var balancer = Self.balancer(all, .consistentHash)
        var generator = SeededGenerator(seed: 1, name: "callers")
        let callers = (0..<2_000).map { _ in generator.next() }
        func choose() -> [String] {
            callers.map { balancer.choose(for: $0, at: .zero)!.backend.address }
        }
        let before = choose()
        #expect(before == choose())
        for name in 0..<10 {
            let share = before.count { $0 == "\(name)" }
            #expect((100...320).contains(share), "\(name) has \(share) of 2,000")
        }
        _ = balancer.setBackends(Array(all.dropLast()))
        for (old, new) in zip(before, choose()) where old != "9" { #expect(old == new) }
    }

    @Test func priorityThenZoneThenPolicy() {
        var balancer = Self.balancer([
            Self.backend("a", priority: 1, zone: "here"), Self.backend("b", zone: "there"),
            Self.backend("c", zone: "here"),
        ])
        #expect(Self.choices(&balancer, 4) == "bcbc")
        balancer.zone = "here"
        #expect(Self.choices(&balancer, 3) == "ccc")
        balancer.zone = "nowhere"
        #expect(Self.choices(&balancer, 2) == "bc")
    }

    @Test func whoFailedIsPassedOverForAWhile() throws {
        var balancer = Self.balancer([Self.backend("a"), Self.backend("b")])
        let first = try Self.choose(&balancer)
        balancer.failed(first.backendID, at: .zero)
        let second = balancer.choose(for: 0, besides: [first.backendID], at: .zero)
        #expect(second?.backend.address == "b")
        #expect(Self.choices(&balancer, 3) == "bbb")
        let later = Instant.zero + Balance.Limits.aside
        #expect(Self.choices(&balancer, 2, at: later).contains("a"))
        // Again, and for twice as long.
        balancer.failed(first.backendID, at: later)
        #expect(Self.choices(&balancer, 3, at: later + Balance.Limits.aside) == "bbb")
        balancer.answered(first.backendID)
        #expect(Self.choices(&balancer, 2, at: later).contains("a"))
    }

    @Test func whenAllFailedAllAreTried() throws {
        var balancer = Self.balancer([Self.backend("a"), Self.backend("b")])
        for _ in 0..<2 {
            let choice = try Self.choose(&balancer)
            balancer.failed(choice.backendID, at: .zero)
        }
        #expect(Self.choices(&balancer, 2).sorted() == ["a", "b"])
    }

    @Test func oneThatBeganAnewIsNotBlamed() throws {
        var anew = Self.backend("a")
        var balancer = Self.balancer([anew, Self.backend("b")])
        let choice = try Self.choose(&balancer)
        balancer.failed(choice.backendID, at: .zero)
        anew.since = 1
        _ = balancer.setBackends([anew, Self.backend("b")])
        #expect(Self.choices(&balancer, 2).sorted() == ["a", "b"])
    }

    @Test func nobodyGetsMoreThanHeCanTake() {
        var balancer = Self.balancer([Self.backend("a"), Self.backend("b")], perInstance: 2)
        #expect(Self.choices(&balancer, 5) == "abab-")
        #expect(!balancer.isEmpty)
    }

    @Test func whoLeavesIsNamedWhileSomebodyIsThere() throws {
        var balancer = Self.balancer([Self.backend("a"), Self.backend("b"), Self.backend("c")])
        let choice = try Self.choose(&balancer)
        #expect(balancer.setBackends([Self.backend("c")]) == [choice.backendID])
        #expect(balancer.setBackends([Self.backend("c")]) == [], "told once")
        #expect(Self.choices(&balancer, 2) == "cc")
        // He comes back, with his connection.
        #expect(balancer.setBackends([Self.backend("a")]).count == 1)
        #expect(balancer.connections.map(\.open) == [1])
        balancer.ended(choice.backendID)
        #expect(balancer.setBackends([]) == [])
        #expect(balancer.isEmpty && balancer.choose(for: 0, at: .zero) == nil)
    }

    /// Whatever happens in whatever order: counts stay right, and who is chosen is offered.
    @Test func anyHistoryIsFine() {
        var generator = SeededGenerator(seed: 7, name: "histories")
        for policy in Frontend.Policy.allCases {
            var balancer = Balancer(policy)
            var open: [Int] = []
            var offered: [String] = []
            for step in 0..<3_000 {
                let now = Instant.zero + .milliseconds(UInt64(step) * 20)
                switch generator.below(10) {
                case 0:
                    offered = (0..<6).map { "\($0)" }.filter { _ in generator.below(2) == 0 }
                    _ = balancer.setBackends(offered.map { Self.backend($0) })
                case 1...6:
                    let choice = balancer.choose(for: generator.next(), at: now)
                    #expect((choice == nil) == offered.isEmpty)
                    guard let choice else { continue }
                    #expect(offered.contains(choice.backend.address))
                    open.append(choice.backendID)
                default:
                    guard !open.isEmpty else { continue }
                    let number = open.remove(at: Int(generator.below(UInt64(open.count))))
                    if generator.below(3) == 0 {
                        balancer.failed(number, at: now)
                    } else {
                        balancer.ended(number)
                    }
                }
            }
            for number in open { balancer.ended(number) }
            #expect(balancer.connections.allSatisfy { $0.open == 0 })
        }
    }
}
