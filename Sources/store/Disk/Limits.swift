extension Disk {
    /// Every bound of this room.
    package enum Limits {
        /// The largest values of the `SpaceBudget` properties with these names.
        static let initialBytes: UInt64 = 256 << 20
        static let reserveBytes = 64 << 20
        static let alarmBytes = 192 << 20
        /// A disk with less free space than this has none.
        static let nothingFree: UInt64 = 1 << 20
        /// Segments that are made ahead for the WAL. Only one: those that it needs no more are as good,
        /// and cost nothing.
        package static let readySegments = 1
        /// Of those that it needs no more, more than these are given back.
        package static let spareSegments = 3
        /// The newest format of a data directory that this program knows; the one it writes.
        package static let format: UInt64 = 6
        /// The address space set aside for the state. Not memory and not disk: the file is only as
        /// large as its pages. See `Engine` on how it grows.
        package static let mapBytes = 256 << 30
        /// At the least, that many times the present size is set aside.
        package static let mapGrowth = 4
        /// Views and snapshots that may be open at the same time.
        package static let readers: UInt32 = 64
        /// Bytes of the file by which those readers know of one another; LMDB takes 64 for each and a
        /// few for itself.
        static let lockBytes = 8 << 10
        /// How much of an incoming state is gathered before it is written and synced.
        package static let restoreBytes = 16 << 20
        /// How much of a checkpoint the disk is given at a time: a sync of the log waits for no more.
        static let pieceBytes = 1 << 18
        /// So many pages of a checkpoint are gathered in memory, and then handed to the system: while the
        /// processor still has them in its cache.
        package static let partPages = 256
        /// After so many parts (512 MiB) they go to the disk, before the kernel sends it all of them at once.
        static let unsyncedParts = 512
        /// An `EventBlock` takes no more pages than these, unless one event is more.
        static let blockPages = 16
        /// From so many leaves on (16 MiB), keys are looked for by a `BatchLookup` first.
        static let vastLeaves: UInt64 = 4_096
        /// The log is written in multiples of this.
        static let blockBytes = 4096
        /// How much of a segment is written by one call.
        static let fillBytes = 1 << 20
        /// At a start the pages that lead to the records are looked at if they are no more than these:
        /// a few ms. Those of 1,000,000 small keys are some 3,000.
        static let branchesAtStart = 4096
        /// After a life that did not end in order, all pages of a state of fewer than these (64 MiB)
        /// are looked at before it is opened.
        static let smallState: UInt64 = 16_384
        /// Bytes of words about a damaged state that are kept.
        static let doubtBytes = 4096
        /// How much of an identity file is read.
        static let identityBytes = 4096
    }
}
