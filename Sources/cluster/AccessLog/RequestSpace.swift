/// Decides which file gets an owner's next lines, and which files are deleted to make room for them.
///
/// When all together have too much, the owner that has the most loses its oldest file.
package struct RequestSpace: Sendable {
    private struct Share {
        /// The oldest comes first.
        var files: [(file: RequestFile, bytes: Int)] = []
        /// Whether the newest takes more lines.
        var isOpen = false

        var cost: Int { files.reduce(0) { $0 + max($1.bytes, Limits.smallestFile) } }
    }

    private var shares: [String: Share] = [:]
    private var total = 0

    /// The files that exist are not continued, because a crash may have cut their last line.
    package init(sizes: [String: Int]) {
        for (owner, files) in RequestFile.byOwner(Array(sizes.keys), of: nil) {
            change(owner) { $0.files = files.map { ($0, sizes[$0.name] ?? 0) } }
        }
    }

    /// `time` is in microseconds since 1970.
    package mutating func add(_ bytes: Int, of owner: String, at time: UInt64) -> (
        file: RequestFile, excess: [RequestFile]
    ) {
        let last = shares[owner]?.files.last
        var file = RequestFile(owner: owner, start: max(time, last.map { $0.file.start + 1 } ?? 0))
        change(owner) { share in
            if let last, share.isOpen, last.bytes < Limits.file {
                share.files[share.files.count - 1].bytes += bytes
                file = last.file
            } else {
                share.files.append((file, bytes))
            }
            share.isOpen = true
        }
        return (file, takeExcess())
    }

    /// The bytes that were added last could not be written, and the file is as it was before.
    package mutating func takeBack(_ bytes: Int, of file: RequestFile) {
        change(file.owner) { share in
            guard share.files.last?.file == file else { return }
            share.files[share.files.count - 1].bytes -= bytes
        }
    }

    private mutating func takeExcess() -> [RequestFile] {
        var excess: [RequestFile] = []
        while total > Limits.space,
            let largest = shares.map({ ($0.value.cost, $0.key) }).max(by: <)?.1
        {
            change(largest) { excess.append($0.files.removeFirst().file) }
        }
        return excess
    }

    private mutating func change(_ owner: String, _ edit: (inout Share) -> Void) {
        var share = shares.removeValue(forKey: owner) ?? Share()
        total -= share.cost
        edit(&share)
        total += share.cost
        if !share.files.isEmpty { shares[owner] = share }
    }
}
