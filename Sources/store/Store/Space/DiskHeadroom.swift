/// How much free space a member needs, and whether it has it.
///
/// It must be able to delete all of its keys. With peers it must also be able to receive a snapshot,
/// which lies beside its own database until it is complete.
struct DiskHeadroom: Equatable {
    let used: UInt64
    let available: UInt64
    let required: UInt64
    /// The size of the database at which the space runs short.
    let limit: UInt64
    private let isForSnapshot: Bool

    /// - Parameter floor: the free space that an empty member needs.
    init(used: UInt64, available: UInt64, keys: Int, floor: UInt64, receivesSnapshots: Bool) {
        precondition(keys >= 0, "keys are counted")
        (self.used, self.available) = (used, available)
        let total = used + available
        let forDeletion = floor + UInt64(keys) * Limits.deletionBytes
        // The margin is for the WAL, and for the writes that pass before the alarm stands.
        let margin = floor / 2
        isForSnapshot = receivesSnapshots && used + margin > forDeletion
        required = isForSnapshot ? used + margin : forDeletion
        limit = isForSnapshot ? (total - min(margin, total)) / 2 : total - min(required, total)
        precondition(required >= floor, "the floor always stays free")
        precondition(limit <= total, "the limit lies within the disk")
    }

    var isShort: Bool { available < required }

    /// There is enough to clear an alarm without raising it again at once.
    var isAmple: Bool { available >= required + required / 10 && used < limit / 10 * 9 }

    var words: String {
        "its disk has \(available >> 10) KiB free, but \(required >> 10) KiB are required"
            + (isForSnapshot ? " to receive a snapshot" : "")
            + "; its database uses \(used >> 10) KiB"
    }
}
