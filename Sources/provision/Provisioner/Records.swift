internal import Base
internal import CloudConfig

/// The files in which provisioning remembers its runs.
struct Records {
    static let directory = "/var/lib/martlet/provision"
    /// Lasts until the next boot.
    static let runtimeDirectory = "/run/martlet-cloud-config"
    static let stateFile = directory + "/state.json"
    private static let commandFile = runtimeDirectory + "/commands"

    /// Copies of cloud-configs. They hold secrets, so only root can read them.
    enum Copy: String {
        /// The last one that was written completely.
        case applied = "applied-config"
        /// The last one that a boot found, valid or not.
        case boot = "boot-config"

        var path: String { "\(Records.directory)/\(rawValue)" }
    }

    let tree: FileTree

    /// Nil before the first run, and for a damaged file, which the next run replaces.
    func state(ifDamaged warn: (Diagnostic) -> Void) throws(Diagnostic) -> ProvisionState? {
        guard let bytes = try tree.read(Records.stateFile) else { return nil }
        let name = tree.outside(Records.stateFile)
        do throws(ProvisionState.Failure) {
            return try ProvisionState(parsing: bytes)
        } catch {
            if case .newerFormat(let version) = error {
                throw Diagnostic(
                    .error,
                    "'\(name)' has format \(version), and this release reads format "
                        + "\(ProvisionState.formatVersion); use the newer release or remove the file"
                )
            }
            warn(Diagnostic(.warning, "'\(name)' is damaged; the next apply or boot replaces it"))
            return nil
        }
    }

    func save(_ state: ProvisionState) throws(Diagnostic) {
        try save(Array((state.json.line + "\n").utf8), at: Records.stateFile, mode: 0o644)
    }

    func text(_ copy: Copy) throws(Diagnostic) -> [UInt8]? { try tree.read(copy.path) }

    func save(_ text: [UInt8], as copy: Copy) throws(Diagnostic) { try save(text, at: copy.path) }

    func commandLog() throws(Diagnostic) -> CommandLog {
        CommandLog(try tree.text(Records.commandFile))
    }

    func save(_ log: CommandLog) throws(Diagnostic) {
        try save(Array(log.text.utf8), at: Records.commandFile)
    }

    private func save(_ bytes: [UInt8], at path: String, mode: UInt32 = 0o600) throws(Diagnostic) {
        try tree.write(Plan.Entry(path: path, content: .file(bytes, mode: mode)))
    }
}
