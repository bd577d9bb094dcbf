/// Decides on which ports another program listens. One of those in haproxy's configuration would
/// keep it from loading any change, and from starting.
package struct TakenPorts: Sendable {
    /// Those that haproxy has been given.
    private var given: Set<UInt16>

    /// `config` is the text that an earlier process has left for haproxy.
    package init(config: String) { given = ProxyConfig.ports(in: config) }

    /// `listening` are those of `wanted` on which anything listens, haproxy included.
    package mutating func among(_ wanted: [UInt16], listening: [UInt16], isProxyRunning: Bool)
        -> Set<UInt16>
    {
        let taken = Set(listening).subtracting(isProxyRunning ? given : [])
        given = Set(wanted).subtracting(taken)
        return taken
    }
}
