import Base
import Client
import Daemon
import UnitFiles
import VolumeControl
import VolumeFiles
import Volumes
import Wire

/// Keeps a file for each `VolumeDeparture` of this machine.
struct VolumeDepartures {
    private let client: Client
    private let folder: String

    init(_ client: Client, _ options: Options) {
        (self.client, folder) = (client, options.data + "/.departed-volumes")
    }

    private func path(of name: VolumeName) -> String {
        "\(folder)/\(name.volume.kind.rawValue)\(name.fileName)"
    }

    /// A full disk must not keep the volume from leaving.
    func record(_ task: VolumeTask) {
        try? SmallFile.makeFolder(folder)
        let departure = VolumeDeparture(to: task.peer, cluster: client.clusterID ?? 0)
        for name in task.data?.volumes ?? [] {
            try? SmallFile.replace(
                path(of: name), Array(departure.text.utf8))
        }
    }

    /// Why the unit must not be installed.
    func obstacle(to unit: String, using volumes: [UnitVolume]) -> String? {
        for name in volumes.compactMap({ VolumeName($0) }) {
            guard let text = UnitInstaller.text(at: path(of: name)),
                let departure = VolumeDeparture(text: text), let place = try? VolumePlace(name)
            else { continue }
            let reason = departure.obstacle(
                to: unit, using: name.volume, exists: FileStamp(of: place.entry) != nil,
                cluster: client.clusterID)
            if let reason { return reason }
            try? SmallFile.remove(path(of: name))
        }
        return nil
    }
}
