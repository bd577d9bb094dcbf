/// The limits of this target.
package enum Limits {
    /// Bytes of an answer that are kept; the rest is read and forgotten.
    package static let body = 64 << 10
    /// Bytes of the machine's proxy settings that are read.
    static let proxyFile = 64 << 10
    /// Concurrent requests. Further ones wait, and their timeouts have not started.
    package static let connections = 256
}
