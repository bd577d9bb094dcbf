internal import Base

extension Instant.Span {
    /// A whole number with a unit. As in systemd, a bare number is seconds.
    init?(option text: String) {
        let digits = text.prefix { $0.isASCII && $0.isNumber }
        let units: [Substring: UInt64] = [
            "ms": 1, "": 1_000, "s": 1_000, "sec": 1_000, "m": 60_000, "min": 60_000,
            "h": 3_600_000, "d": 86_400_000,
        ]
        guard let count = UInt32(digits), let unit = units[text.dropFirst(digits.count)],
            UInt64(count) * unit <= UInt64(UInt32.max) * 1_000
        else { return nil }
        self = .milliseconds(UInt64(count) * unit)
    }
}
