/// Lines between two markers in a file that has other authors too.
struct ManagedBlock: Equatable {
    static let keys = ManagedBlock(name: "keys from the cloud-config")
    static let importedKeys = ManagedBlock(name: "imported keys")
    static let platformKeys = ManagedBlock(name: "keys from the platform")
    static let hosts = ManagedBlock(name: "host name from the cloud-config")

    private let name: String

    private static func lines(_ file: [UInt8]) -> [[UInt8]] {
        let lines = file.split(separator: 0x0A, omittingEmptySubsequences: false).map(Array.init)
        return lines.last?.isEmpty == true ? lines.dropLast() : lines
    }

    private func range(in lines: [[UInt8]]) -> Range<Int>? {
        guard let last = lines.lastIndex(of: Array("# END \(name)".utf8)),
            let first = lines[..<last].lastIndex(of: Array("# BEGIN \(name)".utf8))
        else { return nil }
        return first..<last + 1
    }

    /// Empty when the file has no such block.
    func content(in file: [UInt8]) -> [String] {
        let lines = ManagedBlock.lines(file)
        return lines[range(in: lines) ?? 0..<0].dropFirst().dropLast().map {
            String(decoding: $0, as: UTF8.self)
        }
    }

    /// No content removes the block.
    func setting(_ content: [String], in file: [UInt8]) -> [UInt8] {
        var lines = ManagedBlock.lines(file)
        let present = range(in: lines)
        guard present != nil || !content.isEmpty else { return file }
        let block = content.isEmpty ? [] : ["# BEGIN \(name)"] + content + ["# END \(name)"]
        lines.replaceSubrange(
            present ?? lines.endIndex..<lines.endIndex, with: block.map { Array($0.utf8) })
        return lines.flatMap { $0 + [0x0A] }
    }
}
