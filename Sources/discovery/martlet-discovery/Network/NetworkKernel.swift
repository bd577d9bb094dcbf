import Base
import Daemon
import EventLoop
import HostNetwork
import NetworkModel

/// Runs ip(8), wg(8) and nft(8). As programs, they take no memory between changes.
final class NetworkKernel {
    private struct Failure: Error, CustomStringConvertible { let description: String }

    /// What the kernel has been given.
    private(set) var tunnel: WireGuardLink?
    private(set) var firewall: Firewall?
    private(set) var isolates = false
    /// The rules note what isolation would refuse, and there is a container to note it of.
    private(set) var notesCrossings = false
    private(set) var publicKey = ""
    var needsLinks = true
    var needsPublishedPorts = true
    private(set) var hasEarlierRules = false

    /// A nil value stands for a table that is known to be absent.
    private var tables: [String: RuleTable?] = [:]
    private var hasLinks = false
    private var privateKey = ""
    private let flows: DatagramFlows
    /// Not the daemon's: nothing else may run while a change is half applied.
    private let loop = Loop()

    private static let inputFile = ContainerNetwork.runtimeFolder + "/input"
    private static let timeout = Instant.Span.seconds(20)

    init(on loop: Loop, _ settings: NetworkSettings, _ log: Log) {
        flows = DatagramFlows(on: loop, log)
        let listed = (try? run(["nft", "list", "tables"])) ?? ""
        // A firewall alone may be the one from the boot.
        hasEarlierRules = listed.contains(
            settings.wantsNetwork ? ContainerNetwork.servicesTable : ContainerNetwork.firewallTable)
    }

    /// Returns the first failure. One of the network does not keep the firewall down.
    func apply(_ network: inout HostNetwork, holdsFirewall: Bool) -> String? {
        var failure: String?
        do {
            try readFacts(&network)
            try network.settings.wantsNetwork ? connect(&network) : disconnect(&network)
        } catch {
            (failure, needsLinks) = ("cannot set up the container network: \(error)", true)
        }
        do {
            try isolate(network)
        } catch {
            failure = failure ?? "cannot set up the isolation of containers: \(error)"
        }
        guard !holdsFirewall else { return failure }
        do {
            let wanted = network.firewall
            try set(ContainerNetwork.firewallTable, wanted?.table)
            firewall = wanted
        } catch {
            failure = failure ?? "cannot set up the firewall: \(error)"
        }
        return failure
    }

    /// True if something has changed that `apply` should see, such as after `nft flush ruleset`.
    func inspect(_ network: inout HostNetwork) -> Bool {
        let (facts, count) = (network.facts, tables.count)
        needsLinks = true
        guard (try? readFacts(&network)) != nil,
            let listed = try? run(["nft", "list", "tables"])
        else { return true }
        network.facts.read(tables: listed)
        tables = tables.filter { $0.value == nil || listed.contains($0.key) }
        return tables.count != count || network.facts != facts
    }

    /// The input of `ConnectionCounts`; nil if the table is gone.
    func connectionCounts() -> String? {
        try? run([
            "nft", "--json", "list set \(ContainerNetwork.servicesTable) \(ConnectionCounts.set)",
        ])
    }

    func crossings() -> Crossings? {
        (try? Crossings.listing.map { try run(["nft", "--json", $0]) }).map(Crossings.init(listed:))
    }

    private func isolate(_ network: HostNetwork) throws {
        // Without the list of links, every container would seem to have ended.
        guard hasLinks else { return }
        let wanted = network.isolation
        try set(ContainerNetwork.isolationTable, wanted?.routedTable)
        try set(ContainerNetwork.bridgeTable, wanted?.bridgeTable)
        isolates = wanted?.isOn == true
        notesCrossings = !isolates && wanted?.links.isEmpty == false
        try ContainerGate.admit(wanted)
    }

    private func readFacts(_ network: inout HostNetwork) throws {
        guard needsLinks else { return }
        guard network.facts.read(links: try run(["ip", "-json", "address"])) else {
            throw Failure(description: "the output of 'ip -json address' is not a list")
        }
        let routes = try SmallFile.read("/proc/self/net/route", limit: NetworkLimits.savedBytes)
        network.facts.read(routes: String(decoding: routes, as: UTF8.self))
        network.findSources(ThisMachine.source(towards:))
        (needsLinks, hasLinks) = (false, true)
    }

    // MARK: The container network

