import Client
import ClusterModel
import ImageCatalog
import Wire

/// Reads from the store what `LayerAccess` needs to judge a caller. A worker may not read that, so it
/// gives its copies only to the members.
struct LayerGuard {
    let client: Client

    func admits(_ name: String, _ access: LayerAccess, then: @escaping (Bool) -> Void) {
        let otherwise = { (isAdmitted: Bool) in
            guard !isAdmitted else { return then(true) }
            // Without access control, the caller could give itself any unit.
            client.accessStatus { then((try? $0.get())?.enabled == false) }
        }
        switch LayerAccess.Caller(name) {
        case .trusted: then(true)
        case .worker(let worker) where access.isKept(by: worker): then(true)
        case .worker(let worker): needs(worker, access, then: otherwise)
        case .user(let user):
            client.user(UserGetRequest(name: user)) {
                otherwise((try? $0.get())?.roles.contains("root") == true)
            }
        }
    }

    private func needs(_ worker: String, _ access: LayerAccess, then: @escaping (Bool) -> Void) {
        let prefix = SystemKeys.assignments + "\(worker)/".utf8
        let request = RangeRequest(key: prefix, rangeEnd: SystemKeys.end(of: prefix))
        client.range(request) { [client] found in
            let assignments = ((try? found.get())?.kvs ?? []).reduce(into: [String: Assignment]()) {
                let unit = String(decoding: $1.key.dropFirst(prefix.count), as: UTF8.self)
                $0[unit] = Assignment(stored: $1.value)
            }
            guard !access.isNeeded(by: assignments, VolumeTasks()) else { return then(true) }
            client.range(RangeRequest(key: SystemKeys.volumeTasks + worker.utf8)) { found in
                let tasks = VolumeTasks(stored: (try? found.get())?.kvs.first?.value)
                then(access.isNeeded(by: [:], tasks ?? VolumeTasks()))
            }
        }
    }
}
