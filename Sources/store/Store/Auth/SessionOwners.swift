internal import Base
internal import MVCC
internal import Wire

/// Sessions of clients (proto/coordination.proto) keep answers, which are for those alone who asked.
/// Who opened one while rights are asked for stands in a record beside it.
extension Store {
    private func place(ofSession id: Int64) -> [UInt8] {
        var key = [AuthStore.RecordPrefix.session.rawValue]
        key.append(little: id)
        precondition(key.count == 9, "a shelf and an id have nine bytes")
        return key
    }

    /// A session of another user is not told from one that does not exist.
    func checkOwner(ofSession id: Int64) throws(RequestError) {
        let place = place(ofSession: id)
        guard auth.isEnabled, let owner = mvcc.record(.access, place.span) else { return }
        guard let user = carrying?.user, owner != Array(user.utf8) else { return }
        throw RequestError(
            .sessionNotFound,
            "session \(LeaseID(rawValue: id)) not found or expired; open a new one")
    }

    mutating func own(session id: Int64) {
        checkApplyingInvariants()
        guard auth.isEnabled, let user = carrying?.user else { return }
        let place = place(ofSession: id)
        precondition(mvcc.record(.access, place.span) == nil, "a session has one owner")
        mvcc.setRecord(.access, place.span, Array(user.utf8))
    }

    mutating func disown(session id: Int64) {
        checkApplyingInvariants()
        let place = place(ofSession: id)
        guard mvcc.record(.access, place.span) != nil else { return }
        mvcc.setRecord(.access, place.span, nil)
        precondition(mvcc.record(.access, place.span) == nil, "nobody owns what has ended")
    }
}
