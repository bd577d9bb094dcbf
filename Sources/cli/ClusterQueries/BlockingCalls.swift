internal import Base
package import CommandBase
internal import EventLoop

/// Makes calls that block, such as writes to a pipe or a bucket, on a thread. The loop runs meanwhile,
/// or the other side would take its connections for dead.
package final class BlockingCalls {
    /// The loop's thread does not touch it until the call has returned.
    private final class Call<Value>: @unchecked Sendable {
        let body: () throws(CommandError) -> Value
        var result: Result<Value, CommandError>?

        init(_ body: @escaping () throws(CommandError) -> Value) { self.body = body }
    }

    private let loop: Loop
    private let worker: Worker<Void>

    package init(_ session: CommandContext) {
        loop = session.loop
        worker = Worker(on: loop, name: "transfer") {}
    }

    deinit { worker.close() }

    package func run<Value>(_ body: @escaping () throws(CommandError) -> Value) throws(CommandError)
        -> Value
    {
        let call = Call(body)
        var isDone = false
        worker.perform({ _ in call.result = Result(catching: call.body) }, then: { isDone = true })
        while !loop.run(for: .seconds(3_600), until: { isDone }) {}
        return try call.result!.get()
    }

    /// Returns a function that gives the archive's next bytes, and none at its end.
    package func archiveReader(from input: Int32) -> () throws(CommandError) -> [UInt8] {
        var isFirst = true
        return { [self] () throws(CommandError) in
            switch try run({ Descriptor.read(from: input, limit: 1 << 20) }) {
            case .failure(let reason): throw .failed("cannot read the archive: \(reason.message)")
            case .success(let bytes):
                guard !exchange(&isFirst, with: false) || !bytes.isEmpty else {
                    throw .failed("the archive is empty")
                }
                return bytes
            }
        }
    }
}
