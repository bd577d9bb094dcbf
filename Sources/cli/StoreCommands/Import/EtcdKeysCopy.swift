internal import Base
internal import Client
internal import CommandBase
internal import KeyImport
internal import Wire

/// Copies etcd's v3 keys and their leases, and compares the result.
final class EtcdKeysCopy {
    private let etcd: EtcdClient
    private let writer: ImportWriter
    private var log = CopyLog()
    /// When each lease expires in the store, at the earliest.
    private var deadlines: [Int64: Instant] = [:]
    private var expiredLeases: Set<Int64> = []
    private(set) var revision: Int64 = 0
    private(set) var comparison = Comparison()

    init(_ etcd: EtcdClient, _ writer: ImportWriter) {
        self.etcd = etcd
        self.writer = writer
    }

    var keys: Int { log.written }
    var leases: Int { deadlines.count }

    func copy() throws(CommandError) {
        try writer.step("copy v3 keys") { () throws(CommandError) in
            revision = try etcd.readKeys { page, _ throws(CommandError) in
                writer.total = writer.total ?? page.count
                try copyLeases(of: page.pairs)
                try write(page.pairs)
                writer.done += page.pairs.count
            }
        }
    }

    /// A lease keeps its id, so that its holder can go on renewing it.
    private func copyLeases(of pairs: [EtcdKeyValue]) throws(CommandError) {
        let ids = Set(pairs.map(\.lease)).filter {
            $0 != 0 && deadlines[$0] == nil && !expiredLeases.contains($0)
        }.sorted()
        // In batches, so that a TTL is still current when it is granted.
        for start in stride(from: 0, to: ids.count, by: Limits.etcdLeaseBatch) {
            var grants: [LeaseGrantRequest] = []
            for id in ids[start...].prefix(Limits.etcdLeaseBatch) {
                let ttl = try etcd.timeToLive(of: id)
                if ttl < 0 { expiredLeases.insert(id) }
                if ttl >= 0 { grants.append(LeaseGrantRequest(ttl: max(1, ttl), id: id)) }
            }
            try grant(grants)
        }
    }

    private func grant(_ requests: [LeaseGrantRequest]) throws(CommandError) {
        let start = writer.now
        let results = try writer.send(requests) {
            writer.client.grant($0, writer.policy, then: $1)
        }
        for (request, result) in zip(requests, results) {
            var ttl = request.ttl
            if case .failure(let failure) = result {
                guard failure.code == .leaseExists else {
                    throw writer.session.commandError("grant lease \(Hex.id(request.id))", failure)
                }
                ttl = remainingSeconds(of: request.id)
            }
            deadlines[request.id] = start + .seconds(UInt64(min(ttl, Limits.longestImportedTTL)))
        }
    }

    /// For a lease that an earlier run has granted, rounded down.
    private func remainingSeconds(of lease: Int64) -> Int64 {
        let result: Result<LeaseTimeToLiveResponse, ClientFailure> = writer.client.wait {
            writer.client.timeToLive(LeaseTimeToLiveRequest(id: lease), writer.policy, then: $0)
        }
        return max(0, ((try? result.get())?.ttl ?? 0) - 1)
    }

    private func write(_ pairs: [EtcdKeyValue]) throws(CommandError) {
        var puts: [PutRequest] = []
        for pair in pairs {
            if SystemKeys.owns(pair.key) {
                log.refuse(pair.key, RowDecoder.reservedKey)
            } else if expiredLeases.contains(pair.lease) {
                log.addExpired(pair.key)
            } else {
                puts.append(PutRequest(key: pair.key, value: pair.value, lease: pair.lease))
            }
        }
        let results = try writer.send(puts) { writer.client.put($0, writer.policy, then: $1) }
        for (put, result) in zip(puts, results) {
            switch result {
            case .success: log.add(put.key, until: deadlines[put.lease])
            case .failure(let failure) where failure.code == .leaseNotFound: log.addExpired(put.key)
            case .failure(let failure): log.refuse(put.key, failure.message)
            }
        }
    }

    /// Reads etcd again, at its current revision, so that writes during the copy are noticed.
    func compare() throws(CommandError) {
        try writer.step("compare v3 keys") { () throws(CommandError) in
            _ = try etcd.readKeys { page, start throws(CommandError) in
                writer.total = writer.total ?? page.count
                let end = page.hasMore ? page.pairs.last.map { $0.key + [0] } : nil
                let stored = try storedEntries(from: start, to: end)
                comparison.add(
                    etcd: page.pairs.map { .init(key: $0.key, value: $0.value, expiry: $0.lease) },
                    store: stored
                ) { log.outcome(of: $0, at: writer.now) }
                writer.done += page.pairs.count
            }
        }
    }

    private func storedEntries(
        from start: [UInt8], to end: [UInt8]?
    ) throws(CommandError) -> [Comparison.Entry] {
        if let end, SystemKeys.owns(end) { return [] }
        let request = RangeRequest(
            key: SystemKeys.owns(start) ? SystemKeys.users : start, rangeEnd: end ?? [0])
        var entries: [Comparison.Entry] = []
        let _: RangeResponse = try writer.session.call("compare the keys") { client, then in
            client.scan(
                request, writer.policy,
                onPart: { part in
                    entries += part.kvs.map {
                        .init(key: $0.key, value: $0.value, expiry: $0.lease)
                    }
                }, then: then)
        }
        return entries
    }
}
