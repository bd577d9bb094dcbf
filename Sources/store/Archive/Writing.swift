package import Base

extension Archive {
    /// A backup in the making: what it returns belongs at the end of the file, in order.
    package struct Writing: Equatable, Sendable {
        private var chain: UInt32 = 0
        private var hash: UInt64 = 0
        package private(set) var totals = Totals()

        package init() {}

        /// The first bytes of the file.
        package mutating func begin(_ header: Header) -> [UInt8] {
            var bytes: [UInt8] = []
            bytes.append(little: Archive.headerMagic)
            bytes.append(little: Limits.format)
            bytes.append(little: header.kind.rawValue)
            for word in [
                header.cluster, header.member, header.from.index, header.from.term,
                header.mark.index,
                header.mark.term, UInt64(bitPattern: header.revision), header.digest,
                header.clusterTime, header.wallTime,
            ] { bytes.append(little: word) }
            chain = CRC32C.of(bytes)
            bytes.append(little: chain)
            hash = Hash64.of(bytes)
            return bytes
        }

        /// The head of a block; its content comes right behind it.
        package mutating func block(_ content: Bytes) -> [UInt8] {
            precondition(!content.isEmpty && content.count <= Limits.block, "a block out of size")
            var head: [UInt8] = []
            head.append(little: Archive.blockMagic)
            head.append(little: UInt32(truncatingIfNeeded: totals.blocks))
            head.append(little: UInt32(content.count))
            chain = CRC32C.of(content, seed: CRC32C.of(head, seed: chain))
            head.append(little: chain)
            hash = Hash64.of(content, seed: Hash64.of(head, seed: hash))
            totals.blocks += 1
            totals.bytes += UInt64(content.count)
            return head
        }

        /// The last bytes of the file.
        package func end() -> [UInt8] {
            var bytes: [UInt8] = []
            for word in [Archive.trailerMagic, totals.blocks, totals.bytes, hash] {
                bytes.append(little: word)
            }
            bytes.append(little: CRC32C.of(bytes))
            return bytes
        }
    }
}
