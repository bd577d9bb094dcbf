import Base
import Client
import ClusterModel
import Daemon
import EventLoop
import ImageCatalog
import Wire

/// Follows the records of pushed images, and carries out the plans of `BlobKeeper`.
final class BlobStore {
    let files: BlobFiles
    let copier: BlobCopier
    private(set) var keeper: BlobKeeper
    /// Whether the records have ever been read, and whether the store is unreachable now.
    private(set) var (isLoaded, isStale) = (false, false)
    private let holder: BlobHolder
    private let loop: Loop
    private let log: Log
    private let inventory: LeasedRecords
    private var published: BlobInventory?
    private var isAdmitted = true
    private var replica: Replica?
    private var planTimer: Timer?
    private var planTime: Instant?
    private var scrubTimer: Timer?
    /// The blobs of the last plan whose fetch has not begun.
    private var queue: ArraySlice<ImageBlob> = []
    private var fetching: Set<BlobID> = []
    /// Each file as it was when it was stored or last verified.
    private var stamps: [BlobID: FileStamp] = [:]
    /// The first one is being verified.
    private var suspects: [BlobID] = []
    private var nextScrub: Instant
    /// The next attempts of `copy`.
    private var retries: [() -> Void] = []
    private var retryTimer: Timer?

    private static let parallelFetches = 2
    private static let planDelay = Instant.Span.milliseconds(2)
    private static let retryPause = Instant.Span.seconds(2)
    private static let repairReport = Instant.Span.seconds(1)
    /// How often the files are looked at, and how often all of them are read.
    private static let inspection = Instant.Span.seconds(30)
    private static let firstScrub = Instant.Span.seconds(600)
    private static let scrub = Instant.Span.seconds(86_400)

