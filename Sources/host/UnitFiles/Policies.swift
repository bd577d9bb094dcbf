package import Base

/// How a rolling update proceeds: `Update=`.
package struct UpdatePolicy: Equatable, Sendable {
    /// The number of instances that are updated at a time.
    package var parallel = 1
    /// The number of instances that run in addition to `Count=` during the update.
    package var surge = 0
    /// The number of instances that are updated before the others wait for approval. With 0, no
    /// approval is needed.
    package var canary = 0
    /// How long an updated instance must stay healthy.
    package var healthy = Instant.Span.seconds(2)
    /// An instance has failed if it has not stayed healthy within this time.
    package var deadline = Instant.Span.seconds(300)
    /// After a failure, all instances return to the previous unit file.
    package var reverts = false

    package init() {}

    /// Parses "2", or "parallel=2 surge=1 canary=1 healthy=10s deadline=5m revert=yes"
    init(_ text: String) throws(UnitFault) {
        var policy = UpdatePolicy()
        try PolicyParser.parse(text, first: "parallel") { name, value throws(UnitFault) in
            switch name {
            case "parallel": policy.parallel = try PolicyParser.number(value, 1...Limits.count)
            case "surge": policy.surge = try PolicyParser.number(value, 0...Limits.count)
            case "canary": policy.canary = try PolicyParser.number(value, 0...Limits.count)
            case "healthy": policy.healthy = try PolicyParser.duration(value)
            case "deadline": policy.deadline = try PolicyParser.duration(value)
            case "revert": policy.reverts = try PolicyParser.boolean(value)
            default: return false
            }
            return true
        }
        self = policy
    }
}

/// How often a failed unit is restarted on its machine before it moves to another: `Retry=`.
package struct RetryPolicy: Equatable, Sendable {
    package var attempts = 5
    /// The pause before the first restart. It doubles with each attempt.
    package var pause = Instant.Span.seconds(1)

    package init() {}

    /// Parses "3", or "attempts=3 pause=500ms"
    init(_ text: String) throws(UnitFault) {
        var policy = RetryPolicy()
        try PolicyParser.parse(text, first: "attempts") { name, value throws(UnitFault) in
            switch name {
            case "attempts": policy.attempts = try PolicyParser.number(value, 0...Limits.attempts)
            case "pause": policy.pause = try PolicyParser.duration(value)
            default: return false
            }
            return true
        }
        self = policy
    }
}

/// How a unit's health is checked: by `Health=`, or else by the checks of its services.
package struct HealthPolicy: Equatable, Sendable {
    /// The port on the machine's loopback address, or 0 if the check needs none.
    package var port: UInt16 = 0
    /// The check, in the syntax of `Check=` in `[X-Service]`.
    package var check: String
    /// The unit's `[X-Service]` sections, if their checks apply instead of `check`.
    package private(set) var serviceSections: String?

    /// The unit runs a container that has no check, and that must first survive its start.
    package private(set) var watchesContainer = false

    package init(servicesOf file: UnitFile, watchesContainer: Bool = false) {
        self.watchesContainer = watchesContainer
        check = ""
        serviceSections = file.serviceSections
    }

    /// Parses "8080 http:/healthz 200", "8080 tcp" or "exec:/usr/bin/test -e /run/fine"
    init(_ text: String) throws(UnitFault) {
        let words = text.split(separator: " ", maxSplits: 1).map(String.init)
        guard let first = words.first else {
            throw UnitFault(
                "Health= is empty: expected a check such as '8080 http:/' or 'exec:/program'")
        }
        guard first.allSatisfy(\.isNumber) else {
            guard text.hasPrefix("exec:/") else {
                throw UnitFault("health check '\(text)' needs a port first, as in '8080 \(text)'")
            }
            check = text
            return
        }
        guard let port = UInt16(first), port > 0 else {
            throw UnitFault("invalid port '\(first)': expected a number from 1 to 65535")
        }
        self.port = port
        check = words.count > 1 ? words[1] : "tcp"
        guard ["tcp", "http:/", "https:/", "dns:"].contains(where: check.hasPrefix) else {
            throw UnitFault(
                "invalid health check '\(check)': expected tcp, http:/PATH, https:/PATH or "
                    + "dns:NAME")
        }
    }
}

extension Instant.Span {
    package static let forever = Instant.Span(nanoseconds: .max)
}

/// Parses the parameters of an option: `name=value` words, of which the first may be a bare value.
enum PolicyParser {
    /// Calls `assign` with each name and value; it returns false for an unknown name. A bare value
    /// has the name `first`.
    static func parse(
        _ text: String, first: String, example: String = "2",
        _ assign: (String, String) throws(UnitFault) -> Bool
    ) throws(UnitFault) {
        let words = text.split(separator: " ").map(String.init)
        guard !words.isEmpty else { throw UnitFault("missing value after '='") }
        for (index, word) in words.enumerated() {
            let parts = word.split(separator: "=", maxSplits: 1, omittingEmptySubsequences: false)
                .map(String.init)
            let isBare = parts.count == 1 && index == 0
            let name = isBare ? first : parts[0]
            guard parts.count == 2 || isBare, try assign(name, parts.last!) else {
                throw UnitFault(
                    "invalid parameter '\(word)': expected a known NAME=VALUE, such as "
                        + "'\(first)=\(example)'; see martlet-scheduler(8)")
            }
        }
    }

    static func number(_ text: String, _ range: ClosedRange<Int>) throws(UnitFault) -> Int {
        guard let number = Int(text), range.contains(number) else {
            throw UnitFault(
                "invalid number '\(text)': expected \(range.lowerBound) to \(range.upperBound)")
        }
        return number
    }

    static func duration(_ text: String) throws(UnitFault) -> Instant.Span {
        guard let span = Quantity.span(text), span <= Limits.longestTime else {
            throw UnitFault(
                "invalid duration '\(text)': expected at most 30 days, written like '500ms', "
                    + "'10s', '5m' or '2h'")
        }
        return span
    }

    static func boolean(_ text: String) throws(UnitFault) -> Bool {
        guard let flag = Quantity.flag(text.lowercased()) else {
            throw UnitFault("invalid boolean '\(text)': expected yes or no")
        }
        return flag
    }
}
