import Daemon
import DaemonMain
import HostNetwork
import NetworkModel
import UnitFiles
import Wire

/// Saves the records for a start without the store, and reads what the machine's other daemons write.
final class NetworkFiles {
    private let log: Log
    private var stamps: [String: FileStamp] = [:]
    private var unitsGroup: UInt?
    private var isSaved = false
    private var isFailing = false
    private var savedFirewall: Firewall??

    private static let joinSettings = "/etc/martlet/provision.conf"
    private static let watched = [
        ContainerNetwork.localInstancesFile, ContainerNetwork.publicPortsFolder,
        ContainerNetwork.containersFolder,
    ]

    init(_ log: Log) { self.log = log }

    static var isJoining: Bool {
        FileStamp(of: joinSettings) != nil
            && FileStamp(of: StoreSettings.clusterFile) == nil
    }

    /// Whether the machine has a store with TLS, or is about to.
    static func isMember(_ machine: String, _ store: StoreSettings) -> Bool {
        lines(at: joinSettings).contains { $0.filter { !$0.isWhitespace } == "role=member" }
            || store.certificates != nil
                && FileStamp(of: "/etc/martlet/store/\(machine).conf") != nil
    }

    static func records(at path: String) -> SavedRecords? {
        (try? SmallFile.read(path, limit: NetworkLimits.savedBytes))
            .flatMap { try? SavedRecords(decoding: $0.span) }
    }

    static func lines(at path: String) -> [String] {
        let bytes = (try? SmallFile.read(path, limit: 64 << 10)) ?? []
        return String(decoding: bytes, as: UTF8.self).split(separator: "\n").map(String.init)
    }

    func load(into network: inout HostNetwork) {
        for record in NetworkFiles.records(at: ContainerNetwork.recordsFile)?.records ?? [] {
            network.records.apply(record.key, record.value)
        }
        let subnet = { NetworkFiles.lines(at: $0).first.flatMap { AddressRange($0) } }
        network.subnetInUse = subnet(ContainerNetwork.subnetFile)
        network.lastSubnet = subnet(ContainerNetwork.lastSubnetFile)
        network.containers = ContainerGate.hasHook ? [] : nil
        network.ownsAllBridges = FileStamp(of: ContainerNetwork.bootFirewall) != nil
        network.wasIsolated = ContainerGate.wasIsolated
        save(network.records)
    }

    /// Two changes within one tick of the clock leave a folder with the same stamp.
    func expectContainer() { stamps[ContainerNetwork.containersFolder] = nil }

    var hasChanges: Bool {
        NetworkFiles.watched.contains { FileStamp(of: $0) != stamps[$0] }
            || unitsGroup != NetworkFiles.unitsGroup
    }

    private static var unitsGroup: UInt? {
        FileStamp(of: "/sys/fs/cgroup/" + ContainerNetwork.unitsGroup)?.inode
    }

    /// `onContainers` is called if a container may have come or gone.
    func refresh(_ network: inout HostNetwork, onContainers: () -> Void) {
        isSaved = false
        guard hasChanges else { return }
        let described = stamps[ContainerNetwork.containersFolder]
        for path in NetworkFiles.watched { stamps[path] = FileStamp(of: path) }
        unitsGroup = NetworkFiles.unitsGroup
        network.unitsGroup = unitsGroup
        onContainers()
        if described != stamps[ContainerNetwork.containersFolder] { readContainers(&network) }
        if let local = NetworkFiles.records(at: ContainerNetwork.localInstancesFile) {
            network.records.setLocalInstances(local)
        }
        let folder = ContainerNetwork.publicPortsFolder
        guard let units = try? SmallFile.names(in: folder) else { return }
        network.unitPorts = units.flatMap { unit in
            NetworkFiles.lines(at: "\(folder)/\(unit)").compactMap { PortOpening(line: $0) }
                .map { (unit, $0) }
        }
    }

    private func readContainers(_ network: inout HostNetwork) {
        let folder = ContainerNetwork.containersFolder
        guard network.containers != nil, let names = try? SmallFile.names(in: folder) else {
            return
        }
        network.containers = names.sorted().compactMap {
            LocalContainer(lines: NetworkFiles.lines(at: "\(folder)/\($0)"))
        }
    }

    /// A failure leaves the earlier rules to the next boot.
    func save(_ firewall: Firewall?) {
        guard savedFirewall != .some(firewall) else { return }
        let path = ContainerNetwork.firewallFile
        let bytes = firewall.map { Array($0.table.commands(replacing: nil).utf8) }
        do {
            if (try? SmallFile.read(path, limit: NetworkLimits.savedBytes)) != bytes {
                if let bytes {
                    try SmallFile.replace(path, bytes)
                } else {
                    try SmallFile.remove(path)
                }
            }
        } catch {
            log.warning("cannot save the firewall's rules for the next boot: \(error)")
        }
        savedFirewall = .some(firewall)
    }

    func save(_ records: NetworkRecords) {
        guard !isSaved else { return }
        let (path, bytes) = (ContainerNetwork.recordsFile, records.saved.encoded)
        do {
            if (try? SmallFile.read(path, limit: NetworkLimits.savedBytes)) != bytes {
                try SmallFile.replace(path, bytes)
            }
            if FileStamp(of: ContainerNetwork.markerFile) == nil {
                try SmallFile.replace(ContainerNetwork.markerFile, [])
            }
            (isSaved, isFailing) = (true, false)
        } catch {
            if !isFailing { log.warning("cannot save the network's records: \(error); retrying") }
            isFailing = true
        }
    }

    func publish(unreachable services: [String]) {
        do {
            try SmallFile.replace(
                ContainerNetwork.unreachableFile, Array(services.joined(separator: "\n").utf8))
        } catch {
            log.warning("cannot report which services are unreachable: \(error)")
        }
    }

    func removeRecords() {
        for path in [
            ContainerNetwork.recordsFile, ContainerNetwork.markerFile,
            ContainerNetwork.firewallFile,
        ] {
            try? SmallFile.remove(path)
        }
    }
}
