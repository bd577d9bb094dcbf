package import Base

/// The limits and timeouts of calls to martlet-update.
package enum UpdateLimits {
    package static let port: UInt16 = 2387
    package static let socket = "/run/martlet-update/update.sock"
    /// Bytes of a bundle in one request.
    static let part = 1 << 20
    /// Bytes of a file that are verified or hashed at a time.
    static let block = 256 << 10
    /// Defaults of --timeout. They leave room for an emulated machine.
    package static let request = Instant.Span.seconds(30)
    /// Longer than a source may stay silent.
    package static let check = Instant.Span.seconds(90)
    /// For one part; the answer to some waits until the whole slot is read back.
    package static let installPart = Instant.Span.seconds(600)
    /// For `reboot --wait`: three tries and the fallback.
    package static let reboot = Instant.Span.seconds(1_200)
    package static let poll = Instant.Span.milliseconds(250)
    /// For one poll of a machine that may be down.
    package static let pollTimeout = Instant.Span.seconds(10)
}
