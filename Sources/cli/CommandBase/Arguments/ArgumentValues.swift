internal import ArgumentParser
package import Base

/// A duration argument: "500ms", "5s" or "5", "2m", "1h".
package struct DurationArgument: ExpressibleByArgument, Equatable, Sendable {
    package var span: Instant.Span

    package init?(argument: String) {
        let digits = argument.prefix { $0.isASCII && $0.isNumber }
        guard let number = UInt64(digits), number > 0, number <= 1_000_000_000,
            let unit = DurationArgument.nanoseconds(in: argument.dropFirst(digits.count))
        else { return nil }
        span = Instant.Span(nanoseconds: number * unit)
        guard span <= Limits.maximumTimeout else { return nil }
    }

    private static func nanoseconds(in unit: Substring) -> UInt64? {
        switch unit {
        case "ms": 1_000_000
        case "", "s": 1_000_000_000
        case "m", "min": 60_000_000_000
        case "h": 3_600_000_000_000
        default: nil
        }
    }
}

/// A size argument in bytes: "4096", "64KiB", "2MiB", "1GiB".
package struct SizeArgument: ExpressibleByArgument, Equatable, Sendable {
    package var bytes: UInt64

    package init?(argument: String) {
        let digits = argument.prefix { $0.isASCII && $0.isNumber }
        let units: [Substring: UInt64] = [
            "": 1, "B": 1, "KiB": 1 << 10, "MiB": 1 << 20, "GiB": 1 << 30,
        ]
        guard let number = UInt64(digits), number > 0,
            let unit = units[argument.dropFirst(digits.count)]
        else { return nil }
        let (bytes, overflow) = number.multipliedReportingOverflow(by: unit)
        guard !overflow, bytes <= UInt64(Int64.max) else { return nil }
        self.bytes = bytes
    }
}

/// A lease or member id argument, in hexadecimal as the CLI prints it.
package struct IDArgument: ExpressibleByArgument, Equatable, Sendable {
    package var number: UInt64

    package init?(argument: String) {
        guard let number = Hex.number(argument), number != 0 else { return nil }
        self.number = number
    }

    package var signed: Int64 { Int64(bitPattern: number) }
}
