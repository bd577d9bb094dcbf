internal import Base
internal import Client
package import ClusterModel
package import CommandBase
internal import EventLoop
internal import Glibc
package import Tickets
internal import UserOperations
package import Wire

/// A command on a machine, with our terminal or our pipes as its own.
package final class RemoteCommand {
    private let session: CommandContext
    private let client: Client
    /// As in "cannot run a command in 'web.service'".
    private let what: String
    private let machine: String
    private let address: Address
    private let hasTerminal: Bool
    private let hidesCommand: Bool
    private var outcome: Result<UInt32, ClientFailure>?
    private var remoteCall: TicketedCall?
    private var input: StandardInputReader?
    private var resized: Signals?
    private var detachment = DetachSequence()
    private var hasLeft = false
    private var unwritten: [MachineOutput] = []
    /// What the command reads; nil for nothing. A terminal is always read.
    var source: Int32?
    /// It gets the standard output in place of ours, and returns false to end the command.
    var sink: (([UInt8]) -> Bool)?

    package init(
        _ session: CommandContext, _ what: String, on machine: String, _ view: ClusterView,
        wantsTerminal: Bool
    ) throws(CommandError) {
        self.session = session
        (self.what, source) = (what, session.terminal.input)
        self.machine = machine
        hidesCommand = view.machines[machine]?.takesSecretFiles == true
        client = try session.client()
        address = try CommandError.mapping(view.agentAddress(of: machine))
        hasTerminal =
            wantsTerminal && session.terminal.inputIsTerminal && session.terminal.out.isTerminal
    }

    private var window: Window {
        let size = session.terminal.size
        return Window(columns: UInt32(clamping: size.columns), rows: UInt32(clamping: size.rows))
    }

    /// Its exit code is ours. `options` has those for a container.
    package func run(
        _ purpose: Ticket.Purpose, _ arguments: [String], options: CallTicket = CallTicket()
    ) throws(CommandError) {
        var ticket = options
        ticket.arguments = arguments
        ticket.terminal = hasTerminal ? session.variable("TERM") ?? "dumb" : ""
        if let fault = ticket.fault { throw .usage(fault) }
        let interrupt = Interrupt(session)
        defer { interrupt.close() }
        let call = TicketedCall(
            client, to: address, purpose, on: machine, ticket, hasTerminal ? window : nil,
            hidesCommand: hidesCommand,
            onOutput: { [weak self] in self?.unwritten.append($0) },
            then: { [weak self] in self?.outcome = $0 }
        )
        self.remoteCall = call
        call.holdsCredit = true
        call.onStart = { [weak self] in self?.begin() }
        interrupt.onCome = { [weak self, unowned interrupt] in self?.pass(interrupt.number) }
        defer { end() }
        let blocking = BlockingCalls(session)
        while outcome == nil || !unwritten.isEmpty, !hasLeft {
            _ = session.loop.run(for: .seconds(3_600)) {
                self.outcome != nil || self.hasLeft || !self.unwritten.isEmpty
            }
            if !unwritten.isEmpty { call.call?.consume { write(through: blocking) } }
        }
        try leave()
    }

    private func leave() throws(CommandError) {
        end()
        if outcome == nil {
            remoteCall?.cancel()
            // The cancellation still has to be sent.
            _ = session.loop.run(for: .milliseconds(50)) { false }
        }
        // A closed pipe has no reason. It interrupts the command, unless that has ended.
        let writeError = session.terminal.writeError
        if writeError?.isEmpty == false { try session.finish() }
        guard let outcome, unwritten.isEmpty || writeError != nil else {
            throw CommandError(.exited(130), "")
        }
        switch outcome {
        case .success(0): return
        case .success(let code): throw CommandError(.exited(Int32(truncatingIfNeeded: code)), "")
        case .failure(let failure):
            throw CommandError(.agent(what, on: machine, address, failure), session)
        }
    }

    private func end() {
        input?.close()
        input = nil
        resized?.close()
        resized = nil
        if hasTerminal { session.terminal.endRaw() }
    }

    // MARK: Input and output

    /// The reader may be slow. Our leases and connections must stay alive meanwhile.
    private func write(through blocking: BlockingCalls) {
        let (terminal, all) = (session.terminal, exchange(&unwritten, with: []))
        if let sink, !all.allSatisfy({ $0.output.isEmpty || sink($0.output) }) { hasLeft = true }
        let parts = sink == nil ? all : all.map { MachineOutput(errors: $0.errors) }
        let failure = try? blocking.run { [out = terminal.out, err = terminal.err] () -> String? in
            for part in parts {
                if !part.output.isEmpty, let reason = out.write(part.output) { return reason }
                if !part.errors.isEmpty { _ = err.write(part.errors) }
            }
            return nil
        }
        terminal.record(writeError: failure)
        if failure != nil { hasLeft = true }
    }

    private func begin() {
        if hasTerminal {
            _ = session.terminal.beginRaw()
            resized = try? Signals(on: session.loop, SIGWINCH) { [weak self] in
                guard let self else { return }
                remoteCall?.call?.resize(window)
            }
        }
        guard let descriptor = hasTerminal ? session.terminal.input : source else {
            remoteCall?.call?.end()
            return
        }
        input = StandardInputReader(descriptor, on: session.loop) { [weak self] in
            self?.typed($0) ?? false
        }
        remoteCall?.call?.onRoom = { [weak self] in self?.input?.resume() }
    }

    /// Nil: that was all. Whether there is room for more.
    private func typed(_ bytes: [UInt8]?) -> Bool {
        guard let call = remoteCall?.call else { return false }
        guard let bytes else {
            call.end()
            return false
        }
        if hasTerminal, detachment.feed(bytes, at: session.loop.now) {
            hasLeft = true
            return false
        }
        call.type(bytes)
        return !call.isFull
    }

    /// The first Ctrl-C is the command's; with the second one it is hung up.
    private func pass(_ number: Int32) {
        guard number == SIGINT, !wasInterrupted, let call = remoteCall?.call else {
            hasLeft = true
            return
        }
        wasInterrupted = true
        call.signal(number)
    }

    private var wasInterrupted = false
}

