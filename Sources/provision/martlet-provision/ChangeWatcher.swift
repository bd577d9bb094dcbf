import Base
import Client
import CloudConfig
import Daemon
import DaemonMain
import EventLoop
import Join
import Prometheus
import Provisioner
import Wire

/// Starts martlet-provision@change.service for each request to this machine, and publishes the state of
/// its provisioning. This daemon's sandbox could not apply a cloud-config itself.
final class ChangeWatcher: Service {
    private static let unit = "martlet-provision@change.service"

    private let context: DaemonContext
    private let membership: any Service
    private let machine = ThisMachine.name
    private var client: Client?
    private var sync: EndpointSync?
    private var clientStamps: [FileStamp?] = []
    private var replicas: [Replica] = []
    private var timer: Timer?
    private var requestID: String?
    private var reportID: String?
    /// Of the files whose content the store has, or is being sent.
    private var publishedStamps: [FileStamp?]?
    private var isStarting = false

    init(_ context: DaemonContext, membership: any Service) {
        (self.context, self.membership) = (context, membership)
        timer = Timer(on: context.loop) { [weak self] _ in self?.tick() }
        timer?.start(every: Limits.changeCheck)
    }

    var healthFailure: String? { membership.healthFailure }
    func collectMetrics(into page: inout Exposition) { membership.collectMetrics(into: &page) }

    func stop(then done: @escaping () -> Void) {
        timer?.close()
        disconnect()
        membership.stop(then: done)
    }

    private func tick() {
        if client == nil || clientStamps != StoreConnection.stamps { connect() }
        startIfRequested()
        publish()
    }

    private func connect() {
        disconnect()
        clientStamps = StoreConnection.stamps
        guard let client = StoreConnection.open(on: context.loop) else { return }
        self.client = client
        sync = client.syncEndpoints { _ in }
        replicas = [
            watch(ChangeRequest.key(of: machine), client) {
                $0.requestID = $1.flatMap(ChangeRequest.init)?.id
            },
            watch(ChangeReport.key(of: machine), client) {
                $0.reportID = $1.flatMap(ChangeReport.init)?.id
            },
        ]
    }

    private func watch(
        _ key: [UInt8], _ client: Client, use: @escaping (ChangeWatcher, [UInt8]?) -> Void
    ) -> Replica {
        client.replica(key, to: []) { [weak self] notice in
            guard let self else { return }
            notice.replay(reset: { use(self, nil) }, apply: { use(self, $1) })
            startIfRequested()
        }
    }

    private func disconnect() {
        for replica in replicas { replica.cancel() }
        sync?.close()
        client?.close()
        (replicas, sync, client) = ([], nil, nil)
    }

    /// The unit may still be finishing the previous request, so this repeats until it has answered.
    private func startIfRequested() {
        guard requestID != nil, requestID != reportID, !isStarting else { return }
        isStarting = true
        Systemctl(loop: context.loop).start(["start", "--no-block"], [ChangeWatcher.unit]) {
            [weak self] done in
            self?.isStarting = false
            if done.status != 0 {
                self?.context.log.error("cannot start \(ChangeWatcher.unit): \(done.errors)")
            }
        }
    }

    private func publish() {
        let stamps = Provisioner.statusFiles.map { FileStamp(of: $0) }
        guard let client, stamps != publishedStamps, stamps.contains(where: { $0 != nil }),
            let status = try? Provisioner(root: nil, on: context.loop).status()
        else { return }
        publishedStamps = stamps
        let request = PutRequest(
            key: SystemKeys.provisioning + Array(machine.utf8), value: Array(status.line.utf8))
        let put = storeCall { client.put(request, $0, then: $1) }
        put { [weak self] failure in if failure != nil { self?.publishedStamps = nil } }
    }
}
