import Base
import Client
import ClusterModel
import Daemon
import DaemonMain
import Dashboard
import EventLoop
import HTTP
import Timeline

/// Listens for browsers, serves the page's files, and passes the rest to `DashboardAPI`.
///
/// A session's token travels in the Authorization header and never in a cookie, so no other site can make a
/// browser send it.
final class DashboardServer {
    private(set) var url = ""
    /// Set once the port is open.
    var api: DashboardAPI?
    private var server: Server!
    private var secure: HTTPSListener?
    private let announcement: LeasedRecords

    static let headers = [
        (
            "Content-Security-Policy",
            "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
                + "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'"
        ),
        ("X-Content-Type-Options", "nosniff"), ("Referrer-Policy", "no-referrer"),
        ("Cache-Control", "no-store"),
    ]
    private static let types = [
        "html": "text/html; charset=utf-8", "js": "text/javascript; charset=utf-8",
        "css": "text/css; charset=utf-8", "svg": "image/svg+xml",
    ]
    /// As installed, in a source tree, and where Debian has the chart library.
    private static let folders = [
        ProcessFacts.programDirectory + "../share/martlet/dashboard",
        ProcessFacts.programDirectory + "../../../services/dashboard",
        "/usr/share/javascript/chart.js",
    ]

    /// `certificates` are needed beyond the loopback.
    init(at address: Address, certificates: HTTPSListener.Files?, _ client: Client)
        throws
    {
        announcement = LeasedRecords(client) { _ in }
        server = Server(
            on: client.loop, connections: Limits.dashboardConnections,
            limits: RequestLimits(body: Limits.uploadPart)
        ) { [unowned self] in route($0) }
        if let certificates {
            secure = try HTTPSListener(
                on: client.loop, address, certificates, connections: Limits.dashboardConnections
            ) {
                [unowned self] in server.accept($0, number: number(of: $1))
            }
        } else {
            url = "http://\(try server.open(address))/"
        }
    }

    /// Publishes the URL. `host` is the machine's address, which stands in for a wildcard.
    func announce(at host: String) {
        if let address = secure?.address {
            url = "https://\(DashboardServer.reachable(address, at: host))/"
        }
        announcement.set(DashboardKeys.servers + Array(ThisMachine.name.utf8), Array(url.utf8))
        announcement.resume()
    }

    private static func reachable(_ address: Address, at host: String) -> Address {
        guard address.isWildcard, case .host(_, let port) = address else { return address }
        return .host(host, port: port)
    }

    /// A connection's listener number stands for its client's address.
    private func number(of address: String) -> Int {
        Int(truncatingIfNeeded: Hash64.of(Array(address.utf8)))
    }

    private func route(_ exchange: Exchange) {
        do throws(Refusal) {
            try RequestOrigin.check(
                host: exchange.header("host"), origin: exchange.header("origin"),
                isSecure: secure != nil)
            let path = exchange.target.prefix { $0 != "?" }
            if let api, path.hasPrefix("/api/") {
                return try api.handle(exchange, allowsGuest: secure == nil)
            }
            try serve(path == "/" ? "index.html" : String(path.dropFirst()), to: exchange)
        } catch {
            exchange.refuse(error)
        }
    }

    private func serve(_ name: String, to exchange: Exchange) throws(Refusal) {
        guard ["GET", "HEAD"].contains(exchange.method), DashboardAction.isFileName(name),
            let type = DashboardServer.types[String(name.split(separator: ".").last ?? "")],
            let bytes = DashboardServer.folders.lazy.compactMap({
                try? SmallFile.read("\($0)/\(name)", limit: 1 << 20)
            }).first
        else {
            let missing =
                "the page's files are not in '\(DashboardServer.folders[0])'; install Martlet's Debian package"
            throw Refusal(
                404, name == "index.html" && exchange.method == "GET" ? missing : "not found")
        }
        exchange.answer(200, [("Content-Type", type)] + DashboardServer.headers, bytes)
    }

    func close() {
        announcement.close()
        server.close()
    }
}

extension Exchange {
    func answer(_ json: JSON, status: Int = 200) {
        guard !isOver else { return }
        answer(
            status, [("Content-Type", "application/json")] + DashboardServer.headers,
            Array((json.line + "\n").utf8))
    }

    func refuse(_ refusal: Refusal) {
        answer(JSON(["error": .string(refusal.message)]), status: refusal.status)
    }

    func answer(_ result: Result<JSON, Refusal>) {
        switch result {
        case .success(let json): answer(json)
        case .failure(let refusal): refuse(refusal)
        }
    }
}
