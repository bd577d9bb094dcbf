import Base
import Client
import Daemon
import EventLoop
import NetworkModel
import SystemdBus
import Wire

/// Keeps a machine out of the cluster for good once it has met the machine whose disk it is a copy of.
///
/// `Registration` alone would admit the copy as soon as the original reboots. The copy would then run
/// the original's units on old data, and its store would vote with an old log. The marker file is a
/// condition of the other daemons' units, and `martlet machine reset --local --new-name` removes it.
final class CopiedDisk {
    private let client: Client
    private var options: Options
    private let conflict: LeasedRecords

    private static let probeTimeout = Instant.Span.seconds(5)
    private static let daemons = [
        "martlet-store.socket", "martlet-store@*.service", "martlet-discovery.socket",
        "martlet-discovery.service", "martlet-provision.service", "martlet-update.service",
        ContainerNetwork.unit, IngressHost.pathUnits[0], IngressHost.unit,
    ]

    init(_ client: Client, _ options: Options) {
        self.client = client
        self.options = options
        conflict = LeasedRecords(client) { _ in }
    }

    private var marker: String { options.data + "/.copied-disk" }

    /// Why this machine is kept out; nil unless it is marked.
    var reason: String? {
        guard let original = UnitInstaller.text(at: marker) else { return nil }
        return "its disk is a copy of that of the machine at "
            + "\(original.prefix { !$0.isNewline }). On the copy, run 'martlet machine reset "
            + "--local --new-name NAME'"
    }

    /// Marks this machine if another one with its name and ID answers. A record alone is no proof: it
    /// may be that of this machine's previous boot.
    func check(onMarked: @escaping () -> Void) {
        let (name, own) = (options.machine, options.record)
        client.range(RangeRequest(key: SystemKeys.machines + name.utf8)) { [self] outcome in
            guard let value = try? outcome.get().kvs.first?.value,
                let other = try? MachineRecord(decoding: value.span),
                !own.id.isEmpty, other.id == own.id, other.address != own.address,
                let address = try? Address(other.listen), !address.isLoopback
            else { return }
            let connection = client.machine(at: address)
            connection.status(within: CopiedDisk.probeTimeout) { [self] outcome in
                connection.close()
                guard (try? outcome.get())?.machine == name,
                    (try? SmallFile.replace(marker, Array("\(other.address)\n".utf8))) != nil
                else { return }
                onMarked()
            }
        }
    }

    /// Reports the copy, and stops what acts as the original: the other daemons, and any units that
    /// were started from the saved assignments.
    func isolate(because reason: String, _ log: Log) {
        let record = NameConflict(address: options.record.address, reason: reason)
        conflict.set(SystemKeys.nameConflicts + options.machine.utf8, record.encoded)
        conflict.resume()
        guard options.owner != .user else { return }
        let units = ((try? SmallFile.names(in: options.data)) ?? []).filter {
            FileStamp(of: "\(options.units)/\($0)") != nil
        }
        Systemctl(loop: client.loop).start(["stop", "--no-block"], CopiedDisk.daemons + units) {
            if $0.status != 0 {
                log.warning("cannot stop the copy's daemons and units: \($0.errors)")
            }
        }
    }

    func move(to address: String) { options.record.address = address }

    func close() { conflict.close() }
}
