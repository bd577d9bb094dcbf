internal import Base
internal import CommandBase
internal import Daemon
internal import EventLoop

/// A `Subprocess` as part of a command: it has the user's environment, ends on Ctrl-C, and fails with
/// a `CommandError`.
struct LocalProgram {
    private let words: [String]
    private let session: CommandContext
    /// Gets the program's standard error, whose last line is also kept for the error.
    var onErrors: ([UInt8]) -> Void = { _ in }
    var environment: [(String, String)] = []

    /// Bytes of standard error that are kept, from its end.
    private static let errorBytes = 1_024

    init(_ words: [String], _ session: CommandContext) {
        (self.words, self.session) = (words, session)
    }

    /// Returns the first line of the output.
    func firstLine() throws(CommandError) -> String {
        var output: [UInt8] = []
        try run { if output.count < LocalProgram.errorBytes { output += $0 } }
        return String(decoding: output.prefix { $0 != UInt8(ascii: "\n") }, as: UTF8.self)
    }

    /// Ctrl-C ends the program and throws, so that the caller can delete its files.
    func run(onOutput: @escaping ([UInt8]) throws(CommandError) -> Void) throws(CommandError) {
        let program = Child.Program(
            words[0], Array(words.dropFirst()),
            environment: session.environment(adding: environment),
            output: .piped, errors: .piped)
        var (done, failure, errors) = (Subprocess?.none, CommandError?.none, [UInt8]())
        let run = Subprocess.start(
            program, timeout: nil, on: session.loop,
            onOutput: { bytes in
                do throws(CommandError) { try onOutput(bytes) } catch { failure = failure ?? error }
            },
            onErrors: {
                onErrors($0)
                errors = Array((errors + $0).suffix(LocalProgram.errorBytes))
            }, then: { done = $0 })
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        _ = session.loop.run(for: CommandBase.Limits.maximumTimeout) {
            done != nil || failure != nil || interrupt.came
        }
        run.cancel()
        if interrupt.came { throw CommandError(.exited(128 + interrupt.number), "interrupted") }
        if let failure { throw failure }
        if let done, done.exit == nil { throw .failed(done.errors) }
        guard done?.status == 0 else { throw .failed(reason(errors)) }
    }

    private func reason(_ errors: [UInt8]) -> String {
        let last = errors.split(separator: UInt8(ascii: "\n")).last
        return "'\(words[0])' failed" + (last.map { ": " + Formatting.line(Array($0)) } ?? "")
    }
}
