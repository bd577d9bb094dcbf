import Base
import Daemon
import EventLoop
import UnitFiles
import VolumeFiles
import Volumes
import Wire

/// Notices when a relative mount has become a volume. The next measurement would be too late, since
/// the leader may move the unit until it knows.
final class LatentVolumeWatch {
    /// It is called again and again for each latent volume that exists.
    var onFound: (UnitVolume) -> Void = { _ in }
    private var volumes: [String: [UnitVolume]] = [:]
    private var timer: Timer?

    private static let interval = Instant.Span.seconds(1)

    init(on loop: Loop, _ options: Options) {
        guard options.record.keepsMounts else { return }
        timer = Timer(on: loop) { [weak self] _ in self?.check() }
        // A crash may have come right after a write, and the unit may have left since.
        guard !MountCopies().isEmpty else { return }
        Subprocess.start(MountCopies.watchCommand, timeout: .seconds(60), on: loop) { _ in }
    }

    /// The unit may have written as it stopped, so its earlier volumes are looked at once more.
    func track(_ unit: String, _ latent: [UnitVolume]) {
        guard let timer, volumes[unit] ?? [] != latent else { return }
        check(unit)
        volumes[unit] = latent.isEmpty ? nil : latent
        volumes.isEmpty ? timer.stop() : timer.start(every: LatentVolumeWatch.interval)
    }

    private func check() { for unit in volumes.keys { check(unit) } }

    func check(_ unit: String) {
        for volume in volumes[unit] ?? [] {
            guard let name = VolumeName(volume), let place = try? VolumePlace(name),
                FileStamp(of: place.entry) != nil
            else { continue }
            onFound(volume)
        }
    }

    func close() { timer.take()?.close() }
}
