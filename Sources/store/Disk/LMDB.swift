internal import Base
internal import CLMDB
internal import Glibc
internal import Synchronization

// LMDB has no checksums of its own. So every value here ends with one, over its label and itself: four
// bytes that are added when it is put and left out when it is read. Views that serve clients or other
// members look at them, and count what is not as it was put; a checkpoint, which only replaces, does not.

// LMDB's C interface, in the few shapes that this room needs. Spans that come from here point into
// the map and are good until the transaction ends or, in a writing one, until the next change.

/// One LMDB file, open.
@safe final class Environment: @unchecked Sendable {
    private let pointer: OpaquePointer
    private let path: String

    /// - Parameter readOnly: nothing is written, not even a lock; nobody else may write meanwhile.
    init(_ path: String, mapBytes: Int, readOnly: Bool = false) throws(DiskFailure) {
        try LMDBVersion.loaded.check()
        self.path = path
        if !readOnly { try Environment.furnishLock(path + "-lock") }
        try Environment.takeBack(path)
        let access = readOnly ? MDB_RDONLY | MDB_NOLOCK : MDB_NOSYNC
        let flags = MDB_NOSUBDIR | MDB_NOTLS | access
        var size = max(mapBytes, Environment.fileSize(path) * Disk.Limits.mapGrowth)
        var opened = unsafe Environment.open(path, size, flags)
        // Of a map that is too large, valgrind says EINVAL.
        while unsafe [ENOMEM, EINVAL].contains(opened.code) && size > Environment.smallestMap {
            size /= 2
            unsafe opened = unsafe Environment.open(path, size, flags)
        }
        guard let pointer = unsafe opened.pointer else {
            throw unsafe .of("open", path, opened.code)
        }
        unsafe self.pointer = unsafe pointer
    }

    private static func open(
        _ path: String, _ size: Int, _ flags: Int32
    ) -> (pointer: OpaquePointer?, code: Int32) {
        var pointer: OpaquePointer?
        var code = unsafe mdb_env_create(&pointer)
        guard code == 0 else { return (nil, code) }
        unsafe _ = mdb_env_set_maxdbs(pointer, Databases.count)
        unsafe _ = mdb_env_set_maxreaders(pointer, Disk.Limits.readers)
        unsafe _ = mdb_env_set_mapsize(pointer, size)
        code = unsafe mdb_env_open(pointer, path, UInt32(flags), 0o600)
        guard code != 0 else { return unsafe (pointer, 0) }
        unsafe mdb_env_close(pointer)
        return (nil, code)
    }

    /// LMDB maps the file of its locks without having blocks for it: on a full disk the first touch
    /// would be the end of the program.
    private static func furnishLock(_ path: String) throws(DiskFailure) {
        let file = unsafe Glibc.open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard file >= 0 else { throw .of("open", path, errno) }
        defer { close(file) }
        let code = posix_fallocate(file, 0, off_t(Disk.Limits.lockBytes))
        guard code == 0 else { throw .of("make", path, code) }
    }

    private static func fileSize(_ path: String) -> Int {
        var status = Glibc.stat()
        return unsafe stat(path, &status) == 0 ? Int(status.st_size) : 0
    }

    private static let smallestMap = 1 << 20

    deinit { unsafe mdb_env_close(pointer) }

    /// Whether values bear checksums: not those of a file that an earlier program wrote.
    private let bears = Mutex(true)
    var bearsChecksums: Bool {
        get { bears.withLock { $0 } }
        set { bears.withLock { $0 = newValue } }
    }

    func file() throws(DiskFailure) -> SharedFile { SharedFile(try descriptor()) }

    func descriptor() throws(DiskFailure) -> Descriptor {
        var number: mdb_filehandle_t = 0
        let code = unsafe mdb_env_get_fd(pointer, &number)
        guard code == 0 else { throw .of("read", path, code) }
        return try Descriptor(copying: number, path: path)
    }

    /// The size of a page, and the number of pages up to the last one of the newest checkpoint.
    var extent: (pageBytes: Int, pages: Int) {
        var (facts, info) = unsafe (MDB_stat(), MDB_envinfo())
        unsafe _ = mdb_env_stat(pointer, &facts)
        unsafe _ = mdb_env_info(pointer, &info)
        return unsafe (Int(facts.ms_psize), Int(info.me_last_pgno) + 1)
    }

