/// The sizes of this room.
package enum Limits {
    /// Bytes of a message's head; less is no message.
    package static let head = 12
    /// Bytes of a datagram to those who say nothing of what they take.
    package static let plainDatagram = 512
    /// Bytes of a datagram that we send or take; on the loopback they are not cut into pieces.
    package static let datagram = 4096
    /// Bytes of a datagram that we accept from an upstream server, so that it is not fragmented.
    static let upstreamDatagram = 1232
    /// Seconds for which an upstream answer is cached at most, and a negative one (RFC 2308, 5).
    static let longestCaching: UInt32 = 86_400
    static let longestNegative: UInt32 = 10_800
    /// Bytes of any message: its length has two bytes on a connection.
    package static let message = 65_535
}
