internal import Base
internal import Daemon
internal import EventLoop
internal import Glibc
internal import UnitFiles
internal import Wire

/// Keeps the writers of some volumes frozen for a bounded time.
///
/// It writes `cgroup.freeze` as `systemctl freeze` does, but not through systemd. systemd refuses to stop
/// a unit that it has frozen, and if that is killed, it blocks on the unit's `ExecStopPost=` and can thaw
/// nothing. So a holder in a unit of its own freezes and thaws, and needs nobody for that.
struct Freeze {
    private let store: CopyStore

    private static let lock = "/run/martlet-freeze"

    init(_ store: CopyStore) { self.store = store }

    /// A container that `podman run` has started is in a scope of its own.
    private func writers() throws -> [ControlGroup] {
        let scopes = try store.places.flatMap { try $0.containers() }.map { "libpod-\($0).scope" }
        let units =
            try (store.task.data?.units ?? []).map { try UnitName($0).description }
            + Set(scopes).sorted()
        guard !units.isEmpty else { return [] }
        return try Tool.run(
            ["systemctl", "show", "--value", "--property=ControlGroup", "--"] + units
        )
        .split(separator: "\n").map { ControlGroup(ControlGroup.root + $0) }.filter { !$0.isFrozen }
    }

    func perform<Value>(_ body: () throws -> Value) throws -> (Value, pause: Instant.Span) {
        // The end of one freeze would thaw the units of another.
        try Paths.make(Freeze.lock)
        let lock = try Paths.lock(Freeze.lock)
        defer { extendLifetime(lock) }
        let (groups, limit) = (try writers(), store.task.maxPauseMs)
        guard !groups.isEmpty else { return (try body(), .seconds(0)) }
        let holder = try startHolder(of: groups)
        _ = try? holder.output?.read(limit: 1)
        let began = Loop.clock
        let result =
            (try? holder.output?.read(limit: 1).isEmpty) == false ? Result(catching: body) : nil
        try? holder.input?.writeAll([0])
        let wasHeld = (try? holder.output?.read(limit: 1).isEmpty) == false
        for group in groups { group.thaw() }
        let pause = Loop.clock.since(began)
        _ = holder.wait()
        if wasHeld, let result { return (try result.get(), pause) }
        guard holder.messages.isEmpty, pause >= .milliseconds(UInt64(limit) / 2) else {
            let reason =
                holder.messages.first?.trimmingPrefix(VolumeFailure.prefix)
                ?? "the freeze has ended early"
            throw VolumeFailure("cannot keep the units frozen: \(reason)", isPermanent: false)
        }
        throw VolumeFailure(
            "the last pass took \(pause.nanoseconds / 1_000_000) ms, and the units were thawed after "
                + "\(limit) ms. Allow more with 'pause=' in Standby= or Backup=")
    }

    /// The paths are in Base64, because a reload of systemd changes a transient command that has a '$'.
    private func startHolder(of groups: [ControlGroup]) throws -> Tool {
        let task = VolumeTask(
            data: VolumeSet(units: groups.map(\.path)), maxPauseMs: store.task.maxPauseMs)
        let thaw =
            "ExecStopPost=\"\(SchedulerPrograms.own)\" "
            + VolumeHelper.arguments(.thaw, task).joined(separator: " ")
        return try Tool(
            SchedulerPrograms.transient(
                "Freeze units for a copy of their volumes", ["OOMScoreAdjust=-1000", thaw])
                + ["--pipe", "--wait", SchedulerPrograms.own]
                + VolumeHelper.arguments(.freeze, task)
        )
    }

    /// The holder. It writes a byte when it begins, and one when all is frozen. A third answers a byte of
    /// input that has come in time. It gives up when a process dies or is added, as when a unit is stopped.
    static func hold(_ groups: [ControlGroup], for limit: Instant.Span, _ output: FileDescriptor)
        throws
    {
        let deadline = Loop.clock + limit
        defer { for group in groups { group.thaw() } }
        try output.writeAll([0])
        for group in groups { try group.freeze() }
        while !groups.allSatisfy(\.isFrozen) {
            guard Loop.clock < deadline, !hasInput(within: 1) else { return }
        }
        let processes = groups.map(\.processes)
        try output.writeAll([0])
        while Loop.clock < deadline {
            let isOver = hasInput(within: Limits.freezeCheck)
            guard groups.map(\.processes) == processes, groups.allSatisfy(\.isFrozen) else {
                throw VolumeFailure("one of them is being stopped, or has a new process")
            }
            if isOver { return try output.writeAll([0]) }
        }
    }

    private static func hasInput(within milliseconds: Int32) -> Bool {
        var input = pollfd(fd: 0, events: Int16(POLLIN), revents: 0)
        return unsafe poll(&input, 1, milliseconds) > 0
    }
}
