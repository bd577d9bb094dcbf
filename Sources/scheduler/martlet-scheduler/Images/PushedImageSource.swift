import Base
import Client
import ClusterModel
import Containers
import Daemon
import ImageCatalog
import UnitFiles
import Wire

/// Supplies a unit's image if it was pushed to the cluster.
final class PushedImageSource {
    enum Outcome {
        case loaded(digest: String)
        case notPushed
        case failed(String)
    }

    private let client: Client
    private let store: BlobStore
    /// The directory with a file for each unit that has had its image here.
    private let savedImages: String
    /// Who waits for each image that is being loaded.
    private var waiting: [String: [(Outcome) -> Void]] = [:]

    private static let lookup = CallPolicy(timeout: .seconds(3), rounds: 1)

    init(_ client: Client, _ store: BlobStore, _ options: Options) {
        (self.client, self.store) = (client, store)
        savedImages = ContainerFiles.imageFolder(options)
    }

    /// A tag is looked up in the store, because it may have been pushed a moment ago.
    func supply(
        _ image: String, for unit: String, podman: @escaping ImageLoad.Podman,
        then: @escaping (Outcome) -> Void
    ) {
        let (name, namespace) = (ImageName(image), String((try? UnitName(unit))?.namespace ?? ""))
        let use = { [self] (records: ImageRecords) in
            guard let found = records.find(name, in: namespace) else { return then(.notPushed) }
            guard [nil, found.content.root.digest].contains(name.digest) else {
                return load(pulled: found.content, as: ImageReference(image), podman, then)
            }
            load(found.content, as: ImageReference(image), podman, then)
        }
        let isKnown = name.digest != nil && store.keeper.records.find(name, in: namespace) != nil
        guard !isKnown, !(store.isLoaded && store.isStale) else { return use(store.keeper.records) }
        client.transact(ImageRecords.query(for: name, in: namespace), PushedImageSource.lookup) {
            [self] outcome in
            switch outcome {
            case .success(let response): use(ImageRecords(response))
            case .failure(let failure):
                // A registry may have another image under the name of a pushed one.
                let isSafe =
                    store.isLoaded || name.digest != nil || failure.code == .notPermitted
                    || FileStamp(of: "\(savedImages)/\(unit)") != nil
                if isSafe { return use(store.keeper.records) }
                then(.failed("cannot ask the store for pushed images: \(failure.message)"))
            }
        }
    }

    /// The reference has the registry's digest. podman's copy from there serves first, and the registry
    /// serves if the cluster cannot.
    private func load(
        pulled image: PushedImage, as reference: ImageReference,
        _ podman: @escaping ImageLoad.Podman, _ then: @escaping (Outcome) -> Void
    ) {
        let digest = reference.digest ?? ""
        podman(["image", "exists", reference.pinned(to: digest)]) { [self] exists in
            guard exists.status != 0 else { return then(.loaded(digest: digest)) }
            guard !store.isLoaded || store.keeper.records.hasCopy(of: image) else {
                return then(.notPushed)
            }
            load(image, as: reference, podman) { outcome in
                if case .failed = outcome { then(.notPushed) } else { then(outcome) }
            }
        }
    }

    private func load(
        _ image: PushedImage, as reference: ImageReference, _ podman: @escaping ImageLoad.Podman,
        _ then: @escaping (Outcome) -> Void
    ) {
        let (digest, key) = (image.root.digest, reference.pinned(to: image.root.digest))
        waiting[key, default: []].append(then)
        guard waiting[key]?.count == 1 else { return }
        ImageLoad(image, as: reference, store, podman: podman) { [self] failure in
            for then in waiting.removeValue(forKey: key) ?? [] {
                then(failure.map(Outcome.failed) ?? .loaded(digest: digest))
            }
        }.start()
    }
}
