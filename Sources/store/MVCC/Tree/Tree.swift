/// The directory tree behind the v2 API: nodes by path, its own index, and its recent events.
///
/// Nodes are ordered by depth and then by full path. The children of a directory are therefore one
/// contiguous range, and a node is found without visiting its ancestors. One record (`Metadata`) holds
/// the current index and the oldest retained one. Events (`.treeEvents`) are ordered by index, and
/// the oldest are dropped at a limit. An expiry index orders nodes with a TTL by time.
///
/// Layout of the table `.tree` (numbers are big-endian, so that they sort numerically):
///
///     00                               metadata: see `Metadata`
///     01 depth:2 path                  a node: see `Tree.Entry`; the root is not stored
///     02 time:8 depth:2 path           a node that expires at this cluster time
///
/// The children of /a/b are the keys from 01 0003 "/a/b/" up to but excluding 01 0003 "/a/b0" ('0'
/// follows '/'). `.treeEvents` holds the event under index:8 00, and the previous node, if any,
/// under index:8 01.
///
/// With n nodes, a get, a set and the deletion of a file cost O(log n). A listing costs as much as
/// its children, plus those deleted since the last checkpoint.
///
/// Decisions:
/// - The tree has its own index. It starts at 3, so the first command gets 4, as on a new etcd
///   whose members used the first three. Each successful command and each expired node takes the
///   next index; a failed command takes none and reports the current one. Deleting a directory
///   takes one index, whatever it contains.
/// - Expiry is a command in the log: on every member, that entry removes the nodes that have
///   expired by its timestamp. They are removed in order of time, then depth, so a directory that
///   expires together with its contents produces one event.
/// - Listings are always sorted by the bytes of the names, even if no order was requested.
/// - `Tree.concerns` alone matches events to watches, both live and from history. So a recursive
///   watch never sees hidden nodes in history either, and deleting a directory notifies every
///   watcher below it, whether or not its node existed.
/// - A compare-and-delete that fails counts as failed.
/// - Write statistics are replicated state, so members agree on them; each member counts its own
///   reads.
/// - Updating a directory shows the new index in the event, but the directory keeps its old one.
///
/// Invariants: every ancestor of a node is a directory; every node with a TTL is in the expiry
/// index exactly once; events lie between `Metadata.oldest` and `Metadata.index`; a failed command changes
/// only its counter.
package enum Tree {}

extension Tree {
    /// The tree's index, event history bounds and statistics, stored as one record.
    package struct Metadata: Equatable, Sendable {
        static let size = 32 + 8 * Statistics.count

        /// The index of the newest event.
        package internal(set) var index: UInt64 = 3
        /// The oldest index whose event is retained.
        var oldest: UInt64 = 1
        var eventCount: UInt64 = 0
        var eventBytes: UInt64 = 0
        var statistics = Statistics()
    }

    /// How often each command was carried out, since the store was founded.
    package struct Statistics: Equatable, Sendable {
        static let count = 13

        package struct Tally: Equatable, Sendable {
            package var success: UInt64 = 0
            package var fail: UInt64 = 0

            package init(success: UInt64 = 0, fail: UInt64 = 0) {
                self.success = success
                self.fail = fail
            }

            package mutating func add(_ succeeded: Bool) {
                if succeeded { success += 1 } else { fail += 1 }
            }
        }

        package var sets = Tally()
        package var creates = Tally()
        package var updates = Tally()
        package var compareAndSwaps = Tally()
        package var compareAndDeletes = Tally()
        package var deletes = Tally()
        package var expired: UInt64 = 0
    }
}

extension Tree.Statistics {
    mutating func count(_ action: Tree.Action, succeeded: Bool) {
        switch action {
        case .set: sets.add(succeeded)
        case .create, .createInOrder: creates.add(succeeded)
        case .update: updates.add(succeeded)
        case .compareAndSwap: compareAndSwaps.add(succeeded)
        case .compareAndDelete: compareAndDeletes.add(succeeded)
        case .delete: deletes.add(succeeded)
        case .expire: expired += 1
        }
    }

    var tallies: [Tally] {
        [sets, creates, updates, compareAndSwaps, compareAndDeletes, deletes]
    }

    init(_ words: [UInt64]) {
        func tally(_ place: Int) -> Tally {
            Tally(success: words[2 * place], fail: words[2 * place + 1])
        }
        (sets, creates, updates) = (tally(0), tally(1), tally(2))
        (compareAndSwaps, compareAndDeletes, deletes) = (tally(3), tally(4), tally(5))
        expired = words[12]
    }
}
