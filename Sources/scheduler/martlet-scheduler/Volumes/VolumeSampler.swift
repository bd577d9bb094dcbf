import Base
import Daemon
import EventLoop
import SystemdBus
import UnitFiles
import VolumeFiles
import Volumes
import Wire

/// Finds this machine's volumes, and measures them for `VolumeSurvey`. The scheduler's sandbox cannot
/// read the files of other users, so du runs as a transient unit.
final class VolumeSampler {
    private let loop: Loop
    private let isUser: Bool
    private let publish: (VolumeInventory) -> Void
    private let podmanFolder: String
    private let stateFolder: String
    /// The names of the state directories that were found, so that they are listed after their units
    /// have left.
    private let namesFile: String
    private var savedNames: [String]
    private(set) var volumes: [String: [UnitVolume]] = [:]
    private var survey = VolumeSurvey()
    private var timer: Timer?
    private var isMeasuring = false
    private var hasChanged = false
    private let latent: LatentVolumeWatch
    private let trash: TrashCollector?
    /// The measurement under way lacks a volume that has been published since.
    private var isOutdated = false

    private static let timeoutSeconds: UInt64 = 1_800

    init(on loop: Loop, _ options: Options, publish: @escaping (VolumeInventory) -> Void) {
        self.loop = loop
        self.publish = publish
        isUser = options.owner == .user
        let folders = VolumeFolders(options)
        (podmanFolder, stateFolder) = (folders.podman, folders.state)
        namesFile = options.data + "/.state-directories"
        savedNames = (UnitInstaller.text(at: namesFile) ?? "").split(separator: "\n").map(
            String.init)
        latent = LatentVolumeWatch(on: loop, options)
        trash = isUser ? nil : TrashCollector(on: loop)
        latent.onFound = { [weak self] in self?.announce($0) }
        timer = Timer(on: loop) { [weak self] _ in self?.measure() }
        timer?.start(after: .milliseconds(0))
    }

    /// `text` is nil for a unit that has left this machine.
    func track(_ unit: String, text: String?) {
        guard let name = try? UnitName(unit) else { return }
        let spec = text.map { UnitSpec($0, of: name) } ?? UnitSpec()
        let found = spec.withLatentVolumes.volumes.map { $0.resolved(for: name) }
        latent.track(unit, spec.latentVolumes)
        // The unit may have made its directories since the last measurement.
        if volumes[unit] != nil { _ = stateDirectories() }
        volumes[unit] = found.isEmpty ? nil : found
    }

    func folders(of unit: String) -> [String] {
        (volumes[unit] ?? []).filter { $0.kind != .sticky }.map {
            "\($0.kind == .podman ? podmanFolder : stateFolder)/\($0.name)"
        }
    }

    func user(of volume: UnitVolume) -> String? {
        volumes.filter { $0.value.contains(where: volume.overlaps) }.keys.min()
    }

    func stateChanged(of unit: String) {
        latent.check(unit)
        if volumes[unit] != nil { measureSoon() }
    }

    private func announce(_ volume: UnitVolume) {
        guard let inventory = survey.add(volume, at: Loop.wallClock) else { return }
        isOutdated = isMeasuring
        publish(inventory)
        measureSoon()
    }

    func measureSoon() {
        guard !hasChanged else { return }
        hasChanged = true
        if !isMeasuring { timer?.start(after: survey.pause(afterChange: true)) }
    }

    private func measure() {
        hasChanged = false
        trash?.collect()
        // A folder that cannot be read is not an empty one.
        guard let podman = entries(of: podmanFolder) else { return scheduleNext() }
        let folders =
            podman.filter(VolumeSurvey.isNamedVolume).map {
                VolumeSurvey.Folder(UnitVolume(.podman, $0), at: "\(podmanFolder)/\($0)")
            }
            + stateDirectories().map {
                VolumeSurvey.Folder(UnitVolume(.stateDirectory, $0), at: "\(stateFolder)/\($0)")
            }
        guard !folders.isEmpty else { return finish("", of: [], since: loop.now) }
        let transient = [
            "systemd-run", "--quiet", "--pipe", "--collect", "--nice=10",
            "--description=Measure the volumes", "--property=LogLevelMax=err",
            "--property=SuccessExitStatus=1", "--property=IOSchedulingClass=idle",
            "--property=RuntimeMaxSec=\(VolumeSampler.timeoutSeconds)",
        ]
        let census = CensusUnit.command(for: Array(volumes.values.joined())).map {
            ["sh", "-c", "\($0) >/dev/null 2>&1; exec \"$@\"", "sh"]
        }
        isMeasuring = true
        Subprocess.start(
            (isUser ? [] : transient + (census ?? [])) + VolumeSurvey.command(for: folders),
            timeout: .seconds(VolumeSampler.timeoutSeconds), on: loop
        ) { [weak self, start = loop.now] in self?.finish($0.output, of: folders, since: start) }
    }

    private func finish(_ output: String, of folders: [VolumeSurvey.Folder], since start: Instant) {
        guard timer != nil else { return }
        isMeasuring = false
        guard !exchange(&isOutdated, with: false) else { return scheduleNext() }
        let inventory = survey.record(output, of: folders, took: loop.now.since(start)) {
            [stateFolder] in
            VolumeName($0).flatMap { try? Census(VolumePlace($0, root: stateFolder)).freshStart }
        }
        inventory.map(publish)
        scheduleNext()
    }

    private func scheduleNext() { timer?.start(after: survey.pause(afterChange: hasChanged)) }

    /// Nil if the folder exists and cannot be read.
    private func entries(of folder: String) -> [String]? {
        do {
            return try SmallFile.allNames(in: folder).filter { !$0.hasPrefix(".") }
        } catch {
            return error.isMissing ? [] : nil
        }
    }

    /// Those of present and earlier units, and those of `DynamicUser=`, which systemd keeps apart.
    private func stateDirectories() -> [String] {
        let named = volumes.values.joined().filter { $0.kind == .stateDirectory }.map(\.name)
        let dynamic = (entries(of: stateFolder + "/private") ?? []).filter { $0 != "systemd" }
        let names = Set(named + savedNames + dynamic).sorted().filter {
            FileStamp(of: "\(stateFolder)/\($0)") != nil
        }
        if names != savedNames {
            savedNames = names
            try? SmallFile.replace(namesFile, Array(names.joined(separator: "\n").utf8))
        }
        return names
    }

    func close() {
        latent.close()
        timer.take()?.close()
    }
}
