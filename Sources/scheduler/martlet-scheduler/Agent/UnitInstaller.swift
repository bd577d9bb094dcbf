import Daemon
import Placement
import Records
import SystemdBus
import UnitFiles
import Wire

/// Manages the files of this machine's units: the saved assignments, which survive a reboot, and
/// the unit files, links and secrets that systemd reads.
struct UnitInstaller {
    let stateDirectory: String
    private let units: String
    /// The runtime directory for secrets and start markers; empty after a reboot.
    let runtimeDirectory: String
    /// systemd's directory of transient units.
    private let transient: String
    private let hostUnitDirectories: [String]
    private let isUser: Bool
    let containers: ContainerFiles
    let ledger: LedgerFiles
    private let environments: KeptEnvironments
    /// Nil for a user's scheduler.
    let slices: SliceFiles?

    static let maximumFileSize = 2 * UnitFiles.Limits.file

    init(_ options: Options) throws(SmallFile.Fault) {
        stateDirectory = options.data
        units = options.units
        isUser = options.owner == .user
        let above = options.units.split(separator: "/").dropLast().joined(separator: "/")
        let runtime = (options.units.hasPrefix("/") ? "/" : "") + above
        runtimeDirectory = runtime + "/martlet"
        transient = runtime + "/transient"
        hostUnitDirectories =
            options.owner == .user
            ? ["/etc/systemd/user", "/usr/lib/systemd/user"]
            : ["/etc", "/usr/local/lib", "/usr/lib", "/lib"].map { $0 + "/systemd/system" }
        containers = try ContainerFiles(options, runtimeDirectory: runtimeDirectory)
        ledger = try LedgerFiles(options, runtimeDirectory: runtimeDirectory)
        slices = isUser ? nil : SliceFiles(units: options.units)
        for folder in [stateDirectory, units, "\(runtimeDirectory)/taken"] {
            try SmallFile.makeFolder(folder)
        }
        try SmallFile.makeFolder("\(runtimeDirectory)/secrets", mode: 0o700)
        environments = try KeptEnvironments(options)
    }

    // MARK: Saved assignments

    /// Reads the saved assignments. One that cannot be read or decoded is nil.
    func savedAssignments() throws(SmallFile.Fault) -> [(name: String, assignment: Assignment?)] {
        try SmallFile.names(in: stateDirectory).map { name in
            let note = try? SmallFile.read(
                "\(stateDirectory)/\(name)", limit: UnitInstaller.maximumFileSize)
            return (name, note.flatMap { try? Assignment(decoding: $0.span) })
        }
    }

    func saveAssignment(_ name: String, _ assignment: Assignment?) throws(SmallFile.Fault) {
        try forgetStart(name)
        guard let assignment else { return try SmallFile.remove("\(stateDirectory)/\(name)") }
        try SmallFile.replace("\(stateDirectory)/\(name)", assignment.encoded, mode: 0o600)
    }

    /// Records, until the next reboot, that systemd has accepted the unit's start job.
    func markStarted(_ name: String) throws(SmallFile.Fault) {
        try SmallFile.replace("\(runtimeDirectory)/taken/\(name)", [])
    }

    func forgetStart(_ name: String) throws(SmallFile.Fault) {
        try SmallFile.remove("\(runtimeDirectory)/taken/\(name)")
    }

    func wasStarted(_ name: String) -> Bool {
        FileStamp(of: "\(runtimeDirectory)/taken/\(name)") != nil
    }

    // MARK: Units

    /// The unit file that was installed since the last boot.
    func installed(_ name: String) -> String? {
        containers.source(of: name) ?? UnitInstaller.text(at: "\(units)/\(name)")
    }

