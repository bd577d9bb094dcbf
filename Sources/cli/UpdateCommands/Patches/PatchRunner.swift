internal import Base
internal import Client
internal import ClusterModel
internal import ClusterQueries
internal import CommandBase
internal import Daemon
internal import EventLoop
internal import Join
internal import PatchKey
internal import Patches
internal import ReleaseBundle
internal import TLS
internal import UpdateOperations
internal import Wire

/// Performs one `PatchJob` on this member, while it holds the job's key.
final class PatchRunner {
    private static let authorityFiles = "/etc/martlet/pki/ca"

    private let session: CommandContext
    private var job: PatchJob
    private let lease: Int64
    private var keeper: LeaseKeeper?
    private var leaseLoss: String?
    private lazy var thread = BlockingCalls(session)

    private static var now: UInt64 { Loop.wallClock.nanoseconds / 1_000_000_000 }

    /// Nil if there is no job for this machine, or if another has just taken it.
    init?(_ session: CommandContext) throws(CommandError) {
        let what = "begin the job"
        let revision = try session.readKey(SystemKeys.patchRecord, what)?.modRevision ?? 0
        let view = try session.updateCluster()
        let name = view.machines.first { $0.value.id == ThisMachine.id }?.key ?? ThisMachine.name
        guard let job = PatchJob(on: name, view, at: Self.now) else { return nil }
        let asked = session.loop.now
        let grant: LeaseGrantResponse = try session.call(what) {
            $0.grant(
                LeaseGrantRequest(ttl: PatchJobLimits.leaseSeconds), session.retryPolicy, then: $1)
        }
        (self.session, self.job, lease) = (session, job, grant.id)
        keeper = LeaseKeeper(try session.client(), lease: lease, ttl: grant.ttl, granted: asked) {
            [weak self] in self?.leaseLoss = $0
        }
        let isFree = [
            Compare(target: .mod, key: SystemKeys.patchJob, number: 0),
            Compare(target: .mod, key: SystemKeys.patchRecord, number: revision),
        ]
        guard try store("starting", if: isFree) else { return nil }
    }

    deinit { keeper?.close() }

    func run() throws(CommandError) {
        let builder = BuilderContainer(job.builder, job.settings, session)
        let outcome = Result { () throws(CommandError) in try perform(builder) }
        builder.removeFiles()
        // A job that systemd stops counts as interrupted, like one that a crash has ended.
        guard !session.loop.isStopping else { throw .failed("interrupted") }
        switch outcome {
        case .success(let result): job.end(result: result, at: Self.now)
        case .failure(let error): job.end(failure: error.message, at: Self.now)
        }
        try report(nil)
        session.note(try outcome.get())
    }

    private func perform(_ builder: BuilderContainer) throws(CommandError) -> String {
        let key = try Self.key()
        job.announce(key: key.signingKey.publicKey.pem, endorsement: key.endorsement)
        guard let running = PackageList(try Descriptor.readAll(path: PackageList.path)) else {
            throw .failed("cannot read '\(PackageList.path)'")
        }
        let bundles = PatchBundles(in: BuilderContainer.folder, key.signingKey, session, thread)
        if PatchPlan(try session.updateCluster()).needsBundle {
            try report("packing version \(job.version) for a machine that is behind")
            try builder.prepare(for: .packing)
            try bundles.publishRunning(as: job.version, running)
        }
        try report("comparing version \(job.version) with the archive")
        let archive = try builder.run(.check)
        let step = job.compare(
            running, with: archive, signer: key.signingKey.publicKey.fingerprint,
            try session.updateCluster(), at: Self.now)
        switch step {
        case .finish(let result): return result
        case .fail(let reason): throw .failed(reason)
        case .build(let version):
            try report("building version \(version)")
            let built = try builder.run(.build(version))
            if let objection = PatchJob.objection(to: built, after: running) {
                throw .failed(objection)
            }
            try report("signing version \(version) and its delta")
            let release = try bundles.publishBuild(as: version, built, after: job.version)
            return job.built(release, of: built, after: running, at: Self.now)
        }
    }

    private static func key() throws(CommandError) -> PatchKey {
        guard Descriptor.exists(authorityFiles + ".key") else {
            throw .failed(
                "it has no \(authorityFiles).key, from which the cluster's release key follows")
        }
        let (key, all) = (
            try Descriptor.readAll(path: authorityFiles + ".key"),
            try Certificate.read(path: authorityFiles + ".crt")
        )
        guard !all.isEmpty, let issuer = try? Issuer(among: all, key: PrivateKey(pem: key.span))
        else { throw .failed("\(authorityFiles).key is not the key of the cluster's CA") }
        return PatchKey(issuer)
    }

    /// Stores the record, and what the job does next. Nil ends the job.
    private func report(_ activity: String?) throws(CommandError) {
        if let activity { session.note(activity) }
        guard
            try store(
                activity, if: [Compare(target: .lease, key: SystemKeys.patchJob, number: lease)])
        else { throw .failed("the job has lost its lease: \(leaseLoss ?? "it has expired")") }
    }

    private func store(_ activity: String?, if conditions: [Compare]) throws(CommandError) -> Bool {
        let own = activity.map {
            let put = PutRequest(key: SystemKeys.patchJob, value: Array($0.utf8), lease: lease)
            return Operation(operation: .put(put))
        }
        let request = TxnRequest(
            compare: conditions,
            success: [
                .put(SystemKeys.patchRecord, job.record.encoded),
                own ?? .delete(SystemKeys.patchJob),
            ])
        var policy = session.retryPolicy
        policy.mayRepeat = true
        let answer: TxnResponse = try session.call("store the state of patches") {
            $0.transact(request, policy, then: $1)
        }
        return answer.succeeded
    }
}
