internal import Base
internal import Client
internal import EventLoop

/// Ends a command whose certificates have stopped working, as after a rotation of the CA that has
/// not replaced its files. It would otherwise retry for ever.
final class Lockout {
    private let terminal: Terminal
    private let loop: Loop
    private var since: Instant?

    private init(terminal: Terminal, loop: Loop) {
        self.terminal = terminal
        self.loop = loop
    }

    static func watch(_ client: Client, _ terminal: Terminal) {
        let lockout = Lockout(terminal: terminal, loop: client.loop)
        client.onConnected = { lockout.since = nil }
        client.onLockedOut = lockout.rejected
    }

    /// The command first gets to end as it does on Ctrl-C.
    private func rejected(_ reason: String) {
        let start = since ?? loop.now
        since = start
        guard loop.now.since(start) >= Limits.lockout else { return }
        since = nil
        if !terminal.isAborted {
            terminal.isAborted = true
            terminal.flush()
            terminal.eraseBar()
            terminal.printError(
                "martlet: this command's credentials no longer work: \(reason). If the cluster's CA "
                    + "was rotated, get new credentials and run the command again")
            if let interrupt = terminal.interrupt { return interrupt() }
        }
        Descriptor.exitProcess(1)
    }
}
