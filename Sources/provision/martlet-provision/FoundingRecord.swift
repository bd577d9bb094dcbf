import Client
import ClusterModel
import Wire

/// Writes `SystemKeys.founding`.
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
            let request = TxnRequest(compare: absences, success: [Operation(operation: .put(put))])
            return client.transact(request, policy, then: then)
        }
    }
}
