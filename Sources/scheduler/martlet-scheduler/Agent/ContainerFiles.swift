import Daemon
import SystemdBus
import UnitFiles
import VolumeFiles

/// The files that the agent adds for a unit's image and host ports, and the service of a Quadlet file.
struct ContainerFiles {
    private let units: String
    /// The submitted Quadlet files.
    private let sources: String
    /// A file for each allocated port, with the name of its unit.
    private let ports: String
    /// An environment file for each unit with `Image=`. It survives a reboot, so that the unit can start
    /// without the store and the registry.
    private let images: String
    let addresses: UnitAddresses
    private let generator: QuadletGenerator
    /// Nil for a user's scheduler, which cannot read what containers write.
    private let scheduler: String?

    /// The last line of a confined unit's service.
    private static let confinedMark = "\n# This unit is confined.\n"

    init(_ options: Options, runtimeDirectory: String) throws(SmallFile.Fault) {
        units = options.units
        scheduler = options.owner == .user ? nil : SchedulerPrograms.own
        sources = runtimeDirectory + "/quadlets"
        ports = runtimeDirectory + "/ports"
        images = ContainerFiles.imageFolder(options)
        addresses = UnitAddresses(options, runtimeDirectory: runtimeDirectory)
        generator = QuadletGenerator(
            folder: runtimeDirectory + "/generator", isUser: options.owner == .user)
        for folder in [sources, ports, images] { try SmallFile.makeFolder(folder) }
    }

    static func imageFolder(_ options: Options) -> String { options.data + "/.images" }

    static func dropIn(of name: String, in units: String) -> String {
        "\(units)/\(name).d/martlet-container.conf"
    }

    func source(of name: String) -> String? { UnitInstaller.text(at: "\(sources)/\(name)") }

    func isConfined(_ name: String) -> Bool {
        UnitInstaller.text(at: "\(units)/\(name)")?.hasSuffix(ContainerFiles.confinedMark) == true
    }

    /// Writes the drop-in, and passes the text for systemd to `write`.
    func install(_ name: String, _ text: String, isConfined: Bool, write: (String) throws -> Void)
        throws
    {
        let (unit, file) = (try UnitName(name), UnitFile(text))
        let current = currentPorts(of: name)
        try releasePorts(of: name)
        let isTaken = { (port: UInt16) in FileStamp(of: "\(ports)/\(port)") != nil }
        let (spec, address) = (UnitSpec(file, of: unit), try addresses.assign(to: unit, file))
        // Its service would take that port of the machine, which may be SSH's.
        if isConfined, address == nil, let port = spec.optionalPorts.first {
            throw QuadletGenerator.Failure(
                description: "a confined unit needs the container network for its port \(port), "
                    + "and this machine is not on it")
        }
        try addresses.open(PortOpening.all(in: file, of: unit), of: name)
        try addresses.join(spec.networks, name)
        guard
            let hostPorts = HostPorts(
                file, of: unit, address: address, current: current, isTaken: isTaken)
        else {
            throw QuadletGenerator.Failure(description: "all automatic ports are in use")
        }
        var settings = hostPorts.settings
        if let image = spec.image {
            settings +=
                "[Service]\nEnvironment=\(UnitSpec.imageVariable)=\(image)\n"
                + "EnvironmentFile=-\(images)/\(name.replacing("\\", with: "\\\\"))\n"
        }
        try writeDropIn(of: name, settings)
        for port in hostPorts.allocated {
            try SmallFile.replace("\(ports)/\(port)", Array(name.utf8))
        }
        guard let quadlet = Quadlet(file, of: unit) else {
            try write(text)
            return try SmallFile.remove("\(sources)/\(name)")
        }
        let source = quadlet.source(
            hostPorts: hostPorts.ports, address: address, sources: sources, scheduler: scheduler,
            isConfined: isConfined)
        let mark = isConfined ? ContainerFiles.confinedMark : ""
        try write(try generator.service(from: source, for: unit) + mark)
        try SmallFile.replace("\(sources)/\(name)", Array(text.utf8))
    }

    /// Generates the service of a Quadlet file again if an earlier release wrote it, because its
    /// command may be wrong. The unit keeps its ports. True if systemd has to reload.
    func regenerate(_ name: String) throws -> Bool {
        let (unit, path) = (try UnitName(name), "\(units)/\(name)")
        guard let text = source(of: name), let quadlet = Quadlet(UnitFile(text), of: unit),
            UnitInstaller.text(at: path)?.hasPrefix(QuadletWords.header) == false
        else { return false }
        let source = quadlet.source(
            hostPorts: currentPorts(of: name), address: addresses.current(of: name),
            sources: sources, scheduler: scheduler)
        try SmallFile.replace(path, Array(try generator.service(from: source, for: unit).utf8))
        return true
    }

    func remove(_ name: String) throws(SmallFile.Fault) {
        try releasePorts(of: name)
        try addresses.remove(name)
        try writeDropIn(of: name, "")
        for folder in [sources, images] { try SmallFile.remove("\(folder)/\(name)") }
    }

    private func writeDropIn(of name: String, _ settings: String) throws(SmallFile.Fault) {
        let path = ContainerFiles.dropIn(of: name, in: units)
        guard !settings.isEmpty else { return try SmallFile.remove(path) }
        try SmallFile.makeFolder("\(units)/\(name).d")
        try SmallFile.replace(path, Array(settings.utf8))
    }

    /// By section, the `Port=` lines of the unit's drop-in.
    private func currentPorts(of name: String) -> [String: UInt16] {
        let text = UnitInstaller.text(at: ContainerFiles.dropIn(of: name, in: units))
        return UnitFile(text ?? "").settings.filter { $0.key == "Port" }.reduce(into: [:]) {
            $0[$1.section] = UInt16($1.value)
        }
    }

    private func releasePorts(of name: String) throws(SmallFile.Fault) {
        for port in currentPorts(of: name).values {
            let path = "\(ports)/\(port)"
            if UnitInstaller.text(at: path) == name { try SmallFile.remove(path) }
        }
    }

    // MARK: Images

    private static func header(_ version: String) -> String {
        "# \(version)\n\(UnitSpec.imageVariable)="
    }

    func image(of name: String, version: String) -> String? {
        let header = ContainerFiles.header(version)
        guard let text = UnitInstaller.text(at: "\(images)/\(name)"), text.hasPrefix(header) else {
            return nil
        }
        return String(text.dropFirst(header.count).prefix { !$0.isNewline })
    }

    func save(image: String, of name: String, version: String) throws(SmallFile.Fault) {
        guard self.image(of: name, version: version) != image else { return }
        try SmallFile.replace(
            "\(images)/\(name)", Array("\(ContainerFiles.header(version))\(image)\n".utf8))
    }
}
