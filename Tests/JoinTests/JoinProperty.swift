import Base
import Client
import Join
import Wire

/// What must hold for any bytes, read as each of the join's formats; nil if it does.
func joinComplaint(_ bytes: [UInt8]) -> String? {
    let text = String(decoding: bytes, as: UTF8.self)
    if let token = JoinToken(text),
        JoinToken(token.text) != token || token.mismatch(token.text) != nil
    {
        return "a token is not read back"
    }
    if let members = try? ClusterMember.list(text.split(separator: ",").map(String.init)),
        (try? ClusterMember.list(members.map(\.description))) != members
    {
        return "a member list is not read back"
    }
    if let identity = Identity(decoding: bytes), Identity(decoding: identity.encoded) != identity {
        return "an identity is not read back"
    }
    _ = StoreConfig(file: text)
    _ = JoinToken("martlet1.\(String(repeating: "a", count: 64)).secret").map {
        LastCluster(decoding: bytes, for: $0)
    }
    return requestComplaint(bytes)
}

/// A worker chooses the bytes of its requests.
private func requestComplaint(_ bytes: [UInt8]) -> String? {
    let own = WorkerAccess(of: "w1", work: [], requests: [], held: []).grants
    let request = KeyValue(key: SystemKeys.request(by: "w1", for: bytes))
    let grants = WorkerAccess(of: "w1", work: [], requests: [request], held: own).grants
    let isHarmless = grants.allSatisfy { grant in
        grant.rangeEnd.isEmpty && grant.key.split(separator: 0x2F).contains(Array("w1".utf8)[...])
            && [SystemKeys.reports, SystemKeys.services, SystemKeys.tickets].contains {
                grant.key.starts(with: $0)
            }
    }
    return isHarmless ? nil : "a request is granted a key that is not the worker's own"
}