    /// The oldest transaction that a view still sees; nil if there is no view.
    var oldestReader: UInt64? {
        // After a heading, each line is "PID THREAD TRANSACTION", with "-" for no transaction.
        var oldest: UInt64?
        let code = unsafe withUnsafeMutablePointer(to: &oldest) { context in
            unsafe mdb_reader_list(
                pointer,
                { line, context in
                    let words = unsafe String(cString: line!).split(whereSeparator: \.isWhitespace)
                    guard let number = words.last.flatMap({ UInt64($0) }) else { return 0 }
                    let oldest = unsafe context!.assumingMemoryBound(to: UInt64?.self)
                    unsafe oldest.pointee = unsafe min(oldest.pointee ?? .max, number)
                    return 0
                }, context)
        }
        return code < 0 ? nil : oldest
    }

    /// What was written may be there in part; see `WriteIntent`. Nobody may begin to read meanwhile.
    private let parts = Mutex(false)
    private(set) var isInParts: Bool {
        get { parts.withLock { $0 } }
        set { parts.withLock { $0 = newValue } }
    }

    /// Notes durably what the state is before transaction `number`, and returns it with where there is room.
    func intend(_ number: UInt64) throws(DiskFailure) -> (
        page: PageMeta.Page, blanks: WritablePages
    ) {
        let file = try descriptor()
        var facts = MDB_stat()
        unsafe _ = mdb_env_stat(pointer, &facts)
        let offset = Int((number - 1) % 2) * Int(facts.ms_psize)
        let bytes = try file.read(offset..<offset + PageMeta.bytes)
        guard let page = PageMeta.Page(bytes), page.meta.transaction == number - 1 else {
            throw .of("read", path, EILSEQ)
        }
        let writablePages = try WritablePages(after: page.meta, in: PageFile(self.file()))
        try file.note(page)
        return (page, writablePages)
    }

    /// Hands the disk what was written so far; it counts no sooner for that.
    fileprivate func sync(_ writablePages: WritablePages) throws(DiskFailure) {
        try descriptor().syncInPieces(writablePages)
    }

    /// Makes everything durable that was written since `intend`.
    func settle(_ writablePages: WritablePages) throws(DiskFailure) {
        let file = try descriptor()
        try file.syncInPieces(writablePages)
        try file.note(nil)
        isInParts = false
    }

    /// Makes the state again what it was when `intend` noted it.
    func takeBack(_ page: PageMeta.Page) throws(DiskFailure) {
        let file = try descriptor()
        var facts = unsafe MDB_envinfo()
        unsafe _ = mdb_env_info(pointer, &facts)
        try file.write(page, as: unsafe UInt64(facts.me_last_txnid))
        try file.note(nil)
        isInParts = false
    }

    /// What a transaction left that was cut short goes, before LMDB sees it; as a file system's journal is
    /// played back even for those who only want to read.
    private static func takeBack(_ path: String) throws(DiskFailure) {
        guard fileSize(path) > 0, let earlier = try PageFile(path).earlier else { return }
        let file = try Descriptor(opening: path, O_RDWR)
        try file.write(earlier, as: earlier.meta.transaction)
    }

    func begin(writing: Bool) throws(DiskFailure) -> Transaction {
        precondition(writing || !isInParts, "nobody reads what is there in part")
        let begun = unsafe try start(writing: writing)
        return unsafe Transaction(begun, self, path: path, isWriting: writing)
    }

    fileprivate func start(writing: Bool) throws(DiskFailure) -> OpaquePointer {
        var transaction: OpaquePointer?
        let flags = writing ? 0 : UInt32(MDB_RDONLY)
        let code = unsafe mdb_txn_begin(pointer, nil, flags, &transaction)
        guard code == 0, let begun = unsafe transaction else { throw .of("read", path, code) }
        return unsafe begun
    }

    /// A checkpoint of many pages is committed in parts: the next one then finds their memory still warm, and
    /// needs no more. See `Transaction.pause`.
    fileprivate func beginParts(_ number: UInt64) throws(DiskFailure) -> Parts {
        // LMDB uses no page again that somebody sees.
        let before = try begin(writing: false)
        let (page, writablePages) = try intend(number)
        isInParts = true
        return Parts(page: page, writablePages: writablePages, before: before)
    }
}

/// What the state was before a checkpoint that is there in part.
struct Parts {
    let page: PageMeta.Page
    let writablePages: WritablePages
    let before: Transaction
    /// How many were committed.
    var count = 0
}

