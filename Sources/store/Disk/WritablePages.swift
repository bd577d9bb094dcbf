/// The pages of the database file that a transaction may write: those free at its start, and those
/// past the end.
///
/// Incremental writeback is limited to these. Covering the whole file would cost every checkpoint,
/// however small, 4,000 system calls per GiB. An error here loses no data, because the final sync
/// covers the whole file.
struct WritablePages {
    /// Nil means that every page is writable.
    private let walk: PageWalk?

    static var all: WritablePages { WritablePages(walk: nil) }

    private init(walk: PageWalk?) { self.walk = walk }

    /// The pages writable by the transaction after `meta`.
    init(after meta: PageMeta, in file: PageFile) throws(DiskFailure) {
        var walk = PageWalk(meta, in: file)
        try walk.walkFree()
        self.walk = walk.faults.isEmpty ? walk : nil
    }

    /// Whether this byte range of the file may contain a writable page.
    func overlaps(_ bytes: Range<Int>) -> Bool {
        guard let walk else { return true }
        let size = walk.meta.pageBytes
        let pages = bytes.lowerBound / size...(bytes.upperBound - 1) / size
        return pages.upperBound > walk.meta.lastPage || walk.mayHaveMet(pages)
    }
}
