internal import Base
internal import ClusterModel
package import CommandBase

/// The file, or the standard output, that a command writes a tar archive to.
package struct ArchiveOutput {
    package typealias Fill = (([UInt8]) throws(CommandError) -> Void) throws(CommandError) -> Void

    private let path: String?
    private let session: CommandContext

    /// Nil and "-" stand for the standard output.
    package init(_ path: String?, _ session: CommandContext) throws(CommandError) {
        (self.path, self.session) = (path == "-" ? nil : path, session)
        if let path = self.path {
            guard !Descriptor.exists(path) else { throw .failed("'\(path)' already exists") }
        } else if session.terminal.out.isTerminal || session.isJSON {
            throw .usage(
                "refusing to write an archive to a terminal, or as JSON. Use --output or a pipe")
        }
    }

    /// `fill` passes the archive to its argument. A file gets its name only when it is complete.
    package func write(_ activity: String, fill: Fill) throws(CommandError) {
        guard let path else {
            _ = try copy(fill, to: "standard output", activity, session.terminal.out.write)
            return
        }
        let file = try Descriptor.create(path + ".partial")
        defer { Descriptor.remove(path + ".partial") }
        let size = try copy(fill, to: "'\(path)'", activity) { Descriptor.write($0, to: file) }
        try Descriptor.finish(file, path + ".partial", as: path)
        session.print(
            JSON(["file": .string(path), "bytes": .integer(size)]),
            or: "wrote '\(path)' (\(Formatting.size(size)))")
    }

    private func copy(
        _ fill: Fill, to name: String, _ activity: String, _ write: @escaping ([UInt8]) -> String?
    ) throws(CommandError) -> Int64 {
        var size: Int64 = 0
        let blocking = BlockingCalls(session)
        let bar = ProgressReporter(session, activity, unit: .bytes) { (size, nil, 0) }
        defer { bar.end() }
        try fill { bytes throws(CommandError) in
            if let reason = try blocking.run({ write(bytes) }) {
                throw reason.isEmpty
                    ? CommandError(.silent, "") : .failed("cannot write to \(name): \(reason)")
            }
            size += Int64(bytes.count)
        }
        return size
    }
}
