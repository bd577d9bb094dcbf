import Base
import Daemon
import UnitFiles
import VolumeFiles
import Volumes
import Wire

/// The unit that takes a `Census` of another's volumes before each start, also those of `Restart=`.
/// As a command of that unit it would run as root with the unit's environment and limits.
///
/// It is apart from `martlet-volume@.service`, whose failure has to prevent the start. A census that
/// fails or times out must not, and it also covers relative mounts that are no volumes yet.
struct CensusUnit {
    private let unit: String
    private let directory: String

    init(for unit: String, in directory: String) { (self.unit, self.directory) = (unit, directory) }

    private var name: String { "volume-census-\(Hex.id(Hash64.of(Array(unit.utf8)))).service" }
    private var dropIn: String { "\(directory)/\(unit).d/martlet-census.conf" }

    /// The command of a census as a line for systemd or a shell; nil if there is nothing to count.
    static func command(for volumes: [UnitVolume]) -> String? {
        let names = Set(volumes).sorted().compactMap { VolumeName($0) }
        guard !names.isEmpty else { return nil }
        let arguments = VolumeHelper.arguments(.census, VolumeTask(data: VolumeSet(volumes: names)))
        return "'\(SchedulerPrograms.own)' " + arguments.joined(separator: " ")
    }

    func install(_ text: String) throws {
        let owner = try UnitName(unit)
        let spec = UnitSpec(text, of: owner).withLatentVolumes
        guard spec.keepsData,
            let command = CensusUnit.command(for: spec.volumes.map { $0.resolved(for: owner) })
        else { return try remove() }
        let file = """
            [Unit]
            Description=Check the volumes of \(unit)
            DefaultDependencies=no
            StartLimitIntervalSec=0
            CollectMode=inactive-or-failed
            [Service]
            Type=oneshot
            ExecStart=-\(command)
            StandardOutput=null
            TimeoutStartSec=30
            LogLevelMax=warning

            """
        try SmallFile.replace("\(directory)/\(name)", Array(file.utf8))
        try SmallFile.makeFolder("\(directory)/\(unit).d")
        try SmallFile.replace(dropIn, Array("[Unit]\nWants=\(name)\nAfter=\(name)\n".utf8))
    }

    func remove() throws(SmallFile.Fault) {
        for path in [dropIn, "\(directory)/\(name)"] { try SmallFile.remove(path) }
    }
}
