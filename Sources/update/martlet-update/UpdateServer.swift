import Base
import Daemon
import DaemonMain
import EventLoop
import RPC
import TLS
import Wire

/// Serves proto/update.proto on the unix socket and, with certificates, on the TCP port.
final class UpdateServer: Service {
    static let notTheImage = "this machine was not booted from the Martlet image, and has no slots"
    /// The common name of the operator's certificate.
    private static let administrator = "root"

    private let server: Server
    /// Nil if the machine was not booted from the image.
    var updater: Updater?
    private(set) var healthFailure: String?

    init(socket: String, _ context: DaemonContext) throws {
        var settings = Settings(software: context.software)
        settings.connections = Limits.connections
        settings.handshakes = Limits.connections / 2
        server = Server(on: context.loop, settings)
        server.onConnection = { [unowned self] connection in
            connection.onFrame = { [unowned self] in receive($1, $2, from: $0) }
        }
        server.onClose = { [unowned self] connection, _ in updater?.disconnected(connection) }
        try server.listen(on: .unix(socket), access: .init(mode: 0o600))
    }

    /// A failure is not fatal: the health gate and the unix socket must work without the port.
    func listenWithTLS(on address: Address, _ store: StoreFlags, _ context: DaemonContext) {
        do {
            let use = TLSFiles.Use.clients(wantsCertificate: true)
            guard let keyring = try context.keyring(try store.settings(), for: use) else { return }
            server.security = Security(keyring, expecting: .user)
            try server.listen(on: address)
        } catch {
            let failure = "martlet-update cannot listen on \(address) (\(error))"
            context.log.error(failure)
            healthFailure = failure
        }
    }

    func stop(then done: @escaping () -> Void) { server.drain(within: .seconds(1), then: done) }

    private func receive(_ header: FrameHeader, _ body: Bytes, from connection: Connection) {
        let reply: Updater.Completion = { [self] in respond(to: header, on: connection, error: $0) }
        switch header.method {
        case .updateStatus: updater?.refresh(then: reply) ?? reply(nil)
        case .updateInstall:
            guard let part = try? UpdateInstallRequest(decoding: body) else {
                return reply(
                    UpdateError(code: .badMessage, description: "the request is malformed"))
            }
            authorize(connection, reply)?.install(part, from: connection, then: reply)
        case .updateReboot: authorize(connection, reply)?.reboot(then: reply)
        case .updateRollback: authorize(connection, reply)?.rollback(then: reply)
        default: reply(UpdateError(code: .unknownMethod, description: "this is martlet-update"))
        }
    }

    /// The updater, if this caller may change the slots; otherwise `refuse` is called.
    /// The file mode of the unix socket admits only the daemon's own user.
    private func authorize(_ connection: Connection, _ refuse: Updater.Completion) -> Updater? {
        let isLocal = connection.stream.kind == .unix
        guard isLocal || connection.peer == .certificate(name: Self.administrator) else {
            let reason =
                "changes need a certificate with the common name '\(Self.administrator)'. "
                + "Use the config file of 'martlet cluster init', or run the command on that machine as root"
            refuse(UpdateError(code: .notPermitted, description: reason))
            return nil
        }
        if updater == nil { refuse(.refused(Self.notTheImage)) }
        return updater
    }

    private func respond(to header: FrameHeader, on connection: Connection, error: UpdateError?) {
        if let error {
            let answer = WireError(code: error.code, message: error.description)
            connection.fail(header.stream, header.method, answer)
            return
        }
        var status = UpdateStatusResponse(
            machine: ThisMachine.name, boot: ThisMachine.boot, activity: "idle",
            detail: Self.notTheImage)
        updater?.describe(into: &status)
        connection.send(.response, stream: header.stream, method: header.method) {
            status.encode(into: &$0)
        }
    }
}
