/// The numbered servers of one backend. A free one is nil.
struct ServerSlots: Equatable {
    private(set) var servers: [Sites.Server?] = []
    /// Slots are used in turn, so that requests to a slot's last instance have time to end.
    private var next = 0

    /// An instance keeps its slot, and a new one gets a slot that was free before.
    func holding(_ wanted: [Sites.Server]) -> ServerSlots {
        let present = Set(servers.compactMap { $0 })
        let added = wanted.filter { !present.contains($0) }
        guard !servers.isEmpty, added.count <= servers.count - present.count else {
            let spare = max(Limits.slots - wanted.count, wanted.count)
            return ServerSlots(
                servers: wanted.map { $0 } + Array(repeating: nil, count: spare), next: wanted.count
            )
        }
        var slots = self
        for server in added {
            while slots.servers[slots.next] != nil { slots.next = (slots.next + 1) % servers.count }
            slots.servers[slots.next] = server
        }
        let kept = Set(wanted)
        slots.servers = slots.servers.map { $0.flatMap { kept.contains($0) ? $0 : nil } }
        return slots
    }
}
