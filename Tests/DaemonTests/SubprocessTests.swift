import Base
import Daemon
import EventLoop
import Testing

struct SubprocessTests {
    @Test func statusOutputAndErrorsAreReported() throws {
        try withLoop { loop in
            let done = Subprocess(
                ["sh", "-c", "echo out; echo a >&2; echo b >&2; exit 3"], on: loop)
            #expect(done.status == 3 && done.output == "out\n" && done.errors == "a b")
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

    @Test func aStateThatSystemctlCannotReadIsAnError() throws {
        try withLoop { loop in
            let systemctl = Systemctl(root: "/no/such/tree", loop: loop)
            #expect(throws: Systemctl.Failure.self) { try systemctl.isActive("a.service") }
        }
    }
}
