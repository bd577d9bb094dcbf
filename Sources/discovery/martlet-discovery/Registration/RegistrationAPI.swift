import Base
import Catalog
import Client
import Daemon
import EventLoop
import Glibc
import HTTP
import ServiceRegistration
import Wire

/// The HTTP API for local programs, on a Unix socket. Any process that can open the socket is
/// trusted.
///
///     GET    /services, /services/NAME   list instances from the local catalog
///     PUT    /units/UNIT                 register the [X-Service] sections in the body
///     DELETE /units/UNIT                 deregister
///     PUT    /units/UNIT/drain           stop routing new connections; DELETE resumes
///     PUT    /units/UNIT/pre-stop        drain, and respond when the unit may be stopped
///     PUT    /units/UNIT/healthy         pass a Check=ttl check
///     PUT    /units/UNIT/unhealthy       fail it; the body is the reason
///
/// /leave, /well and /ill are hidden aliases of the last three.
final class RegistrationAPI {
    private let client: Client
    private let feed: CatalogFeed
    private let machine: String
    private let onHealthReport: (_ unit: String, _ complaint: String?) -> Bool
    private let onPreStop: (_ unit: String, _ then: @escaping () -> Void) -> Void
    private var server: Server?

    init(
        _ client: Client, _ feed: CatalogFeed, machine: String,
        onHealthReport onWord: @escaping (String, String?) -> Bool,
        onPreStop onLeave: @escaping (String, @escaping () -> Void) -> Void
    ) {
        self.client = client
        self.feed = feed
        self.machine = machine
        self.onHealthReport = onWord
        self.onPreStop = onLeave
    }

    func open(_ path: String) throws(LoopFailure) {
        let server = Server(on: client.loop, connections: 256) { [weak self] in self?.serve($0) }
        try server.adopt(descriptor: RegistrationAPI.bound(path))
        self.server = server
    }

    /// Binds the socket, accessible to this process's user and group.
    private static func bound(_ path: String) throws(LoopFailure) -> Int32 {
        let descriptor = try DescriptorListener.reserve(.unix(path))
        guard unsafe chmod(path, 0o660) == 0 else {
            let code = errno
            Glibc.close(descriptor)
            throw LoopFailure(.other(-code), "listen on", path)
        }
        return descriptor
    }

    func close() { server?.close() }

    private func serve(_ exchange: Exchange) {
        let path = exchange.target.split(separator: "/").map(String.init)
        switch (exchange.method, path.count) {
        case ("GET", 1) where path[0] == "services":
            exchange.answer(200, .array(feed.catalog.names.map(json)))
        case ("GET", 2) where path[0] == "services": exchange.answer(200, json(path[1]))
        case ("PUT", 2) where path[0] == "units":
            register(path[1], exchange)
        case ("DELETE", 2) where path[0] == "units": storeRequest("offer", path[1], nil, exchange)
        case ("PUT", 3) where path[0] == "units" && path[2] == "drain":
            storeRequest("drain", path[1], [], exchange)
        case ("DELETE", 3) where path[0] == "units" && path[2] == "drain":
            storeRequest("drain", path[1], nil, exchange)
        case ("PUT", 3) where path[0] == "units" && ["pre-stop", "leave"].contains(path[2]):
            onPreStop(path[1]) { exchange.answer(200, [:]) }
        case ("PUT", 3) where path[0] == "units" && ["healthy", "well"].contains(path[2]):
            report(path[1], failure: nil, exchange)
        case ("PUT", 3) where path[0] == "units" && ["unhealthy", "ill"].contains(path[2]):
            let why = String(decoding: exchange.body.prefix(1_024), as: UTF8.self)
            report(path[1], failure: why.isEmpty ? "reported as unhealthy" : why, exchange)
        default:
            exchange.answer(
                404,
                [
                    "message":
                        "not found; the paths are /services and /units, see martlet-discovery(8)"
                ])
        }
    }

    /// The registrar logs and skips an invalid section, as it does for a unit file.
    private func register(_ unit: String, _ exchange: Exchange) {
        let text: [UInt8]
        do throws(TextFile.Fault) {
            text = try TextFile.removingByteOrderMark(exchange.body)
        } catch {
            return exchange.answer(400, ["message": "cannot read the body: \(error)"])
        }
        storeRequest("offer", unit, text, exchange)
    }

    private func report(_ unit: String, failure: String?, _ exchange: Exchange) {
        guard onHealthReport(unit, failure) else {
            return exchange.answer(404, ["message": "'\(unit)' has no service with Check=ttl"])
        }
        exchange.answer(200, [:])
    }

    /// Requests are kept in the store so that they survive a restart of this process.
    private func storeRequest(
        _ kind: String, _ unit: String, _ value: [UInt8]?, _ exchange: Exchange
    ) {
        let key = SystemKeys.discoveryRequests + Array("\(machine)/\(kind)/\(unit)".utf8)
        let operation: Operation.Choice =
            value.map { .put(PutRequest(key: key, value: $0)) }
            ?? .deleteRange(DeleteRangeRequest(key: key))
        let request = TxnRequest(success: [Operation(operation: operation)])
        client.transact(request, CallPolicy(mayRepeat: true)) { outcome in
            switch outcome {
            case .success: exchange.answer(200, [:])
            case .failure(let failure): exchange.answer(503, ["message": failure.message])
            }
        }
    }

    private func json(_ name: String) -> JSON {
        let service = feed.catalog[name]
        let routable = service.routable
        let instances = service.instances.map { one in
            JSON.object([
                .init("machine", .string(one.machine)), .init("unit", .string(one.unit)),
                .init("address", .string(one.address)), .init("port", .integer(Int64(one.port))),
                .init("routable", .bool(routable.contains(one))),
                .init("reason", .string(one.reason)),
            ])
        }
        return .object([.init("name", .string(name)), .init("instances", .array(instances))])
    }
}

extension Exchange {
    fileprivate func answer(_ status: Int, _ words: [String: String]) {
        answer(
            status,
            .object(words.keys.sorted().map { JSON.Member($0, .string(words[$0] ?? "")) }))
    }

    fileprivate func answer(_ status: Int, _ json: JSON) {
        var body: [UInt8] = []
        json.write(into: &body)
        answer(status, [("Content-Type", "application/json")], body + [0x0A])
    }
}
