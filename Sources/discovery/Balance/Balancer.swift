package import Base

/// The choice among a service's instances, and what is remembered for it.
package struct Balancer: Equatable, Sendable {
    /// The state of one backend, kept while it is in the pool or has connections.
    private struct Seat: Equatable, Sendable {
        var number: Int
        var backend: Backend
        var place: String
        var open = 0
        var credit = 0
        var failures = 0
        var asideUntil = Instant.zero
        var isOffered = true
    }

    package struct Choice: Equatable, Sendable {
        /// Identifies the backend, even after it has left the pool.
        package var seat: Int
        package var backend: Backend
    }

    private let policy: Frontend.Policy
    /// Where this machine is, if that matters.
    package var zone: String?
    private let perInstance: Int
    /// Those that are offered in the order of their places, then those that are left by all but a few.
    private var seats: [Seat] = []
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
    package var isEmpty: Bool { seats.first?.isOffered != true }

    /// How many are connected to each that is offered, in the order of their places.
    package var connections: [(backend: Backend, open: Int)] {
        seats.filter(\.isOffered).map { ($0.backend, $0.open) }
    }

    // MARK: Who is there

    /// Replaces the pool. Returns the IDs of removed backends that still have connections; those
    /// connections stay open.
    package mutating func offer(_ backends: [Backend]) -> [Int] {
        var known: [String: Seat] = [:]
        for seat in seats { known[seat.place] = seat }
        var offered: [Seat] = []
        for (place, backend) in backends.map({ ($0.place, $0) }).sorted(by: { $0.0 < $1.0 })
        where offered.last?.place != place {
            offered.append(seat(for: backend, place, known[place]))
        }
        let places = Set(offered.map(\.place))
        let left = seats.filter { $0.open > 0 && !places.contains($0.place) }
        seats = offered
        for seat in left {
            seats.append(seat)
            seats[seats.count - 1].isOffered = false
        }
        if policy == .consistentHash { ring = Ring(offered.map { ($0.place, $0.backend.weight) }) }
        return left.filter(\.isOffered).map(\.number)
    }

    private mutating func seat(for backend: Backend, _ place: String, _ old: Seat?) -> Seat {
        guard var seat = old else {
            lastNumber += 1
            return Seat(number: lastNumber, backend: backend, place: place)
        }
        if seat.backend.since != backend.since {
            seat.failures = 0
            seat.asideUntil = .zero
        }
        seat.backend = backend
        seat.isOffered = true
        return seat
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
        seats[place].open += 1
        return Choice(seat: seats[place].number, backend: seats[place].backend)
    }

    /// Places of those that come into question, by what counts before the policy.
    private func usable(besides tried: [Int], _ now: Instant) -> [Int] {
        var fit = seats.indices.filter { place in
            let seat = seats[place]
            return seat.isOffered && seat.open < perInstance && !tried.contains(seat.number)
        }
        narrow(&fit) { $0.asideUntil <= now }
        if let first = fit.map({ seats[$0].backend.priority }).min() {
            narrow(&fit) { $0.backend.priority == first }
        }
        if let zone { narrow(&fit) { $0.backend.zone == zone } }
        return fit
    }

    /// Only those of whom it is true, if there are any.
    private func narrow(_ fit: inout [Int], _ isBetter: (Seat) -> Bool) {
        let better = fit.filter { isBetter(seats[$0]) }
        if !better.isEmpty { fit = better }
    }

    /// Each by its weight, and the heavy ones not all at once: everybody earns his weight, the richest
    /// goes and pays for the round.
    private mutating func nextInTurn(_ fit: [Int]) -> Int {
        var richest = fit[0]
        var round = 0
        for place in fit {
            seats[place].credit += seats[place].backend.weight
            round += seats[place].backend.weight
            if seats[place].credit > seats[richest].credit { richest = place }
        }
        seats[richest].credit -= round
        return richest
    }

    private mutating func leastBusy(_ fit: [Int]) -> Int {
        var least = [fit[0]]
        for place in fit.dropFirst() {
            let difference =
                seats[place].open * seats[least[0]].backend.weight
                - seats[least[0]].open * seats[place].backend.weight
            if difference < 0 { least = [] }
            if difference <= 0 { least.append(place) }
        }
        return nextInTurn(least)
    }

    // MARK: What came of it

    /// It took the connection.
    package mutating func answered(_ seat: Int) {
        guard let place = place(of: seat) else { return }
        seats[place].failures = 0
        seats[place].asideUntil = .zero
    }

    /// It did not, or never said a word: others are asked for a while, longer each time.
    package mutating func failed(_ seat: Int, at now: Instant) {
        guard let place = place(of: seat) else { return }
        let doublings = min(seats[place].failures, 5)
        let span = Instant.Span(nanoseconds: Limits.aside.nanoseconds << UInt64(doublings))
        seats[place].failures += 1
        seats[place].asideUntil = now + min(span, Limits.asideAtMost)
        ended(seat)
    }

    /// A connection is over.
    package mutating func ended(_ seat: Int) {
        guard let place = place(of: seat) else { return }
        seats[place].open = max(0, seats[place].open - 1)
        if !seats[place].isOffered, seats[place].open == 0 { seats.remove(at: place) }
    }

    private func place(of seat: Int) -> Int? { seats.firstIndex { $0.number == seat } }
}
