internal import Base

/// A point in time, as Docker's `--since` takes it.
package enum ComposeTime {
    /// Reads a time, a date or a duration before `now`. Both numbers are microseconds since 1970.
    package static func microseconds(_ text: String, now: UInt64) -> UInt64? {
        guard text.allSatisfy(\.isASCII) else { return nil }
        let fraction = text.drop { $0 != "." }.dropFirst().prefix(while: \.isNumber)
        let whole = text.replacing(".\(fraction)", with: "", maxReplacements: 1)
        if let time = UTC.seconds(whole) ?? zoned(whole) ?? UTC.seconds(whole + "T00:00:00Z") {
            return time <= UInt32.max
                ? time * 1_000_000 + UInt64((fraction + "000000").prefix(6))! : nil
        }
        let days = text.hasSuffix("d") ? UInt16(text.dropLast()).map { Int($0) * 86_400_000 } : nil
        return (days ?? Scalars.milliseconds(text)).map {
            now - min(now / 1_000, UInt64(clamping: $0)) * 1_000
        }
    }

    /// A time that ends with its offset from UTC, as `date -Iseconds` prints it.
    private static func zoned(_ text: String) -> UInt64? {
        guard text.contains("T"), let local = UTC.seconds(String(text.dropLast(6))),
            let offset = UTC.seconds("1970-01-01T\(text.suffix(5)):00")
        else { return nil }
        return ["+": local - min(local, offset), "-": local + offset][text.suffix(6).prefix(1)]
    }
}
