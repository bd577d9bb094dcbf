/// Lets those who have the same question for a member share the request that is under way, so that
/// requests do not pile up at a member that is slow.
final class SharedRequests<Answer> {
    private var waiting: [String: [(Answer) -> Void]] = [:]

    /// Calls `begin` unless a request to this member is under way.
    func request(
        to member: String, then done: @escaping (Answer) -> Void,
        begin: (@escaping (Answer) -> Void) -> Void
    ) {
        waiting[member, default: []].append(done)
        guard waiting[member]?.count == 1 else { return }
        begin { answer in
            for done in self.waiting.removeValue(forKey: member) ?? [] { done(answer) }
        }
    }
}
