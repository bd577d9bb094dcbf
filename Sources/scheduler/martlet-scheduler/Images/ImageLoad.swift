import Base
import Containers
import Daemon
import ImageCatalog
import Wire

/// Brings one pushed image into podman's storage. It lays the blobs out for the transport `dir:` of
/// containers-transports(5), which keeps the manifest and so the digest.
final class ImageLoad {
    /// Runs podman with these arguments.
    typealias Podman = ([String], @escaping (Subprocess) -> Void) -> Void

    private let reference: ImageReference
    private let image: PushedImage
    private let store: BlobStore
    private let podman: Podman
    private let then: (_ failure: String?) -> Void
    private var stage: String?

    #if arch(arm64)
        static let architecture = "arm64"
    #else
        static let architecture = "amd64"
    #endif

    /// Afterwards podman knows the image by the repository of `reference` and the image's digest.
    init(
        _ image: PushedImage, as reference: ImageReference, _ store: BlobStore,
        podman: @escaping Podman, then: @escaping (_ failure: String?) -> Void
    ) {
        (self.image, self.reference, self.store) = (image, reference, store)
        (self.podman, self.then) = (podman, then)
    }

    func start() {
        podman(["image", "exists", reference.pinned(to: image.root.digest)]) { [self] exists in
            guard exists.status != 0 else { return then(nil) }
            podman(["images", "--format={{.Tag}}"]) { [self] list in
                let tags = Set(list.output.split(separator: "\n").map(String.init))
                load(
                    skipping: store.keeper.records.layers(
                        ofImagesTagged: tags, for: Self.architecture))
            }
        }
    }

    /// podman does not open the file of a layer that it has.
    private func load(skipping present: Set<BlobID>) {
        guard let layout = ImageLayout(image, for: ImageLoad.architecture) else {
            let built = image.platforms.map(\.architecture).joined(separator: ", ")
            return finish(
                "the image is for \(built), and this machine is \(ImageLoad.architecture)")
        }
        do throws(FileError) {
            if stage == nil { stage = try store.files.makeStage() }
        } catch {
            return finish("cannot write to the disk: \(error)")
        }
        let files = layout.files.filter { !present.contains($0.blob.sha256) }
        write(files[...]) { [self] in pull(isComplete: files.count == layout.files.count) }
    }

    private func write(_ files: ArraySlice<ImageLayout.File>, then done: @escaping () -> Void) {
        guard let file = files.first, let stage else { return done() }
        store.copy(file.blob, to: .content("\(stage)/\(file.name)")) { [self] result in
            guard case .failure(let error) = result else {
                return write(files.dropFirst(), then: done)
            }
            guard case .disk = error else {
                return finish("cannot get its blob \(file.blob.digest.prefix(19)): \(error.reason)")
            }
            finish(error.reason)
        }
    }

    /// The tag is made from the digest, so it takes no name away from another image.
    private func pull(isComplete: Bool) {
        podman(["pull", "--quiet", "dir:\(stage ?? "")"]) { [self] pulled in
            guard pulled.status == 0 else {
                return isComplete ? finish(pulled.containerFailure) : load(skipping: [])
            }
            let id = String(pulled.output.prefix { !$0.isNewline })
            podman(["tag", id, "\(reference.repository):\(image.localTag)"]) { [self] tagged in
                finish(tagged.status == 0 ? nil : tagged.containerFailure)
            }
        }
    }

    private func finish(_ failure: String?) {
        if let stage { store.files.removeStage(stage) }
        then(failure)
    }
}

extension Subprocess {
    /// Why podman has failed.
    var containerFailure: String {
        ContainerFailure.cause(in: errors) ?? ContainerFailure.shortened(errors[...])
    }
}
