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

    package init(commandLine: String) {
        self.commandLine = commandLine.split(whereSeparator: \.isWhitespace).joined(separator: " ")
    }
}
