import Base
import Daemon
import EventLoop
import VolumeControl
import Wire

/// Performs the pulls of `StandbyImages`.
final class StandbyImageShell {
    /// Called after each pull.
    var onPull: () -> Void = {}
    private let loop: Loop
    private let images: ImageShell
    private let log: Log
    /// martlet-container deletes no image that this file names.
    private let path: String
    private var listed: [VolumeImage]?
    private(set) var standby = StandbyImages()
    private var timer: Timer?

    init(on loop: Loop, _ options: Options, _ images: ImageShell, _ log: Log) {
        (self.loop, self.images, self.log) = (loop, images, log)
        path = options.data + "/.standby-images"
        timer = Timer(on: loop) { [weak self] _ in self?.plan() }
    }

    func set(_ wanted: [VolumeImage]) {
        guard wanted != listed else { return }
        do throws(FileError) {
            let text = Array(wanted.map { $0.image + "\n" }.joined().utf8)
            if text.isEmpty {
                try SmallFile.remove(path)
            } else {
                try SmallFile.replace(path, text)
            }
            listed = wanted
        } catch {
            log.warning("cannot write '\(path)': \(error)")
        }
        standby.set(wanted)
        plan()
    }

    private func plan() {
        guard let timer else { return }
        if let next = standby.next(at: loop.now) { return pull(next) }
        if standby.due != .never { timer.start(at: standby.due) }
    }

    private func pull(_ next: VolumeImage) {
        images.prefetch(next.image, for: next.unit) { [weak self] failure in
            guard let self else { return }
            if let failure {
                log.warning(
                    "cannot pull '\(next.image)' for the standby copy of '\(next.unit)': \(failure)"
                )
            }
            standby.finished(failure: failure, at: loop.now)
            onPull()
            plan()
        }
    }

    func close() { timer.take()?.close() }
}
