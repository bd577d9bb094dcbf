internal import Base
internal import CommandBase
internal import EventLoop
internal import Glibc

/// Runs a program of the workstation with the user's environment, while the loop keeps running.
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
        var (exit, failure) = (Child.Exit?.none, CommandError?.none)
        let child: Child
        do { child = try Child.start(on: session.loop, program) { exit = $0 } } catch {
            throw .failed(error.description)
        }
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        var (errors, open) = ([UInt8](), 2)
        let onEnd = { open -= 1 }
        follow(child.errors, onEnd: onEnd) {
            onErrors($0)
            errors = Array((errors + $0).suffix(LocalProgram.errorBytes))
        }
        follow(child.output, onEnd: onEnd) { bytes in
            do throws(CommandError) { try onOutput(bytes) } catch { failure = failure ?? error }
        }
        let isOver = session.loop.run(for: CommandBase.Limits.maximumTimeout) {
            (exit != nil && open == 0) || failure != nil || interrupt.came
        }
        child.kill(SIGTERM)
        for stream in [child.output, child.errors] { stream?.close() }
        if interrupt.came { throw CommandError(.exited(128 + interrupt.number), "interrupted") }
        if let failure { throw failure }
        guard isOver, exit == .status(0) else { throw .failed(reason(errors)) }
    }

    private func follow(
        _ stream: EventLoop.Stream?, onEnd: @escaping () -> Void,
        onRead: @escaping ([UInt8]) -> Void
    ) {
        stream?.onRead = { piece in
            onRead(piece.array)
            return piece.count
        }
        stream?.onEnd = { _ in onEnd() }
        stream?.resumeReading()
    }

    private func reason(_ errors: [UInt8]) -> String {
        let last = errors.split(separator: UInt8(ascii: "\n")).last
        return "'\(words[0])' failed" + (last.map { ": " + Formatting.line(Array($0)) } ?? "")
    }
}