/// Ends without effect unless it is committed.
@safe final class Transaction {
    private var pointer: OpaquePointer?
    private let environment: Environment
    private let path: String
    private let isWriting: Bool
    /// The first thing that went wrong in a writing one, after which it cannot be committed.
    private var failure: DiskFailure?
    /// Bytes behind each value that are not part of it.
    let trailer: Int
    /// Looks at the checksum of everything that is read, and counts the bad ones.
    var isVerifying = false
    private(set) var damage = 0
    /// Nobody used the value that is being shown; false between two.
    var isOverlooked = false
    /// A table, and a cursor that is kept from one record to the next. LMDB closes those of a writing transaction.
    private typealias Stand = (database: MDB_dbi, cursor: OpaquePointer)
    /// The table that was last written to at its end.
    private var last: Stand?
    /// The table that is gone through in order of its keys.
    private var walk: Stand?
    /// Set when a part of what it writes is committed.
    private var parts: Parts?
    /// Pages that were written to since, more or less, and the newest place.
    private var pages = 0
    private var place = 0

    init(_ pointer: OpaquePointer, _ environment: Environment, path: String, isWriting: Bool) {
        unsafe self.pointer = unsafe pointer
        self.environment = environment
        self.path = path
        self.isWriting = isWriting
        trailer = environment.bearsChecksums ? MemoryLayout<UInt32>.size : 0
    }

    deinit {
        if !isWriting { walk(nil) }
        unsafe mdb_txn_abort(pointer)
    }

    /// The checksum of a value and of what it is filed under.
    static func checksum(_ label: Bytes, _ value: Bytes) -> UInt32 {
        CRC32C.of(label, value)
    }

    private func verify(_ key: Bytes, _ stored: Bytes) {
        if isVerifying, !verifies(key, stored) { damage += 1 }
    }

    /// Notes damage in what a visitor was shown, if that is looked for and he did not overlook it.
    func verifyShown(_ key: Bytes, _ stored: Bytes) {
        if !isOverlooked { verify(key, stored) }
        isOverlooked = false
    }

    /// The database of this name, if there is one.
    func find(_ name: String) -> MDB_dbi? {
        var database: MDB_dbi = 0
        return unsafe mdb_dbi_open(pointer, name, 0, &database) == 0 ? database : nil
    }

    @_lifetime(copy stored)
    func value(of stored: Bytes) -> Bytes {
        stored.extracting(0..<max(0, stored.count - trailer))
    }

    /// The same, of what is read; notes damage, if that is looked for.
    @_lifetime(copy stored)
    func value(of stored: Bytes, under key: Bytes) -> Bytes {
        verify(key, stored)
        return value(of: stored)
    }

    func open(_ name: String, creates: Bool = true) throws(DiskFailure) -> MDB_dbi {
        var database: MDB_dbi = 0
        let flags = creates ? UInt32(MDB_CREATE) : 0
        let code = unsafe mdb_dbi_open(pointer, name, flags, &database)
        guard code == 0 else { throw .of("open", path, code) }
        return database
    }

    /// Durable when it returns, if it writes. Anything but "no space" in here is a write or a sync that
    /// failed.
    func commit() throws(DiskFailure) {
        guard isWriting else { return try end() }
        do throws(DiskFailure) {
            if let failure { throw failure }
            let writablePages =
                if let parts { parts.writablePages } else { try environment.intend(number).blanks }
            try end()
            try environment.settle(writablePages)
            parts = nil
        } catch {
            try takeBack()
            throw error
        }
    }

    private func takeBack() throws(DiskFailure) {
        guard let parts else { return }
        unsafe mdb_txn_abort(pointer)
        unsafe pointer = nil
        try environment.takeBack(parts.page)
        self.parts = nil
    }

    /// To be called where nothing is held that was read or written. When many pages were written to, they are
    /// committed, and leave the memory; they count only when all the others are, too.
    func pause(after limit: Int) {
        guard pages >= limit, failure == nil else { return }
        pages = 0
        let walked = unsafe walk?.database
        do throws(DiskFailure) {
            if parts == nil { parts = try environment.beginParts(number) }
            try end()
            parts?.count += 1
            if let parts, parts.count % Disk.Limits.unsyncedParts == 0 {
                try environment.sync(parts.writablePages)
            }
            unsafe pointer = unsafe try environment.start(writing: true)
            walk(walked)
        } catch {
            failure = error
        }
    }

