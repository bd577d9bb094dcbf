import Client
import CloudConfig
import ClusterModel
import Daemon
import Wire

/// Writes `SystemKeys.founding`, and with it the settings that a cluster begins with.
enum FoundingRecord {
    /// It does nothing in a recovered store. The client must have been served before the action runs.
    static func write(with client: Client) -> Action {
        storeCall { (policy: CallPolicy, then: @escaping Client.Then<TxnResponse>) in
            let id = client.clusterID ?? 0
            let put = PutRequest(
                key: SystemKeys.founding, value: Founding(cluster: id, id: id).record)
            let absences = [SystemKeys.founding, SystemKeys.recovery].map {
                Compare(target: .mod, key: $0, number: 0)
            }
            let puts = [put, PutRequest(key: SystemKeys.isolation)]
            let request = TxnRequest(
                compare: absences, success: puts.map { Operation(operation: .put($0)) })
            return client.transact(request, policy, then: then)
        }
    }
}
