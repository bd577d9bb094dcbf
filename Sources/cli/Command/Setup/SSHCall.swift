internal import Base
internal import CommandBase
internal import EventLoop
internal import Glibc

/// One run of the system's `ssh`, with the user's environment, while the loop keeps running.
final class SSHCall {
    struct Outcome {
        var output = ""
        var errors = ""
        var status: Int32?

        /// ssh itself has failed, and not the command.
        var isLost: Bool { status == 255 || status == nil }

        /// Nil after success.
        var error: String? {
            guard status != 0 else { return nil }
            let lines = (errors.isEmpty ? output : errors).split(whereSeparator: \.isNewline)
            return lines.last { $0.first != "@" }.map { String($0).printable }
                ?? "the connection has ended"
        }
    }

    private var outcome = Outcome()
    private var then: ((Outcome) -> Void)?
    private var child: Child?
    private var timer: Timer?
    private var received: [[UInt8]] = [[], []]
    /// The exit, and the ends of its two outputs.
    private var awaited = 3
    private var file: Int32?
    /// The bytes of the file that ssh has been given.
    private(set) var sent = 0

    /// The input is `input`, followed by the file at `path`.
    init(
        _ arguments: [String], input: [UInt8] = [], path: String? = nil, _ session: CommandContext,
        then: @escaping (Outcome) -> Void
    ) {
        self.then = then
        let program = Child.Program(
            "ssh", arguments, environment: session.environment(adding: []), input: .piped,
            output: .piped, errors: .piped)
        timer = Timer(on: session.loop) { _ in self.finish() }
        do {
            file = try path.map(Descriptor.openToRead)
            child = try Child.start(on: session.loop, program) { self.exited($0) }
        } catch {
            (outcome.status, received[1]) = (
                127, Array("\((error as? CommandError)?.message ?? "\(error)")".utf8)
            )
            timer?.start(after: .seconds(0))
            return
        }
        if path == nil { timer?.start(after: Limits.call) }
        for (index, stream) in [child?.output, child?.errors].enumerated() {
            collect(stream, index)
        }
        child?.input?.send { $0 += input }
        sendFile()
    }

    private func collect(_ stream: EventLoop.Stream?, _ index: Int) {
        stream?.onRead = { piece in
            if self.received[index].count < Limits.output { self.received[index] += piece.array }
            return piece.count
        }
        stream?.onEnd = { _ in self.arrived() }
        stream?.resumeReading()
    }

    private func sendFile() {
        guard then != nil, let input = child?.input else { return }
        guard let file, let piece = try? Descriptor.read(from: file, limit: Limits.upload).get(),
            !piece.isEmpty
        else { return input.finish() }
        sent += piece.count
        input.send { $0 += piece }
        input.whenBuffered(atMost: Limits.upload / 2) { self.sendFile() }
    }

    /// A proxy command may keep the outputs open.
    private func exited(_ exit: Child.Exit) {
        if case .status(let code) = exit { outcome.status = code }
        timer?.start(after: .seconds(1))
        arrived()
    }

    private func arrived() {
        awaited -= 1
        if awaited == 0 { finish() }
    }

    private func finish() {
        guard let then = then.take() else { return }
        if outcome.status == nil, received[1].isEmpty {
            received[1] = Array("ssh does not finish".utf8)
        }
        child?.kill(SIGTERM)
        for stream in [child?.input, child?.output, child?.errors] { stream?.close() }
        timer.take()?.close()
        file.take().map(Descriptor.close)
        outcome.output = String(decoding: received[0], as: UTF8.self)
        outcome.errors = String(decoding: received[1], as: UTF8.self)
        then(outcome)
    }
}
