import Base
import Client
import Daemon
import UnitFiles
import VolumeFiles
import Volumes
import Wire

/// Remembers the volumes that have left this machine. A store that is restored from an earlier backup
/// assigns their units here again, and they must not start empty.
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
        for name in task.data?.volumes ?? [] {
            try? SmallFile.replace(
                path(of: name), Array("\(client.clusterID ?? 0) \(task.peer)".utf8))
        }
    }

    /// Why the unit must not be installed. The store that has ordered the move knows what it assigns.
    func obstacle(to unit: String, using volumes: [UnitVolume]) -> String? {
        for name in volumes.compactMap({ VolumeName($0) }) {
            guard let words = UnitInstaller.text(at: path(of: name))?.split(separator: " "),
                words.count == 2,
                let place = try? VolumePlace(name)
            else { continue }
            guard UInt64(words[0]) != client.clusterID, FileStamp(of: place.entry) == nil else {
                try? SmallFile.remove(path(of: name))
                continue
            }
            let full = name.volume.fullName(in: String((try? UnitName(unit))?.namespace ?? ""))
            return
                "the \(name.volume) has moved to '\(words[1])', and the store was restored since. Run "
                + "'martlet volume abandon \(full) --use \(words[1])'; to start empty, create the volume here"
        }
        return nil
    }
}
