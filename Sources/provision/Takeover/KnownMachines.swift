internal import Base
internal import ClusterModel
package import Join

/// What a machine is to be in its cluster.
package struct PlannedMachine: Equatable, Sendable {
    /// As ssh was given it, without the user.
    package var host: String
    /// It may have a domain.
    package var hostName = ""
    package var role = MachineRole.worker
    /// Where the other machines reach it; nil if they cannot, as behind NAT.
    package var address: String?
    /// The other machines were found not to reach it.
    package var isBehindNAT = false
    /// A provider translates `address` to the machine's own.
    package var isTranslated = false
    /// Where the workstation reaches it.
    package var outside: String?
    /// Where the internet should reach it.
    package var publicAddresses: [String] = []
    /// A command has begun to set it up, and has not seen it join.
    package var isPending = true
    /// The name of the machine that it was added in place of.
    package var replaces: String?

    package init(host: String) { self.host = host }

    package var name: String { String(hostName.prefix { $0 != "." }) }

    package var member: ClusterMember? {
        role == .member ? address.map { ClusterMember(name: name, address: $0) } : nil
    }
}

/// `machines.json` in the operator's folder. It holds no secret.
package struct KnownMachines: Equatable, Sendable {
    package var machines: [PlannedMachine] = []
    /// The names of the machines that have left the cluster, until another of that name has joined.
    package var retired: [String] = []

    package static let fileName = "machines.json"
    private static let version: Int64 = 1

    package init() {}

    package subscript(host host: String) -> PlannedMachine? { machines.first { $0.host == host } }

    package subscript(name name: String) -> PlannedMachine? { machines.first { $0.name == name } }

    package mutating func record(_ machine: PlannedMachine) {
        machines.removeAll { $0.host == machine.host || $0.name == machine.name }
        machines.append(machine)
        guard !machine.isPending else { return }
        retired.removeAll { $0 == machine.name }
        for index in machines.indices where machines[index].replaces == machine.name {
            machines[index].replaces = nil
        }
    }

    /// Whether a command to replace `name` may go on with this host, which is already in the cluster.
    package func mayReplace(_ name: String, with host: String) -> Bool {
        self[host: host].map { $0.isPending || $0.replaces == name } == true
    }

    /// Whether an unfinished command has given a retired machine's name to the one at this host.
    package func isSuccessor(_ host: String, of name: String) -> Bool {
        self[host: host].map { $0.name == name && $0.isPending } == true && retired.contains(name)
    }

    package init?(decoding bytes: [UInt8]) {
        guard let json = try? JSON(parsing: bytes),
            json["version"]?.integer == KnownMachines.version
        else { return nil }
        retired = json["retired"]?.items?.compactMap(\.text) ?? []
        for item in json["machines"]?.items ?? [] {
            guard let host = item["host"]?.text, let name = item["host_name"]?.text,
                let role = item["role"]?.text.flatMap(MachineRole.init(rawValue:))
            else { return nil }
            var machine = PlannedMachine(host: host)
            (machine.hostName, machine.role) = (name, role)
            (machine.address, machine.outside) = (item["address"]?.text, item["outside"]?.text)
            machine.isBehindNAT = item["behind_nat"]?.isTrue == true
            machine.isTranslated = item["translated"]?.isTrue == true
            machine.publicAddresses = item["public_addresses"]?.items?.compactMap(\.text) ?? []
            machine.isPending = item["pending"]?.isTrue == true
            machine.replaces = item["replaces"]?.text
            machines.append(machine)
        }
    }

    package var encoded: [UInt8] {
        let items = machines.map {
            JSON([
                "host": .string($0.host), "host_name": .string($0.hostName),
                "role": .string($0.role.rawValue), "address": $0.address.map(JSON.string) ?? .null,
                "translated": .bool($0.isTranslated), "behind_nat": .bool($0.isBehindNAT),
                "outside": $0.outside.map(JSON.string) ?? .null,
                "public_addresses": .strings($0.publicAddresses), "pending": .bool($0.isPending),
                "replaces": $0.replaces.map(JSON.string) ?? .null,
            ])
        }
        let json = JSON([
            "version": .integer(KnownMachines.version), "machines": .array(items),
            "retired": .strings(retired),
        ])
        return Array(json.line.utf8) + [0x0A]
    }
}

extension PlannedMachine {
    /// A machine that has got its cloud-config in another way.
    package init(host: String, as report: HostReport) {
        self.init(host: host)
        (hostName, role) = (report.hostName, report.role ?? .worker)
    }
}
