import Base
import KeyImport

/// What holds for any input. The tests and the fuzzer share it.
enum ImportProperty {
    static func split(_ bytes: [UInt8], blocksOf size: Int = .max, firstLine: Int = 1)
        -> (records: [RecordSplitter.Record], fault: String?)
    {
        var splitter = RecordSplitter(firstLine: firstLine)
        var rest = bytes[...]
        while !rest.isEmpty {
            splitter.add(Array(rest.prefix(size)))
            rest = rest.dropFirst(size)
        }
        splitter.finish()
        var records: [RecordSplitter.Record] = []
        do {
            while let record = try splitter.next() { records.append(record) }
            return (records, nil)
        } catch {
            return (records, error.message)
        }
    }

    static func check(_ bytes: [UInt8]) {
        let whole = split(bytes)
        precondition(split(bytes, blocksOf: 1) == whole, "the blocks' sizes do not matter")
        let lines = whole.records.map(\.completeLines)
        precondition(lines == lines.sorted(), "the line to resume from only advances")
        for json in ([bytes] + whole.records.map(\.bytes)).compactMap({ try? JSON(parsing: $0) }) {
            _ = try? RowEncoding(of: json)
            _ = try? EtcdKeyValue(json)
            _ = try? EtcdRange(json)
            _ = try? EtcdNode.all(in: json)
        }
    }
}
