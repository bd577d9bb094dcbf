/// The sizes of this room.
package enum Limits {
    /// Bytes by which a tenant is described, all his paths included.
    package static let tenant = 16 << 10
}
