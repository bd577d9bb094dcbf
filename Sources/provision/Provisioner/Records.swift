internal import Base
internal import CloudConfig
internal import PlatformData

/// The files in which provisioning remembers its runs.
struct Records {
    static let directory = Paths.records
    static let runtimeDirectory = Paths.runtimeRecords
    static let stateFile = Paths.provisioningState
    static let historyFile = directory + "/history.json"
    private static let inventoryFile = directory + "/inventory.json"
    private static let metadataFile = directory + "/metadata.json"
    static let commandFile = runtimeDirectory + "/commands"

    /// Copies of cloud-configs. They hold secrets, so only root can read them.
    enum Copy: String {
        /// The last one that was written completely.
        case applied = "applied-config"
        /// The last one that a boot found, valid or not.
        case boot = "boot-config"

        var path: String { "\(Records.directory)/\(rawValue)" }
    }

    /// Empty files, which last until the next boot.
    enum Marker: String {
        /// The boot unit has run.
        case booted
        /// Its last run has failed, and systemd repeats it.
        case retry
        /// An operator has applied a cloud-config since that run began.
        case appliedByHand = "applied-by-hand"

        var path: String { "\(Records.runtimeDirectory)/\(rawValue)" }
    }

    let tree: FileTree

    func has(_ marker: Marker) -> Bool { tree.exists(marker.path) }
    func set(_ marker: Marker) throws(Diagnostic) { try save([], at: marker.path) }
    func clear(_ marker: Marker) throws(Diagnostic) { try remove(marker.path) }

    /// Nil before the first run, and for a damaged file, which the next run replaces.
    func state(ifDamaged warn: (Diagnostic) -> Void) throws(Diagnostic) -> ProvisionState? {
        try load(Records.stateFile, ProvisionState.init, ifDamaged: warn)
    }

    /// A damaged inventory counts as empty, so that nothing is removed.
    func inventory(ifDamaged warn: (Diagnostic) -> Void) throws(Diagnostic) -> Inventory {
        try load(Records.inventoryFile, Inventory.init, ifDamaged: warn) ?? Inventory()
    }

    func history(ifDamaged warn: (Diagnostic) -> Void) throws(Diagnostic) -> History {
        try load(Records.historyFile, History.init, ifDamaged: warn) ?? History()
    }

    private func load<Value>(
        _ path: String, _ parse: ([UInt8]) throws(ProvisionState.Failure) -> Value,
        ifDamaged warn: (Diagnostic) -> Void
    ) throws(Diagnostic) -> Value? {
        guard let bytes = try tree.read(path) else { return nil }
        let name = tree.outside(path)
        do throws(ProvisionState.Failure) {
            return try parse(bytes)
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

    func save(_ inventory: Inventory) throws(Diagnostic) {
        try save(Array((inventory.json.line + "\n").utf8), at: Records.inventoryFile)
    }

    func save(_ history: History) throws(Diagnostic) {
        try save(Array((history.json.line + "\n").utf8), at: Records.historyFile, mode: 0o644)
    }

    func metadata() throws(Diagnostic) -> Metadata? {
        try tree.read(Records.metadataFile).flatMap { try? JSON(parsing: $0) }.map(Metadata.init)
    }

    func save(_ metadata: Metadata) throws(Diagnostic) {
        try save(Array((metadata.json.line + "\n").utf8), at: Records.metadataFile)
    }

    private func path(ofGeneration number: Int) -> String {
        "\(Records.directory)/generations/\(number)"
    }
    func text(ofGeneration number: Int) throws(Diagnostic) -> [UInt8]? {
        try tree.read(path(ofGeneration: number))
    }
    func save(_ text: [UInt8], asGeneration number: Int) throws(Diagnostic) {
        try save(text, at: path(ofGeneration: number))
    }
    func remove(generation number: Int) throws(Diagnostic) {
        try remove(path(ofGeneration: number))
    }

    /// The copy of a file that a cloud-config has replaced.
    private func path(ofOriginal path: String) -> String {
        "\(Records.directory)/originals/\(String(Hash64.of(Array(path.utf8)), radix: 16))"
    }
    func original(of file: String) throws(Diagnostic) -> [UInt8]? {
        try tree.read(path(ofOriginal: file))
    }
    func saveOriginal(_ bytes: [UInt8], of file: String) throws(Diagnostic) {
        try save(bytes, at: path(ofOriginal: file))
    }
    func removeOriginal(of file: String) throws(Diagnostic) { try remove(path(ofOriginal: file)) }

    private func remove(_ path: String) throws(Diagnostic) {
        try tree.write(Plan.Entry(path: path, content: .absent))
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
