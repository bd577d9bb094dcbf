internal import CCurl
internal import Glibc

/// The proxy for servers outside the cluster, as variables such as `https_proxy`.
package struct ProxySettings: Equatable, Sendable {
    /// Provisioning writes it from `martlet.proxy`.
    private static let file = "/etc/martlet/proxy.env"
    private static let names = ["http_proxy", "https_proxy", "all_proxy", "no_proxy"]

    /// Each is `name=value`.
    package let variables: [String]

    /// Those of the environment if it names a proxy, and otherwise the machine's.
    package static var current: ProxySettings { inherited ?? ofMachine }

    private static var inherited: ProxySettings? {
        let variables = (names + names.map { $0.uppercased() }).compactMap { name in
            unsafe getenv(name).map { name + "=" + (unsafe String(cString: $0)) }
        }
        let namesProxy = variables.contains { !$0.lowercased().hasPrefix("no_proxy=") }
        return namesProxy ? ProxySettings(variables: variables) : nil
    }

    /// The file is read each time, so that a change needs no restart.
    private static var ofMachine: ProxySettings {
        let descriptor = unsafe open(file, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return ProxySettings(variables: []) }
        defer { _ = close(descriptor) }
        var bytes = [UInt8](repeating: 0, count: Limits.proxyFile)
        let count = unsafe read(descriptor, &bytes, Limits.proxyFile)
        let lines = bytes.prefix(max(0, count)).split(separator: 0x0A)
        return ProxySettings(variables: lines.map { String(decoding: $0, as: UTF8.self) })
    }

    private subscript(name: String) -> String? {
        variables.last { $0.hasPrefix(name + "=") }.map { String($0.dropFirst(name.count + 1)) }
    }

    /// Prepares a libcurl handle for a request. libcurl reads the environment itself.
    static func configure(_ easy: UnsafeMutableRawPointer?, for url: String, proxy: String? = nil) {
        let machine = inherited == nil ? ofMachine : nil
        let scheme = url.prefix { $0 != ":" }.lowercased()
        unsafe ccurl_session_proxy(
            easy, proxy ?? machine?[scheme + "_proxy"] ?? "", machine?["no_proxy"] ?? "")
    }
}
