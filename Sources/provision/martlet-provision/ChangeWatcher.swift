import Base
import Client
import CloudConfig
import ClusterModel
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
    private var report: ChangeReport?
    private var nextUnfinishedCheck = Instant.zero
    /// The machine's status, and the stamps of the files that it was read from.
    private var status: (stamps: [FileStamp?], value: [UInt8])?
    private var storedStatus: [UInt8]?
    private var needsPut = false
    private var isPutting = false
    private var isStarting = false

    init(_ context: DaemonContext, membership: any Service) {
        (self.context, self.membership) = (context, membership)
        timer = Timer(on: context.loop) { [weak self] _ in self?.tick() }
        timer?.start(every: Limits.changeCheck)
    }

    private var trust: TrustFollower? { (membership as? JoinService)?.trust }
    private var members: MemberWatch? { (membership as? JoinService)?.storeMembers }
    private var statusKey: [UInt8] { SystemKeys.provisioning + Array(machine.utf8) }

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
        trust?.tick()
    }

    private func connect() {
        disconnect()
        clientStamps = StoreConnection.stamps
        guard let client = StoreConnection.open(on: context.loop) else { return }
        self.client = client
        sync = client.syncEndpoints { _ in }
        trust?.attach(client)
        members?.attach(client)
        replicas = [
            watch(ChangeRequest.key(of: machine), client) {
                $0.requestID = $1.flatMap(ChangeRequest.init)?.id
            },
            watch(ChangeReport.key(of: machine), client) {
                $0.report = $1.flatMap(ChangeReport.init)
            },
            watch(statusKey, client) { $0.storedStatus = $1 },
        ]
    }

    private func watch(
        _ key: [UInt8], _ client: Client, use: @escaping (ChangeWatcher, [UInt8]?) -> Void
    ) -> Replica {
        client.replica(key, to: []) { [weak self] notice in
            guard let self else { return }
            let isStale = if case .stale = notice { true } else { false }
            (membership as? JoinService)?.recovery.isStoreStale = isStale
            notice.replay(reset: { use(self, nil) }, apply: { use(self, $1) })
            startIfRequested()
        }
    }

    private func disconnect() {
        for replica in replicas { replica.cancel() }
        trust?.attach(nil)
        members?.attach(nil)
        sync?.close()
        client?.close()
        (replicas, sync, client) = ([], nil, nil)
        (needsPut, isPutting) = (true, false)
    }

    /// The unit may still be finishing the previous request, so this repeats until it has answered.
    /// A request without a final report may have been interrupted; a start does nothing while the unit runs.
    private func startIfRequested() {
        let isNew = requestID != nil && requestID != report?.id
        let isUnfinished =
            client != nil && Loop.clock >= nextUnfinishedCheck
            && (report?.isFinal == false || OwedReport.exists)
        guard isNew || isUnfinished, !isStarting else { return }
        nextUnfinishedCheck = Loop.clock + Limits.unfinishedCheck
        isStarting = true
        Systemctl(loop: context.loop).start(["start", "--no-block"], [ChangeWatcher.unit]) {
            [weak self] done in
            self?.isStarting = false
            if done.status != 0 {
                self?.context.log.error("cannot start \(ChangeWatcher.unit): \(done.errors)")
            }
        }
    }

    /// A put that timed out can still be committed after a newer one, so the stored value is compared.
    /// A deleted key is not written again: `martlet machine remove` deletes it.
    private func publish() {
        let stamps = Provisioner.statusFiles.map { FileStamp(of: $0) }
        if stamps != status?.stamps, stamps.contains(where: { $0 != nil }),
            let json = try? Provisioner(root: nil, on: context.loop).status()
        {
            (status, needsPut) = ((stamps, Array(json.line.utf8)), true)
        }
        guard let client, let value = status?.value, !isPutting,
            needsPut || storedStatus != nil && storedStatus != value
        else { return }
        (needsPut, isPutting) = (false, true)
        let request = PutRequest(key: statusKey, value: value)
        let put = storeCall { client.put(request, $0, then: $1) }
        put { [weak self] failure in
            self?.isPutting = false
            if failure != nil { self?.needsPut = true }
        }
    }
}
