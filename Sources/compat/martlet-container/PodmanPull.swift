import Base
import Compat
import Containers
import EventLoop
import Glibc

/// Runs `podman pull`, and stops it when it stalls or meets the registry's rate limit.
final class PodmanPull {
    private let image: String
    private let loop = Loop()
    private var progress: PullProgress?
    /// Why podman was told to stop.
    private var failure: Failure?
    private var exit: Child.Exit?
    private var hasLogEnded = false
    private var partialLine: [UInt8] = []

    init(_ image: String) { self.image = image }

    func run() throws(Failure) {
        let program = Child.Program(
            ContainerPaths.podman, ["--log-level=debug", "pull", "--quiet", "--", image],
            output: .nothing, errors: .piped)
        let podman: Child
        do throws(LoopFailure) {
            podman = try Child.start(on: loop, program) { self.exit = $0 }
        } catch {
            throw Failure(error.description, exitCode: 125)
        }
        podman.errors?.onRead = { bytes in
            self.read(bytes.array, from: podman)
            return bytes.count
        }
        podman.errors?.onEnd = { _ in self.hasLogEnded = true }
        podman.errors?.resumeReading()
        Timer(on: loop) { _ in self.check(podman) }.start(every: .seconds(1))
        // A credential helper may outlive a podman that was stopped, and keep the log open.
        while !loop.run(
            for: .seconds(60), until: { exit != nil && (hasLogEnded || failure != nil) })
        {}
        podman.errors?.close()
        loop.stop()
        loop.run()
        if let failure { throw failure }
        guard case .status(0)? = exit else { throw Failure("") }
    }

    private func read(_ bytes: [UInt8], from podman: Child) {
        var lines = (partialLine + bytes).split(separator: 0x0A, omittingEmptySubsequences: false)
        partialLine = Array(lines.removeLast())
        for line in lines.map({ String(decoding: $0, as: UTF8.self) }) where failure == nil {
            if PullLog.isShown(line) { ThisProcess.printError(line) }
            if let limit = PullLog.rateLimit(in: line, pulling: image) { stop(podman, limit) }
        }
    }

    private func check(_ podman: Child) {
        guard exit == nil else { return }
        guard failure == nil else { return podman.kill(SIGKILL) }
        progress = progress ?? PullProgress(of: podman.process, at: Loop.clock)
        let io = ThisProcess.text(at: "/proc/\(podman.process)/io") ?? ""
        let locks = ThisProcess.text(at: "/proc/locks") ?? ""
        if progress?.isStalled(io: io, locks: locks, at: Loop.clock) == true {
            stop(podman, PullProgress.failure(pulling: image))
        }
    }

    private func stop(_ podman: Child, _ reason: Failure) {
        failure = reason
        if exit == nil { podman.kill(SIGTERM) }
    }
}
