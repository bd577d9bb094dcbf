/// What is known of a block device, and whether it may be installed on.
package struct TargetDisk: Equatable, Sendable {
    /// This many bytes are read from the start of the disk.
    package static let sampleSize = 1 << 20
    package static let smallest = 2 << 30

    private let isPartition: Bool
    private let size: Int
    private let isReadable: Bool
    /// What the disk holds, such as `ext4, gpt`; nil for a blank disk.
    package let data: String?

    /// `signatures` are the types that wipefs(8) finds.
    package init(isPartition: Bool, size: Int, sample: [UInt8], signatures: [String]) {
        self.isPartition = isPartition
        self.size = size
        isReadable = sample.count == Self.sampleSize
        let unknown: String? = sample.contains { $0 != 0 } ? "unknown data" : nil
        data = signatures.isEmpty ? unknown : Set(signatures).sorted().joined(separator: ", ")
    }

    package func refusal(mayWipe: Bool) -> String? {
        if isPartition { return "it is a partition; name the whole disk" }
        guard isReadable, size >= Self.smallest else {
            return "it is unreadable, or smaller than \(Self.smallest >> 30) GiB"
        }
        guard let data, !mayWipe else { return nil }
        return "it has data (\(data)). To erase all of it, add --wipe"
    }
}
