/// A moment at which none of a volume's files was left.
package struct FreshStart: Equatable, Sendable {
    /// When files were last seen before it, in nanoseconds since 1970.
    package let lastIntact: UInt64
    /// Whether an operator has accepted the loss.
    package let isAccepted: Bool

    package init(lastIntact: UInt64, isAccepted: Bool) {
        (self.lastIntact, self.isAccepted) = (lastIntact, isAccepted)
    }
}

/// A volume's backups, and where among them it began again.
///
/// Each backup records the last fresh start before it, because a restored store may know of none.
package struct VolumeHistory {
    package typealias Entry = (name: BackupName, after: FreshStart?)

    private let backups: [Entry]
    private let known: [FreshStart]
    private let replaced: UInt64

    /// `backups` are newest first, and `known` are the fresh starts in the store. Another copy last
    /// took the volume's place at `replaced`, in seconds since 1970.
    package init(_ backups: [Entry], known: [FreshStart], replaced: UInt64 = 0) {
        (self.backups, self.known, self.replaced) = (backups, known, replaced)
    }

    /// Whether the newest backup is of an emptied volume that has been replaced since. Going back to
    /// the earlier data ends the loss too, but does not make that backup a good one.
    package var isNewestUndone: Bool {
        backups.first.map { $0.after?.isAccepted == false && $0.name.time <= replaced } ?? false
    }

    private func lastBackup(before start: FreshStart) -> BackupName? {
        backups.first {
            $0.name.time <= start.lastIntact / 1_000_000_000
                && $0.after?.lastIntact ?? 0 < start.lastIntact
        }?.name
    }

    /// The backups after which the volume began again.
    package var marked: [BackupName] {
        (known + backups.compactMap(\.after)).compactMap(lastBackup)
    }

    /// The backup with data that the newest one lacks, unless an operator has accepted that loss.
    package var lastIntact: BackupName? {
        let recorded = backups.prefix(1).compactMap(\.after).filter { start in
            isNewestUndone || !known.contains { $0.lastIntact == start.lastIntact }
        }
        return (known + recorded).filter { !$0.isAccepted }.compactMap(lastBackup)
            .filter { $0 != backups.first?.name }.min()
    }
}
