import Base
import Daemon
import DaemonMain
import EventLoop
import Prometheus
import RPC
import TLS
import UpdateConfig
import UpdateEngine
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
    /// The store's settings and the certificate have been loaded.
    private var hasAccess = false
    private var isStopping = false

    var summary: String { updater?.summary ?? Self.notTheImage }
    /// For `systemctl status`.
    var status: String { healthFailure ?? summary }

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

    /// Reads the store's settings, loads the certificate and opens the port, and tries again until all
    /// of it has worked. A failure is not fatal: the health gate and the unix socket must work without
    /// the port and the store.
    func listenWithTLS(on given: Address?, _ store: StoreFlags, _ context: DaemonContext) {
        guard !isStopping else { return }
        let address =
            given ?? .host((try? store.settings())?.wildcard ?? "0.0.0.0", port: UpdateConfig.port)
        let previous = healthFailure
        do {
            if !hasAccess { try loadAccess(store, context) }
            let hasCertificate = server.security != nil
            if hasCertificate {
                try server.listen(on: address)
                if case .host(_, let port) = address { updater?.runner.port = port }
            }
            healthFailure = nil
            if previous != nil {
                context.log.notice(
                    hasCertificate ? "listening on \(address)" : "running without TLS")
            }
        } catch {
            let prefix = "cannot listen on \(address): "
            let failure = "martlet-update " + prefix + "\(error)".trimmingPrefix(prefix)
            if failure != previous { context.log.error("\(failure); retrying") }
            healthFailure = failure
            context.loop.after(Limits.listenRetry) { [weak self] in
                self?.listenWithTLS(on: given, store, context)
            }
        }
        if previous != nil, healthFailure != previous { context.report(status) }
    }

    /// Connects to the store, which does not depend on the port.
    private func loadAccess(_ store: StoreFlags, _ context: DaemonContext) throws {
        let settings = try store.settings()
        let keyring = try context.keyring(settings, for: .clients(wantsCertificate: true))
        if let keyring { server.security = Security(keyring, expecting: .user) }
        ClusterKey.trust(authoritiesIn: settings.certificates?.authority ?? "")
        updater?.runner.attach(
            ClusterLink(
                context.connect(settings, keyring: keyring), workerName: keyring?.unitsOnlyMachine,
                context.log))
        // The address comes from the scheduler's record; following it renews the store connection.
        context.followAddress(settings, from: settings.machineAddress ?? "") { _ in }
        hasAccess = true
    }

    func collectMetrics(into page: inout Exposition) {
        guard let record = updater?.runner.record else { return }
        page.family(
            "martlet_update_info", .gauge,
            "The running release, and the one that boots next if it is another.")
        page.sample(.init(1), ("version", record.version), ("staged", record.staged))
        page.gauge(
            "martlet_update_alarms", .init(record.alarms.count),
            "Alarms about expired metadata or a wrong clock.")
        page.gauge(
            "martlet_update_failed", .init(record.failure != nil), "1 if the last update failed.")
    }

    func stop(then done: @escaping () -> Void) {
        isStopping = true
        updater?.stop()
        server.drain(within: .seconds(1), then: done)
    }

    private func receive(_ header: FrameHeader, _ body: Bytes, from connection: Connection) {
        let reply: Updater.Completion = { [self] in respond(to: header, on: connection, error: $0) }
        do {
            switch header.method {
            case .updateStatus: updater?.refresh(then: reply) ?? reply(nil)
            case .updateInstall, .updateUpload:
                let part = try UpdateInstallRequest(decoding: body)
                let installs = header.method == .updateInstall
                // The dashboard on a member sends the bundle of a rollout, which the store authorizes.
                authorize(connection, admitsMembers: !installs, reply)?.receive(
                    part, installs: installs, from: connection, then: reply)
            case .updateReboot:
                let request = try UpdateRebootRequest(decoding: body)
                authorize(connection, reply)?.reboot(request, then: reply)
            case .updateRollback: authorize(connection, reply)?.rollback(then: reply)
            case .updateCheck: authorize(connection, reply)?.check(then: reply)
            case .updateHold:
                let request = try UpdateHoldRequest(decoding: body)
                authorize(connection, reply)?.hold(request.reason, then: reply)
            case .updateFetch:
                fetch(try UpdateFetchRequest(decoding: body)) {
                    Self.send($0, for: header, on: connection)
                }
            case .updateProbe:
                let request = try UpdateProbeRequest(decoding: body)
                guard let link = updater?.runner.link else {
                    return reply(.refused(Self.notTheImage))
                }
                link.probe(request.machine) { Self.send($0, for: header, on: connection) }
            default: reply(UpdateError(code: .unknownMethod, description: "this is martlet-update"))
            }
        } catch {
            reply(UpdateError(code: .badMessage, description: "the request is malformed"))
        }
    }

    /// Downloads may fill only half of the disk's queue, so that an operator is still served.
    private func fetch(
        _ request: UpdateFetchRequest,
        then done: @escaping (Result<UpdateFetchResponse, UpdateError>) -> Void
    ) {
        guard let updater else { return done(.failure(.refused(Self.notTheImage))) }
        guard updater.disk.pending < Limits.queuedRequests / 2 else {
            return done(
                .failure(
                    UpdateError(code: .overloaded, description: "it is serving other machines")))
        }
        updater.disk.run(
            { _ throws(UpdateError) in UpdateFetchResponse(bytes: try BundleCache.read(request)) },
            then: done)
    }

    /// The updater, if this caller may change the slots; otherwise `refuse` is called.
    /// The file mode of the unix socket admits only the daemon's own user.
    private func authorize(
        _ connection: Connection, admitsMembers: Bool = false, _ refuse: Updater.Completion
    ) -> Updater? {
        let isLocal = connection.stream.kind == .unix
        let isMember = admitsMembers && connection.certificate?.memberName != nil
        guard isLocal || isMember || connection.peer == .certificate(name: Self.administrator)
        else {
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
            return Self.send(
                Result<UpdateStatusResponse, _>.failure(error), for: header, on: connection)
        }
        var status = UpdateStatusResponse(
            machine: ThisMachine.name, boot: ThisMachine.boot, activity: "idle",
            detail: Self.notTheImage)
        updater?.describe(
            into: &status, inDetail: [.updateStatus, .updateCheck].contains(header.method))
        Self.send(.success(status), for: header, on: connection)
    }

    private static func send(
        _ result: Result<some WireMessage, UpdateError>, for header: FrameHeader,
        on connection: Connection
    ) {
        switch result {
        case .failure(let error):
            connection.fail(
                header.stream, header.method,
                WireError(code: error.code, message: error.description))
        case .success(let message):
            connection.send(.response, stream: header.stream, method: header.method) {
                message.encode(into: &$0)
            }
        }
    }
}

extension Keyring {
    /// The machine that the certificate names, if that machine has no store member.
    fileprivate var unitsOnlyMachine: String? {
        guard let certificate = context.certifiedKey?.certificate, certificate.isForUnitsOnly else {
            return nil
        }
        return certificate.commonName.map { String($0.drop { $0 != ":" }.dropFirst()) }
    }
}
