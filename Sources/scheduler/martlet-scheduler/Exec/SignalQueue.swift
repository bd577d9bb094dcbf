import Daemon
@unsafe @preconcurrency import Glibc

/// Blocks signals, so that a process without an event loop can wait for them.
struct SignalQueue {
    private var signals = sigset_t()

    init(_ numbers: [Int32]) {
        unsafe sigemptyset(&signals)
        for number in numbers { unsafe _ = sigaddset(&signals, number) }
        unsafe _ = sigprocmask(SIG_BLOCK, &signals, nil)
    }

    /// Nil if none has come in that time.
    func next(milliseconds: Int) -> Int32? {
        var signals = signals
        var span = timespec(tv_sec: milliseconds / 1_000, tv_nsec: milliseconds % 1_000 * 1_000_000)
        let number = unsafe sigtimedwait(&signals, nil, &span)
        return number < 0 ? nil : number
    }

    /// Starts a program that has all signals, and `streams` as its first descriptors. Returns -1 and
    /// sets `errno` on failure.
    func spawn(_ words: [String], streams: [Int32] = []) -> pid_t {
        var (usual, none, all) = (posix_spawnattr_t(), sigset_t(), sigset_t())
        unsafe sigemptyset(&none)
        unsafe sigfillset(&all)
        unsafe posix_spawnattr_init(&usual)
        unsafe posix_spawnattr_setsigmask(&usual, &none)
        unsafe posix_spawnattr_setsigdefault(&usual, &all)
        unsafe posix_spawnattr_setflags(
            &usual, Int16(POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF))
        defer { unsafe _ = posix_spawnattr_destroy(&usual) }
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        defer { unsafe _ = posix_spawn_file_actions_destroy(&actions) }
        for (number, stream) in streams.enumerated() {
            unsafe posix_spawn_file_actions_adddup2(&actions, stream, Int32(number))
        }
        var child: pid_t = 0
        let status = unsafe ProcessFacts.withStrings(words) { words in
            unsafe posix_spawnp(&child, words[0]!, &actions, &usual, words, environ)
        }
        errno = status
        return status == 0 ? child : -1
    }

    /// The child's exit code, as a shell gives it; nil while it runs.
    func exitCode(of child: pid_t) -> Int32? {
        var status: Int32 = 0
        guard unsafe waitpid(child, &status, WNOHANG) == child else { return nil }
        let signal = status & 0x7F
        return signal == 0 ? (status >> 8) & 0xFF : 128 + signal
    }
}
