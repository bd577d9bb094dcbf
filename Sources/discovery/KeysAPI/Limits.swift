/// The sizes of this room.
package enum Limits {
    /// Bytes by which a tenant is described, all his paths included.
    package static let tenant = 16 << 10
    /// Entries of one list in a request to `/v2/auth`; more are refused with 400.
    static let authList = 1_024
}
