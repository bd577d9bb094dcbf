/// The part of an authorized_keys file that the cloud-config owns. Other lines are kept.
enum AuthorizedKeys {
    static let user = "core"
    private static let begin = "# BEGIN keys from the cloud-config"
    private static let end = "# END keys from the cloud-config"

    static func file(_ existing: [UInt8], with keys: [String]) -> [UInt8] {
        var lines = existing.split(separator: 0x0A, omittingEmptySubsequences: false).map(
            Array.init)
        if lines.last?.isEmpty == true { lines.removeLast() }
        var block = lines.endIndex..<lines.endIndex
        if let last = lines.lastIndex(of: Array(end.utf8)),
            let first = lines[..<last].lastIndex(of: Array(begin.utf8))
        {
            block = first..<last + 1
        }
        let ours = keys.isEmpty ? [] : [begin] + keys + [end]
        lines.replaceSubrange(block, with: ours.map { Array($0.utf8) })
        return lines.flatMap { $0 + [0x0A] }
    }
}
