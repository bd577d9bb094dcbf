internal import Base

/// A point in time, as Docker's `--since` takes it.
package enum ComposeTime {
    /// Reads a time, a date or a duration before `now`. Both numbers are seconds since 1970.
    package static func seconds(_ text: String, now: UInt64) -> UInt64? {
        if let time = UTC.seconds(text) ?? UTC.seconds(text + "T00:00:00Z") {
            return time <= UInt32.max ? time : nil
        }
        return Scalars.milliseconds(text).map { now - min(now, UInt64(clamping: $0 / 1_000)) }
    }
}
