internal import Base
internal import Daemon
internal import EventLoop
internal import UnitFiles
internal import Wire

/// Keeps the writers of some volumes frozen for a bounded time.
///
/// A transient unit freezes them and waits for a line. systemd thaws them when it ends: by that line,
/// because this process is gone, or at its time limit.
struct Freeze {
    private let store: CopyStore

    private static let lock = "/run/martlet-freeze"
    private static let resting = [
        "dead", "failed", "exited", "auto-restart", "waiting", "listening",
    ]

    init(_ store: CopyStore) { self.store = store }

    /// A container that `podman run` has started is in a scope of its own.
    private func writers() throws -> [String] {
        let scopes = try store.places.flatMap { try $0.containers() }.map { "libpod-\($0).scope" }
        let units =
            try (store.task.data?.units ?? []).map { try UnitName($0).description }
            + Set(scopes).sorted()
        guard !units.isEmpty else { return [] }
        let states = try Tool.run(
            ["systemctl", "show", "--value", "--property=SubState", "--"] + units)
        return try zip(units, states.split(separator: "\n")).compactMap { unit, state in
            guard !Freeze.resting.contains(where: state.hasPrefix) else { return nil }
            guard state == "running" else {
                throw VolumeFailure(
                    "'\(unit)' cannot be frozen while it starts or stops", isPermanent: false)
            }
            return unit
        }
    }

    func perform<Value>(_ body: () throws -> Value) throws -> (Value, pause: Instant.Span) {
        // The end of one freeze would thaw the units of another.
        try Paths.make(Freeze.lock)
        let lock = try Paths.lock(Freeze.lock)
        defer { extendLifetime(lock) }
        let (units, limit) = (try writers(), store.task.maxPauseMs)
        guard !units.isEmpty else { return (try body(), .seconds(0)) }
        let thaw =
            "ExecStopPost=/bin/sh -c 'for unit in $$UNITS; do systemctl thaw -- $$unit; done; true'"
        let began = Loop.clock
        let holder = try Tool(
            Tool.transient(
                "Freeze units for a copy of their volumes",
                ["RuntimeMaxSec=\(max(1, limit))ms", thaw]) + [
                    "--pipe", "--wait", "--setenv=UNITS=\(units.joined(separator: " "))", "/bin/sh",
                    "-c",
                    "systemctl freeze -- $$UNITS && echo && read line",
                ])
        let isFrozen = (try? holder.output?.read(limit: 1).isEmpty) == false
        let result = isFrozen ? Result(catching: body) : nil
        try? holder.input?.writeAll([0x0A])
        let (code, pause) = (holder.wait(), Loop.clock.since(began))
        if code == 0, let result { return (try result.get(), pause) }
        if let reason = holder.messages.first {
            throw VolumeFailure("cannot freeze the units: \(reason)", isPermanent: false)
        }
        throw VolumeFailure(
            "the last pass took \(pause.nanoseconds / 1_000_000) ms, and the units were thawed after "
                + "\(limit) ms. Allow more with 'pause=' in Standby= or Backup=")
    }
}
