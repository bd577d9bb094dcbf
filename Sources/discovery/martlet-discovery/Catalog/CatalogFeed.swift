import Base
import Catalog
import Client
import Daemon
import NetworkModel
import Wire

/// Keeps the catalog as the store has it, and tells who asked to know of every change.
///
/// While the store is away the catalog stays as it was last: names and routes go on.
final class CatalogFeed {
    private(set) var catalog = Catalog()
    /// Why what is known may be old; nil while it is fresh.
    private(set) var staleness: String? = "the store has not been reached yet"
    private var replicas: [Replica] = []
    private var listeners: [(String) -> Void] = []
    private var nodeListeners: [() -> Void] = []
    /// What this machine offers is known here first. So the store's records of it are not believed: they
    /// go to whoever keeps them, with nil for one that is gone.
    let machine: String
    var onOwnRecord: ((_ id: String, Instance?) -> Void)?
    /// Who bears this machine's name, whenever that may have changed; nil for nobody.
    var onOwnNodeRecord: ((KeyValue?) -> Void)?
    /// All records of this machine were told of.
    var onWhole: (() -> Void)?

    init(_ client: Client, machine: String) {
        self.machine = machine
        // With the saved plan, services have their addresses after a reboot without the store.
        for record in NetworkFiles.records(at: ContainerNetwork.recordsFile)?.records ?? []
        where record.key.starts(with: SystemKeys.networkPlan) {
            catalog.note(record.key, record.value)
        }
        for prefix in [SystemKeys.networkPlan, SystemKeys.services, SystemKeys.nodes] {
            replicas.append(
                client.replica(prefix, to: SystemKeys.end(of: prefix)) { [weak self] notice in
                    prefix == SystemKeys.networkPlan
                        ? self?.planChanged(notice) : self?.heard(notice, of: prefix)
                })
        }
    }

    /// `body` gets the name of every service whose instances have changed, and first of all known ones.
    func onChange(_ body: @escaping (String) -> Void) {
        listeners.append(body)
        for service in catalog.services { body(service.name) }
    }

    /// `body` is called when machines came, went or changed.
    func onNodes(_ body: @escaping () -> Void) { nodeListeners.append(body) }

    /// Instances that are known from elsewhere than the store's records; see `Catalog.set`.
    func set(_ id: String, of service: String, _ instance: Instance?) {
        if catalog.set(id, of: service, instance, isFromStore: false) { tell([service]) }
    }

    func instance(_ id: String) -> Instance? { catalog.instance(id) }

    /// The plan is never stale: a machine whose role predates it may not read it, and works without.
    private func planChanged(_ notice: Replica.Notice) {
        let peers = catalog.plan.peers
        var changed: [String] = []
        if case .whole(let pairs, _) = notice {
            changed = catalog.keep(only: Set(pairs.map(\.key)), under: SystemKeys.networkPlan)
        }
        notice.replay(reset: {}, apply: { changed += catalog.note($0.key, $1).map { [$0] } ?? [] })
        if case .stale = notice {} else { markIngress() }
        tell(changed + (catalog.plan.peers == peers ? [] : catalog.services.map(\.name)))
    }

    /// systemd starts the ingress daemon while the file exists.
    private func markIngress() {
        let path = IngressHost.wantedFile
        let isWanted = catalog.plan.ingress?.involves(machine) == true
        guard isWanted != (FileStamp(of: path) != nil) else { return }
        // If this fails, the machine is reported as one whose ingress has not started.
        try? isWanted ? SmallFile.replace(path, []) : SmallFile.remove(path)
    }

    private func heard(_ notice: Replica.Notice, of prefix: [UInt8]) {
        switch notice {
        case .whole(let pairs, _):
            staleness = nil
            let keys = Set(pairs.map(\.key))
            var changed = catalog.keep(only: keys, under: prefix)
            for pair in pairs { changed += note(pair.key, pair.value).map { [$0] } ?? [] }
            tell(changed)
            if prefix == SystemKeys.services { onWhole?() }
            if prefix == SystemKeys.nodes { onOwnNodeRecord?(pairs.first { $0.key == name }) }
        case .changed(let events, _):
            if let last = events.last(where: { $0.kv?.key == name }) {
                onOwnNodeRecord?(last.type == .put ? last.kv : nil)
            }
            tell(
                events.compactMap { event in
                    event.kv.flatMap { note($0.key, event.type == .put ? $0.value : nil) }
                })
        case .stale(let why): staleness = why
        case .fresh: staleness = nil
        }
        if prefix == SystemKeys.nodes { for listener in nodeListeners { listener() } }
    }

    private var name: [UInt8] { SystemKeys.nodes + Array(machine.utf8) }

    private func note(_ key: [UInt8], _ value: [UInt8]?) -> String? {
        if key.starts(with: SystemKeys.services) {
            let id = String(decoding: key.dropFirst(SystemKeys.services.count), as: UTF8.self)
            let parts = id.split(separator: "/", maxSplits: 2, omittingEmptySubsequences: false)
            if parts.count == 3, parts[1] == machine {
                onOwnRecord?(id, value.flatMap { try? Instance(decoding: $0.span) })
                return nil
            }
        }
        return catalog.note(key, value)
    }

    private func tell(_ changed: [String]) {
        var told: Set<String> = []
        for name in changed where told.insert(name).inserted {
            for listener in listeners { listener(name) }
        }
    }
}
