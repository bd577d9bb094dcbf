import Client
import ClusterModel
import Daemon
import DaemonMain
import EventLoop
import Join
import Wire

/// The calls of `martlet cluster recover` on a member's join port; see proto/join.proto.
final class RecoveryCalls {
    private let context: DaemonContext
    private let watch: RecoveryWatch
    private let reporter: StatusReporter
    /// The address of this member's store.
    private let address: () -> String?
    /// The recovery whose backup is being uploaded.
    private var upload: UInt64?

    init(
        _ context: DaemonContext, _ watch: RecoveryWatch, _ reporter: StatusReporter,
        address: @escaping () -> String?
    ) {
        (self.context, self.watch, self.reporter) = (context, watch, reporter)
        self.address = address
    }

    /// What this member tells other machines of its last recovery.
    var announcement: RecoveryRecord? { (try? RecoveryFiles.load())?.announcement ?? watch.record }

    var founding: Founding? { watch.founding }

    func status(then done: @escaping (RecoveryStatusResponse) -> Void) {
        // A job that ends meanwhile may have written its record after the store was read.
        let earlier = try? RecoveryFiles.load()
        watch.check { [reporter] store in
            let job = (try? RecoveryFiles.load()) ?? earlier
            let join = reporter.status ?? JoinStatus(.joining, "starting")
            var status = RecoveryStatusResponse(
                machine: ThisMachine.name, store: store?.status, members: store?.members ?? [],
                hasData: MachineFiles.hasStoreData(of: ThisMachine.name),
                isEmpty: store?.isEmpty ?? false, recovery: store?.recovery,
                activity: join.state == .joined ? "" : join.message)
            if let job, job.phase == .failed {
                (status.failedID, status.failure) = (job.record.id, job.failure)
            } else if let job {
                status.isRecovering = true
                status.recovery = job.kind == .rejoin ? nil : job.record
                if job.isRunning || status.activity.isEmpty { status.activity = job.activity }
            }
            done(status)
        }
    }

    func perform(_ request: RecoverRequest, then done: @escaping Completion) {
        switch request.action {
        case .recoverUpload: complete(done) { () throws(JoinFailure) in try receive(request) }
        case .recoverStart:
            watch.check { [self] store in
                complete(done) { () throws(JoinFailure) in try start(request, store) }
            }
        case .recoverFinish:
            watch.check { [context] store in
                guard var record = store?.recovery, record.id == request.recovery?.id else {
                    return done(.transient("this member's store does not have that recovery"))
                }
                record.finished = true
                let client = Client(
                    on: context.loop, [LocalStore.socket], software: context.software)
                client.save(record)({ failure in
                    context.loop.nextTurn { client.close() }
                    done(failure)
                })
            }
        case .recoverNone, .unrecognized: done(.refused("this member does not know that action"))
        }
    }

    private func receive(_ request: RecoverRequest) throws(JoinFailure) {
        guard (try RecoveryFiles.load()?.phase ?? .failed) == .failed,
            request.offset == 0 || upload == request.recovery?.id
        else { throw .transient("another recovery is under way on '\(ThisMachine.name)'") }
        upload = request.recovery?.id
        try RecoveryFiles.append(request.data, at: request.offset)
    }

    private func start(_ request: RecoverRequest, _ store: LocalStore?) throws(JoinFailure) {
        guard let address = address() else { throw .transient("this member has no address yet") }
        let job = try RecoveryJob(
            request, on: ThisMachine.name, at: address, store: store?.status.header,
            after: try RecoveryFiles.load(), now: MachineFiles.now)
        guard job.kind == .force || upload == job.record.id else {
            throw .refused("the backup has not been uploaded")
        }
        let keys = [
            (RecoveryFiles.decryptKey, request.decryptKey),
            (RecoveryFiles.secretsKey, request.secretsKey),
        ]
        for (path, key) in keys {
            try MachineFiles.remove(path)
            if !key.isEmpty { try MachineFiles.write(key, to: path, mode: 0o600) }
        }
        try watch.start(job)
    }
}

extension Client {
    func save(_ recovery: RecoveryRecord) -> Action {
        let request = PutRequest(key: SystemKeys.recovery, value: recovery.encoded)
        return storeCall { self.put(request, $0, then: $1) }
    }
}