    private func end() throws(DiskFailure) {
        let ending = unsafe pointer
        unsafe (pointer, last, walk) = (nil, nil, nil)
        let code = unsafe mdb_txn_commit(ending)
        guard code != 0 else { return }
        let failure = writeFailure("sync", code)
        if case .io(let fault) = failure { throw .syncFailed(fault) }
        throw failure
    }

    /// LMDB calls a write that was cut short an IO fault; on a full disk it is none: all of the
    /// transaction is written again when there is space. A large one writes before its commit, too.
    private func writeFailure(_ action: String, _ code: Int32) -> DiskFailure {
        let isFull =
            code == EIO && (DataDirectory.freeBytes(path) ?? .max) < Disk.Limits.nothingFree
        return .of(action, path, isFull ? ENOSPC : code)
    }

    /// A reading one moves on to what was committed last.
    func renew() throws(DiskFailure) {
        walk(nil)
        unsafe mdb_txn_reset(pointer)
        let code = unsafe mdb_txn_renew(pointer)
        guard code == 0 else { throw .of("read", path, code) }
    }

    func get<R>(_ database: MDB_dbi, _ key: Bytes, _ body: (Bytes?) -> R) -> R {
        guard !key.isEmpty else { return body(nil) }
        var value = unsafe MDB_val()
        let cursor = unsafe cursor(walking: database)
        let code = unsafe withValue(key) { key in
            var key = unsafe key
            guard let cursor = unsafe cursor else {
                return unsafe mdb_get(pointer, database, &key, &value)
            }
            return unsafe mdb_cursor_get(cursor, &key, &value, MDB_SET)
        }
        guard isFound(code) else { return body(nil) }
        return body(self.value(of: unsafe bytes(value), under: key))
    }

    /// Whether what lies under a key is what was put there.
    func verifies(_ key: Bytes, _ stored: Bytes) -> Bool {
        guard trailer > 0 else { return true }
        guard stored.count >= trailer else { return false }
        let value = value(of: stored)
        return stored.little(UInt32.self, at: value.count) == Transaction.checksum(key, value)
    }

    /// What a key has to be like, or nothing is put.
    enum Condition {
        case none
        /// There is no such key yet.
        case new
        /// No key of the table comes after it. Pages are then filled to the end.
        case last
    }

    /// - Returns: Whether the condition holds.
    @discardableResult
    func put(
        _ database: MDB_dbi, _ key: Bytes, _ value: Bytes, if condition: Condition = .none
    ) -> Bool {
        guard failure == nil else { return true }
        var place = unsafe MDB_val(mv_size: value.count + trailer, mv_data: nil)
        let flags =
            switch condition {
            case .none: MDB_RESERVE
            case .new: MDB_RESERVE | MDB_NOOVERWRITE
            case .last: MDB_RESERVE | MDB_APPEND
            }
        let cursor =
            condition == .last
            ? unsafe cursor(behind: database) : unsafe cursor(walking: database)
        let code = unsafe withValue(key) { key in
            var key = unsafe key
            guard let cursor = unsafe cursor else {
                return unsafe mdb_put(pointer, database, &key, &place, UInt32(flags))
            }
            return unsafe mdb_cursor_put(cursor, &key, &place, UInt32(flags))
        }
        if condition != .none, code == MDB_KEYEXIST { return false }
        if code != 0 { failure = writeFailure("write to", code) }
        guard failure == nil, let target = unsafe place.mv_data else { return true }
        unsafe count(target, value.count)
        unsafe value.withUnsafeBytes { source in
            guard let start = source.baseAddress else { return }
            unsafe target.copyMemory(from: start, byteCount: source.count)
        }
        guard trailer > 0 else { return true }
        let sum = Transaction.checksum(key, value)
        unsafe target.storeBytes(of: sum.littleEndian, toByteOffset: value.count, as: UInt32.self)
        return true
    }

    /// A cursor that stays at the end of a table, so that each record behind the others need not look for it.
    private func cursor(behind database: MDB_dbi) -> OpaquePointer? {
        if unsafe last?.database != database { unsafe move(&last, to: database) }
        return unsafe last?.cursor
    }

    private func cursor(walking database: MDB_dbi) -> OpaquePointer? {
        unsafe walk?.database == database ? walk?.cursor : nil
    }

    private func move(_ stand: inout Stand?, to database: MDB_dbi?) {
        if let left = unsafe stand { unsafe mdb_cursor_close(left.cursor) }
        unsafe stand = nil
        var cursor: OpaquePointer?
        guard let database, unsafe mdb_cursor_open(pointer, database, &cursor) == 0 else { return }
        unsafe stand = unsafe cursor.map { unsafe (database, $0) }
    }

