package import ArgumentParser
internal import Base
internal import Client
package import CommandBase
internal import EventLoop
internal import Wire

package struct RecordingVerb: Verb {
    package static let examples = [
        Example("Save the recent events of a member", "martlet store dump-recording ./m1.rec"),
        Example(
            "Select the member", "martlet store dump-recording ./m2.rec --host 127.0.0.1:2391"),
    ]
    package static var configuration: CommandConfiguration {
        entry(
            "dump-recording", "Save a member's flight recorder to a file, for debugging.",
            more: """
                The recording contains the member's last 65,536 input events, up to 16 MiB by \
                default: client requests and peer messages with their timestamps. It includes keys \
                and values, so protect it like the data itself. 'martlet-simulate --recording \
                FILE' replays it if it goes back to the member's startup, and prints it otherwise.
                """)
    }

    @Argument(help: "The file to write.") package var file: String
    @OptionGroup package var globalOptions: GlobalOptions
    package init() {}

    package func perform(_ session: CommandContext) throws(CommandError) {
        let temporary = file + ".partial"
        let descriptor = try Descriptor.create(temporary)
        do throws(CommandError) {
            let size = try fetch(session, into: descriptor)
            try Descriptor.finish(descriptor, temporary, as: file)
            session.print(
                Rendering.object([("file", .string(file)), ("bytes", .integer(size))]),
                or: "saved the recording to '\(file)' (\(Formatting.size(size)))")
        } catch {
            Descriptor.remove(temporary)
            throw error
        }
    }

    private func fetch(_ session: CommandContext, into descriptor: Int32) throws(CommandError)
        -> Int64
    {
        var (size, checksum) = (UInt64(0), UInt32(0))
        var broken: String?
        let end: RecordingResponse = try session.call("fetch the recording") { client, then in
            client.recording(
                of: nil, session.retryPolicy,
                onPart: { part in
                    size += UInt64(part.part.count)
                    checksum = CRC32C.of(part.part, seed: checksum)
                    if broken == nil { broken = Descriptor.write(part.part, to: descriptor) }
                }, then: then)
        }
        if let broken { throw .failed("cannot write '\(file).partial': \(broken)") }
        guard end.bytes == size, end.checksum == checksum else {
            throw .failed("the received recording is incomplete or corrupt; run the command again")
        }
        return Int64(clamping: size)
    }
}
