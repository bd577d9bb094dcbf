package import Wire

/// The address that a service asks for on every machine, by a label of its instances. The label's value
/// is what follows the '=' of a configured route: `127.0.0.1:8080,policy=least-connections`.
///
/// Whoever may register a service may ask, so there are bounds: only loopback addresses are given, and
/// of 127.0.0.1 and ::1, which all programs share, only ports that any user could take.
package enum RouteWish: Equatable, Sendable {
    case route(Frontend)
    case refused(String)

    package static let label = "Route"

    /// The first instance that asks is heard; nil when none does.
    package static func of(_ service: String, _ instances: [Instance]) -> RouteWish? {
        let labels = instances.lazy.flatMap(\.labels)
        return labels.first { $0.name == label }.map { wish(service, $0.value) }
    }

    private static func wish(_ service: String, _ terms: String) -> RouteWish {
        do throws(Frontend.Fault) {
            let frontend = try Frontend(of: service, terms)
            if let why = bound(frontend.address) { return .refused(why) }
            return .route(frontend)
        } catch {
            return .refused("\(error)")
        }
    }

    /// Why the address is not given.
    private static func bound(_ address: String) -> String? {
        let parts = address.split(separator: ":", omittingEmptySubsequences: false)
        guard let port = parts.last.flatMap({ UInt16($0) }), port > 0 else {
            return "'\(address)' has no port"
        }
        let host = parts.dropLast().joined(separator: ":")
        let isShared = host == "127.0.0.1" || host == "[::1]"
        guard isShared || isOwn(host) else { return "'\(address)' is no loopback address" }
        return isShared && port < Limits.firstFreePort
            ? "'\(address)' is below port \(Limits.firstFreePort); ask for an address such as "
                + "'127.1.0.1:\(port)', or configure it with --route" : nil
    }

    /// One of the sixteen million that nobody needs to share.
    private static func isOwn(_ host: String) -> Bool {
        let numbers = host.split(separator: ".", omittingEmptySubsequences: false)
            .map { UInt8($0) }
        return numbers.count == 4 && numbers[0] == 127 && !numbers.contains(nil)
    }
}
