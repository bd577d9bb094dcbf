/// Every write that the database has acknowledged, as a tree.
///
/// The content of a copy is the number of its last write, and 0 if it is empty. The cores never see these.
struct WriteHistory {
    /// By write, the content that it was added to.
    private var parents = [0]
    /// By write, its time in seconds since 1970.
    private(set) var times: [UInt64] = [0]
    /// The last write of each branch that was given up.
    private(set) var lost: [Int] = []

    var latest: Int { parents.count - 1 }

    /// Returns the new content.
    mutating func append(to content: Int, at time: UInt64) -> Int {
        if content != latest { lost = lost.filter { $0 != content } + [latest] }
        times.append(time)
        parents.append(content)
        return latest
    }

    func includes(_ write: Int, in content: Int) -> Bool {
        var content = content
        while content > write { content = parents[content] }
        return content == write
    }
}
