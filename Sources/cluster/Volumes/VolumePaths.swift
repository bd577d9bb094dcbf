internal import Base
package import Wire

/// Where a machine keeps a volume.
extension VolumeName {
    /// A name for files that needs no quoting, and is different for each volume.
    package var fileName: String {
        let plain = name.filter { $0.isASCII && ($0.isLetter || $0.isNumber || "._-".contains($0)) }
        return plain == name ? name : "\(plain.prefix(200))+\(Hex.id(Hash64.of(Array(name.utf8))))"
    }

    /// The folder of all volumes of its kind.
    package func home(below root: String) -> String {
        isStateDirectory ? root : root + "/containers/storage/volumes"
    }

    /// What has all of a machine's `copiesFolder`s.
    package static let copiesFolders = [true, false].map {
        VolumeName(name: "", isStateDirectory: $0).home(below: "/var/lib") + "/.martlet-copies"
    }

    /// The folder of the copies that no unit runs on.
    package func copiesFolder(below root: String = "/var/lib") -> String {
        "\(home(below: root))/.martlet-copies/\(fileName)"
    }
}
