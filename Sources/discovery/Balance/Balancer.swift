package import Base

/// The choice among a service's instances, and what is remembered for it.
package struct Balancer: Equatable, Sendable {
    /// The state of one backend, kept while it is in the pool or has connections.
    private struct BackendState: Equatable, Sendable {
        var number: Int
        var backend: Backend
        var place: String
        var open = 0
        var credit = 0
        var failures = 0
        var avoidUntil = Instant.zero
        var isInPool = true
    }

    package struct Choice: Equatable, Sendable {
        /// Identifies the backend, even after it has left the pool.
        package var backendID: Int
        package var backend: Backend
    }

    private let policy: Frontend.Policy
    /// Where this machine is, if that matters.
    package var zone: String?
    private let perInstance: Int
    /// Those that are offered in the order of their places, then those that are left by all but a few.
    private var states: [BackendState] = []
    private var ring = Ring()
    private var lastNumber = 0

    /// - Parameters:
    ///   - zone: instances of this one come first; nil when that does not matter.
    ///   - perInstance: connections that one instance gets at a time.
    package init(
        _ policy: Frontend.Policy, zone: String? = nil,
        perInstance: Int = Limits.mostConnections
    ) {
        self.policy = policy
        self.zone = zone
        self.perInstance = perInstance
    }

    /// Nobody could be chosen.
    package var isEmpty: Bool { states.first?.isInPool != true }

    /// How many are connected to each that is offered, in the order of their places.
    package var connections: [(backend: Backend, open: Int)] {
        states.filter(\.isInPool).map { ($0.backend, $0.open) }
    }

    // MARK: Who is there

    /// Replaces the pool. Returns the IDs of removed backends that still have connections; those
    /// connections stay open.
    package mutating func setBackends(_ backends: [Backend]) -> [Int] {
        var known: [String: BackendState] = [:]
        for state in states { known[state.place] = state }
        var offered: [BackendState] = []
        for (place, backend) in backends.map({ ($0.place, $0) }).sorted(by: { $0.0 < $1.0 })
        where offered.last?.place != place {
            offered.append(backendState(for: backend, place, known[place]))
        }
        let places = Set(offered.map(\.place))
        let left = states.filter { $0.open > 0 && !places.contains($0.place) }
        states = offered
        for state in left {
            states.append(state)
            states[states.count - 1].isInPool = false
        }
        if policy == .consistentHash { ring = Ring(offered.map { ($0.place, $0.backend.weight) }) }
        return left.filter(\.isInPool).map(\.number)
    }

    private mutating func backendState(for backend: Backend, _ place: String, _ old: BackendState?)
        -> BackendState
    {
        guard var state = old else {
            lastNumber += 1
            return BackendState(number: lastNumber, backend: backend, place: place)
        }
        if state.backend.since != backend.since {
            state.failures = 0
            state.avoidUntil = .zero
        }
        state.backend = backend
        state.isInPool = true
        return state
    }

    // MARK: The choice

    /// Who gets a caller; counts as connected from now on. Nil when there is nobody, or nobody but those
    /// who were tried.
    ///
    /// - Parameter caller: the same number for the same caller, for policies that go by it.
    package mutating func choose(
        for caller: UInt64, besides tried: [Int] = [], at now: Instant
    ) -> Choice? {
        let fit = usable(besides: tried, now)
        guard !fit.isEmpty else { return nil }
        let place =
            switch policy {
            case .roundRobin: nextInTurn(fit)
            case .leastConnections: leastBusy(fit)
            case .consistentHash: ring.first(from: caller) { fit.contains($0) } ?? fit[0]
            }
        states[place].open += 1
        return Choice(backendID: states[place].number, backend: states[place].backend)
    }

    /// Places of those that come into question, by what counts before the policy.
    private func usable(besides tried: [Int], _ now: Instant) -> [Int] {
        var fit = states.indices.filter { place in
            let state = states[place]
            return state.isInPool && state.open < perInstance && !tried.contains(state.number)
        }
        narrow(&fit) { $0.avoidUntil <= now }
        if let first = fit.map({ states[$0].backend.priority }).min() {
            narrow(&fit) { $0.backend.priority == first }
        }
        if let zone { narrow(&fit) { $0.backend.zone == zone } }
        return fit
    }

    /// Only those of whom it is true, if there are any.
    private func narrow(_ fit: inout [Int], _ isBetter: (BackendState) -> Bool) {
        let better = fit.filter { isBetter(states[$0]) }
        if !better.isEmpty { fit = better }
    }

    /// Each by its weight, and the heavy ones not all at once: everybody earns his weight, the richest
    /// goes and pays for the round.
    private mutating func nextInTurn(_ fit: [Int]) -> Int {
        var richest = fit[0]
        var round = 0
        for place in fit {
            states[place].credit += states[place].backend.weight
            round += states[place].backend.weight
            if states[place].credit > states[richest].credit { richest = place }
        }
        states[richest].credit -= round
        return richest
    }

    private mutating func leastBusy(_ fit: [Int]) -> Int {
        var least = [fit[0]]
        for place in fit.dropFirst() {
            let difference =
                states[place].open * states[least[0]].backend.weight
                - states[least[0]].open * states[place].backend.weight
            if difference < 0 { least = [] }
            if difference <= 0 { least.append(place) }
        }
        return nextInTurn(least)
    }

    // MARK: What came of it

    /// It took the connection.
    package mutating func answered(_ number: Int) {
        guard let place = place(of: number) else { return }
        states[place].failures = 0
        states[place].avoidUntil = .zero
    }

    /// It did not, or never said a word: others are asked for a while, longer each time.
    package mutating func failed(_ number: Int, at now: Instant) {
        guard let place = place(of: number) else { return }
        let doublings = min(states[place].failures, 5)
        let span = Instant.Span(nanoseconds: Limits.aside.nanoseconds << UInt64(doublings))
        states[place].failures += 1
        states[place].avoidUntil = now + min(span, Limits.asideAtMost)
        ended(number)
    }

    /// A connection is over.
    package mutating func ended(_ number: Int) {
        guard let place = place(of: number) else { return }
        states[place].open = max(0, states[place].open - 1)
        if !states[place].isInPool, states[place].open == 0 { states.remove(at: place) }
    }

    private func place(of number: Int) -> Int? { states.firstIndex { $0.number == number } }
}
