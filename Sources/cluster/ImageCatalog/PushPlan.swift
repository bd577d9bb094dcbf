package import Base
package import ClusterModel
package import Wire

/// Decides what a client sends for one image, and when the cluster has it safely.
package struct PushPlan {
    package enum Step: Equatable {
        case send(ImageBlob, to: String, address: String)
        /// The machines are making copies.
        case wait
        /// Each blob is on so many machines.
        case done(copies: Int)
        case fail(String)
    }

    private let image: PushedImage
    private let blobs: [ImageBlob]
    private let upload: String
    /// The machine that has accepted each blob.
    private var sent: [BlobID: String] = [:]
    /// Why the client could not send to these machines.
    private var refusals: [String: String] = [:]
    private var progress: (copies: Int, since: Instant)?

    /// `upload` is the ID of the push's record.
    package init(_ image: PushedImage, upload: String, beside records: ImageRecords)
        throws(RequestError)
    {
        (self.image, blobs, self.upload) = (image, image.blobs, upload)
        // The records may lack the images of other namespaces, but the machines list those blobs too.
        let held = BlobPlacement(records.inventories).machines.flatMap(\.blobs)
        let all = Set(records.namedBlobs.keys).union(held).union(blobs.map(\.sha256))
        guard all.count <= Limits.blobs else {
            throw .failed(
                "the cluster would have more than \(Limits.blobs) layers, configs and manifests. "
                    + "Make room with 'martlet image remove'")
        }
    }

    /// The blobs that no machine has.
    package func missing(in records: ImageRecords) -> [ImageBlob] {
        let placement = BlobPlacement(records.inventories)
        return blobs.filter { placement.holders(of: $0.sha256).isEmpty }
    }

    package mutating func accepted(_ blob: BlobID, by machine: String) {
        (sent[blob], progress) = (machine, nil)
    }

    package mutating func refused(by machine: String, _ reason: String) {
        (refusals[machine], progress) = (reason, nil)
    }

    package mutating func next(_ view: ClusterView, at now: Instant) -> Step {
        let online = Set(view.machines.filter(\.value.keepsImages).keys)
        guard !online.isEmpty else {
            return .fail("no machine that keeps images is online. Try 'martlet machine list'")
        }
        let placement = BlobPlacement(
            view.pushedImages.inventories.filter { online.contains($0.key.machine) })
        let required = min(Limits.copies, online.count)
        let counts = blobs.map { placement.holders(of: $0.sha256).count(where: hasSeenUpload) }
        let pending = zip(blobs, counts).filter { $1 < required }.map(\.0)
        guard !pending.isEmpty else { return .done(copies: counts.min() ?? 0) }
        for blob in pending {
            if let step = step(for: blob, placement, online, required) { return step }
        }
        guard hasStalled(copies: counts.reduce(0, +), pending, at: now) else { return .wait }
        return failure("the machines have stopped making copies", reasons(placement))
    }

    private func hasSeenUpload(_ machine: BlobPlacement.Machine) -> Bool {
        machine.inventory.uploads.contains(upload)
    }

    private func step(
        for blob: ImageBlob, _ placement: BlobPlacement, _ online: Set<String>, _ required: Int
    ) -> Step? {
        let failed = failed(placement).filter { !$0.has(blob.sha256) }.map(\.name)
        guard online.count - failed.count >= required else {
            return failure("it needs \(counted(required, "machine"))", reasons(placement))
        }
        guard placement.holders(of: blob.sha256).isEmpty,
            !placement.machines.contains(where: { $0.name == sent[blob.sha256] })
        else { return nil }
        guard !online.subtracting(failed).subtracting(refusals.keys).isEmpty else {
            return failure("no machine takes it", reasons(placement))
        }
        return placement.machines.first { refusals[$0.name] == nil && $0.inventory.failure.isEmpty }
            .map { .send(blob, to: $0.name, address: $0.inventory.address) }
    }

    /// A failure from before the push is about to be withdrawn.
    private func failed(_ placement: BlobPlacement) -> [BlobPlacement.Machine] {
        placement.machines.filter { hasSeenUpload($0) && !$0.inventory.failure.isEmpty }
    }

    private func reasons(_ placement: BlobPlacement) -> [String: String] {
        refusals.merging(failed(placement).map { ($0.name, $0.inventory.failure) }) { $1 }
    }

    private func failure(_ summary: String, _ reasons: [String: String]) -> Step {
        let details = reasons.keys.sorted().prefix(5).map { "'\($0)': \(reasons[$0]!)" }
        return .fail(
            summary
                + (details.isEmpty
                    ? ". Try 'martlet health'" : " (\(details.joined(separator: "; ")))"))
    }

    private mutating func hasStalled(copies: Int, _ pending: [ImageBlob], at now: Instant) -> Bool {
        if progress?.copies ?? -1 < copies { progress = (copies, now) }
        let seconds = min((pending.map(\.size).max() ?? 0) / Limits.slowestCopy, 86_400)
        return now >= (progress?.since ?? now) + Limits.stall + .seconds(seconds)
    }

    /// Stores the image and its tags, unless the upload has expired. An image that an operator has pushed stays theirs.
    /// A name with a digest is not a tag, but the registry's name for the image.
    package func commit(
        as names: [ImageName], in namespace: String, isBuild: Bool, beside records: ImageRecords,
        seconds: UInt64
    ) -> TxnRequest {
        var writes: [ImageKey: [UInt8]] = [:]
        for name in names {
            let key = name.imageKey(image.root.digest, in: namespace)
            let old = records.images[key] ?? PushedImage(isBuild: true)
            let origins = old.origins + (name.digest == nil ? [] : [name.origin])
            let record = PushedImage(
                index: image.index, platforms: image.platforms, pushed: seconds,
                isBuild: isBuild && old.isBuild,
                origins: Array(origins.withoutRepeats.suffix(Limits.origins)))
            writes[key] = record.encoded
            if name.digest == nil {
                writes[name.tagKey(in: namespace)] = Array(image.root.digest.utf8)
            }
        }
        let record = ImageKey(.upload, upload, in: namespace).key
        return TxnRequest(
            compare: [Compare(result: .greater, target: .mod, key: record, number: 0)],
            success: writes.keys.sorted().map { .put($0.key, writes[$0]!) })
    }
}