    private func connect(_ network: inout HostNetwork) throws {
        if !network.facts.hasLink { try addLink(&network) }
        if publicKey.isEmpty { try loadKey() }
        guard let wanted = network.tunnel else { return }
        if wanted != tunnel || !wanted.isRouted(network.facts) {
            try run(
                ["wg", "syncconf", ContainerNetwork.link],
                wanted.configuration(privateKey: privateKey))
            try run(
                ["ip", "-batch"],
                wanted.linkCommands(replacing: tunnel?.subnet ?? network.subnetInUse))
            (tunnel, needsLinks) = (wanted, true)
            try readFacts(&network)
        }
        if needsPublishedPorts {
            flows.invalidate()
            // The table does not exist before the first container.
            network.facts.read(tables: try run(["nft", "list", "tables"]))
            let exists = network.facts.hasPodmanTable
            network.facts.read(
                netavark: exists ? try run(["nft", "list", "table", "inet", "netavark"]) : "")
            needsPublishedPorts = false
        }
        let rules = network.serviceForwarding(wanted)
        if tables[ContainerNetwork.servicesTable] == nil { flows.invalidate() }
        try set(ContainerNetwork.servicesTable, rules.table)
        flows.follow(rules.datagrams)
        // These come last, so that a full disk does not keep the rules from changing.
        try keepPodmanNetworks(wanted, network.facts)
        try keep(ContainerNetwork.podmanSettings, wanted.podmanSettings)
        try keep(ContainerNetwork.lastSubnetFile, wanted.subnet.description)
        try keep(ContainerNetwork.subnetFile, wanted.subnet.description)
        network.subnetInUse = wanted.subnet
    }

    private func keepPodmanNetworks(_ tunnel: WireGuardLink, _ facts: HostFacts) throws {
        let folder = PodmanNetworks.folder
        var files: [String: String] = [:]
        for name in (try? SmallFile.names(in: folder)) ?? [] {
            let bytes = try? SmallFile.read("\(folder)/\(name)", limit: 4_096)
            files[name] = String(decoding: bytes ?? [], as: UTF8.self)
        }
        for change in PodmanNetworks(files: files, facts).changes(for: tunnel) {
            let path = "\(folder)/\(change.file)"
            if let text = change.text { try keep(path, text) } else { try SmallFile.remove(path) }
        }
    }

    private func addLink(_ network: inout HostNetwork) throws {
        (tunnel, needsLinks) = (nil, true)
        do {
            try run(["ip", "link", "add", ContainerNetwork.link, "type", "wireguard"])
        } catch let failure as Failure where failure.description.contains("Unknown device type") {
            throw Failure(
                description: "the kernel has no WireGuard; use Linux 5.6 or later with the module "
                    + "'wireguard', or turn 'martlet.network' off")
        }
        try readFacts(&network)
    }

    /// A damaged key is replaced: the other machines learn the new one from the store.
    private func loadKey() throws {
        do throws(SmallFile.Fault) {
            privateKey = String(
                decoding: try SmallFile.read(ContainerNetwork.keyFile, limit: 4_096), as: UTF8.self)
        } catch {
            guard error.isMissing else { throw error }
            privateKey = ""
        }
        if !NetworkPlan.isKey(privateKey) {
            privateKey = try run(["wg", "genkey"]).filter { !$0.isWhitespace }
            try SmallFile.replace(ContainerNetwork.keyFile, Array(privateKey.utf8), mode: 0o600)
        }
        publicKey = try run(["wg", "pubkey"], input: Array(privateKey.utf8)).filter {
            !$0.isWhitespace
        }
    }

    /// podman's network stays, as a local bridge for the containers that are on it.
    private func disconnect(_ network: inout HostNetwork) throws {
        for path in [ContainerNetwork.subnetFile, ContainerNetwork.podmanSettings]
        where FileStamp(of: path) != nil { try SmallFile.remove(path) }
        network.subnetInUse = nil
        try set(ContainerNetwork.servicesTable, nil)
        guard network.facts.hasLink else { return }
        try run(["ip", "link", "delete", ContainerNetwork.link])
        needsLinks = true
    }

    // MARK: Commands

    /// If a change is refused, another program has probably altered the table, and all of it is replaced.
    private func set(_ name: String, _ table: RuleTable?) throws {
        guard tables[name] != .some(table) else { return }
        let old = tables.removeValue(forKey: name) ?? nil
        do {
            try run(["nft", "-f"], table?.commands(replacing: old) ?? RuleTable.removal(of: name))
            tables[name] = .some(table)
        } catch  where old != nil {
            try set(name, table)
        }
    }

    private func keep(_ path: String, _ text: String) throws {
        guard (try? SmallFile.read(path, limit: 4_096)) != Array(text.utf8) else { return }
        try SmallFile.makeFolder(String(path[..<(path.lastIndex(of: "/") ?? path.endIndex)]))
        try SmallFile.replace(path, Array(text.utf8))
    }

    /// The text is passed as a file, because these programs cannot open a socket as /dev/stdin.
    private func run(_ words: [String], _ text: String) throws {
        try SmallFile.replace(NetworkKernel.inputFile, Array(text.utf8), mode: 0o600)
        defer { try? SmallFile.remove(NetworkKernel.inputFile) }
        try run(words + [NetworkKernel.inputFile])
    }

    @discardableResult
    private func run(_ words: [String], input: [UInt8]? = nil) throws -> String {
        let done = Subprocess(words, input: input, timeout: NetworkKernel.timeout, on: loop)
        guard done.status == 0 else {
            let command = words.prefix(2).joined(separator: " ")
            throw Failure(description: "'\(command)' failed: \(done.errors.prefix(300))")
        }
        return done.output
    }
}
