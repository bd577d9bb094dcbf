import Daemon
import NetworkModel
import UnitFiles

/// Keeps the fixed addresses of this machine's units, and tells the network's daemon their public ports
/// and their networks.
struct UnitAddresses {
    /// A file for each unit holds the number of its address in the subnet. It survives a reboot.
    private let numbers: String
    /// An environment file for each unit, which the other units of its Pod can read too.
    private let variables: String
    private let publicPorts: String
    private let networks: String
    /// The text of `ReleasedAddresses`.
    private let released: String
    /// A file for each unit holds the subnet that the machine had when the unit was installed.
    private let subnets: String

    init(_ options: Options, runtimeDirectory: String) {
        numbers = options.data + "/.addresses"
        variables = runtimeDirectory + "/addresses"
        publicPorts = runtimeDirectory + "/public"
        networks = runtimeDirectory + "/networks"
        released = options.data + "/.released-addresses"
        subnets = runtimeDirectory + "/subnets"
    }

    /// Nil unless this machine is on the container network.
    static var subnet: AddressRange? {
        UnitInstaller.text(at: ContainerNetwork.subnetFile).flatMap { AddressRange($0) }
    }

    /// Nil if the unit needs no address, or the machine has none to give.
    func assign(to unit: UnitName, _ file: UnitFile) throws -> UnitAddress? {
        let subnet = UnitAddresses.subnet
        try write(subnet.map { [$0.description] } ?? [], of: unit.description, in: subnets)
        guard let subnet, UnitAddress.isWanted(by: file, of: unit) else {
            guard subnet != nil || !UnitAddress.isRequired(by: file) else {
                throw QuadletGenerator.Failure(
                    description:
                        "it uses its own address (status.podIP), but this machine is not on the "
                        + "container network; see 'martlet.network' in the cloud-config")
            }
            try release(unit.description)
            return nil
        }
        let number = try number(of: unit.description) ?? allocate(for: unit)
        let address = UnitAddress(subnet[number].description, in: subnet.podmanNetwork)
        try write(address.variables, of: unit.description, in: variables)
        return address
    }

    func current(of unit: String) -> UnitAddress? {
        guard let subnet = UnitAddresses.subnet, let number = number(of: unit) else { return nil }
        return UnitAddress(subnet[number].description, in: subnet.podmanNetwork)
    }

    func units(outside subnet: AddressRange) -> [String] {
        ((try? SmallFile.names(in: subnets)) ?? []).filter { unit in
            UnitInstaller.text(at: "\(subnets)/\(unit)").map { $0 != "\(subnet)\n" } ?? false
        }
    }

    func open(_ ports: [PortOpening], of unit: String) throws(SmallFile.Fault) {
        try write(ports.compactMap(\.line), of: unit, in: publicPorts)
    }

    func join(_ named: UnitNetworks?, _ unit: String) throws(SmallFile.Fault) {
        try write(named?.lines ?? [], of: unit, in: networks)
    }

    func remove(_ unit: String) throws(SmallFile.Fault) {
        try release(unit)
        for folder in [publicPorts, networks, subnets] { try write([], of: unit, in: folder) }
    }

    private func release(_ unit: String) throws(SmallFile.Fault) {
        if let number = number(of: unit) {
            var history = self.history
            history.add(number, of: unit)
            // A full disk must not keep a unit from being removed.
            try? SmallFile.replace(released, Array(history.text.utf8))
        }
        for folder in [numbers, variables] { try write([], of: unit, in: folder) }
    }

    private var history: ReleasedAddresses {
        ReleasedAddresses(UnitInstaller.text(at: released) ?? "")
    }

    private func number(of unit: String) -> UInt32? {
        UnitInstaller.text(at: "\(numbers)/\(unit)").flatMap { UInt32($0.dropLast()) }
            .flatMap { NetworkLimits.fixedHosts.contains($0) ? $0 : nil }
    }

    private func allocate(for unit: UnitName) throws -> UInt32 {
        try SmallFile.makeFolder(numbers)
        let (all, taken) = (
            NetworkLimits.fixedHosts, try SmallFile.names(in: numbers).compactMap(number)
        )
        guard let free = history.number(for: unit, among: all, taken: Set(taken)) else {
            throw QuadletGenerator.Failure(
                description: "all \(all.count) container addresses of this machine are in use")
        }
        try write(["\(free)"], of: unit.description, in: numbers)
        return free
    }

    private func write(_ lines: [String], of unit: String, in folder: String) throws(SmallFile
        .Fault)
    {
        guard !lines.isEmpty else { return try SmallFile.remove("\(folder)/\(unit)") }
        try SmallFile.makeFolder(folder)
        try SmallFile.replace("\(folder)/\(unit)", Array(lines.map { $0 + "\n" }.joined().utf8))
    }
}
