/// Where in the state's file a transaction may write: into pages that were free when it began, and behind the last.
///
/// Only those pieces are handed to the disk one by one. To ask for all would cost each checkpoint, however small,
/// 4,000 system calls for each GiB of the file. Nothing is lost if this is wrong: the sync at the end does all.
struct Blanks {
    /// Without it, all are.
    private let walk: PageWalk?

    static var all: Blanks { Blanks(walk: nil) }

    private init(walk: PageWalk?) { self.walk = walk }

    /// Of the transaction that follows this state.
    init(after meta: PageMeta, in file: PageFile) throws(DiskFailure) {
        var walk = PageWalk(meta, in: file)
        try walk.walkFree()
        self.walk = walk.faults.isEmpty ? walk : nil
    }

    /// Whether one may be among these bytes of the file.
    func overlaps(_ bytes: Range<Int>) -> Bool {
        guard let walk else { return true }
        let size = walk.meta.pageBytes
        let pages = bytes.lowerBound / size...(bytes.upperBound - 1) / size
        return pages.upperBound > walk.meta.lastPage || walk.mayHaveMet(pages)
    }
}