/// Reads standard input (a terminal, a file or a pipe) with backpressure.
private final class StandardInputReader {
    private let loop: Loop
    private let descriptor: Int32
    private var stream: EventLoop.Stream?
    /// Receives a chunk, or nil at the end of input. Returns false to pause reading.
    private var onBytes: ((([UInt8]?) -> Bool))?
    private var isReading = false

    private static let block = 16 * 1024

    init(_ descriptor: Int32, on loop: Loop, _ onBytes: @escaping ([UInt8]?) -> Bool) {
        self.loop = loop
        self.descriptor = descriptor
        self.onBytes = onBytes
        guard let own = Descriptor.waitable(descriptor) else {
            resume()
            return
        }
        stream = try? Stream(adopting: own, .unix, on: loop, peer: "standard input")
        stream?.onRead = { [weak self] in self?.read($0) ?? $0.count }
        stream?.onEnd = { [weak self] _ in _ = self?.onBytes?(nil) }
        resume()
    }

    private func read(_ bytes: Bytes) -> Int {
        let count = min(bytes.count, StandardInputReader.block)
        let wantsMore = onBytes?(bytes.extracting(0..<count).array) ?? false
        if !wantsMore { stream?.pauseReading() }
        guard wantsMore, count < bytes.count else { return count }
        return count + read(bytes.extracting(count...))
    }

    func resume() {
        if let stream {
            if stream.isPaused { stream.resumeReading() }
        } else if !isReading {
            isReading = true
            loop.nextTurn { [weak self] in self?.readFile() }
        }
    }

    /// A regular file is always readable, so this reads one chunk per loop iteration.
    private func readFile() {
        isReading = false
        guard let onBytes else { return }
        guard
            case .success(let bytes) = Descriptor.read(
                from: descriptor, limit: StandardInputReader.block),
            !bytes.isEmpty
        else {
            self.onBytes = nil
            _ = onBytes(nil)
            return
        }
        if onBytes(bytes) { resume() }
    }

    func close() {
        onBytes = nil
        stream?.close()
        stream = nil
    }
}
