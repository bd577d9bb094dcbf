import Base
import Daemon
import EventLoop
import Glibc
import Testing

struct SubprocessTests {
    /// `foreground` restores this setting, which the loops of parallel tests depend on.
    init() { signal(SIGPIPE, SIG_IGN) }

    @Test func statusOutputAndErrorsAreReported() throws {
        try withLoop { loop in
            let done = Subprocess(
                ["sh", "-c", "echo out; echo a >&2; echo b >&2; exit 3"], on: loop)
            #expect(done.status == 3 && done.output == "out\n" && done.errors == "a b")
        }
    }

    @Test func aProgramThatReadsLateGetsAllOfItsInput() throws {
        try withLoop { loop in
            let input = [UInt8](repeating: 1, count: 4 << 20)
            let done = Subprocess(["sh", "-c", "sleep 1.5; wc -c"], input: input, on: loop)
            #expect(done.status == 0 && done.output == "\(input.count)\n")
            #expect(Subprocess(["true"], input: input, on: loop).status == 0)
        }
    }

    @Test func aTimeoutOrAMissingProgramHasNoStatus() throws {
        try withLoop { loop in
            let slow = Subprocess(["sleep", "600"], timeout: .milliseconds(1), on: loop)
            #expect(slow.hasTimedOut && slow.exit == nil && slow.errors.contains("did not finish"))
            let missing = Subprocess(["/no/such/program"], on: loop)
            #expect(missing.exit == nil && missing.errors.contains("/no/such/program"))
        }
    }

    @Test func aGracePeriodSendsSIGTERMBeforeSIGKILL() throws {
        try withLoop { loop in
            // The program reports SIGTERM, but does not exit.
            let script = "trap 'echo term' TERM; while :; do read line; done"
            let program = Child.Program("sh", ["-c", script], input: .piped, output: .piped)
            var (output, done) = ([UInt8](), Subprocess?.none)
            _ = Subprocess.start(
                program, timeout: .milliseconds(500), gracePeriod: .milliseconds(500), on: loop,
                onOutput: { output += $0 }, then: { done = $0 })
            _ = loop.run(for: .seconds(60)) { done != nil }
            #expect(
                done?.hasTimedOut == true && done?.output == "" && output == Array("term\n".utf8))
        }
    }

    @Test func aCancelledRunReportsNothing() throws {
        try withLoop { loop in
            var reports = 0
            for program in [Child.Program("sleep", ["600"]), Child.Program("/no/such/program")] {
                Subprocess.start(program, timeout: nil, on: loop, then: { _ in reports += 1 })
                    .cancel()
            }
            #expect(Subprocess(["true"], on: loop).status == 0 && reports == 0)
        }
    }

    @Test func aForegroundProgramHasOurEnvironmentAndAShellsExitCode() {
        let done = Subprocess.foreground(["sh", "-c", "echo \"$PATH\"; exit 3"], output: .piped)
        #expect(done.exitCode == 3 && done.output == String(cString: getenv("PATH")) + "\n")
        let missing = Subprocess.foreground(["/no/such/program"])
        #expect(missing.exitCode == nil && missing.errors.contains("/no/such/program"))
    }

    @Test func aForegroundProgramCanBeKilledWhileItsCallerBlocksSignals() {
        var (blocked, before, after) = (sigset_t(), sigset_t(), sigset_t())
        sigaddset(&blocked, SIGCHLD)
        sigaddset(&blocked, SIGTERM)
        pthread_sigmask(SIG_BLOCK, &blocked, &before)
        let done = Subprocess.foreground(["sleep", "600"]) { $0.kill(SIGTERM) }
        pthread_sigmask(SIG_SETMASK, &before, &after)
        #expect(done.exitCode == 128 + SIGTERM)
        #expect(sigismember(&after, SIGCHLD) == 1)
    }

    @Test func aStateThatSystemctlCannotReadIsAnError() throws {
        try withLoop { loop in
            let systemctl = Systemctl(root: "/no/such/tree", loop: loop)
            #expect(throws: Systemctl.Failure.self) { try systemctl.isActive("a.service") }
        }
    }
}
