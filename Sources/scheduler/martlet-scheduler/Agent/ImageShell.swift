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
    private let pushed: PushedImageSource
    private let send: (ImageEvent) -> Void
    /// The transient unit of each unit's pull.
    private var pulls: [String: String] = [:]
    private var unexplained: Set<String> = []
    private var timer: Timer?

    private static let pullSeconds: UInt64 = 1_800
    /// The time that journald gets to store a unit's last lines.
    private static let journalDelay = Instant.Span.milliseconds(300)

    init(
        on loop: Loop, of owner: SystemdBus.Owner, _ pushed: PushedImageSource,
        send: @escaping (ImageEvent) -> Void
    ) {
        self.loop = loop
        self.send = send
        self.pushed = pushed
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
        let name = ImageShell.transientName()
        pulls[unit] = name
        fetch(
            image, for: unit, as: name, while: { [weak self] in self?.pulls[unit] == name },
            then: { [weak self] in self?.finish(unit, $0) })
    }

    /// Pulls the image of a unit that is about to come here. `then` gets the reason for a failure.
    func prefetch(_ image: String, for unit: String, then: @escaping (String?) -> Void) {
        fetch(
            image, for: unit, as: ImageShell.transientName(), while: { true },
            then: { if case .pullFailed(_, let reason) = $0 { then(reason) } else { then(nil) } })
    }

    private func fetch(
        _ image: String, for unit: String, as name: String, while isWanted: @escaping () -> Bool,
        then: @escaping (ImageEvent) -> Void
    ) {
        pushed.supply(image, for: unit, podman: podman) { [weak self] outcome in
            guard let self, isWanted() else { return }
            switch outcome {
            case .loaded(let digest): then(.pulled(for: unit, digest: digest))
            case .failed(let reason): then(.pullFailed(for: unit, reason))
            case .notPushed:
                pullFromRegistry(image, for: unit, as: name) { if isWanted() { then($0) } }
            }
        }
    }

    private func pullFromRegistry(
        _ image: String, for unit: String, as name: String, then: @escaping (ImageEvent) -> Void
    ) {
        let words =
            isUser ? [ContainerPaths.podman, "pull", "--quiet"] : [ContainerPaths.helper, "pull"]
        run(words + [image], as: name) { done in
            guard done.status == 0 else {
                return then(.pullFailed(for: unit, done.containerFailure))
            }
            let digest = String(done.output.prefix { !$0.isNewline })
            then(.pulled(for: unit, digest: ImageReference.isDigest(digest) ? digest : nil))
        }
    }

    private func finish(_ unit: String, _ event: ImageEvent) {
        pulls[unit] = nil
        send(event)
    }

    private static func transientName() -> String { "martlet-pull-\(Hex.id(Loop.seed())).service" }

    private func podman(_ words: [String], then: @escaping (Subprocess) -> Void) {
        run([ContainerPaths.podman] + words, as: ImageShell.transientName(), then: then)
    }

    private func run(_ words: [String], as name: String, then: @escaping (Subprocess) -> Void) {
        let transient = [
            "systemd-run", "--quiet", "--pipe", "--collect", "--unit=\(name)",
            "--property=RuntimeMaxSec=\(ImageShell.pullSeconds)",
        ]
        // An image must not take the disk's reserved blocks.
        let limits =
            words.contains("pull") ? ["--property=CapabilityBoundingSet=~CAP_SYS_RESOURCE"] : []
        Subprocess.start(
            (isUser ? [] : transient + limits) + words, timeout: .seconds(ImageShell.pullSeconds),
            on: loop,
            then: then)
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
