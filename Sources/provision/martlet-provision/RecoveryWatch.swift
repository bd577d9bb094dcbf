import Base
import ClusterModel
import Daemon
import DaemonMain
import EventLoop
import Join
import Wire

/// Finds out whether a recovery has replaced this machine's cluster, and keeps a member's
/// `RecoveryJob` going.
///
/// A member asks the others all the time, because former members that return together have a quorum.
/// A worker asks only while it cannot use the store. `JoinClient` learns of a removal by the same calls.
final class RecoveryWatch {
    private static let unit = "martlet-provision@recover.service"

    /// The last recovery that this member's store has recorded.
    private(set) var record: RecoveryRecord?
    /// Of this member's store; nil until that has responded.
    private(set) var founding: Founding?
    /// When a recovery replaced the store that this worker cannot use; 0 if none did.
    private(set) var recoveredAt: Int64 = 0
    var isStoreStale = false {
        didSet { if !isStoreStale { recoveredAt = 0 } }
    }
    private let context: DaemonContext
    private let settings: JoinSettings
    private let members: JoinClient
    private var timer: Timer?

    init(_ context: DaemonContext, _ settings: JoinSettings, _ members: JoinClient) {
        (self.context, self.settings, self.members) = (context, settings, members)
        timer = Timer(on: context.loop) { [weak self] _ in self?.check() }
        timer?.start(after: Join::Limits.recoveryCheck)
        // A removed machine must know before its scheduler starts the saved units.
        if hasJoined { ask([]) }
    }

    private var hasJoined: Bool { FileStamp(of: StoreSettings.clusterFile) != nil }

    func close() {
        timer?.close()
        timer = nil
    }

    /// `done` gets the state of a member's store.
    func check(then done: @escaping (LocalStore?) -> Void = { _ in }) {
        timer?.start(after: Join::Limits.recoveryCheck)
        guard !MachineFiles.isRemoved else {
            // The members report this machine for as long as it calls.
            ask([])
            return done(nil)
        }
        guard settings.role == .member else {
            if isStoreStale { ask([]) { [weak self] _, status in self?.noteRecovery(status) } }
            return done(nil)
        }
        guard (try? RecoveryFiles.load())?.isRunning != true else {
            startUnit()
            return done(nil)
        }
        guard FileStamp(of: MachineFiles.storeConfig(of: ThisMachine.name)) != nil else {
            return done(nil)
        }
        LocalStore.read(context) { [weak self] store in
            if let store { self?.compare(store) } else if self?.hasJoined == true { self?.ask([]) }
            done(store)
        }
    }

    func start(_ job: RecoveryJob) throws(JoinFailure) {
        try RecoveryFiles.save(job)
        context.log.notice(job.activity)
        check()
    }

    private func noteRecovery(_ status: JoinStatusResponse) {
        guard isStoreStale, status.joined else { return }
        recoveredAt = max(recoveredAt, Int64(clamping: status.recoveredAt))
    }

    private func compare(_ store: LocalStore) {
        (record, founding) = (store.recovery, store.founding)
        if store.status.leaderID != 0 { timer?.start(after: Join::Limits.calmRecoveryCheck) }
        ask(store.members.map(\.peerAddress)) { [weak self] address, status in
            guard let self,
                let job = RecoveryJob(following: status, at: address, cluster: store.clusterID)
            else { return }
            do throws(JoinFailure) {
                guard (try RecoveryFiles.load()?.phase ?? .failed) == .failed else { return }
                try start(job)
            } catch {
                context.log.error("cannot leave the replaced cluster: \(error)")
            }
        }
    }

    /// Asks the members that this machine knows, and those at these endpoints.
    private func ask(
        _ endpoints: [String], use: @escaping (String, JoinStatusResponse) -> Void = { _, _ in }
    ) {
        guard !MachineFiles.hasRetired else { return }
        let known = ((try? MachineFiles.storeEndpoints()) ?? []).map(\.description)
        let hosts = settings.members.map(\.address) + (known + endpoints).compactMap(Join.host)
        let own = ThisMachine.addresses
        for host in hosts.withoutRepeats
        where !own.contains(host) && Join.unicastAddress(host) != nil {
            members.status(of: host) { [weak self] outcome in
                if case .success(let status) = outcome, self?.timer != nil { use(host, status) }
            }
        }
    }

    /// A start does nothing while the unit runs.
    private func startUnit() {
        Systemctl(loop: context.loop).start(["start", "--no-block"], [RecoveryWatch.unit]) {
            [log = context.log] done in
            if done.status != 0 { log.error("cannot start \(RecoveryWatch.unit): \(done.errors)") }
        }
    }
}
