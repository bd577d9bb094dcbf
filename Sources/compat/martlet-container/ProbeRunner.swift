import Base
import CLinux
import Compat
import Containers
import Daemon
import EventLoop
import Glibc

/// Runs the probes of one container, as the kubelet does. It lives in the container's unit.
///
/// The container is ready while its file exists in `ContainerPaths.readiness`. A failed startup or
/// liveness probe stops the container, and systemd restarts it. HTTP and TCP probes use the machine's
/// programs in the container's network namespace, so the image needs none.
final class ProbeRunner {
    private let loop = Loop()
    private let name: String
    private let container: RunningContainer
    private let began = Loop.clock
    private var probes: [ContainerProbe]
    private var timers: [Int: Timer] = [:]

    private var readyFile: String { "\(ContainerPaths.readiness)/\(name)" }

    init(container: String, probes text: String) throws(Failure) {
        probes = ((try? JSON(parsing: Array(text.utf8)))?.items ?? []).compactMap(
            ContainerProbe.init)
        guard !probes.isEmpty else { throw Failure("invalid probes", exitCode: 2) }
        name = container
        self.container = try RunningContainer(container)
    }

    func run() throws(Failure) {
        try ThisProcess.files("create '\(ContainerPaths.readiness)'") {
            try SmallFile.makeFolder(ContainerPaths.readiness)
        }
        if let startup = probes.firstIndex(where: { $0.kind == .startup }) {
            begin(startup)
        } else {
            started()
        }
        martlet_give_back()
        loop.run()
    }

    private func started() {
        for index in probes.indices where probes[index].kind != .startup { begin(index) }
        if !probes.contains(where: { $0.kind == .readiness }) { setReady(true, "") }
    }

    private func begin(_ index: Int) {
        timers[index] = Timer(on: loop) { [self] _ in probe(index) }
        let delay = Instant.Span.seconds(UInt64(probes[index].delay))
        timers[index]?.start(
            after: (began + delay) > Loop.clock
                ? (began + delay).since(Loop.clock) : .milliseconds(0))
    }

    private func probe(_ index: Int) {
        guard container.isRunning else {
            try? SmallFile.remove(readyFile)
            return loop.stop()
        }
        let timeout = Instant.Span.seconds(UInt64(probes[index].timeout))
        Subprocess.probe(command(probes[index].handler), timeout: timeout, on: loop) { [self] in
            record(index, success: $0 == nil, $0 ?? "")
        }
    }

    private func command(_ handler: ContainerProbe.Handler) -> [String] {
        let enter = ["nsenter", "--target=\(container.process)", "--net"]
        return switch handler {
        case .exec(let words): [ContainerPaths.runtime, "exec", container.id] + words
        case .tcp(let port): enter + ["bash", "-c", ": </dev/tcp/127.0.0.1/\(port)"]
        case .http(let url, let headers):
            enter + ["curl", "-fsSgk", "--noproxy", "*", "-o", "/dev/null", "-A", "kube-probe/1.0"]
                + headers.flatMap { ["-H", $0] } + [url]
        }
    }

    private func record(_ index: Int, success: Bool, _ reason: String) {
        let kind = probes[index].kind
        switch (kind, probes[index].record(success: success)) {
        case (.startup, true?): return started()
        case (.readiness, let verdict?): setReady(verdict, reason)
        case (_, false?): return stopContainer("the \(kind.rawValue) probe failed: \(reason)")
        default: break
        }
        timers[index]?.start(after: .seconds(UInt64(probes[index].period)))
    }

    private func setReady(_ isReady: Bool, _ reason: String) {
        guard isReady != (FileStamp(of: readyFile) != nil) else { return }
        guard !isReady else {
            ThisProcess.write(line: container.id, toFile: readyFile)
            return
        }
        ThisProcess.printError("the readiness probe failed: \(reason)")
        try? SmallFile.remove(readyFile)
    }

    private func stopContainer(_ reason: String) {
        ThisProcess.printError("\(reason); stopping the container")
        try? SmallFile.remove(readyFile)
        try? ThisProcess.exec(Podman.command(["stop", container.id]))
    }
}