    static func text(at path: String) -> String? {
        (try? SmallFile.read(path, limit: maximumFileSize)).map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// The path of a host unit with this name, or of the host template of this instance.
    func hostUnit(of name: String) -> String? {
        let names = [name] + ((try? UnitName(name))?.template.map { [$0.description] } ?? [])
        for folder in hostUnitDirectories {
            for name in names where FileStamp(of: "\(folder)/\(name)") != nil {
                return "\(folder)/\(name)"
            }
        }
        return nil
    }

    /// Writes the unit file byte for byte (or the service of a Quadlet file), with its links and credentials.
    /// The file comes last, so that an interrupted installation is repeated.
    /// Returns the links that were not made because their name is taken.
    @discardableResult
    func install(_ name: String, _ text: String, _ confinement: Confinement?) throws -> [String] {
        let terms = RuntimeOptions(text, of: name)
        // An exclusive unit starts only with its claim, never because another unit wants it.
        let wanted = terms.isExclusive ? [] : InstallLink.all(in: text, of: name)
        try removeLinks(of: name, except: Set(wanted))
        var refused: [String] = []
        for link in wanted {
            let shadows = link.directory == nil && hostUnit(of: link.name) != nil
            if shadows { refused.append(link.path) }
            if !shadows, try !link.create(in: units) { refused.append(link.path) }
        }
        let spec = UnitSpec(text, of: try UnitName(name))
        try writeCredentials(of: name, spec.secretMounts)
        try forgetSecrets(of: name, except: spec)
        if !isUser { try CensusUnit(for: name, in: units).install(text) }
        try slices?.install(UnitName(name), UnitFile(text), confinement)
        try ledger.require(terms.volumes, for: name)
        if hasTransientFile(name) {
            try SmallFile.replace("\(transient)/\(name)", Array(text.utf8))
        }
        try containers.install(name, text, isConfined: confinement != nil) {
            try SmallFile.replace("\(units)/\(name)", Array($0.utf8))
        }
        return refused
    }

    private func removeLinks(
        of name: String, except kept: Set<InstallLink> = []
    ) throws(SmallFile.Fault) {
        for link in InstallLink.all(in: installed(name) ?? "", of: name) where !kept.contains(link)
        {
            try link.remove(from: units)
        }
    }

    private func writeCredentials(of name: String, _ secrets: [SecretMount]) throws(SmallFile.Fault)
    {
        guard !secrets.isEmpty else { return try SmallFile.remove(dropIn(name)) }
        let lines = secrets.map {
            "LoadCredential=\($0.credential):\(path(of: $0.name, for: name))"
        }
        try SmallFile.makeFolder("\(units)/\(name).d")
        try SmallFile.replace(
            dropIn(name), Array("[Service]\n\(lines.joined(separator: "\n"))\n".utf8))
    }

    private func dropIn(_ name: String) -> String { "\(units)/\(name).d/martlet-secrets.conf" }

    func remove(_ name: String) throws(SmallFile.Fault) {
        try removeLinks(of: name)
        try containers.remove(name)
        try CensusUnit(for: name, in: units).remove()
        try slices?.remove(name)
        try ledger.require([], for: name)
        if hasTransientFile(name) { try SmallFile.remove("\(transient)/\(name)") }
        for path in [transientRecord(name), "\(units)/\(name)", dropIn(name)] {
            try SmallFile.remove(path)
        }
        try environments.remove(for: name)
        let secrets = "\(runtimeDirectory)/secrets/\(name)"
        if FileStamp(of: secrets) != nil { try SmallFile.removeFolder(secrets) }
    }

    // MARK: Units of earlier releases

    /// Earlier releases ran plain services as transient units, and kept the submitted text here.
    private func transientRecord(_ name: String) -> String { "\(runtimeDirectory)/units/\(name)" }

    func wasTransient(_ name: String) -> Bool { FileStamp(of: transientRecord(name)) != nil }

    /// While systemd has the transient unit loaded, its file takes precedence over ours, so it gets the same
    /// text. It must not be deleted instead: systemd would then delete ours when it unloads the unit.
    private func hasTransientFile(_ name: String) -> Bool {
        wasTransient(name) && FileStamp(of: "\(transient)/\(name)") != nil
    }

    /// Installs the submitted file of a unit that an earlier release ran as a transient unit, or from a file
    /// without `[Install]` and carriage returns. The unit keeps running. True if systemd has to reload.
    func upgrade(_ name: String, _ order: Reconciler.DesiredUnit, _ confinement: Confinement?)
        throws -> Bool
    {
        if let file = installed(name) {
            // A unit is saved as started only after its file was written, so the file came from
            // this text.
            guard order.isStarted, file != order.text else { return false }
        } else {
            guard UnitInstaller.text(at: transientRecord(name)) == order.text else { return false }
        }
        try install(name, order.text, confinement)
        return true
    }

    // MARK: Secrets

    /// `SmallFile` takes a name that ends in ".new" for the draft of another file.
    private func path(of secret: String, for unit: String) -> String {
        "\(runtimeDirectory)/secrets/\(unit)/\(secret)" + (secret.hasSuffix(".new") ? "+" : "")
    }

    /// Whether the copy from the last start is there, or could be brought back from before a reboot.
    func findSecret(_ secret: String, of unit: String) throws(SmallFile.Fault) -> Bool {
        guard FileStamp(of: path(of: secret, for: unit)) == nil else { return true }
        guard let value = environments.value(of: secret, for: unit) else { return false }
        try writeSecret(secret, of: unit, value)
        return true
    }

    /// Deletes the values that only an earlier file of the unit has needed.
    private func forgetSecrets(of unit: String, except spec: UnitSpec) throws(SmallFile.Fault) {
        try environments.remove(for: unit, except: spec.environmentSecret)
        let (folder, used) = (
            "\(runtimeDirectory)/secrets/\(unit)", spec.secrets.map { path(of: $0, for: unit) }
        )
        for name in (try? SmallFile.names(in: folder)) ?? []
        where !used.contains("\(folder)/\(name)") {
            try SmallFile.remove("\(folder)/\(name)")
        }
    }

    func writeSecret(_ secret: String, of unit: String, _ value: [UInt8]) throws(SmallFile.Fault) {
        try SmallFile.makeFolder("\(runtimeDirectory)/secrets/\(unit)", mode: 0o700)
        try SmallFile.replace(path(of: secret, for: unit), value, mode: 0o600)
        guard let text = containers.source(of: unit), let name = try? UnitName(unit),
            UnitSpec(text, of: name).environmentSecret == secret
        else { return }
        try environments.keep(value, of: secret, for: unit)
    }
}
