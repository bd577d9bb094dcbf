internal import Base
internal import EventLoop
internal import HTTP

/// The HTTP server of a daemon's metrics and health endpoints: one GET request per connection.
///
/// The number of connections, the size of a request and the time it takes are bounded by `Limits`.
package final class MetricsServer {
    /// Sends the response, now or later. Has no effect once the request has timed out.
    package typealias Respond = (EndpointResponse) -> Void
    package typealias Handler = (EndpointRequest, @escaping Respond) -> Void

    private let server: Server
    private let listener: Listener

    init(
        on loop: Loop, _ address: Address, timeout: Instant.Span = Limits.metricsTimeout,
        serve: @escaping Handler
    ) throws(LoopFailure) {
        server = Server(
            on: loop, connections: Limits.metricsConnections, timeout: timeout,
            limits: Limits.metricsRequest, keepsAlive: false
        ) { MetricsServer.handle($0, on: loop, within: timeout, serve) }
        do throws(LoopFailure) {
            listener = try Listener.open(on: loop, address, onStream: server.accept)
        } catch {
            server.close()
            throw error
        }
    }

    var address: Address { listener.address }
    var connections: Int { server.connectionCount }

    package func close() {
        listener.close()
        server.close()
    }

    private static func handle(
        _ exchange: Exchange, on loop: Loop, within timeout: Instant.Span, _ serve: Handler
    ) {
        guard exchange.method == "GET" else {
            return exchange.respond(.init(405, "method not allowed"), [("Allow", "GET")])
        }
        guard exchange.target.hasPrefix("/") else {
            return exchange.respond(.init(400, "the request target must start with '/'"))
        }
        let timer = Timer(on: loop) { timer in
            timer.close()
            exchange.respond(.init(408, "request timeout"))
        }
        timer.start(after: timeout)
        serve(EndpointRequest(target: exchange.target)) { response in
            timer.close()
            exchange.respond(response)
        }
    }
}

/// The path and query parameters of a request. Percent-encoding is not decoded.
package struct EndpointRequest: Sendable {
    package let path: String
    private let parameters: [(name: String, value: String)]

    init(target: String) {
        let halves = target.split(separator: "?", maxSplits: 1, omittingEmptySubsequences: false)
        path = String(halves[0])
        parameters = halves.dropFirst().flatMap { $0.split(separator: "&") }.map { pair in
            let name = pair.prefix { $0 != "=" }
            return (String(name), String(pair[name.endIndex...].dropFirst()))
        }
    }

    /// The values of a parameter, in order. A parameter without '=' has an empty value.
    package func values(of name: String) -> [String] {
        parameters.filter { $0.name == name }.map(\.value)
    }

    package func value(of name: String) -> String? { values(of: name).first }
}

package struct EndpointResponse: Sendable {
    let status: Int
    let type: String
    let body: [UInt8]

    package init(_ status: Int, type: String, body: [UInt8]) {
        self.status = status
        self.type = type
        self.body = body
    }

    /// A plain-text response; a line feed is added.
    package init(_ status: Int, _ text: String) {
        self.init(status, type: "text/plain; charset=utf-8", body: Array((text + "\n").utf8))
    }
}

extension Exchange {
    fileprivate func respond(_ response: EndpointResponse, _ extra: [(String, String)] = []) {
        let headers = [("Content-Type", response.type), ("Cache-Control", "no-store")]
        answer(response.status, headers + extra, response.body)
    }
}