    /// From here on, keys of a table are looked up and put in their order, and none is deleted: the next one is
    /// mostly on the page of the one before. Nil: no more.
    func walk(_ database: MDB_dbi?) { unsafe move(&walk, to: database) }

    /// Counts the pages that are written to, as long as those of one page follow one another.
    private func count(_ target: UnsafeMutableRawPointer, _ bytes: Int) {
        let place = Int(bitPattern: target)
        guard abs(place - self.place) >= Cursor.pageBytes else { return }
        self.place = place
        pages += 1 + bytes / Cursor.pageBytes
    }

    func delete(_ database: MDB_dbi, _ key: Bytes) {
        guard failure == nil, !key.isEmpty else { return }
        pages += 1
        let code = unsafe withValue(key) { key in
            var key = unsafe key
            return unsafe mdb_del(pointer, database, &key, nil)
        }
        if code != 0, code != MDB_NOTFOUND { failure = writeFailure("write to", code) }
    }

    /// Which snapshot it sees, or makes.
    var number: UInt64 { unsafe UInt64(mdb_txn_id(pointer)) }

    /// The file that it reads, whatever its name is now.
    func file() throws(DiskFailure) -> SharedFile { try environment.file() }

    /// The location of a table's pages in the map, or nil if the table is too small for a `BatchLookup`
    /// to pay off. For read transactions only.
    func mappedTable(of table: String) -> MappedTable? {
        var (main, found) = unsafe (MDB_dbi(), MDB_val())
        guard unsafe mdb_dbi_open(pointer, nil, 0, &main) == 0 else { return nil }
        let name = Array(table.utf8)
        let code = unsafe withValue(name.span) { key in
            var key = unsafe key
            return unsafe mdb_get(pointer, main, &key, &found)
        }
        guard code == 0, unsafe found.mv_size == PageTree.size else { return nil }
        let tree = PageTree(unsafe bytes(found), at: 0)
        guard tree.leaves >= Disk.Limits.vastLeaves, let file = try? PageFile(file()),
            let meta = file.meta(of: number)
        else { return nil }
        // LMDB does not say where its map begins; but each page begins with its number.
        let page = unsafe Int(bitPattern: found.mv_data) & ~(meta.pageBytes - 1)
        guard unsafe UnsafePointer<UInt64>(bitPattern: page)?.pointee == meta.main.root else {
            return nil
        }
        let start = page - Int(meta.main.root) * meta.pageBytes
        let pages = min(meta.lastPage + 1, file.pages(meta.pageBytes))
        return unsafe MappedTable(
            tree: tree, pageBytes: meta.pageBytes,
            map: MDB_val(mv_size: Int(pages) * meta.pageBytes, mv_data: .init(bitPattern: start)))
    }

    /// Bytes of pages that a table takes.
    func pageBytes(of database: MDB_dbi) -> UInt64 {
        let facts = facts(of: database)
        let pages = facts.ms_branch_pages + facts.ms_leaf_pages + facts.ms_overflow_pages
        return UInt64(pages) * UInt64(facts.ms_psize)
    }

    func lastKey(of database: MDB_dbi) -> [UInt8]? {
        guard var cursor = cursor(database) else { return nil }
        cursor.last()
        return cursor.isValid ? cursor.key.array : nil
    }

    /// How many records a table has.
    func count(of database: MDB_dbi) -> Int { facts(of: database).ms_entries }

    private func facts(of database: MDB_dbi) -> MDB_stat {
        var facts = MDB_stat()
        return unsafe mdb_stat(pointer, database, &facts) == 0 ? facts : MDB_stat()
    }

    func cursor(_ database: MDB_dbi) -> Cursor? {
        var cursor: OpaquePointer?
        let code = unsafe mdb_cursor_open(pointer, database, &cursor)
        guard isFound(code), let opened = unsafe cursor else { return nil }
        return unsafe Cursor(opened, self)
    }

    /// Whether the answer is a yes. An answer other than yes and no ends a writing transaction, and
    /// stops the program when nobody could be told.
    func isFound(_ code: Int32) -> Bool {
        if code == 0 { return true }
        if code == MDB_NOTFOUND || failure != nil { return false }
        fatalError("cannot read '\(path)': \(words(for: code))")
    }
}

/// A committed table and the memory map that holds it. Valid while the file is open.
@safe struct MappedTable {
    fileprivate let tree: PageTree
    fileprivate let pageBytes: Int
    fileprivate let map: MDB_val

