package import Base

package enum Limits {
    /// Every machine of one command tries the addresses of every other.
    package static let hosts = 32
    /// How long a machine may take for one boot, for writing its disk, or for joining.
    package static let step = Instant.Span.seconds(900)
    /// A machine that runs from memory reboots into its old system after so many minutes, unless its
    /// installation has begun.
    static let returnMinutes = 20
    /// Between two reports of a machine that is on its way.
    package static let poll = Instant.Span.seconds(3)
    /// After this time, a machine that has not begun to reboot will not do so.
    static let shutdown = Instant.Span.seconds(60)
    /// Bytes of memory that kexec needs besides two copies of the payload.
    static let kexecMargin = 64 << 20
    /// Addresses of one machine that the others try.
    static let addresses = 8
}
