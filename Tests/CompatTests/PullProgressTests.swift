import Base
import Compat
import Testing

struct PullProgressTests {
    /// Returns the first of 600 seconds at which the pull counts as stalled. In every second podman
    /// reads `download` bytes at once, and makes the five reads of 8 bytes that it makes when idle.
    private func stall(locks: String = "", download: (UInt64) -> UInt64) -> UInt64? {
        var progress = PullProgress(of: 77, at: .zero)
        var (bytes, reads) = (UInt64(150_114), UInt64(242))
        for second in UInt64(0)..<600 {
            bytes += 40 + download(second)
            reads += download(second) > 0 ? 7 : 5
            let io =
                "rchar: \(bytes)\nwchar: \(second * 40)\nsyscr: \(reads)\nsyscw: \(second * 5)\n"
            if progress.isStalled(io: io, locks: locks, at: .zero + .seconds(second)) {
                return second
            }
        }
        return nil
    }

    @Test func aPullStalls60SecondsAfterItsLastData() {
        #expect(stall { _ in 0 } == 60)
        #expect(stall { $0 <= 100 ? 1 << 20 : 0 } == 160)
        #expect(
            PullProgress.failure(pulling: "a").message == "cannot pull 'a': no progress for 60 s")
    }

    @Test func aSlowDownloadGoesOn() {
        #expect(stall { _ in 200 } == nil)
        #expect(stall { $0 % 59 == 0 ? 1_400 : 0 } == nil)
    }

    @Test(arguments: [(77, 78, true), (78, 77, false)])
    func waitingForALockIsNoStall(holder: Int, waiter: Int, stalls: Bool) {
        let locks = """
            1: POSIX  ADVISORY  WRITE \(holder) 08:01:52 0 EOF
            1: -> POSIX  ADVISORY  WRITE \(waiter) 08:01:52 0 EOF
            """
        let second = stall(locks: locks) { _ in 0 }
        #expect((second != nil) == stalls)
    }

    @Test func withoutCountersAPullGoesOn() {
        var progress = PullProgress(of: 77, at: .zero)
        let isStalled = progress.isStalled(io: "", locks: "", at: .zero + .seconds(600))
        #expect(!isStalled)
    }
}
