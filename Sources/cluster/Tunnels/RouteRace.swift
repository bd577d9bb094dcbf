internal import EventLoop

/// Decides which relays are tried beside a direct connection, and what is reported if all fail.
///
/// The first route that connects wins, so only failures and silence are events.
struct RouteRace: Equatable {
    enum RelayFailure: Error, Equatable {
        /// The member has tried, and cannot connect to the target.
        case targetDown(String)
        /// The member runs a release without tunnels.
        case unsupported
        /// The member cannot be reached, or refuses.
        case unavailable(String)
    }

    enum Event: Equatable {
        case directFailed(LoopFailure.Reason)
        case relayFailed(Address, RelayFailure)
        /// `Limits.stagger` has passed.
        case silence
        case deadline
    }

    enum Effect: Equatable {
        case tryRelay(Address)
        case fail(String)
    }

    /// The target is a configured address of the store, for which the client has alternatives.
    private let isEndpoint: Bool
    private var untried: ArraySlice<Address>
    private var pending: [Address] = []
    private var directFailure: LoopFailure.Reason?
    private var relayFailure: String?
    private var hasOldRelay = false

    init(to target: Address, relays: [Address], isEndpoint: Bool) {
        self.isEndpoint = isEndpoint
        untried = relays.filter { isEndpoint ? $0.hostName != target.hostName : $0 != target }[...]
    }

    var hasRelays: Bool { !untried.isEmpty }

    mutating func step(_ event: Event) -> Effect? {
        switch event {
        case .directFailed(let reason):
            directFailure = reason
            // The firewall leaves the store's port open, so a refusal there means a stopped store.
            if isEndpoint, reason == .refused { return failure }
        case .relayFailed(let relay, let cause):
            pending.removeAll { $0 == relay }
            switch cause {
            case .targetDown(let reason):
                let isSame = reason == (directFailure ?? .timedOut).description
                return .fail(isSame ? reason : "\(reason), as seen from the relay \(relay)")
            case .unsupported: hasOldRelay = true
            case .unavailable(let reason): relayFailure = relayFailure ?? reason
            }
        case .silence:
            if untried.isEmpty, directFailure != nil, hasOldRelay { return failure }
        case .deadline: return failure
        }
        return advance()
    }

    private mutating func advance() -> Effect? {
        guard let relay = untried.popFirst() else {
            return directFailure != nil && pending.isEmpty ? failure : nil
        }
        pending.append(relay)
        return .tryRelay(relay)
    }

    private var failure: Effect {
        let direct = (directFailure ?? .timedOut).description
        let relayed = pending.first.map { "no response from \($0)" } ?? relayFailure
        guard let relayed, !isEndpoint, !hasOldRelay else { return .fail(direct) }
        return .fail("\(direct), and no member relays: \(relayed)")
    }
}
