import Balance
import Daemon
import EventLoop
import Relay

/// Has the kernel send callers of this machine on by itself, where a route takes nothing more. Our own
/// doors stay open behind it: whoever the kernel does not send on is served as ever.
final class ShortcutsDesk {
    private enum State {
        /// What a former life has told the kernel holds, until all is known that is offered. → `idle`
        case waiting
        /// → `busy` when something changes.
        case idle
        /// → `idle`; → `over` when the kernel refuses all.
        case busy
        case over
    }

    private let loop: Loop
    private let log: Log
    private let filter: PacketFilter
    private var ruleset = Ruleset()
    private var state = State.waiting
    private var hasFailed = false
    private var hasSpoken = false

    init(on loop: Loop, _ log: Log) {
        self.loop = loop
        self.log = log
        filter = PacketFilter(on: loop)
    }

    func set(_ route: Frontend, _ shortcut: Shortcut?, present: [Backend]) {
        ruleset.set("\(route.transport) \(route.address)", shortcut, present: present)
        // What changes in one turn is told together.
        loop.nextTurn { [weak self] in self?.push() }
    }

    /// All that is offered is known.
    func begin() {
        filter.run(Ruleset.question) { [weak self] complaint in
            guard let self, case .waiting = state else { return }
            ruleset.isOpener = complaint == nil || PacketFilter.letsLoopbackPass == false
            state = .idle
            push()
        }
    }

    private func push() {
        guard case .idle = state else { return }
        guard let commands = ruleset.next() else { return forget() }
        state = .busy
        filter.run(commands) { [weak self] in self?.heard($0) }
    }

    private func heard(_ complaint: String?) {
        guard case .busy = state else { return }
        state = .idle
        if let complaint {
            // Somebody may have emptied the kernel's tables. All of it at once must do.
            guard !hasFailed else { return giveUp(complaint) }
            hasFailed = true
            ruleset.isLost()
        } else {
            hasFailed = false
            guard PacketFilter.letLoopbackPass(true) else {
                return giveUp("'\(PacketFilter.setting)' cannot be set")
            }
            if !hasSpoken { log.info("the kernel sends callers of this machine on by itself") }
            hasSpoken = true
        }
        push()
    }

    private func forget() {
        for place in ruleset.takeGone() {
            guard let address = SocketAddress(literal: place.address, port: place.port) else {
                continue
            }
            filter.forget(address)
        }
    }

    private func giveUp(_ why: String) {
        log.warning("the kernel does not send callers on by itself: \(why). All routes are relayed")
        end()
    }

    private func end() {
        state = .over
        filter.end(Ruleset.end, isOpener: ruleset.isOpener, or: Ruleset.question)
    }

    /// What the kernel was told stays, and connections with it, when this process is to come back.
    func close(comesBack: Bool) {
        if !comesBack { end() }
        state = .over
    }
}
