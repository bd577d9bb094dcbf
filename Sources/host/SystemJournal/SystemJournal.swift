/// Reads this machine's journal through sd-journal(3). Every call blocks.
///
/// Imports: `CJournal`. Never: what an entry means.
internal import CJournal
internal import Glibc

/// A position in the journal.
@safe package final class SystemJournal {
    package struct Failure: Error, CustomStringConvertible { package let description: String }

    private var journal: OpaquePointer?

    /// Only a journal that `follows` sees the files that are begun after it was opened.
    package init(follows: Bool) throws(Failure) {
        try SystemJournal.check(unsafe sd_journal_open(&journal, Int32(SD_JOURNAL_LOCAL_ONLY)))
        try SystemJournal.check(unsafe sd_journal_set_data_threshold(journal, 0))
        if follows { try SystemJournal.check(unsafe sd_journal_get_fd(journal)) }
    }

    /// Reads only these files. One that cannot be opened is left out, as in the machine's journal.
    package init(files: [String]) throws(Failure) {
        let readable = files.filter { path in
            var alone: OpaquePointer?
            defer { unsafe sd_journal_close(alone) }
            return unsafe SystemJournal.open([path], &alone) >= 0
        }
        try SystemJournal.check(unsafe SystemJournal.open(readable, &journal))
        try SystemJournal.check(unsafe sd_journal_set_data_threshold(journal, 0))
    }

    private static func open(_ files: [String], _ journal: inout OpaquePointer?) -> Int32 {
        let copies = unsafe files.map { unsafe strdup($0) }
        defer { for index in files.indices { unsafe free(copies[index]) } }
        var paths = unsafe copies.map { unsafe UnsafePointer($0) } + [nil]
        return unsafe sd_journal_open_files(&journal, &paths, 0)
    }

    deinit { unsafe sd_journal_close(journal) }

    @discardableResult
    private static func check(_ result: Int32) throws(Failure) -> Int32 {
        guard result < 0 else { return result }
        let reason = unsafe String(cString: strerror(-result))
        throw Failure(description: "cannot read the journal: \(reason.lowercased())")
    }

    private static func bytes(_ data: UnsafeRawPointer?, _ count: Int, skipping: Int) -> [UInt8] {
        unsafe Array(UnsafeRawBufferPointer(start: data, count: count).dropFirst(skipping))
    }

    /// Each value that the field has in any entry.
    package func values(of field: String) throws(Failure) -> [String] {
        try SystemJournal.check(unsafe sd_journal_query_unique(journal, field))
        var (data, count, all) = unsafe (UnsafeRawPointer?.none, 0, [String]())
        // A file that a crash has damaged fails here, and the others are still worth reading.
        var failures = 0
        while failures < 1_000 {
            let result = unsafe sd_journal_enumerate_available_unique(journal, &data, &count)
            guard result != 0 else { break }
            guard result > 0 else {
                failures += 1
                continue
            }
            let value = unsafe SystemJournal.bytes(data, count, skipping: field.utf8.count + 1)
            all.append(String(decoding: value, as: UTF8.self))
        }
        return all
    }

    /// From now on only the entries are seen that have all of the `FIELD=VALUE` of one group. Without
    /// groups, all are.
    package func select(_ groups: [[String]]) throws(Failure) {
        unsafe sd_journal_flush_matches(journal)
        for group in groups {
            for match in group {
                try SystemJournal.check(
                    unsafe sd_journal_add_match(journal, match, match.utf8.count))
            }
            try SystemJournal.check(unsafe sd_journal_add_disjunction(journal))
        }
    }

    // MARK: Moving

    package enum Place {
        case start, end
        /// In microseconds since 1970.
        case time(UInt64)
        case cursor(String)
    }

    /// No entry is current until the next `move`.
    package func seek(_ place: Place) throws(Failure) {
        let result =
            switch place {
            case .start: unsafe sd_journal_seek_head(journal)
            case .end: unsafe sd_journal_seek_tail(journal)
            case .time(let time): unsafe sd_journal_seek_realtime_usec(journal, time)
            case .cursor(let cursor): unsafe sd_journal_seek_cursor(journal, cursor)
            }
        try SystemJournal.check(result)
    }

    /// False if there is no further entry.
    package func move(backwards: Bool = false) throws(Failure) -> Bool {
        try SystemJournal.check(
            unsafe backwards ? sd_journal_previous(journal) : sd_journal_next(journal)) > 0
    }

    /// Returns when the journal has changed, and lets go of the files that were deleted.
    package func wait(microseconds: UInt64) throws(Failure) {
        try SystemJournal.check(unsafe sd_journal_wait(journal, microseconds))
    }

    // MARK: The current entry

    /// In microseconds since 1970.
    package var time: UInt64 {
        var time: UInt64 = 0
        _ = unsafe sd_journal_get_realtime_usec(journal, &time)
        return time
    }

    package var cursor: String {
        var text: UnsafeMutablePointer<CChar>?
        guard unsafe sd_journal_get_cursor(journal, &text) >= 0, let text = unsafe text else {
            return ""
        }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }

    package func isAt(_ cursor: String) -> Bool {
        unsafe sd_journal_test_cursor(journal, cursor) > 0
    }

    package func field(_ name: String) -> [UInt8]? {
        var (data, count) = unsafe (UnsafeRawPointer?.none, 0)
        guard unsafe sd_journal_get_data(journal, name, &data, &count) >= 0 else { return nil }
        return unsafe SystemJournal.bytes(data, count, skipping: name.utf8.count + 1)
    }

    /// Each as `FIELD=VALUE`, after those with which journalctl gives the entry's address.
    package var fields: [[UInt8]] {
        var (monotonic, boot) = (UInt64(0), sd_id128_t())
        _ = unsafe sd_journal_get_monotonic_usec(journal, &monotonic, &boot)
        var all = [
            "__CURSOR=\(cursor)", "__REALTIME_TIMESTAMP=\(time)",
            "__MONOTONIC_TIMESTAMP=\(monotonic)",
        ].map { Array($0.utf8) }
        var (data, count) = unsafe (UnsafeRawPointer?.none, 0)
        unsafe sd_journal_restart_data(journal)
        while unsafe sd_journal_enumerate_available_data(journal, &data, &count) > 0 {
            all.append(unsafe SystemJournal.bytes(data, count, skipping: 0))
        }
        return all
    }
}
