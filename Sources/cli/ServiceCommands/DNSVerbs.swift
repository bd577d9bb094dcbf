package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import DNS
internal import EventLoop

package struct DNSNoun: ParsableCommand {
    package static var configuration: CommandConfiguration {
        noun("dns", "Query the DNS server of martlet-discovery.", [ResolveVerb.self])
    }
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}
}

package struct ResolveVerb: Verb {
    package static let examples = [
        Example("Look up the addresses of a service", "martlet dns resolve web.service.martlet"),
        Example(
            "Look up its ports and weights",
            "martlet dns resolve _web._tcp.service.martlet --type srv"),
        Example("Do a reverse lookup", "martlet dns resolve 10.0.0.1"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "resolve", "Look up a name or an address in DNS.",
            more: """
                Services are named NAME.service.martlet, or TAG.NAME.service.martlet to filter by \
                tag. Machines are named NAME.node.martlet. A zone may precede the domain. Exits \
                with 1 if the name does not exist or has no records of the type.
                """)
    }

    @Argument(help: "A DNS name or an IP address.") package var name: String
    @Option(
        help: ArgumentHelp(
            "The record type: a, aaaa, srv, txt, ptr, cname, mx, ns, soa or any. "
                + "Default: a, or ptr for an address.", valueName: "type"))
    package var type: String?
    @Option(
        help: ArgumentHelp(
            "The DNS server to query. Default: 127.0.0.1:53.", valueName: "host:port"))
    package var server: String?
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let question = try question()
        let inquiry = DNSLookup(session, try target(), question)
        var response = try inquiry.overUDP()
        if response.isCut { response = try inquiry.overTCP() }
        guard response.code == ResponseCode.noError.rawValue else {
            throw .failed(TerminalText.escape(ResolveVerb.words(response.code, question)))
        }
        guard !response.records.isEmpty else {
            let name = TerminalText.escape("\(question.name)")
            throw .failed("'\(name)' has no \(question.type) records. Try --type any")
        }
        session.print(ResolveVerb.json(question, response), or: ResolveVerb.words(response))
    }

    private func question() throws(CommandError) -> Question {
        let address = IPAddress(name)
        guard let asked = address.map({ DomainName(back: $0) }) ?? DomainName(name) else {
            throw .usage("'\(TerminalText.escape(name))' is neither a DNS name nor an IP address")
        }
        guard let type = RecordType(type ?? (address == nil ? "a" : "ptr")) else {
            throw .usage(
                "invalid --type '\(type ?? "")': use a, aaaa, srv, txt, ptr, cname, mx, ns, soa or any"
            )
        }
        return Question(asked, type, id: UInt16(truncatingIfNeeded: Loop.seed()))
    }

    private func target() throws(CommandError) -> SocketAddress {
        let text = server ?? "127.0.0.1:53"
        guard case .host(let host, let port)? = try? Address(text, defaultPort: 53),
            let address = SocketAddress(literal: host, port: port)
        else {
            throw .usage("invalid --server '\(text)': use an IP address and an optional port")
        }
        return address
    }

    private static func words(_ code: UInt16, _ question: Question) -> String {
        switch ResponseCode(rawValue: code) {
        case .noSuchName: "name '\(question.name)' not found (NXDOMAIN)"
        case .refused: "the server refused the query for '\(question.name)' (REFUSED)"
        default: "the server failed to resolve '\(question.name)' (response code \(code))"
        }
    }

    static func words(_ response: Response) -> String {
        var table = Table(["NAME", "TTL", "TYPE", "DATA"], right: [1])
        for record in response.records {
            let content = record.content
            table.addEscaped([
                "\(record.name)", "\(record.timeToLive)", "\(content.type)", "\(content)",
            ])
        }
        return table.text
    }

    static func json(_ question: Question, _ response: Response) -> JSON {
        Rendering.object([
            ("name", .string("\(question.name)")), ("type", .string("\(question.type)")),
            ("authoritative", .bool(response.isAuthoritative)),
            (
                "records",
                .array(
                    response.records.map {
                        Rendering.object([
                            ("name", .string("\($0.name)")),
                            ("ttl", .integer(Int64($0.timeToLive))),
                            ("type", .string("\($0.content.type)")),
                            ("content", .string("\($0.content)")),
                        ])
                    })
            ),
        ])
    }
}

/// Sends one DNS query to one server, over UDP or TCP, and waits for the response.
private final class DNSLookup {
    private let session: CommandContext
    private let server: SocketAddress
    private let question: Question
    private var response: Response?
    private var failure: String?

    init(_ session: CommandContext, _ server: SocketAddress, _ question: Question) {
        self.session = session
        self.server = server
        self.question = question
    }

    func overUDP() throws(CommandError) -> Response {
        let socket: Datagrams
        do throws(LoopFailure) {
            socket = try Datagrams.connect(
                on: session.loop, to: server, largest: DNS.Limits.datagram
            ) { bytes, _, _ in self.receive(bytes) }
        } catch {
            throw .failed(error.description)
        }
        defer { socket.close() }
        socket.onRefusal = { self.failure = "connection refused" }
        socket.send(question.encoded)
        return try wait()
    }

    func overTCP() throws(CommandError) -> Response {
        response = nil
        var stream: Stream?
        let connect = Connect.start(on: session.loop, to: server.address) { outcome in
            switch outcome {
            case .success(let opened):
                stream = opened
                self.send(opened)
            case .failure(let failure): self.failure = "\(failure.reason)"
            }
        }
        defer {
            connect.cancel()
            stream?.close()
        }
        return try wait()
    }

    private func send(_ stream: Stream) {
        let message = question.encoded
        stream.onEnd = { _ in self.failure = "the server closed the connection" }
        stream.onRead = { bytes in
            guard bytes.count >= 2 else { return 0 }
            let size = Int(bytes[0]) << 8 | Int(bytes[1])
            guard bytes.count >= 2 + size else { return 0 }
            self.receive(bytes.extracting(2..<2 + size))
            return 2 + size
        }
        stream.send { $0 += [UInt8(message.count >> 8), UInt8(message.count & 255)] + message }
        stream.resumeReading()
    }

    private func receive(_ bytes: Bytes) {
        guard let heard = Response(reading: bytes), question.isAnswered(by: heard) else { return }
        response = heard
    }

    private func wait() throws(CommandError) -> Response {
        let limit = session.retryPolicy.timeout ?? CommandBase.Limits.timeout
        _ = session.loop.run(for: limit) { self.response != nil || self.failure != nil }
        if let response { return response }
        throw .failed(
            "cannot query \(server.address): \(failure ?? "timed out"). Start "
                + "martlet-discovery, or choose another server with --server")
    }
}