    var lookup: BatchLookup {
        @_lifetime(immortal) get { BatchLookup(tree, in: unsafe bytes(map), pageBytes: pageBytes) }
    }
}

/// A place among the keys of one table.
@safe struct Cursor: ~Copyable {
    private let pointer: OpaquePointer
    private let transaction: Transaction
    private var foundKey = unsafe MDB_val()
    private var foundValue = unsafe MDB_val()
    /// Whether it stands on a key.
    private(set) var isValid = false
    /// Whose records were asked for.
    private var page = 0

    init(_ pointer: OpaquePointer, _ transaction: Transaction) {
        unsafe self.pointer = unsafe pointer
        self.transaction = transaction
    }

    deinit { unsafe mdb_cursor_close(pointer) }

    var key: Bytes {
        @_lifetime(borrow self) borrowing get {
            unsafe _overrideLifetime(bytes(foundKey), borrowing: self)
        }
    }

    var value: Bytes {
        @_lifetime(borrow self) borrowing get {
            unsafe _overrideLifetime(transaction.value(of: bytes(foundValue)), borrowing: self)
        }
    }

    /// The value in one of LMDB's own tables, which have no checksums.
    var rawValue: Bytes {
        @_lifetime(borrow self) borrowing get {
            unsafe _overrideLifetime(bytes(foundValue), borrowing: self)
        }
    }

    /// What lies there with its checksum.
    var storedBytes: Int { unsafe foundKey.mv_size + foundValue.mv_size }

    /// Whether what lies there is what was put there.
    var verifies: Bool { unsafe transaction.verifies(key, bytes(foundValue)) }

    func verifyShown() { unsafe transaction.verifyShown(key, bytes(foundValue)) }

    /// To the first key that is not below `key`.
    mutating func seek(_ key: Bytes) {
        guard !key.isEmpty else { return first() }
        let pointer = unsafe pointer
        var foundKey = unsafe MDB_val()
        var foundValue = unsafe MDB_val()
        let code = unsafe withValue(key) { wanted in
            unsafe foundKey = unsafe wanted
            return unsafe mdb_cursor_get(pointer, &foundKey, &foundValue, MDB_SET_RANGE)
        }
        unsafe self.foundKey = unsafe foundKey
        unsafe self.foundValue = unsafe foundValue
        isValid = transaction.isFound(code)
    }

    /// To the last key that is below `key`.
    mutating func seek(below key: Bytes) {
        seek(key)
        previousOrLast()
    }

    /// To the last key that is not above `key`.
    mutating func seek(upTo key: Bytes) {
        seek(key)
        if !isValid || self.key.compared(to: key) != 0 { previousOrLast() }
    }

    /// Back from the first that was too far, if there was one.
    private mutating func previousOrLast() {
        if isValid { previous() } else { last() }
    }

    mutating func first() { move(MDB_FIRST) }
    mutating func last() { move(MDB_LAST) }
    mutating func next() { move(MDB_NEXT) }
    mutating func previous() { move(MDB_PREV) }

    private mutating func move(_ how: MDB_cursor_op) {
        isValid = unsafe transaction.isFound(
            mdb_cursor_get(pointer, &foundKey, &foundValue, how))
        if isValid { prefetchPage() }
    }

    /// Prefetches the whole page: its records are in no particular order, and a scan will read them
    /// all.
    private mutating func prefetchPage() {
        let page = unsafe Int(bitPattern: foundKey.mv_data) & ~(Cursor.pageBytes - 1)
        guard page != self.page else { return }
        self.page = page
        guard let start = unsafe UnsafeRawPointer(bitPattern: page) else { return }
        unsafe prefetchMemory(start, Cursor.pageBytes)
    }

    static let pageBytes = 4096
}

private func withValue<R>(_ bytes: Bytes, _ body: (MDB_val) -> R) -> R {
    unsafe bytes.withUnsafeBytes {
        let data = unsafe UnsafeMutableRawPointer(mutating: $0.baseAddress)
        return unsafe body(MDB_val(mv_size: $0.count, mv_data: data))
    }
}

@_lifetime(immortal)
private func bytes(_ value: MDB_val) -> Bytes {
    let buffer = unsafe UnsafeRawBufferPointer(start: value.mv_data, count: value.mv_size)
    return unsafe _overrideLifetime(
        Bytes(_bytes: RawSpan(_unsafeBytes: buffer)), copying: ())
}
