package import Base

/// A probe with the meaning that Kubernetes gives it. Times are in seconds.
package struct ContainerProbe: Equatable, Sendable {
    package enum Kind: String, CaseIterable, Sendable { case startup, liveness, readiness }

    package enum Handler: Equatable, Sendable {
        case exec([String])
        /// Headers are `Name: value`.
        case http(url: String, headers: [String])
        case tcp(port: Int)
    }

    package var kind: Kind
    package var handler: Handler
    package var delay = 0
    package var period = 10
    package var timeout = 1
    package var successThreshold = 1
    package var failureThreshold = 3
    /// Consecutive successes if positive, failures if negative.
    private var streak = 0

    package init(_ kind: Kind, _ handler: Handler) {
        self.kind = kind
        self.handler = handler
    }

    /// Counts one result. Returns the verdict once its threshold is reached.
    package mutating func record(success: Bool) -> Bool? {
        streak = success ? max(streak, 0) + 1 : min(streak, 0) - 1
        return streak >= successThreshold ? true : -streak >= failureThreshold ? false : nil
    }

    /// The argument of `martlet-container probe`.
    package var json: JSON {
        let handler: [JSON.Member] =
            switch handler {
            case .exec(let words): [.init("exec", .array(words.map(JSON.string)))]
            case .http(let url, let headers):
                [.init("url", .string(url)), .init("headers", .array(headers.map(JSON.string)))]
            case .tcp(let port): [.init("port", .integer(Int64(port)))]
            }
        let numbers = [
            ("delay", delay), ("period", period), ("timeout", timeout),
            ("successes", successThreshold), ("failures", failureThreshold),
        ]
        return .object(
            [.init("kind", .string(kind.rawValue))] + handler
                + numbers.map { .init($0.0, .integer(Int64($0.1))) })
    }

    package init?(_ json: JSON) {
        let texts = { (name: String) in json[name]?.items?.compactMap(\.text) }
        let number = { (name: String, least: Int) in
            max(least, Int(Int32(clamping: json[name]?.integer ?? 0)))
        }
        guard let kind = json["kind"]?.text.flatMap(Kind.init(rawValue:)) else { return nil }
        if let words = texts("exec") {
            self.init(kind, .exec(words))
        } else if let url = json["url"]?.text {
            self.init(kind, .http(url: url, headers: texts("headers") ?? []))
        } else {
            self.init(kind, .tcp(port: number("port", 1)))
        }
        (delay, period, timeout) = (number("delay", 0), number("period", 1), number("timeout", 1))
        (successThreshold, failureThreshold) = (number("successes", 1), number("failures", 1))
    }
}
