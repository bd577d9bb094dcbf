/// What compose/os/bios/describe-uki has noted in the header of a unified kernel image.
/// The images of earlier releases lack it: GRUB cannot start them, and they take no added arguments.
package struct KernelImage: Equatable, Sendable {
    /// The note lies within this many bytes from the start of the file.
    package static let headerSize = 3 * Limits.sector

    /// The release's own kernel arguments.
    package let commandLine: String

    package init?(header: [UInt8]) {
        let sector = header.prefix(Self.headerSize).dropFirst(2 * Limits.sector)
        guard let line = EnvironmentBlock(String(decoding: sector, as: UTF8.self))["arguments"]
        else { return nil }
        self.init(commandLine: line)
    }

    /// The bytes of its slot: the file system, dm-verity's superblock, and the levels of the hash tree.
    package var rootSize: Int? {
        let words = commandLine.split(separator: " ")
        let argument = words.first { $0.hasPrefix("martlet.verity=") }?.drop { $0 != "=" }
        guard let data = argument.flatMap({ UInt32($0.dropFirst().prefix { $0 != "," }) }) else {
            return nil
        }
        let (block, hashesInBlock) = (4_096, 128)
        let levels = sequence(first: Int(data) / block) {
            $0 > 1 ? ($0 + hashesInBlock - 1) / hashesInBlock : nil
        }
        return (1 + levels.reduce(0, +)) * block
    }

    package init(commandLine: String) {
        self.commandLine = commandLine.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
}
