package import UnitFiles

/// A move that would spread the replicas of a template better. `Spreading` makes it, and the rule
/// of health reports it.
///
/// A replica moves only to a machine where its siblings and its own preferences count less against
/// it. Load plays no part. So each move lowers a sum that has a minimum, and the moves come to an end.
package struct ReplicaMove: Equatable, Sendable {
    package let template: UnitName
    package let unit: UnitName
    package let source: String
    package let target: String
    /// The replicas on the source, or in its zone if `label` is set.
    package let count: Int
    /// That of `Spread=`, if the replicas share only a value of it.
    package let label: String?
    let job: Int

    /// The best move of each of these templates that has one.
    package static func all(of templates: [String], in placement: Placement) -> [ReplicaMove] {
        var placement = placement
        return templates.compactMap { placement.familyPlaces[$0] }.compactMap { family in
            ReplicaLayout(of: Int(family), in: &placement).bestMove(in: &placement) { _ in true }
        }
    }
}

/// Where the replicas of one template are.
struct ReplicaLayout {
    private struct Replica {
        let job: Int
        let kind: Int32
        let host: Int
    }

    private struct Target {
        let host: Int
        let cost: Double
    }

    private let family: Int
    private let zoning: Int?
    private var replicas: [Replica] = []
    private var byHost: [Int: Int] = [:]
    private var byZone: [Int: Int] = [:]

    /// A replica that is on its way counts where it has more siblings, until it has left.
    init(of family: Int, in placement: inout Placement) {
        self.family = family
        let label = placement.families[family].desired?.unitSpec.spread
        zoning = label == nil ? nil : placement.families[family].zoning
        for job in placement.families[family].members.lazy.map({ Int($0) })
        where placement.jobs[job].target == .running {
            let hosts = placement.jobs[job].assignments.filter(\.isAssigned).map { Int($0.host) }
                .filter { placement.machines.hosts[$0].machine != nil }
            let counts = placement.families[family].hosts
            guard let kind = placement.jobs[job].kind,
                let host = hosts.max(by: { counts[$0] < counts[$1] })
            else { continue }
            replicas.append(Replica(job: job, kind: kind, host: host))
            byHost[host, default: 0] += 1
            if let zone = zone(of: host, placement) { byZone[zone, default: 0] += 1 }
        }
    }

    /// Whether any two share a machine, or a value of their `Spread=` label.
    var isShared: Bool {
        byHost.count < replicas.count || zoning != nil && byZone.count < replicas.count
    }

    /// Whether a replica has more siblings around it on the target than where it is.
    func isWorse(_ target: Int, than source: Int, in placement: Placement) -> Bool {
        siblings(on: target, from: source, placement)
            > siblings(on: source, from: source, placement)
    }

    /// The replica with the most siblings goes first, to the best of the machines that `accepts`.
    func bestMove(in placement: inout Placement, accepts: (Int) -> Bool) -> ReplicaMove? {
        guard isShared else { return nil }
        var targets: [Int32: [Target]] = [:]
        for replica in movers(in: &placement) {
            let ranked = targets[replica.kind] ?? rank(for: replica, in: &placement, accepts)
            targets[replica.kind] = ranked
            // In its own zone the replica does not count against itself.
            let own = zone(of: replica.host, placement)
            let choices = [ranked.first, ranked.first { zone(of: $0.host, placement) == own }]
            for case let target? in choices where improves(replica, target.host, in: &placement) {
                return move(replica, to: target.host, placement)
            }
        }
        return nil
    }

    private func zone(of host: Int, _ placement: Placement) -> Int? {
        zoning.map { placement.machines.zonings[$0].zone(of: host) }
    }

    /// Those on the machine and those in its zone, apart from one replica on `source`.
    private func siblings(on host: Int, from source: Int?, _ placement: Placement) -> Int {
        let onHost = byHost[host, default: 0] - (host == source ? 1 : 0)
        guard let zone = zone(of: host, placement) else { return onHost }
        let isOwn = source.flatMap { self.zone(of: $0, placement) } == zone
        return onHost + byZone[zone, default: 0] - (isOwn ? 1 : 0)
    }

    private func movers(in placement: inout Placement) -> [Replica] {
        var movers: [(siblings: Int, name: UnitName, replica: Replica)] = []
        for replica in replicas {
            let count = siblings(on: replica.host, from: replica.host, placement)
            guard count > 0, isMovable(replica, in: &placement) else { continue }
            movers.append((count, placement.jobs[replica.job].name, replica))
        }
        return movers.sorted { ($0.siblings, $0.name) > ($1.siblings, $1.name) }.map(\.replica)
    }

    /// Only a healthy instance of the template's count moves, and only one that leaves nothing behind.
    private func isMovable(_ replica: Replica, in placement: inout Placement) -> Bool {
        let (job, need) = (placement.jobs[replica.job], placement.kinds[replica.kind].need)
        guard !job.isOwn, let copy = job.assignments[on: replica.host], copy.reported == .up,
            placement.isSteady(replica.job, copy),
            let spec = placement.families[family].desired?.unitSpec
        else { return false }
        return Trial.method(of: replica.job, in: &placement) != .inPlace && !need.packs
            && need.replaces.isEmpty && spec.pathsLeftBehind(by: job.name).isEmpty
    }

    /// The eligible machines, the best first.
    private func rank(
        for replica: Replica, in placement: inout Placement, _ accepts: (Int) -> Bool
    ) -> [Target] {
        var targets: [Target] = []
        for host in placement.candidates(replica.kind).map({ Int($0) })
        where !placement.machines.capacities[host].hasFullDisk
            && placement.obstacle(replica.job, host) == nil && accepts(host)
        {
            let crowd = Double(siblings(on: host, from: nil, placement)) * Limits.sibling
            targets.append(Target(host: host, cost: crowd + placement.taste(replica.kind, host)))
        }
        let machines = placement.machines
        let order = { (target: Target) in
            let capacity = machines.capacities[target.host]
            return (
                target.cost, capacity.share + capacity.penalty, machines.hosts[target.host].name
            )
        }
        return targets.sorted { order($0) < order($1) }
    }

    private func improves(_ replica: Replica, _ host: Int, in placement: inout Placement) -> Bool {
        let fewer =
            siblings(on: replica.host, from: replica.host, placement)
            - siblings(on: host, from: replica.host, placement)
        let dislike =
            placement.taste(replica.kind, host) - placement.taste(replica.kind, replica.host)
        return fewer > 0 && Double(fewer) * Limits.sibling > dislike
            && placement.obstacle(replica.job, host) == nil
    }

    private func move(_ replica: Replica, to host: Int, _ placement: Placement) -> ReplicaMove {
        let onHost = byHost[replica.host, default: 0]
        let inZone = zone(of: replica.host, placement).flatMap { onHost > 1 ? nil : byZone[$0] }
        return ReplicaMove(
            template: placement.families[family].template, unit: placement.jobs[replica.job].name,
            source: placement.machines.hosts[replica.host].name,
            target: placement.machines.hosts[host].name, count: inZone ?? onHost,
            label: inZone == nil ? nil : placement.families[family].desired?.unitSpec.spread,
            job: replica.job)
    }
}
