import Daemon

/// The copies of the secrets behind `SecretEnvironment=`, with which a container starts after a
/// reboot without the store. podman has the same values on this disk while the container exists.
struct KeptEnvironments {
    private let folder: String

    init(_ options: Options) throws(SmallFile.Fault) {
        folder = options.data + "/.environments"
        try SmallFile.makeFolder(folder, mode: 0o700)
    }

    /// Nil unless the unit's copy is of this secret.
    func value(of secret: String, for unit: String) -> [UInt8]? {
        let header = Array("\(secret)\n".utf8)
        let bytes = try? SmallFile.read("\(folder)/\(unit)", limit: UnitInstaller.maximumFileSize)
        return bytes.flatMap { $0.starts(with: header) ? Array($0.dropFirst(header.count)) : nil }
    }

    func keep(_ value: [UInt8], of secret: String, for unit: String) throws(SmallFile.Fault) {
        guard self.value(of: secret, for: unit) != value else { return }
        try SmallFile.replace("\(folder)/\(unit)", Array("\(secret)\n".utf8) + value, mode: 0o600)
    }

    /// Deletes the unit's copy, unless it is of this secret.
    func remove(for unit: String, except secret: String? = nil) throws(SmallFile.Fault) {
        guard secret.flatMap({ value(of: $0, for: unit) }) == nil else { return }
        try SmallFile.remove("\(folder)/\(unit)")
    }
}
