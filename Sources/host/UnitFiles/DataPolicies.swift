package import Base

/// How another machine keeps a copy of a unit's volumes: `Standby=`.
package struct StandbyPolicy: Equatable, Sendable {
    /// The longest time for which a unit is frozen, unless it sets another.
    package static let defaultPause = Instant.Span.seconds(5)

    package var interval = Instant.Span.seconds(300)
    package var pause = StandbyPolicy.defaultPause
    /// Bytes a second; 0 for no limit.
    package var rate = 0
    /// The oldest copy that is promoted without an operator; nil if none is.
    package var promote: Instant.Span?

    /// Parses "yes", "1m" or "interval=1m pause=2s rate=10M promote=5m". It is nil for "no".
    init?(_ written: String) throws(UnitFault) {
        let text = PolicySpelling.canonical(written)
        guard Quantity.flag(text.lowercased()) != false else { return nil }
        try PolicyParser.parse(text, first: "interval", example: "5m") {
            name, value throws(UnitFault) in
            switch name {
            case "interval": interval = try PolicyParser.interval(value, from: 1) ?? interval
            case "pause": pause = try PolicyParser.pause(value)
            case "rate": rate = try UnitSpec.parseMemory(value)
            case "promote": promote = try PolicyParser.duration(value)
            default: return false
            }
            return true
        }
        guard promote ?? .forever > interval else {
            throw UnitFault(
                "'promote' in Standby= must be longer than the interval, as in "
                    + "'Standby=1m promote=5m'")
        }
    }
}

/// How a unit's volumes are backed up: `Backup=`.
package struct BackupPolicy: Equatable, Sendable {
    package var isEnabled = true
    package var interval = Instant.Span.seconds(86_400)
    package var pause = StandbyPolicy.defaultPause
    /// The newest backups that are kept, and the days of which the last one is.
    package var keep = 3
    package var keepDays = 7

    package init() {}

    /// Parses "no", "6h" or "interval=6h keep=4 keep-days=30 pause=10s".
    init(_ written: String) throws(UnitFault) {
        let text = PolicySpelling.canonical(written)
        isEnabled = Quantity.flag(text.lowercased()) != false
        guard isEnabled else { return }
        try PolicyParser.parse(text, first: "interval", example: "6h") {
            name, value throws(UnitFault) in
            switch name {
            case "interval": interval = try PolicyParser.interval(value, from: 300) ?? interval
            case "pause": pause = try PolicyParser.pause(value)
            case "keep": keep = try PolicyParser.number(value, 1...1_000)
            case "keep-days": keepDays = try PolicyParser.number(value, 0...1_000)
            default: return false
            }
            return true
        }
    }
}

extension PolicyParser {
    /// Nil for "yes", which stands for the default.
    fileprivate static func interval(
        _ text: String, from seconds: UInt64
    ) throws(UnitFault) -> Instant.Span? {
        guard Quantity.flag(text.lowercased()) != true else { return nil }
        let interval = try duration(text)
        guard interval >= .seconds(seconds) else {
            throw UnitFault("the interval '\(text)' is too short: the shortest is \(seconds)s")
        }
        return interval
    }

    fileprivate static func pause(_ text: String) throws(UnitFault) -> Instant.Span {
        let pause = try duration(text)
        guard pause >= .milliseconds(1), pause <= .seconds(600) else {
            throw UnitFault("invalid pause '\(text)': expected 1ms to 10m")
        }
        return pause
    }
}
