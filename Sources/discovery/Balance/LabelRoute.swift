/// A route that a service requests on every machine with the Route label of its instances. The
/// value is what follows the '=' in `--route`: `127.0.0.1:8080,policy=least-connections`.
///
/// Anyone who can register a service can set the label, so only loopback addresses are allowed, and
/// on the shared addresses 127.0.0.1 and ::1 only unprivileged ports.
package enum LabelRoute: Equatable, Sendable {
    case route(Frontend)
    case refused(String)

    package static func parse(_ service: String, _ terms: String) -> LabelRoute {
        do throws(Frontend.Fault) {
            let frontend = try Frontend(of: service, terms)
            if let why = rejection(frontend.address) { return .refused(why) }
            return .route(frontend)
        } catch {
            return .refused("\(error)")
        }
    }

    /// Why the address is not allowed; nil if it is.
    private static func rejection(_ address: String) -> String? {
        let parts = address.split(separator: ":", omittingEmptySubsequences: false)
        guard let port = parts.last.flatMap({ UInt16($0) }), port > 0 else {
            return "'\(address)' has no port"
        }
        let host = parts.dropLast().joined(separator: ":")
        let isShared = host == "127.0.0.1" || host == "[::1]"
        guard isShared || isLoopback(host) else { return "'\(address)' is not a loopback address" }
        return isShared && port < Limits.firstFreePort
            ? "'\(address)' is below port \(Limits.firstFreePort); use an address such as "
                + "'127.1.0.1:\(port)', or configure the route with --route" : nil
    }

    /// Whether `host` is in 127.0.0.0/8.
    private static func isLoopback(_ host: String) -> Bool {
        let numbers = host.split(separator: ".", omittingEmptySubsequences: false)
            .map { UInt8($0) }
        return numbers.count == 4 && numbers[0] == 127 && !numbers.contains(nil)
    }
}
