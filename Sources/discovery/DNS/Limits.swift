/// The sizes of this room.
package enum Limits {
    /// Bytes of a message's head; less is no message.
    package static let head = 12
    /// Bytes of a datagram to those who say nothing of what they take.
    package static let plainDatagram = 512
    /// Bytes of a datagram that we send or take; on the loopback they are not cut into pieces.
    package static let datagram = 4096
    /// Bytes of any message: its length has two bytes on a connection.
    package static let message = 65_535
}
