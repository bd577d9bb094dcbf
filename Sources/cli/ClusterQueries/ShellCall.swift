internal import Base
internal import Client
internal import ClusterModel
internal import CommandBase
internal import EventLoop
internal import Tickets
internal import UserOperations
internal import Wire

/// A command that runs on a machine, with calls that wait for its input and output.
final class ShellCall {
    private let shell: MachineShell
    private let address: Address
    private let silence: Instant.Span
    private var call: TicketedCall?
    private var (output, errors) = ([UInt8](), [UInt8]())
    private var outcome: Result<UInt32, ClientFailure>?

    /// The bytes of a command's messages that are kept.
    private static let errorBytes = 4_096
    private static let inputBytes = 256 << 10

    init(
        _ arguments: [String], _ purpose: Ticket.Purpose = .shell, on shell: MachineShell,
        silence: Instant.Span
    ) throws(CommandError) {
        self.shell = shell
        self.silence = shell.session.globalOptions.timeout?.span ?? silence
        address = try CommandError.mapping(shell.view.agentAddress(of: shell.machine))
        call = TicketedCall(
            try shell.session.client(), to: address, purpose, on: shell.machine,
            CallTicket(arguments: arguments),
            hidesCommand: shell.view.machines[shell.machine]?.takesSecretFiles == true,
            onOutput: { [weak self] part in
                guard let self else { return }
                output += part.output
                errors += part.errors.prefix(ShellCall.errorBytes - errors.count)
            }, then: { [weak self] in self?.outcome = $0 })
    }

    deinit { call?.cancel() }

    var hasEnded: Bool { outcome != nil }

    private func wait(until isReady: () -> Bool) throws(CommandError) {
        guard shell.session.loop.run(for: silence, until: { outcome != nil || isReady() }) else {
            throw .failed("'\(shell.machine)' has not finished in time. Try a longer --timeout")
        }
    }

    /// Returns no bytes once the command has ended.
    func read() throws(CommandError) -> [UInt8] {
        try wait { !output.isEmpty }
        return exchange(&output, with: [])
    }

    /// Returns false if the command has ended.
    @discardableResult
    func write(_ bytes: [UInt8]) throws(CommandError) -> Bool {
        for start in stride(from: 0, to: bytes.count, by: ShellCall.inputBytes) {
            try wait { call?.call?.isFull == false }
            guard outcome == nil else { return false }
            call?.call?.type(Array(bytes[start...].prefix(ShellCall.inputBytes)))
        }
        return true
    }

    func endInput() throws(CommandError) {
        try wait { call?.call != nil }
        call?.call?.end()
    }

    func exit() throws(CommandError) -> MachineShell.Exit {
        try wait { false }
        switch outcome! {
        case .success(let code):
            let lines = String(decoding: errors, as: UTF8.self).split(separator: "\n")
            return .init(
                code: code,
                message: lines.map { String($0.trimmingPrefix("martlet: ")).printable }.joined(
                    separator: "; "))
        case .failure(let failure):
            throw CommandError(
                .agent("run a command on '\(shell.machine)'", on: shell.machine, address, failure),
                shell.session)
        }
    }

    /// Throws unless the command succeeds.
    func finish() throws(CommandError) {
        let exit = try exit()
        guard exit.code != 0 else { return }
        throw .failed(
            "on '\(shell.machine)': \(exit.message.isEmpty ? "the command ended with code \(exit.code)" : exit.message)"
        )
    }
}
