internal import Base
internal import ClusterModel
internal import Containers
internal import Placement
internal import Records
internal import UnitFiles
internal import Wire

package enum ImageEffect: Equatable, Sendable {
    /// Completed by `pulled` or `pullFailed`, unless it is cancelled.
    case pull(String, for: String)
    case cancel(String)
    /// Looks in the unit's journal for why its container did not start; completed by `explained`.
    case explain(String)
}

package enum ImageEvent: Equatable, Sendable {
    /// Without a digest, the image did not come from a registry or the cluster just now.
    case pulled(for: String, digest: String?)
    case pullFailed(for: String, String)
    case explained(String, String)
}

/// The progress of a start that waits for its images.
struct ImagePull {
    enum Step: Equatable {
        /// Looking for what this machine ran before.
        case recalling
        case readingPin
        /// `pins`: the digest is to be offered to the other machines.
        case pulling(String, pins: Bool)
        case writingPin
        case saving
    }

    let images: [UnitImage]
    /// Those before this one are here.
    let index: Int
    var step = Step.recalling
    /// The digest that this machine has found for the tag.
    var offered: String?

    var image: UnitImage { images[index] }
}

/// Pulls a unit's image before it is started, so that a failed pull stops nothing.
///
/// The first machine to pull a version of a unit writes the digest to the store, and all others pull
/// that digest. Only the digest is taken from the store, never the repository.
extension Agent {
    mutating func beginPull(
        _ images: [UnitImage], from index: Int, for unit: String, at now: Instant
    ) {
        guard index < images.count else { return finishStart(unit, at: now) }
        let image = images[index]
        jobs.pending[unit]?.pull = ImagePull(images: images, index: index)
        if image.isMounted { return download(image.reference, for: unit, pins: false) }
        effects.append(.file(.findImage(of: unit, version: image.pinKey)))
    }

    /// A stop or another unit file does not wait for a download.
    mutating func withdrawPull(for unit: String) {
        guard jobs.pending[unit]?.pull != nil else { return }
        jobs.pending[unit] = nil
        effects += [.image(.cancel(unit)), .store(.cancel(.pinImage(unit)))]
        reconciler.startWithdrawn(unit)
    }

    mutating func handleImage(_ result: FileResult, of unit: String, at now: Instant) {
        guard let pull = jobs.pending[unit]?.pull else { return }
        switch (pull.step, result) {
        case (.saving, .failed(let reason)):
            failStart(unit, "cannot write the unit's files: \(reason)", at: now)
        case (.saving, .done): finishStart(unit, at: now)
        case (.recalling, .done(let saved)) where !saved.isEmpty:
            download(saved[0], for: unit, pins: false)
        case (.recalling, _) where ImageReference(pull.image.reference).digest != nil:
            download(pull.image.reference, for: unit, pins: false)
        case (.recalling, _): readPin(pull, for: unit)
        default: break
        }
    }

    mutating func handlePin(_ reply: StoreReply, of unit: String) {
        guard let pull = jobs.pending[unit]?.pull else { return }
        if pull.step == .writingPin { return readPin(pull, for: unit) }
        guard pull.step == .readingPin else { return }
        let image = ImageReference(pull.image.reference)
        var pinned: String?
        if case .pairs(let pairs) = reply {
            pinned = pairs.first.map { String(decoding: $0.value, as: UTF8.self) }
        }
        if let pinned, ImageReference.isDigest(pinned), pinned != pull.offered {
            download(image.pinned(to: pinned), for: unit, pins: false)
        } else if let offered = pull.offered {
            save(image.pinned(to: offered), pull, for: unit)
        } else {
            download(pull.image.reference, for: unit, pins: reply.failure == nil)
        }
    }

    mutating func handle(_ event: ImageEvent, at now: Instant) {
        switch event {
        case .pulled(let unit, let digest): pulled(digest, for: unit, at: now)
        case .pullFailed(let unit, let reason):
            guard let pull = jobs.pending[unit]?.pull, case .pulling(let image, _) = pull.step
            else { return }
            // The cluster's copy that this machine ran before is gone, but the registry may have it.
            if image != pull.image.reference, ImageReference(pull.image.reference).digest != nil {
                return download(pull.image.reference, for: unit, pins: false)
            }
            failStart(unit, "cannot pull '\(image)': \(reason)", at: now)
        case .explained(let unit, let cause):
            reconciler.explain(unit, cause)
            planSoon()
        }
    }

    private mutating func pulled(_ digest: String?, for unit: String, at now: Instant) {
        guard let pull = jobs.pending[unit]?.pull, case .pulling(let image, let pins) = pull.step
        else { return }
        if pull.image.isMounted {
            return beginPull(pull.images, from: pull.index + 1, for: unit, at: now)
        }
        let reference = ImageReference(image)
        guard let digest, digest != reference.digest else { return save(image, pull, for: unit) }
        // podman knows an image from the cluster only by the digest that it has there.
        guard pins else { return save(reference.pinned(to: digest), pull, for: unit) }
        let key = SystemKeys.key(pull.image.pinKey)
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: key, number: 0)],
            success: [.put(key, Array(digest.utf8))])
        jobs.pending[unit]?.pull?.offered = digest
        jobs.pending[unit]?.pull?.step = .writingPin
        effects.append(.store(.call(.pinImage(unit), .transact(request))))
    }

    private mutating func readPin(_ pull: ImagePull, for unit: String) {
        jobs.pending[unit]?.pull?.step = .readingPin
        let key = SystemKeys.key(pull.image.pinKey)
        effects.append(.store(.call(.pinImage(unit), .getOncePermitted(key))))
    }

    private mutating func download(_ image: String, for unit: String, pins: Bool) {
        jobs.pending[unit]?.pull?.step = .pulling(image, pins: pins)
        effects.append(.image(.pull(image, for: unit)))
    }

    private mutating func save(_ image: String, _ pull: ImagePull, for unit: String) {
        jobs.pending[unit]?.pull?.step = .saving
        effects.append(.file(.saveImage(image, of: unit, version: pull.image.pinKey)))
    }
}
