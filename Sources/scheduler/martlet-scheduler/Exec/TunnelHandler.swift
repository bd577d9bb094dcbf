import Base
import Client
import Daemon
import EventLoop
import RPC
import TLS
import Tunnels
import Wire

/// Answers MACHINE_TUNNEL.
final class TunnelHandler {
    private let directory: TunnelDirectory
    private let isWorker: Bool
    private let log: Log
    private let loop: Loop

    init(_ client: Client, _ keyring: Keyring?, _ log: Log) {
        directory = TunnelDirectory(client)
        isWorker = keyring?.context.certifiedKey?.certificate.isForUnitsOnly == true
        self.log = log
        loop = client.loop
    }

    /// `count` is the number of open tunnels, including this one.
    func open(_ request: MachineTunnelRequest, _ session: ExecSession, count: Int) {
        guard !isWorker else { return session.fail(.notPermitted, "only members relay") }
        guard session.connection.certificate?.mayUseRelay == true else {
            return session.fail(.notPermitted, "a tunnel needs TLS and a user's certificate")
        }
        guard count <= Tunnels::Limits.tunnels else {
            return session.fail(.overloaded, "too many tunnels (limit: \(Tunnels::Limits.tunnels))")
        }
        guard let address = try? Address(request.address) else {
            return session.fail(.invalidArgument, "the address is invalid; use 'host:port'")
        }
        let limit = min(.milliseconds(UInt64(request.timeoutMs)), Tunnels::Limits.longestConnect)
        directory.check(address) { refusal in
            if let refusal { return session.fail(.notPermitted, refusal) }
            if !session.isClosed { self.connect(session, to: address, limit) }
        }
    }

    private func connect(_ session: ExecSession, to address: Address, _ limit: Instant.Span) {
        log.info("tunnel to \(address) requested by \(session.connection.caller)")
        let attempt = Connect.start(on: loop, to: address, limit: limit) { outcome in
            switch outcome {
            case .success(let stream): session.attach(socket: stream)
            case .failure(let failure): session.fail(.noLeader, failure.reason.description)
            }
        }
        session.onHangUp = { attempt.cancel() }
    }
}
