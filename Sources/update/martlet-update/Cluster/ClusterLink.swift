import Base
import Client
import ClusterModel
import Daemon
import EventLoop
import UpdateEngine
import Wire

/// This machine's side of the store: follows the update records, and writes its own and its reboot record.
final class ClusterLink {
    typealias Completion = TransferThread.Completion

    let client: Client
    /// From the certificate of a machine that may read only its own scheduler records.
    let workerName: String?
    var onChange: () -> Void = {}
    private let log: Log
    private var mirror = ClusterView()
    private var replicas: [Replica] = []
    private var stale = Set(RecordKind.updating)
    /// The keys that are being written, or were a moment ago.
    private var busyKeys: Set<[UInt8]> = []

    init(_ client: Client, workerName: String?, _ log: Log) {
        self.client = client
        self.workerName = workerName
        self.log = log
        replicas = RecordKind.updating.map { kind in
            let prefix = kind.prefix
            let own =
                kind == .updates ? nil : workerName.map { prefix + Array($0.utf8) }
            return client.replica(own ?? prefix, to: own == nil ? SystemKeys.end(of: prefix) : []) {
                [unowned self] in receive($0, of: kind)
            }
        }
    }

    /// Nil while the copy may be out of date.
    var cluster: ClusterView? { stale.isEmpty ? mirror : nil }

    /// As the scheduler has registered it.
    var machine: String {
        let (host, id) = (ThisMachine.name, ThisMachine.id)
        if let workerName { return workerName }
        return mirror.machines[host] == nil
            ? mirror.machines.first { $0.value.id == id }?.key ?? host : host
    }

    private func receive(_ notice: Replica.Notice, of kind: RecordKind) {
        if case .stale = notice { stale.insert(kind) } else { stale.remove(kind) }
        notice.replay(reset: { mirror.removeAll(kind) }, apply: { mirror.apply($0, $1) })
        onChange()
    }

    /// A machine's first record waits for its registration, which settles its name and address.
    func publish(_ record: UpdateRecord, port: UInt16?) {
        let name = machine
        guard let cluster, cluster.machines[name] != nil || cluster.updateRecords[name] != nil
        else {
            return
        }
        var record = record
        record.address =
            port.flatMap { port in
                cluster.machines[name].map {
                    Address.host($0.reachableHost, port: port).description
                }
            }
            ?? cluster.updateRecords[name]?.address ?? ""
        guard record != cluster.updateRecords[name] else { return }
        let put = PutRequest(
            key: SystemKeys.updateRecords + Array(name.utf8), value: record.encoded)
        write(put.key, TxnRequest(success: [Operation(operation: .put(put))]))
    }

    /// A write that fails or is left out here is made after the next `onChange`.
    private func write(_ key: [UInt8], _ request: TxnRequest) {
        guard busyKeys.insert(key).inserted else { return }
        client.transact(request, CallPolicy(mayRepeat: true)) { [self] result in
            let answer = try? result.get()
            client.loop.after(answer == nil ? Limits.healthInterval : Limits.writeInterval) {
                [self] in
                busyKeys.remove(key)
                onChange()
            }
        }
    }

    // MARK: The reboot lock

    var lockKey: [UInt8] { SystemKeys.reboots + Array(machine.utf8) }

    func requestLock(_ record: RebootRecord, then done: @escaping Completion) {
        let request = TxnRequest(
            compare: [Compare(target: .mod, key: lockKey, number: 0)],
            success: [Operation(operation: .put(PutRequest(key: lockKey, value: record.encoded)))])
        client.transact(request, CallPolicy(mayRepeat: true)) {
            done($0.outcome("request the reboot lock"))
        }
    }

    func releaseLock(then done: @escaping Completion) {
        client.delete(DeleteRangeRequest(key: lockKey), CallPolicy(mayRepeat: true)) {
            done($0.outcome("release the reboot lock"))
        }
    }
}

extension Result where Failure == ClientFailure {
    /// `what` follows "cannot".
    func outcome(_ what: String) -> UpdateAgent.Outcome {
        guard case .failure(let failure) = self else { return .done }
        return .unavailable("cannot \(what): \(failure.message)")
    }
}
