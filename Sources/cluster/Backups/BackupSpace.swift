/// The space that backups may take on a volume that a store lives on. Sizes are in bytes.
package struct BackupSpace: Equatable, Sendable {
    package let total: Int
    package let free: Int

    package init(total: Int, free: Int) { (self.total, self.free) = (total, free) }

    /// The bytes that must be freed before `more` bytes of a backup of `size` are written.
    ///
    /// What stays free is above the store's disk alarm. It also has room for twice the backup,
    /// because a member that receives a snapshot needs a second copy of its database.
    package func shortfall(writing more: Int, ofBackup size: Int) -> Int {
        max(0, min(total / 3, Limits.freeBytes) + 2 * size + more - free)
    }

    /// How many of a member's backups, whose sizes are given newest first, stay. The newest always
    /// does.
    package func keeping(_ sizes: [Int]) -> Int {
        var (count, missing) = (sizes.count, shortfall(writing: 0, ofBackup: sizes.first ?? 0))
        var used = sizes.reduce(0, +)
        while count > 1, missing > 0 || used > total / Limits.volumeShare {
            count -= 1
            (used, missing) = (used - sizes[count], missing - sizes[count])
        }
        return count
    }
}
