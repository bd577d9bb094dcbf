/// How much of a unit's output a machine keeps: `MaxSize=` in bytes and `MaxFiles=` of `[X-Log]`.
package struct LogBudget: Equatable, Sendable {
    package static let section = "X-Log"
    package static let standard = LogBudget(fileSize: 16 << 20, files: 4)

    /// The sizes that a journal file can have.
    private static let fileSizes = (512 << 10)...(128 << 20)
    private static let largest = 1 << 50

    package let fileSize: Int
    /// Of all files together.
    package let bytes: Int

    package init(fileSize wanted: Int, files: Int) {
        fileSize = min(max(wanted, Self.fileSizes.lowerBound), Self.fileSizes.upperBound)
        let (product, overflows) = wanted.multipliedReportingOverflow(by: files)
        bytes = overflows ? Self.largest : min(max(product, fileSize), Self.largest)
    }

    /// A value that is not a positive number counts as absent.
    package init(_ file: UnitFile) {
        let number = { (key: String) in
            file.value(Self.section, key).flatMap { Int($0) }.flatMap { $0 > 0 ? $0 : nil }
        }
        let size = number("MaxSize")
        self.init(
            fileSize: size ?? Self.standard.fileSize,
            files: number("MaxFiles") ?? (size == nil ? 4 : 1))
    }
}
