import Base
import ClusterModel
import Daemon
import Glibc
import SystemdBus
import UnitFiles
import Volumes
import Wire

/// Keeps the `VolumeLedger` on the disk, and has systemd apply it to the starts that are its own.
///
/// A unit requires an instance of `martlet-volume@.service` for each of its volumes. That fails while
/// the volume has a link here which leads nowhere. The unit's own commands would be too late, since
/// systemd makes a state directory before them, and it skips conditions when it restarts a unit.
struct LedgerFiles {
    private let path: String
    private let units: String
    private let links: String
    private let folders: VolumeFolders

    private static let maximumSize = 16 << 20

    init(_ options: Options, runtimeDirectory: String) throws(SmallFile.Fault) {
        (path, units) = (options.data + "/.volumes", options.units)
        (links, folders) = (runtimeDirectory + "/volumes", VolumeFolders(options))
        try SmallFile.makeFolder(links)
    }

    /// A copy without a stamp is never taken for an old one, so a damaged file is left out.
    func load(_ log: Log) -> VolumeLedger {
        guard FileStamp(of: path) != nil else { return VolumeLedger() }
        let bytes = try? SmallFile.read(path, limit: LedgerFiles.maximumSize)
        if let ledger = VolumeLedger(stored: bytes) { return ledger }
        log.warning("ignoring the generations of volumes in '\(path)': cannot read them")
        return VolumeLedger()
    }

    func save(_ ledger: VolumeLedger) throws(SmallFile.Fault) {
        var outdated = Set(try SmallFile.names(in: links))
        for stamp in ledger.stamps {
            guard let volume = stamp.volume, let target = target(of: stamp, volume) else {
                continue
            }
            let (link, draft) = ("\(links)/\(instance(volume))", links + "/.draft")
            try SmallFile.remove(draft)
            guard unsafe symlink(target, draft) == 0, unsafe rename(draft, link) == 0 else {
                throw .system(errno)
            }
            outdated.remove(instance(volume))
        }
        for name in outdated { try SmallFile.remove("\(links)/\(name)") }
        let bytes = VolumeLedger(stamps: ledger.stamps, notes: ledger.notes).encoded
        guard (try? SmallFile.read(path, limit: LedgerFiles.maximumSize)) != bytes else { return }
        try SmallFile.replace(path, bytes, mode: 0o600)
    }

    /// An earlier release would never update them. The next process of this one makes them again.
    func removeLinks() {
        for name in (try? SmallFile.names(in: links)) ?? [] {
            try? SmallFile.remove("\(links)/\(name)")
        }
    }

    private func target(of stamp: VolumeStamp, _ volume: UnitVolume) -> String? {
        guard !stamp.awaitsLeader else { return "may-be-outdated" }
        return stamp.mustExist ? directory(of: volume) : nil
    }

    private func directory(of volume: UnitVolume) -> String? {
        switch volume.kind {
        case .podman: "\(folders.podman)/\(volume.name)/_data"
        case .stateDirectory: "\(folders.state)/\(volume.name)"
        case .sticky: nil
        }
    }

    /// A directory that this process may not look at is not a missing one.
    func exists(_ volume: UnitVolume) -> Bool {
        guard let path = directory(of: volume) else { return false }
        return unsafe access(path, F_OK) == 0 || errno != ENOENT
    }

    // MARK: Units

    private func instance(_ volume: UnitVolume) -> String {
        let plain = volume.name.filter { $0.isASCII && ($0.isLetter || $0.isNumber || $0 == "_") }
        return "\(plain.prefix(100))-\(Hex.id(Hash64.of(Array(volume.description.utf8))))"
    }

    /// Writes the unit's drop-in, or removes it if there are no volumes.
    func require(_ volumes: [UnitVolume], for unit: String) throws(SmallFile.Fault) {
        let dropIn = "\(units)/\(unit).d/martlet-volumes.conf"
        guard !volumes.isEmpty else { return try SmallFile.remove(dropIn) }
        let names = volumes.map { "martlet-volume@\(instance($0)).service" }.joined(separator: " ")
        try SmallFile.replace("\(units)/martlet-volume@.service", Array(template.utf8))
        try SmallFile.makeFolder("\(units)/\(unit).d")
        // systemd adds the same for a state directory.
        let mounts = volumes.filter { $0.kind == .podman }.compactMap(directory)
        let lines =
            ["[Unit]", "Requires=\(names)", "After=\(names)"]
            + mounts.map { "RequiresMountsFor=\($0)" }
        try SmallFile.replace(dropIn, Array((lines.joined(separator: "\n") + "\n").utf8))
    }

    private var template: String {
        """
        [Unit]
        Description=Check that the volume %i is present and current
        DefaultDependencies=no
        StartLimitIntervalSec=0
        AssertPathIsSymbolicLink=|!\(links)/%i
        AssertPathExists=|\(links)/%i
        [Service]
        Type=oneshot
        ExecStart=true
        LogLevelMax=notice

        """
    }
}

/// Where podman and systemd keep the volumes of this scheduler's units.
struct VolumeFolders {
    let podman: String
    let state: String

    init(_ options: Options) {
        let (isUser, home) = (options.owner == .user, Environment.own(["HOME"])["HOME"] ?? "")
        podman = (isUser ? home + "/.local/share" : "/var/lib") + "/containers/storage/volumes"
        state = isUser ? home + "/.local/state" : "/var/lib"
    }
}
