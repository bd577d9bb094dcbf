/// Constants of the `martlet` program.
package enum Program {
    package static let version = "0.4.0"
    /// The default socket of the store member on this machine.
    package static let socket = "/run/martlet/store.sock"
}
