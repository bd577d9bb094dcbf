package import Base
package import CommandBase
internal import Daemon

/// The output of a command on a machine, which runs only a little ahead of its reader.
///
/// The command's input is one line with the request, and then one byte for each step that was read.
package final class RemoteStream {
    private static let step = 1 << 20
    private static let window = 4 * step

    private let call: ShellCall
    private var unacknowledged = 0

    package init(
        _ arguments: [String], request: [UInt8], on shell: MachineShell, silence: Instant.Span
    )
        throws(CommandError)
    {
        call = try ShellCall(arguments, on: shell, silence: silence)
        try call.write(request + [0x0A])
    }

    /// Returns no bytes once the command has succeeded.
    package func read() throws(CommandError) -> [UInt8] {
        let bytes = try call.read()
        if bytes.isEmpty { try call.finish() }
        unacknowledged += bytes.count
        try call.write([UInt8](repeating: 0, count: unacknowledged / RemoteStream.step))
        unacknowledged %= RemoteStream.step
        return bytes
    }

    /// The command's side. `open` gets the request, and its result returns no bytes at the end.
    package static func serve(_ open: ([UInt8]) throws -> () throws -> [UInt8]) throws {
        let (input, output) = (FileDescriptor(borrowing: 0), FileDescriptor(borrowing: 1))
        func receive() throws -> [UInt8] {
            let bytes = try input.read(limit: 4_096)
            guard !bytes.isEmpty else { throw CommandError.failed("the connection was lost") }
            return bytes
        }
        var (request, credit) = ([UInt8](), window)
        while request.last != 0x0A, request.count < window { request += try receive() }
        let next = try open(request)
        while case let bytes = try next(), !bytes.isEmpty {
            while credit <= 0 { credit += try receive().count * step }
            try output.writeAll(bytes)
            credit -= bytes.count
        }
    }
}
