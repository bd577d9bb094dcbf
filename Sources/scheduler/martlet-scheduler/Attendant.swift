import CLinux
@unsafe @preconcurrency import Glibc

/// A program that systemd runs for us, and that looks after one command of somebody far away.
///
/// Picture a chaperon. She goes in with the guest, passes on what he is told from outside, and sees to it that
/// he and all whom he has brought leave when he is done, or when the line to whoever sent him is dead.
///
/// For a command beside a unit she first makes a cgroup inside the unit's own, so that its limits hold, and
/// sends `Visitor` there, who takes on the unit's namespaces, user and environment.
struct Attendant {
    /// How this program is told to be one.
    static let word = "attend"

    /// What is looked after; nil when this process is something else.
    static func leave(_ arguments: [String]) -> Int32? {
        guard arguments.count > 2 else { return nil }
        switch arguments[1] {
        case word:
            var attendant = Attendant(House(arguments.dropFirst(2)))
            return attendant.run()
        case Visitor.word: return Visitor(House(arguments.dropFirst(2))).run()
        default: return nil
        }
    }

    private let house: House
    private var own = ""
    private var asked: Int?

    private init(_ house: House) { self.house = house }

    /// How long the command may take to end when its line is dead, in seconds.
    private static let patience = 3
    private static let heard = [SIGCHLD, SIGHUP, SIGINT, SIGTERM]

    private mutating func run() -> Int32 {
        var signals = sigset_t()
        unsafe sigemptyset(&signals)
        for number in Attendant.heard { unsafe _ = sigaddset(&signals, number) }
        unsafe _ = sigprocmask(SIG_BLOCK, &signals, nil)
        own = house.isUnit ? house.cgroup : House.ownCgroup
        if house.isUnit, unsafe mkdir(own, 0o755) != 0, errno != EEXIST {
            return House.complain("cannot make a place beside the unit", 126)
        }
        defer { if house.isUnit { clear() } }
        if house.isUnit { house.enterProcesses() }
        let child = begin()
        guard child > 0 else {
            return House.complain("cannot run '\(house.command[0])'", errno == ENOENT ? 127 : 126)
        }
        return attend(child, signals)
    }

    /// The command itself, or who brings it into the unit.
    private func begin() -> pid_t {
        let words = house.isUnit ? [House.program, Visitor.word] + house.words : house.command
        var usual = posix_spawnattr_t()
        var none = sigset_t()
        var all = sigset_t()
        unsafe sigemptyset(&none)
        unsafe sigfillset(&all)
        unsafe posix_spawnattr_init(&usual)
        unsafe posix_spawnattr_setsigmask(&usual, &none)
        unsafe posix_spawnattr_setsigdefault(&usual, &all)
        unsafe posix_spawnattr_setflags(
            &usual, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        defer { unsafe _ = posix_spawnattr_destroy(&usual) }
        var child: pid_t = 0
        let status = unsafe House.withStrings(words) { words in
            unsafe posix_spawnp(&child, words[0]!, nil, &usual, words, environ)
        }
        errno = status
        return status == 0 ? child : -1
    }

    private mutating func attend(_ child: pid_t, _ signals: sigset_t) -> Int32 {
        var signals = signals
        while true {
            var second = timespec(tv_sec: 1, tv_nsec: 0)
            let number = unsafe sigtimedwait(&signals, nil, &second)
            if number == SIGCHLD {
                var status: Int32 = 0
                guard unsafe waitpid(child, &status, WNOHANG) == child else { continue }
                let signal = status & 0x7F
                return signal == 0 ? (status >> 8) & 0xFF : 128 + signal
            }
            // On a terminal Ctrl-C has reached all who are to hear it.
            if number == SIGINT, !house.hasTerminal { tell(SIGINT) }
            if number == SIGTERM || number == SIGHUP || (number < 0 && isLineDead) { hangUp() }
        }
    }

    /// What it writes would be read by nobody.
    private var isLineDead: Bool {
        var line = pollfd(fd: 1, events: 0, revents: 0)
        return unsafe poll(&line, 1, 0) > 0
            && line.revents & Int16(POLLERR | POLLHUP | POLLNVAL) != 0
    }

    private mutating func hangUp() {
        let now = time(nil)
        let isPatient = now - (asked ?? now) < Attendant.patience
        if asked == nil { asked = now }
        tell(isPatient ? SIGHUP : SIGKILL)
        if isPatient { tell(SIGTERM) }
        // Who is stopped hears nothing.
        tell(SIGCONT)
    }

    /// To the command and all that it has started.
    private func tell(_ number: Int32) {
        for process in House.processes(in: own) where process != getpid() {
            kill(process, number)
        }
    }

    /// Nobody stays when the command has ended.
    private func clear() {
        for _ in 0..<100 {
            tell(SIGKILL)
            if unsafe rmdir(own) == 0 || errno == ENOENT { return }
            _ = poll(nil, 0, 10)
        }
    }
}
