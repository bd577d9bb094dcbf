import Base
import DaemonMain
import EventLoop
import HTTP
import Omaha
import OmahaServer
import Prometheus
import Wire

/// The HTTP routes.
final class OmahaService: Service {
    /// The listener number of the connections that use TLS.
    private static let secureListener = 1

    private let mirror: StoreMirror
    private let files: PackageFiles
    private let capacity: Int
    private var server: Server!
    private var secure: HTTPSListener?
    private var checkIns = 0
    var dashboard: DashboardServer?

    init(_ mirror: StoreMirror, _ files: PackageFiles, capacity: Int, on loop: Loop) {
        self.mirror = mirror
        self.files = files
        self.capacity = capacity
        server = Server(on: loop, limits: RequestLimits(body: Omaha.messageLimit)) {
            [unowned self] in route($0)
        }
    }

    func open(_ address: Address) throws -> Address { try server.open(address) }

    func openHTTPS(_ address: Address, _ files: HTTPSListener.Files, on loop: Loop) throws
        -> Address
    {
        secure = try HTTPSListener(on: loop, address, files, connections: Limits.httpsConnections) {
            [unowned self] stream, _ in server.accept(stream, number: Self.secureListener)
        }
        return secure?.address ?? address
    }

    var healthFailure: String? { mirror.database == nil ? "the store has not been read yet" : nil }

    func collectMetrics(into page: inout Exposition) {
        page.counter(
            "martlet_omaha_check_ins_total", .init(checkIns), "Omaha requests that were answered.")
        page.gauge(
            "martlet_omaha_machines", .init(mirror.database?.instances.count ?? 0),
            "Clients that are recorded.")
    }

    func stop(then done: @escaping () -> Void) {
        dashboard?.close()
        secure?.close()
        server.drain(within: .seconds(1)) { [mirror] in mirror.writeInstances(then: done) }
    }

    private func route(_ exchange: Exchange) {
        if let healthFailure { return exchange.refuse(503, healthFailure) }
        let path = exchange.target.prefix { $0 != "?" }
        if path == "/v1/update" || path == "/v1/update/" {
            guard exchange.method == "POST" else {
                return exchange.refuse(405, "use POST", [("Allow", "POST")])
            }
            return checkIn(exchange)
        }
        guard let package = package(at: path), ["GET", "HEAD"].contains(exchange.method) else {
            return exchange.refuse(404, "not found; Omaha requests go to /v1/update")
        }
        files.serve(package, to: exchange)
    }

    /// Only the names that an operator has registered are looked up on the disk.
    private func package(at path: Substring) -> OmahaPackage? {
        mirror.database?.applications.values.lazy.flatMap(\.files).first {
            $0.url.isEmpty && path == "/packages/\($0.name)"
        }
    }

    private func checkIn(_ exchange: Exchange) {
        let requests: [OmahaRequest]
        do {
            requests = try OmahaRequest.parse(exchange.body)
        } catch {
            return exchange.refuse(400, "invalid Omaha request: \(error)")
        }
        let isSecure =
            exchange.listenerNumber == Self.secureListener
            || exchange.header("x-forwarded-proto") == "https"
        let scheme = isSecure ? "https" : "http"
        let (packages, time) = (
            "\(scheme)://\(exchange.header("host") ?? "")/packages/", StoreMirror.time
        )
        let answers = requests.map {
            ($0, mirror.database!.checkIn($0, packages: packages, capacity: capacity, at: time))
        }
        checkIns += 1
        exchange.answer(
            200, [("Content-Type", "text/xml; charset=utf-8")],
            OmahaResponse.document(answers, at: time))
    }
}

extension Exchange {
    func refuse(_ status: Int, _ message: String, _ headers: [(String, String)] = []) {
        answer(
            status, [("Content-Type", "text/plain; charset=utf-8")] + headers,
            Array("\(message)\n".utf8))
    }
}
