internal import Base

// How LMDB 0.9 lays out a file on 64 bits (lmdb.h, mdb.c: MDB_page, MDB_node, MDB_db, MDB_meta, MDB_ID),
// as far as a reader has to know it. Numbers are as this machine keeps them: little endian.

/// MDB_db: where a tree of pages begins, and what it should come to.
struct PageTree: Equatable {
    static let size = 48
    static let none = UInt64.max
    /// MDB_INTEGERKEY.
    private static let numbers: UInt16 = 8

    var flags: UInt16
    var depth: Int
    var branches: UInt64
    var leaves: UInt64
    var overflows: UInt64
    var entries: UInt64
    var root: UInt64

    init(_ bytes: Bytes, at offset: Int) {
        flags = bytes.little(at: offset + 4)
        depth = Int(bytes.little(UInt16.self, at: offset + 6))
        branches = bytes.little(at: offset + 8)
        leaves = bytes.little(at: offset + 16)
        overflows = bytes.little(at: offset + 24)
        entries = bytes.little(at: offset + 32)
        root = bytes.little(at: offset + 40)
    }

    var isEmpty: Bool { root == PageTree.none }
    /// The keys are numbers of transactions: those of the list of free pages.
    var hasNumbers: Bool { flags & PageTree.numbers != 0 }
}

/// MDB_meta, behind the head of one of the first two pages.
struct PageMeta: Equatable {
    static let bytes = TreePage.head + 136

    var pageBytes: Int
    var free: PageTree
    var main: PageTree
    var lastPage: UInt64
    var transaction: UInt64

    /// Nil when the page is none.
    init?(_ page: Bytes) {
        guard page.count >= PageMeta.bytes, page.little(UInt16.self, at: 10) & 8 != 0,
            page.little(UInt32.self, at: 16) == 0xBEEF_C0DE, page.little(UInt32.self, at: 20) == 1
        else { return nil }
        pageBytes = Int(page.little(UInt32.self, at: 40))
        guard (1 << 9...1 << 15).contains(pageBytes), pageBytes & (pageBytes - 1) == 0 else {
            return nil
        }
        free = PageTree(page, at: 40)
        main = PageTree(page, at: 88)
        lastPage = page.little(at: 136)
        transaction = page.little(at: 144)
    }

    /// One of the first two pages, as far as there is something on it.
    struct Page: Equatable {
        let bytes: [UInt8]
        let meta: PageMeta

        /// Nil when it is none.
        init?(_ bytes: [UInt8]) {
            guard let meta = PageMeta(bytes.span) else { return nil }
            self.bytes = Array(bytes[..<PageMeta.bytes])
            self.meta = meta
        }

        /// The same state, as another transaction would have left it.
        func made(by transaction: UInt64, on page: UInt64) -> [UInt8] {
            var made: [UInt8] = []
            made.append(little: page)
            made += bytes[8..<144]
            made.append(little: transaction)
            return made
        }
    }
}

/// MDB_page, a branch or a leaf: a head, the offsets of its nodes, free space, the nodes.
struct TreePage {
    static let head = 16

    /// MDB_node: a key, and a child, a value, a tree, or where a long value lies.
    struct Node {
        enum Content {
            case child(UInt64)
            case value(Range<Int>)
            case tree(PageTree)
            case long(first: UInt64, size: Int)
        }

        var key: Range<Int>
        var content: Content
    }

    let bytes: [UInt8]
    let isLeaf: Bool
    let count: Int
    private let upper: Int

    /// Nil when it is neither, or not page `number`.
    init?(_ bytes: [UInt8], _ number: UInt64) {
        let page = bytes.span
        guard page.count >= 512, page.little(at: 0) == number else { return nil }
        let flags = page.little(UInt16.self, at: 10)
        guard flags == 1 || flags == 2 else { return nil }
        let lower = Int(page.little(UInt16.self, at: 12))
        upper = Int(page.little(UInt16.self, at: 14))
        guard lower > TreePage.head, lower % 2 == 0, lower <= upper, upper <= page.count else {
            return nil
        }
        self.bytes = bytes
        isLeaf = flags == 2
        count = (lower - TreePage.head) / 2
    }

    /// All nodes; nil when one does not lie where nodes lie, or they do not fill that place, as LMDB
    /// leaves no room between them.
    func nodes() -> [Node]? {
        var nodes: [Node] = []
        nodes.reserveCapacity(count)
        var filled = 0
        for index in 0..<count {
            guard let (node, length) = node(index) else { return nil }
            nodes.append(node)
            filled += length
        }
        return filled == bytes.count - upper ? nodes : nil
    }

    private func node(_ index: Int) -> (node: Node, length: Int)? {
        let page = bytes.span
        let start = Int(page.little(UInt16.self, at: TreePage.head + 2 * index))
        guard start >= upper, start % 2 == 0, start + 8 <= page.count else { return nil }
        let keyBytes = Int(page.little(UInt16.self, at: start + 6))
        let data = start + 8 + keyBytes
        guard keyBytes <= 511, data <= page.count else { return nil }
        let size = Int(page.little(UInt32.self, at: start))
        let flags = page.little(UInt16.self, at: start + 4)
        guard let content = content(size, flags, at: data) else { return nil }
        let length: Int =
            switch content {
            case .child: 0
            case .value, .tree: size
            case .long: 8
            }
        // Nodes begin at even places.
        let end = (data + length + 1) & ~1
        guard end <= page.count else { return nil }
        return (Node(key: start + 8..<data, content: content), end - start)
    }

    private func content(_ size: Int, _ flags: UInt16, at data: Int) -> Node.Content? {
        let page = bytes.span
        guard isLeaf else { return .child(UInt64(size) | UInt64(flags) << 32) }
        switch flags {
        case 0: return size <= page.count - data ? .value(data..<data + size) : nil
        case 1 where page.count - data >= 8: return .long(first: page.little(at: data), size: size)
        case 2 where size == PageTree.size && size <= page.count - data:
            return .tree(PageTree(page, at: data))
        default: return nil
        }
    }
}

/// The pages of a value that is too long for a leaf.
enum LongValue {
    /// How many pages hold `size` bytes.
    static func pages(_ size: Int, of pageBytes: Int) -> Int {
        (size + TreePage.head - 1) / pageBytes + 1
    }

    /// How many pages the first page of one says that it has; nil when it is no such page. They may be
    /// more than it needs: a shorter value was put in the place of a longer one.
    static func pages(at head: Bytes, _ first: UInt64) -> Int? {
        guard head.count >= TreePage.head, head.little(at: 0) == first,
            head.little(UInt16.self, at: 10) == 4
        else { return nil }
        return Int(head.little(UInt32.self, at: 12))
    }
}
