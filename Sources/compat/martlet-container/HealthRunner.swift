import Base
import CLinux
import Compat
import Containers
import Daemon
import EventLoop

/// Runs a container's own health check for `Check=container`, and keeps a file in existence while the
/// container is healthy. Discovery and the scheduler look for that file.
///
/// It calls the runtime and not `podman healthcheck run`, which costs far more and would count the
/// frequent failures of a starting container towards `HealthOnFailure=`.
final class HealthRunner {
    private let loop = Loop()
    private let container: RunningContainer
    private let readyFile: String
    private let began = Loop.clock
    private var timer: Timer?
    private var health: ContainerHealth?
    /// The failure that was last logged.
    private var reported: String?
    /// The ports of its domains, until they have been seen open. A check within the container passes
    /// also if the ingress cannot connect.
    private var closedPorts: [UInt16]

    private static let portInterval = Instant.Span.milliseconds(100)

    init(container name: String, readyFile: String, ports: [UInt16]) throws(Failure) {
        container = try RunningContainer(name)
        (self.readyFile, closedPorts) = (readyFile, ports)
        health = ContainerHealth(container.healthCheck)
    }

    func run() throws(Failure) {
        try ThisProcess.files("create '\(ContainerPaths.readiness)'") {
            try SmallFile.makeFolder(ContainerPaths.readiness)
        }
        if health == nil {
            ThisProcess.printError(
                "the container has neither HealthCmd= nor a HEALTHCHECK, and is healthy while it runs"
            )
        }
        timer = Timer(on: loop) { [self] _ in check() }
        timer?.start(after: .milliseconds(0))
        martlet_give_back()
        loop.run()
    }

    private func check() {
        if container.isRunning,
            let obstacle = closedPorts.compactMap({ container.sockets.obstacle(at: $0) }).first
        {
            if obstacle != reported { ThisProcess.printError("not healthy yet: \(obstacle)") }
            reported = obstacle
            timer?.start(after: HealthRunner.portInterval)
            return
        }
        if !closedPorts.isEmpty { (closedPorts, reported) = ([], nil) }
        guard container.isRunning, let health else {
            publish(isHealthy: container.isRunning)
            return loop.stop()
        }
        let start = Loop.clock
        let exec = [ContainerPaths.runtime, "exec", "--cwd=\(container.workingDirectory)"]
        let limits = container.hasNoNewPrivileges ? ["--no-new-privs"] : []
        let words = exec + limits + [container.id] + health.command
        Subprocess.probe(words, timeout: health.timeout, on: loop) { [self] failure in
            record(failure, took: Loop.clock.since(start))
        }
    }

    private func record(_ failure: String?, took: Instant.Span) {
        let age = Loop.clock.since(began)
        guard let pause = health?.record(success: failure == nil, took: took, age: age) else {
            return
        }
        publish(isHealthy: health?.isHealthy == true)
        if (failure == nil) != (reported == nil) {
            ThisProcess.printError(
                failure.map { "the health check does not pass: \($0)" } ?? "the health check passes"
            )
        }
        reported = failure
        timer?.start(after: pause)
    }

    private func publish(isHealthy: Bool) {
        guard isHealthy != (FileStamp(of: readyFile) != nil) else { return }
        if isHealthy {
            ThisProcess.write(line: container.id, toFile: readyFile)
        } else {
            try? SmallFile.remove(readyFile)
        }
    }
}
