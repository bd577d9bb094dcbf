import Base
import Client
import EventLoop

/// Keeps the connections to other machines between blobs, so that each needs no TLS handshake.
final class HolderConnections {
    private let client: Client
    private var idle: [MachineConnection] = []
    private var timer: Timer?

    /// The idle connections are closed when no blob has arrived for this long.
    private static let idleTime = Instant.Span.seconds(10)

    init(_ client: Client) {
        self.client = client
        timer = Timer(on: client.loop) { [weak self] _ in self?.closeIdle() }
    }

    /// The caller closes the connection, or hands it to `keep`.
    func take(to address: Address) -> MachineConnection {
        idle.lastIndex { $0.address == address }.map { idle.remove(at: $0) }
            ?? client.machine(at: address)
    }

    func keep(_ connection: MachineConnection) {
        guard let timer else { return client.loop.nextTurn { connection.close() } }
        idle.append(connection)
        timer.start(after: HolderConnections.idleTime)
    }

    private func closeIdle() { for connection in exchange(&idle, with: []) { connection.close() } }

    func close() {
        timer.take()?.close()
        closeIdle()
    }
}
