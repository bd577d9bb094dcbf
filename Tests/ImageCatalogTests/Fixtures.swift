import Base
import ClusterModel
import ImageCatalog
import Wire

func blob(_ number: UInt8) -> ImageBlob {
    ImageBlob(sha256: Array(repeating: number, count: 32), size: 100)
}

/// Its manifest is blob `number`, its config the next one, and its layer the same in all images.
func image(_ number: UInt8, isBuild: Bool = false) -> PushedImage {
    let platform = ImagePlatform(
        architecture: "amd64", manifest: blob(number), config: blob(number + 1), layers: [blob(0)])
    return PushedImage(platforms: [platform], isBuild: isBuild)
}

func holder(_ name: String) -> BlobHolder { BlobHolder(name, isWorker: name.hasPrefix("w")) }

func second(_ number: UInt64) -> Instant { Instant.zero + .seconds(number) }

extension ClusterView {
    mutating func add(_ image: PushedImage, as text: String, in namespace: String = "") {
        let (name, digest) = (ImageName(text), image.root.digest)
        apply(name.imageKey(digest, in: namespace).key, image.encoded)
        apply(name.tagKey(in: namespace).key, Array(digest.utf8))
    }

    mutating func addUnit(_ name: String, image: String) {
        apply(.unit(name, DesiredUnitRecord(text: "[Container]\nImage=\(image)\n")))
    }

    /// Ignores the compares.
    mutating func perform(_ request: TxnRequest?) {
        for operation in request?.success ?? [] {
            guard case .put(let put)? = operation.operation else {
                apply(operation.key, nil)
                continue
            }
            apply(put.key, put.value)
        }
    }
}

/// Machines that carry out their keepers' plans at once. Names with "w" are workers.
struct TestCluster {
    var view = ClusterView()
    var keepers: [String: BlobKeeper] = [:]
    var now = second(1)
    var fullDisks: Set<String> = []
    /// So many of the next fetches fail.
    var failingFetches = 0

    init(_ names: String...) { for name in names { start(name) } }

    mutating func start(_ name: String) {
        keepers[name] = keepers[name] ?? BlobKeeper(holder(name), address: name)
        view.machines[name] = MachineRecord(keepsImages: true)
    }

    mutating func crash(_ name: String) {
        view.machines[name] = nil
        view.apply(holder(name).key, nil)
    }

    mutating func receive(_ blob: ImageBlob, on name: String) -> Bool {
        if fullDisks.contains(name) {
            keepers[name]?.failed("the disk is full", isDisk: true, at: now)
        } else {
            keepers[name]?.stored(blob.sha256, size: blob.size)
        }
        return !fullDisks.contains(name)
    }

    mutating func settle(after seconds: UInt64 = 0) {
        for span in [0, seconds] {
            now = now + .seconds(span)
            for _ in 0..<5 { for name in view.machines.keys.sorted() { step(name) } }
        }
    }

    private mutating func step(_ name: String) {
        keepers[name]?.update(view.pushedImages, isComplete: false)
        let plan = keepers[name]!.plan(at: now)
        view.apply(holder(name).key, plan.inventory?.encoded)
        for blob in plan.fetches {
            guard failingFetches == 0 else {
                failingFetches -= 1
                keepers[name]?.fetchFailed("timed out", at: now)
                return
            }
            _ = receive(blob, on: name)
        }
    }

    /// Returns the last step, and the blobs that were sent.
    @discardableResult
    mutating func push(_ image: PushedImage, as name: String, unreachable: Set<String> = []) throws
        -> (end: PushPlan.Step, sent: [ImageBlob])
    {
        let (key, before) = (ImageKey(.upload, name, in: ""), view.pushedImages)
        var (plan, sent) = (try PushPlan(image, upload: name, beside: before), [ImageBlob]())
        view.apply(key.key, image.encoded)
        defer {
            view.apply(key.key, nil)
            settle()
        }
        while true {
            let step = plan.next(view, at: now)
            switch step {
            case .wait: settle(after: 1)
            case .send(let blob, let machine, _)
            where !unreachable.contains(machine) && receive(blob, on: machine):
                sent.append(blob)
                plan.accepted(blob.sha256, by: machine)
            case .send(_, let machine, _): plan.refused(by: machine, "refused")
            case .fail: return (step, sent)
            case .done:
                view.perform(
                    plan.commit(
                        as: [ImageName(name)], in: "", isBuild: false, beside: before, seconds: 1))
                return (step, sent)
            }
        }
    }

    /// The machines that have any blob on their disks, online or not.
    var holders: [String] { keepers.filter { !$0.value.held.isEmpty }.keys.sorted() }
}
