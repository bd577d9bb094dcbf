internal import Base
internal import Glibc

// LMDB reuses the free pages of its file, but never shrinks it. The WAL and an incoming snapshot
// are other files, so the engine returns those pages to the file system when space runs out.
//
// Call these methods on the thread that commits, between two transactions. They are best effort:
// after an error, or on a file system without holes, the file keeps its space.
extension Engine {
    /// The bytes of all pages, in use or free.
    package var pageBytes: UInt64 {
        let extent = environment.extent
        return UInt64(extent.pages * extent.pageBytes)
    }

    /// Cuts off what a failed checkpoint wrote after the last page, except for so many bytes.
    package func truncate(keeping spare: Int = 0) {
        guard !environment.isInParts, let file = try? environment.descriptor(),
            let status = try? file.status
        else { return }
        let extent = environment.extent
        let size = extent.pages * extent.pageBytes + spare
        if Int(status.st_size) > size { _ = ftruncate(file.number, size) }
    }

    /// Makes holes of the free pages that no view can see any more.
    package func releaseFreePages() {
        truncate()
        guard !environment.isInParts, let pages = try? freePages(),
            let file = try? environment.descriptor()
        else { return }
        let extent = environment.extent
        let size = extent.pages * extent.pageBytes
        let map = unsafe mmap(nil, size, PROT_READ | PROT_WRITE, MAP_SHARED, file.number, 0)
        guard unsafe map != MAP_FAILED, let map = unsafe map else { return }
        defer { unsafe _ = munmap(map, size) }
        for run in Engine.runs(of: pages)
        where run.lowerBound >= 2 && run.upperBound <= extent.pages {
            let start = unsafe map + run.lowerBound * extent.pageBytes
            guard unsafe madvise(start, run.count * extent.pageBytes, MADV_REMOVE) == 0 else {
                return
            }
        }
    }

    /// LMDB's table 0 maps a transaction to the pages that it freed: their count, then their numbers.
    /// A view of that transaction or a later one sees none of them.
    private func freePages() throws(DiskFailure) -> [Int] {
        let transaction = try environment.begin(writing: false)
        guard let oldest = environment.oldestReader, var cursor = transaction.cursor(0) else {
            return []
        }
        var pages: [Int] = []
        cursor.first()
        while cursor.isValid, cursor.key.little(UInt64.self, at: 0) <= oldest {
            Engine.append(cursor.rawValue, to: &pages)
            cursor.next()
        }
        return pages
    }

    private static func append(_ list: Bytes, to pages: inout [Int]) {
        guard list.count >= 8, list.little(UInt64.self, at: 0) < list.count / 8 else { return }
        for index in 0..<Int(list.little(UInt64.self, at: 0)) {
            pages.append(Int(UInt32(clamping: list.little(UInt64.self, at: 8 * (index + 1)))))
        }
    }

    private static func runs(of pages: [Int]) -> [Range<Int>] {
        var runs: [Range<Int>] = []
        for page in pages.sorted() {
            if let last = runs.last, last.upperBound >= page {
                runs[runs.count - 1] = last.lowerBound..<page + 1
            } else {
                runs.append(page..<page + 1)
            }
        }
        return runs
    }
}
