import Base
import MVCC
import Raft
import Store
import Wire

/// One client fills the members' disks while a follower is down, and then follows the advice of the
/// alarm. Nobody adds disk space. Each phase must end in time:
/// - Writes are refused before the data outgrows what the follower can receive.
/// - Deleting and compacting frees the space, and new writes use it.
struct SpaceScript {
    enum Phase: String {
        case fill = "no write was refused on a full disk"
        case catchUp = "a member cannot catch up, although it has as much space as the others"
        case delete = "the keys cannot be deleted"
        case compact = "the deletion cannot be compacted"
        case refill = "deleting and compacting did not free the space"
    }

    fileprivate(set) var phase = Phase.fill
    fileprivate var began = Moment.zero
    fileprivate var operation: Int?
    /// The bytes of the values that were stored in this phase.
    fileprivate var stored = 0
    fileprivate var generator: SeededGenerator
    /// The follower stops when this percentage of the disk holds values.
    fileprivate let stopPercent: Int
    /// The time from the deletion to the compaction, which decides whether a checkpoint lies between.
    fileprivate let pause: Instant.Span

    fileprivate static let timeout = Instant.Span.seconds(20)

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed, name: "space")
        stopPercent = generator.draw(25...33)
        pause = generator.pick([.seconds(0), .seconds(3)])
    }
}

extension Plan {
    mutating func becomeSpaceScript(_ options: Simulation.Options) {
        becomeScript(options)
        var generator = SeededGenerator(seed: options.seed, name: "plan.space")
        disk.volumeBytes = generator.pick(Limits.volumes)
        disk.segmentBytes = Limits.segmentBytes
        (settings.writeBuffer, settings.catchUpBytes) = (0, 0)
        hasAccess = false
    }
}

extension World {
    private var script: SpaceScript {
        get { spaceScript! }
        set { spaceScript = newValue }
    }

    private var volumeBytes: Int { plan.disk.volumeBytes! }

    func runSpaceScript() throws(Violation) {
        guard now.since(script.began) < SpaceScript.timeout else {
            throw Violation(script.phase.rawValue)
        }
        if let id = script.operation, history.operations[id - 1].outcome != .pending {
            script.operation = nil
            try take(history.operations[id - 1])
        }
        if script.phase == .refill, script.stored >= volumeBytes / 4 { return try heal() }
        if script.phase == .catchUp, hasCaughtUp { enter(.delete) }
        if script.operation == nil, callers[0].session != nil, let request = nextRequest() {
            script.operation = ask(request, callers[0], deadline: .seconds(2))
        }
        schedule.add(.spaceScript, at: now + .milliseconds(script.stored == 0 ? 100 : 20))
    }

    private func enter(_ phase: SpaceScript.Phase) {
        (script.phase, script.began, script.stored) = (phase, now, 0)
    }

    private var hasCaughtUp: Bool {
        nodes.allSatisfy { $0.store?.revision.rawValue == ledger.model.revision }
    }

    private func nextRequest() -> Request? {
        switch script.phase {
        case .fill, .refill:
            let size = script.generator.draw(volumeBytes / 200...volumeBytes / 50)
            let key = Array("k\(history.operations.count)".utf8)
            return .put(PutRequest(key: key, value: [UInt8](repeating: 0x2E, count: size)))
        case .catchUp: return nil
        case .delete: return .delete(DeleteRangeRequest(key: [0x6B], rangeEnd: [0x6C]))
        case .compact:
            guard now.since(script.began) >= script.pause else { return nil }
            return .compact(CompactRequest(revision: ledger.model.revision))
        }
    }

    private func take(_ operation: Operation) throws(Violation) {
        switch (script.phase, operation.outcome) {
        case (.fill, .refused(.noSpace)):
            for index in nodes.indices { try restart(index) }
            enter(.catchUp)
        case (.delete, .answered): enter(.compact)
        case (.compact, .answered), (.compact, .refused(.compacted)): enter(.refill)
        case (_, .answered):
            guard case .put(let put) = operation.request else { return }
            script.stored += put.value.count
            stopFollowerIfDue()
        default: break
        }
    }

    private func stopFollowerIfDue() {
        guard script.phase == .fill, nodes.count >= 3, nodes.allSatisfy(\.isUp),
            script.stored >= volumeBytes * script.stopPercent / 100,
            let follower = nodes.first(where: { $0 !== leader })
        else { return }
        crash(follower)
    }
}
