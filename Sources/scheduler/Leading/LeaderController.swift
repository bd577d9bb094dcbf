internal import Base
internal import ClusterModel
internal import Problems
internal import Scheduling
internal import Wire

/// A controller as `LeaderLoop` runs it. Only `subject` and `decide` have no default.
protocol LeaderController {
    /// What it stores, for the log.
    var subject: String { get }
    /// What it needs watched besides the records of `ClusterView`.
    var prefixes: [[UInt8]] { get }
    /// The shortest time between two passes.
    var spacing: Instant.Span { get }

    /// Takes each update of the view's records and of `prefixes`, on every candidate.
    mutating func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time)
    /// Whether a change of this key calls for a pass.
    func depends(on key: [UInt8], _ view: ClusterView) -> Bool
    /// Begins each pass, on every candidate.
    mutating func observe(_ pass: inout Pass)
    /// Ends a pass if the controller may write. The writes are made in order, also after one has failed.
    mutating func decide(_ pass: inout Pass, as leadership: Leadership) -> [Write]
    /// Follows each write. One that is not known to be stored may be stored all the same.
    mutating func finish(_ write: Write, isStored: Bool)
    /// The term has ended or a watch was interrupted, so no condition is known to have lasted.
    mutating func interrupt()
}

extension LeaderController {
    var prefixes: [[UInt8]] { [] }
    var spacing: Instant.Span { Limits.wakeDelay }

    func apply(_ update: WatchUpdate, under prefix: [UInt8], at time: Time) {}
    func depends(on key: [UInt8], _ view: ClusterView) -> Bool { false }
    func observe(_ pass: inout Pass) {}
    func finish(_ write: Write, isStored: Bool) {}
    func interrupt() {}
}

/// One run of one controller.
struct Pass {
    let view: ClusterView
    let time: Time
    let leadership: Leadership?
    /// False while a watch of the controller is interrupted, or has not been read.
    let isCurrent: Bool
    /// Those of all controllers, and of the dispatcher.
    let refusals: [RefusedWrite]
    var queries: Queries
    /// The time until the next pass if nothing changes.
    var review = Limits.review
    private(set) var effects: [LeaderLoop.Effect] = []

    /// It counts from 1970.
    var wall: Instant { Instant(nanoseconds: time.wall) }

    mutating func emit(_ effect: LeaderLoop.Effect) {
        if case .store = effect { preconditionFailure("a controller writes only through the loop") }
        effects.append(effect)
    }
}

/// A transaction, to which the loop adds the comparison of the election key.
struct Write {
    var transaction: TxnRequest
    /// What is logged once it is stored.
    var lines: [LogLine] = []
    /// The project that it is about, if a refusal holds up only that.
    var project: String?
    /// If set, only this many operations at its end must be made together, and the loop divides one
    /// that is too large; see `TxnRequest.divided`.
    var atomicCount: Int?
}

extension WatchUpdate {
    var isSnapshot: Bool { if case .snapshot = self { true } else { false } }

    /// Calls `apply` for each key, with a nil value for a deleted one.
    func replay(_ apply: (KeyValue, _ value: [UInt8]?) -> Void) {
        switch self {
        case .snapshot(let pairs): for pair in pairs { apply(pair, pair.value) }
        case .changes(let events):
            for event in events {
                if let pair = event.kv { apply(pair, event.type == .put ? pair.value : nil) }
            }
        case .interrupted: break
        }
    }
}