    init(_ client: Client, _ options: Options, isWorker: Bool, _ log: Log) {
        (loop, self.log) = (client.loop, log)
        holder = BlobHolder(options.machine, isWorker: isWorker)
        keeper = BlobKeeper(holder, address: options.record.listen)
        files = BlobFiles(in: options.data, on: client.loop)
        copier = BlobCopier(client, files)
        inventory = LeasedRecords(client) {
            if let reason = $0 { log.warning("cannot publish this machine's images: \(reason)") }
        }
        nextScrub = client.loop.now + BlobStore.firstScrub
        planTimer = Timer(on: loop) { [weak self] _ in self?.plan() }
        scrubTimer = Timer(on: loop) { [weak self] _ in self?.inspect() }
        retryTimer = Timer(on: loop) { [weak self] _ in self?.retry() }
        for (blob, size) in files.recover() {
            keeper.found(blob, size: size)
            stamps[blob] = FileStamp(of: files.path(of: blob))
        }
        let prefix = SystemKeys.pushedImages
        replica = client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] in
            self?.handle($0)
        }
        inventory.resume()
    }

    func move(to listen: String) {
        keeper.address = listen
        planSoon()
    }

    /// A machine that the cluster has refused has the name of another, whose inventory it would undo.
    func setAdmitted(_ isAdmitted: Bool) {
        guard exchange(&self.isAdmitted, with: isAdmitted) != isAdmitted else { return }
        if isAdmitted { inventory.resume() } else { inventory.suspend() }
        planSoon()
    }

    private func handle(_ notice: Replica.Notice) {
        var (records, isComplete) = (keeper.records, false)
        notice.replay(
            reset: { (records, isComplete) = (ImageRecords(), true) },
            apply: { records.apply($0.key, $1) })
        if case .stale = notice { isStale = true } else { isStale = false }
        // A push relies on the inventory that answers it.
        let hasNewUpload = records.uploads.keys.contains { keeper.records.uploads[$0] == nil }
        keeper.update(records, isComplete: isComplete)
        if hasNewUpload { inspect() }
        if isComplete { isLoaded = true }
        if isComplete, records.inventories[holder] != published {
            if published == nil {
                inventory.found(holder.key)
            } else {
                inventory.missed(holder.key)
            }
        }
        planSoon()
    }

    /// A long repair publishes its progress only now and then, because an inventory can be large.
    private func planSoon() {
        schedulePlan(at: loop.now + (queue.isEmpty ? BlobStore.planDelay : BlobStore.repairReport))
    }

    private func schedulePlan(at time: Instant) {
        guard planTime.map({ time < $0 }) ?? true else { return }
        planTime = time
        planTimer?.start(at: time)
    }

    private func plan() {
        (planTime, queue) = (nil, [])
        guard isLoaded, !isStale, isAdmitted else { return }
        let plan = keeper.plan(at: loop.now)
        if plan.inventory != published {
            published = plan.inventory
            inventory.set(holder.key, plan.inventory?.encoded)
        }
        for blob in plan.deletions {
            stamps[blob] = nil
            files.remove(blob)
        }
        queue = plan.fetches[...]
        startFetches()
        if let next = plan.next { schedulePlan(at: next) }
        if !stamps.isEmpty, scrubTimer?.isActive == false {
            scrubTimer?.start(after: BlobStore.inspection)
        }
    }

    /// The other machines that have the blob.
    func holders(of blob: BlobID) -> [BlobPlacement.Machine] {
        BlobPlacement(keeper.records.inventories).holders(of: blob).filter { $0.holder != holder }
    }

    /// Copies a blob from this machine or another, and waits for one to have it as `BlobWait` says.
    func copy(
        _ blob: ImageBlob, to file: BlobDisk.Destination, wait: BlobWait = BlobWait(),
        then: @escaping BlobCopier.Then
    ) {
        copyOnce(blob, to: file) { [self] result in
            var wait = wait
            guard case .failure(.unavailable) = result,
                wait.goesOn(hasHolders: !holders(of: blob.sha256).isEmpty, at: loop.now)
            else { return then(result) }
            if retries.isEmpty { retryTimer?.start(after: BlobStore.retryPause) }
            retries.append { [weak self] in self?.copy(blob, to: file, wait: wait, then: then) }
        }
    }

    private func retry() { for attempt in exchange(&retries, with: []) { attempt() } }

    private func copyOnce(
        _ blob: ImageBlob, to file: BlobDisk.Destination, then: @escaping BlobCopier.Then
    ) {
        let fetch = { [self] in
            copier.fetch(blob, from: holders(of: blob.sha256), to: file, then: then)
        }
        guard keeper.held[blob.sha256] != nil else { return fetch() }
        copier.copyLocal(blob.sha256, to: file) { [self] result in
            guard result == .failure(.damaged) else { return then(result) }
            verify(blob.sha256)
            fetch()
        }
    }

    private func startFetches() {
        while fetching.count < BlobStore.parallelFetches, let blob = queue.popFirst() {
            let id = blob.sha256
            let isWanted = keeper.held[id] == nil && keeper.limit(of: id) != nil
            if isWanted, !suspects.contains(id), fetching.insert(id).inserted { fetch(blob) }
        }
    }

    private func fetch(_ blob: ImageBlob) {
        let (id, holders) = (blob.sha256, holders(of: blob.sha256))
        copier.fetch(blob, from: holders, to: .stream(files.path(of: id))) { [weak self] result in
            guard let self else { return }
            fetching.remove(id)
            if case .failure = result { queue = [] }
            startFetches()
            // The last copy may have been deleted or lost meanwhile, which is not this machine's fault.
            let isMoot = keeper.limit(of: id) == nil || self.holders(of: id).isEmpty
            if case .failure(.unavailable) = result, isMoot { return planSoon() }
            received(id, result)
        }
    }

    /// Takes the result of a fetch or an upload.
    func received(_ blob: BlobID, _ result: Result<UInt64, BlobError>) {
        switch result {
        case .success(let size):
            keeper.stored(blob, size: size)
            stamps[blob] = FileStamp(of: files.path(of: blob))
        case .failure(.disk(let reason)):
            log.warning("cannot keep the blob \(Hex.text(blob)): \(reason)")
            keeper.failed(reason, isDisk: true, at: loop.now)
        case .failure(let error):
            log.warning("cannot fetch the blob \(Hex.text(blob)): \(error.reason)")
            keeper.fetchFailed("cannot fetch a blob: \(error.reason)", at: loop.now)
        }
        planSoon()
    }

    // MARK: Damage

    /// A file that has changed is not offered until it has been verified.
    private func inspect() {
        let isDue = loop.now >= nextScrub
        if isDue { nextScrub = loop.now + BlobStore.scrub }
        for (blob, stamp) in stamps {
            let hasChanged = FileStamp(of: files.path(of: blob)) != stamp
            if hasChanged { keeper.lost(blob) }
            if hasChanged || isDue { verify(blob) }
        }
        if !stamps.isEmpty { scrubTimer?.start(after: BlobStore.inspection) }
    }

    func verify(_ blob: BlobID) {
        guard stamps[blob] != nil, !suspects.contains(blob) else { return }
        suspects.append(blob)
        if suspects.count == 1 { verifyNext() }
    }

    private func verifyNext() {
        guard let blob = suspects.first else { return }
        let stamp = FileStamp(of: files.path(of: blob))
        copier.copyLocal(blob, to: .nowhere) { [weak self] result in
            guard let self else { return }
            // The verdict says nothing about a file that was deleted or replaced meanwhile.
            if stamps[blob] != nil, stamp == FileStamp(of: files.path(of: blob)) {
                judge(blob, result, stamp)
            }
            suspects.removeFirst()
            planSoon()
            verifyNext()
        }
    }

    private func judge(_ blob: BlobID, _ result: Result<UInt64, BlobError>, _ stamp: FileStamp?) {
        if case .success(let size) = result {
            stamps[blob] = stamp
            keeper.found(blob, size: size)
        } else if result == .failure(.damaged) {
            log.warning("the blob \(Hex.text(blob)) is damaged; deleting it")
            stamps[blob] = nil
            keeper.lost(blob)
            files.remove(blob)
        }
    }

    func close() {
        replica?.cancel()
        planTimer.take()?.close()
        retryTimer.take()?.close()
        scrubTimer.take()?.close()
        inventory.close()
        copier.close()
        files.close()
    }
}
