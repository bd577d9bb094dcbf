import Base
import Wire

/// What happened at each revision, as watches of all keys were told, and when that was first known.
struct RecordedLedger {
    /// Of revision 2, 3, …
    private var happened: [[Wire::Event]] = []
    /// When each revision, or a later one, was first seen.
    private var seen: [Moment] = []

    var last: Int64 { Int64(happened.count) + 1 }

    init(_ history: RecordedHistory) throws(Violation) {
        var known: [Int64: [Wire::Event]] = [:]
        var parts: [Int: [Wire::Event]] = [:]
        var whole: Set<Int> = []
        var last: Int64 = 1
        for telling in history.watchObservations {
            switch telling.what {
            case .begun(let request):
                parts[telling.watch] = []
                if request.seesAll { whole.insert(telling.watch) }
            case .told(let answer) where whole.contains(telling.watch):
                parts[telling.watch, default: []] += answer.events
                guard !answer.fragment else { continue }
                let told = parts.removeValue(forKey: telling.watch) ?? []
                for group in RecordedLedger.groups(told) where known[group.revision] == nil {
                    known[group.revision] = group.events
                    last = max(last, group.revision)
                }
            case .told, .through: continue
            }
        }
        for revision in stride(from: Int64(2), through: last, by: 1) {
            guard let events = known[revision] else {
                throw Violation("no watch of all keys received revision \(revision)")
            }
            happened.append(events)
        }
        see(history)
    }

    private struct Group {
        var revision: Int64
        var events: [Wire::Event]
    }

    private static func groups(_ events: [Wire::Event]) -> [Group] {
        var groups: [Group] = []
        for event in events {
            let revision = event.kv?.modRevision ?? 0
            if groups.last?.revision == revision {
                groups[groups.count - 1].events.append(event)
            } else {
                groups.append(Group(revision: revision, events: [event]))
            }
        }
        return groups
    }

    private mutating func see(_ history: RecordedHistory) {
        let never = Moment(nanoseconds: .max)
        seen = Array(repeating: never, count: happened.count + 2)
        let newest = last
        func note(_ revision: Int64, _ at: Moment) {
            guard revision >= 0 else { return }
            let place = Int(min(revision, newest))
            seen[place] = min(seen[place], at)
        }
        for operation in history.operations {
            guard case .answered(let reply) = operation.outcome, let at = operation.completed
            else { continue }
            note(reply.revision, at)
        }
        for telling in history.watchObservations {
            guard case .told(let answer) = telling.what else { continue }
            note(answer.header?.revision ?? 0, telling.at)
        }
        for place in stride(from: seen.count - 2, through: 0, by: -1) {
            seen[place] = min(seen[place], seen[place + 1])
        }
    }

    subscript(revision: Int64) -> [Wire::Event] { happened[Int(revision) - 2] }

    /// When at the latest this revision had been made.
    func seen(_ revision: Int64) -> Moment { seen[Int(revision)] }

    /// Whether these are the events of a revision; what was before it is not always known.
    func agrees(_ events: [Wire::Event], at revision: Int64) -> Bool {
        let due = self[revision]
        return due.count == events.count
            && zip(due, events).allSatisfy { $0.type == $1.type && $0.kv == $1.kv }
    }
}

extension WatchRequest {
    /// Every event of every key, with values.
    fileprivate var seesAll: Bool {
        key == [0] && rangeEnd == [0] && !noPut && !noDelete && !keysOnly && glob.isEmpty
    }
}
