internal import ArgumentParser
internal import Base
package import Client
package import Daemon
package import EventLoop
internal import Glibc
package import RPC
package import TLS

/// What the scaffold gives a daemon: its event loop, its log, systemd's notifications and the store.
package final class DaemonContext {
    package let loop = Loop()
    package let log: Log
    /// As servers log it: "martlet-scheduler/0.2.0".
    package let software: String
    /// Called on SIGHUP.
    package var onReload: (() -> Void)?

    private let notify: Notify
    private let certificates: CertificateReloader
    private var watchesCertificates = false
    private var service: (any Service)?
    private var client: Client?
    private var endpointSync: EndpointSync?
    private var monitor: StoreMonitor?
    private var addressFollower: AddressFollower?
    private var status = "starting"
    /// Why the store cannot be used. It is shown in place of `status`.
    private var storeFailure: String?
    /// The service's failure when it was last asked.
    private var serviceFailure: String?
    private var isFailing = false
    private var exitCode = ExitCode.success

    init(program: String, level: LogLevel) {
        log = Log(program: program, level: level)
        notify = Notify(on: loop)
        software = "\(program)/\(DaemonMain.version)"
        certificates = CertificateReloader(log)
    }

    // MARK: The store

    /// Loads the machine's certificate, and loads it again whenever its files change. Nil without TLS.
    package func keyring(
        _ settings: StoreSettings, for use: TLSFiles.Use = .client
    ) throws -> Keyring? {
        guard let files = settings.certificates else { return nil }
        let keyring = try certificates.add(files, use)
        if !watchesCertificates { try certificates.watch(on: loop) }
        watchesCertificates = true
        return keyring
    }

    /// The daemon's store client, which follows the members when they move. From now on the daemon is
    /// healthy only while the store answers. The client is closed after `Service.stop`.
    package func connect(
        _ settings: StoreSettings, keyring: Keyring?, transport: (any Transport)? = nil
    ) -> Client {
        precondition(client == nil, "a daemon connects once")
        let client = Client(
            on: loop, settings.endpoints, software: software, keyring: keyring, transport: transport
        )
        self.client = client
        // Another transport may reach the members at addresses that they do not list.
        endpointSync = client.syncEndpoints { [log] in if transport == nil { log.warning($0) } }
        endpointSync?.onFailoverAvailable = { [log] in
            log.info("can fail over to the other store members if the local one is down")
        }
        client.onClusterChange { [log] in log.warning("\($0); reading everything again") }
        monitor = StoreMonitor(client) { [weak self] in self?.storeChanged($0) }
        return client
    }

    /// Calls `onChange` whenever the machine gets another address. Call it while the service starts.
    package func followAddress(
        _ settings: StoreSettings, from address: String, onChange: @escaping (String) -> Void
    ) {
        addressFollower = AddressFollower(settings, from: address) { [weak self] in
            self?.log.notice("this machine's address is now \($0)")
            self?.endpointSync?.reconnect()
            onChange($0)
        }
    }

    /// An outage is logged when it begins and when it ends; the status line follows its cause.
    private func storeChanged(_ failure: String?) {
        guard failure != storeFailure else { return }
        if failure == nil { log.notice("the store is available") }
        if let failure, storeFailure == nil { log.warning("\(failure); retrying") }
        storeFailure = failure
        publishFailure()
    }

    private func checkService() {
        guard service?.healthFailure != serviceFailure else { return }
        serviceFailure = service?.healthFailure
        publishFailure()
    }

    private func publishFailure() {
        notify.status(statusLine)
        guard isFailing != (storeFailure ?? serviceFailure != nil) else { return }
        isFailing.toggle()
        notify.failing(isFailing)
    }

    /// A status that already names the service's failure says it best.
    private var statusLine: String {
        storeFailure ?? serviceFailure.flatMap { status.contains($0) ? nil : $0 } ?? status
    }

    // MARK: Lifecycle

    /// Reports that start-up or a reload is complete.
    package func ready(_ status: String) {
        self.status = status
        if serviceFailure != nil { checkService() }
        notify.ready(statusLine)
    }

    /// Sets the line that `systemctl status` shows.
    package func report(_ status: String) {
        self.status = status
        if serviceFailure != nil { checkService() }
        notify.status(statusLine)
    }

    /// Logs why the daemon cannot continue, and exits with 1.
    package func fail(_ message: String) {
        log.error(message)
        notify.status(message)
        notify.failing(true)
        exitCode = .failure
        loop.stop()
    }

    /// Starts the service, and runs the loop until it has stopped. Signals are handled and the metrics
    /// port is open before the service can report readiness.
    func run(
        metrics: MetricsAddress, defaultPort: UInt16?, start: () throws -> any Service
    ) throws {
        let signals = try ShutdownSignals(on: loop) { [weak self] in self?.stop() }
        let reload = try Signals(on: loop, SIGHUP) { [weak self] in self?.reload() }
        let page = try metrics.open(on: loop, defaultPort: defaultPort, log) { [weak self] in
            guard let self, let service else { return }
            HealthEndpoint(service: service, monitor: monitor).serve($0, $1)
        }
        service = try start()
        let check = Timer(on: loop) { [weak self, loop] _ in
            self?.checkService()
            self?.addressFollower?.check(at: loop.now)
            if self?.addressFollower?.hasRouteChanged() == true { self?.endpointSync?.reconnect() }
        }
        if notify.isWanted || addressFollower != nil { check.start(every: Limits.serviceCheck) }
        let resident = (
            page, signals, reload, check, Watchdog(on: loop, notify), MemoryTrimmer(on: loop)
        )
        withExtendedLifetime(resident) { if exitCode == .success { loop.run() } }
        if exitCode != .success { throw exitCode }
    }

    private func reload() {
        guard let onReload else { return }
        notify.reloading(at: loop.now)
        onReload()
        notify.ready(statusLine)
    }

    private func stop() {
        notify.stopping("stopping")
        log.info("stopping")
        addressFollower = nil
        monitor?.close()
        endpointSync?.close()
        service?.stop { [self] in
            client?.close()
            loop.stop()
        }
    }
}
