import Base
import Containers
import Daemon
import EventLoop
import Scheduling
import SystemdBus

/// Performs the agent's `ImageEffect`s. The scheduler's sandbox cannot run podman, so a pull is a
/// transient unit.
final class ImageShell {
    private let loop: Loop
    private let isUser: Bool
    private let send: (ImageEvent) -> Void
    /// The transient unit of each unit's pull.
    private var pulls: [String: String] = [:]
    private var unexplained: Set<String> = []
    private var timer: Timer?

    private static let pullSeconds: UInt64 = 1_800
    /// The time that journald gets to store a unit's last lines.
    private static let journalDelay = Instant.Span.milliseconds(300)

    init(on loop: Loop, of owner: SystemdBus.Owner, send: @escaping (ImageEvent) -> Void) {
        self.loop = loop
        self.send = send
        isUser = owner == .user
        timer = Timer(on: loop) { [weak self] _ in self?.readJournals() }
    }

    func perform(_ effect: ImageEffect) {
        switch effect {
        case .pull(let image, let unit): pull(image, for: unit)
        case .cancel(let unit):
            guard let name = pulls.removeValue(forKey: unit), !isUser else { return }
            Systemctl(loop: loop).start(["stop", "--no-block"], [name]) { _ in }
        case .explain(let unit):
            if unexplained.isEmpty { timer?.start(after: ImageShell.journalDelay) }
            unexplained.insert(unit)
        }
    }

    private func pull(_ image: String, for unit: String) {
        let name = "martlet-pull-\(Hex.id(Loop.seed())).service"
        pulls[unit] = name
        let transient = [
            "systemd-run", "--quiet", "--pipe", "--collect", "--unit=\(name)",
            "--property=RuntimeMaxSec=\(ImageShell.pullSeconds)", ContainerPaths.helper, "pull",
        ]
        let words = (isUser ? [ContainerPaths.podman, "pull", "--quiet"] : transient) + [image]
        Subprocess.start(words, timeout: .seconds(ImageShell.pullSeconds), on: loop) {
            [weak self] done in
            guard let self, pulls[unit] == name else { return }
            pulls[unit] = nil
            guard done.status == 0 else {
                let reason =
                    ContainerFailure.cause(in: done.errors)
                    ?? ContainerFailure.shortened(done.errors[...])
                return send(.pullFailed(for: unit, reason))
            }
            let digest = String(done.output.prefix { !$0.isNewline })
            send(.pulled(for: unit, digest: ImageReference.isDigest(digest) ? digest : nil))
        }
    }

    private func readJournals() {
        for unit in exchange(&unexplained, with: []).sorted() {
            let words = [
                "journalctl", "--output=cat", "--lines=15", "--since=-1min",
                (isUser ? "--user-unit=" : "--unit=") + unit,
            ]
            Subprocess.start(words, on: loop) { [send] done in
                send(.explained(unit, ContainerFailure.cause(in: done.output) ?? ""))
            }
        }
    }

    func close() { timer?.close() }
}
