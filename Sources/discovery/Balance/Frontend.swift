package import Base

/// Where a service is reached on this machine, and on which terms.
///
/// Written as `ADDRESS[,TERM…]`, as in `127.0.0.1:8080,policy=least-connections,zone-first`.
package struct Frontend: Equatable, Sendable {
    package enum Policy: String, CaseIterable, Sendable {
        case roundRobin = "round-robin"
        case leastConnections = "least-connections"
        case consistentHash = "consistent-hash"
    }

    package enum Transport: String, CaseIterable, Sendable { case tcp, udp }

    package var service: String
    /// `host:port` as it was written; a port alone is one of 127.0.0.1.
    package var address: String
    package var transport = Transport.tcp
    package var policy = Policy.roundRobin
    /// Instances of this machine's zone before all others.
    package var isZoneFirst = false
    /// Every connection begins with a header that names the caller.
    package var sendsProxyHeader = false
    /// Callers at a time; one more is hung up on.
    package var connections = Limits.connections
    /// Of them, with one instance.
    package var perInstance = Limits.mostConnections
    /// How long a caller waits for an instance that takes him.
    package var connectTimeout = Limits.connectTimeout
    /// How long both sides may be silent.
    package var idle = Limits.idle
    /// How long an instance may take for its first byte once it was spoken to; nil is as long as it likes.
    package var responseTimeout: Instant.Span?
    /// How long connections to an instance go on that is offered no more; nil is as long as they like.
    package var drain: Instant.Span?
    /// It has a term that only holds when all that is said goes through our hands.
    package private(set) var needsProxy = false

    package enum Fault: Error, Equatable, Sendable {
        case noService
        case noAddress
        case tooLong(limit: Int)
        case unknown(String, among: [String])
        case badValue(String, of: String, wanted: String)
    }

    /// `SERVICE=ADDRESS[,TERM…]`.
    package init(_ text: String) throws(Fault) {
        guard let equals = text.firstIndex(of: "="), equals != text.startIndex else {
            throw .noService
        }
        try self.init(
            of: String(text[..<equals]), String(text[text.index(after: equals)...]))
    }

    package init(of service: String, _ terms: String) throws(Fault) {
        guard terms.utf8.count <= Limits.terms else { throw .tooLong(limit: Limits.terms) }
        let words = terms.split(separator: ",", omittingEmptySubsequences: false)
        self.service = service
        address = words[0].allSatisfy(\.isNumber) ? "127.0.0.1:\(words[0])" : String(words[0])
        guard !words[0].isEmpty else { throw .noAddress }
        for word in words.dropFirst() { try take(word) }
        if transport == .udp, idle == Limits.idle { idle = Limits.idleDatagrams }
    }

    private static let names = [
        "policy", "transport", "connections", "per-instance", "connect", "idle", "response",
        "drain",
        "zone-first", "proxy-protocol",
    ]

    private mutating func take(_ word: Substring) throws(Fault) {
        let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
        let name = String(parts[0])
        let value = parts.count == 2 ? String(parts[1]) : nil
        needsProxy =
            needsProxy || !["policy", "transport", "zone-first"].contains(name)
            || value == Policy.leastConnections.rawValue
        switch name {
        case "policy": policy = try Frontend.choice(name, value)
        case "transport": transport = try Frontend.choice(name, value)
        case "connections": connections = try Frontend.count(name, value)
        case "per-instance": perInstance = try Frontend.count(name, value)
        case "connect": connectTimeout = try Frontend.span(name, value)
        case "idle": idle = try Frontend.span(name, value)
        case "response", "answer": responseTimeout = try Frontend.span(name, value)
        case "drain": drain = try Frontend.span(name, value)
        case "zone-first" where value == nil: isZoneFirst = true
        case "proxy-protocol" where value == nil: sendsProxyHeader = true
        case "zone-first", "proxy-protocol":
            throw .badValue(value ?? "", of: name, wanted: "no value")
        default: throw .unknown(name, among: Frontend.names)
        }
    }

    private static func choice<Choice: RawRepresentable<String> & CaseIterable>(
        _ name: String, _ value: String?
    ) throws(Fault) -> Choice {
        guard let choice = value.flatMap(Choice.init(rawValue:)) else {
            let words = Choice.allCases.map(\.rawValue).joined(separator: ", ")
            throw .badValue(value ?? "", of: name, wanted: "one of \(words)")
        }
        return choice
    }

    private static func count(_ name: String, _ value: String?) throws(Fault) -> Int {
        guard let count = value.flatMap({ Int($0) }), (1...Limits.mostConnections).contains(count)
        else {
            throw .badValue(
                value ?? "", of: name, wanted: "a number from 1 to \(Limits.mostConnections)")
        }
        return count
    }

    private static func span(_ name: String, _ value: String?) throws(Fault) -> Instant.Span {
        guard let span = value.flatMap(Quantity.span), span > .milliseconds(0) else {
            throw .badValue(value ?? "", of: name, wanted: "a duration such as '5s'")
        }
        return span
    }
}

extension Frontend.Fault: CustomStringConvertible {
    package var description: String {
        switch self {
        case .noService: "expected 'SERVICE=ADDRESS[,OPTION…]', for example 'web=127.0.0.1:8080'"
        case .noAddress: "the route has no address; use 'host:port' or a port"
        case .tooLong(let limit): "the route is longer than \(limit) bytes"
        case .unknown(let name, let names):
            "unknown route option '\(name)'; use one of \(names.joined(separator: ", "))"
        case .badValue(let value, let name, let wanted):
            "invalid value '\(value)' for '\(name)'; expected \(wanted)"
        }
    }
}
