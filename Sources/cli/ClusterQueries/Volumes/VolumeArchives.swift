package import Base
internal import ClusterModel
package import CommandBase
internal import EventLoop
internal import Tickets
internal import VolumeFiles
internal import Volumes
package import Wire

/// Streams tar archives from and to a machine: one for each of a set's `outermostVolumes`.
extension VolumeClient {
    /// The machine says nothing while it copies a volume for an export.
    private static let silence = Instant.Span.seconds(6 * 3_600)

    private func start(_ verb: VolumeHelper.Verb, _ task: VolumeTask, on machine: String)
        throws(CommandError) -> ShellCall
    {
        try ShellCall(
            ["martlet-scheduler"] + VolumeHelper.arguments(verb, task),
            on: MachineShell(machine, view, session),
            silence: VolumeClient.silence)
    }

    /// `receive` gets no bytes at the end of each archive. That of a volume that does not exist is empty.
    /// With `aside`, it reads that copy of the one volume.
    package func export(
        _ data: VolumeSet, from machine: String, pause: Instant.Span, aside: VolumeCopy? = nil,
        receive: ([UInt8]) throws(CommandError) -> Void
    ) throws(CommandError) {
        let task = VolumeTask(
            data: data, copy: Loop.seed(), baseCopy: aside?.id ?? 0,
            maxPauseMs: UInt32(clamping: pause.nanoseconds / 1_000_000),
            protects: aside?.role == .diverged)
        let call = try start(aside == nil ? .export : .exportCopy, task, on: machine)
        var (decoder, ended) = (Frames(), 0)
        while case let bytes = try call.read(), !bytes.isEmpty {
            guard let frames = decoder.add(bytes) else {
                throw .failed("'\(machine)' has not sent an archive")
            }
            for frame in frames {
                try call.write([0])
                try receive(frame)
                if frame.isEmpty { ended += 1 }
            }
        }
        do throws(CommandError) { try call.finish() } catch { throw explaining(error, data) }
        guard ended == data.outermostVolumes.count else {
            throw .failed("the archive from '\(machine)' is incomplete")
        }
    }

    /// Names an operation that may have stopped the units, or taken the files away.
    private func explaining(_ error: CommandError, _ data: VolumeSet) -> CommandError {
        let operations = (try? VolumeClient(session, for: data.name))?.view.volumeTransfers
            .operations(on: data)
        guard let other = operations?.last(where: { $0.isUnderWay && $0.kind != .replicate }) else {
            return error
        }
        return .failed(
            "\(error.message). Another operation is \(other.activity.printable); try again after it"
        )
    }

    /// Unpacks the archives on the operation's target, and returns it with that copy. `next` returns no
    /// bytes at the end of the volume's archive. `owner` is that of an import, and may be empty; see `VolumeTask`.
    package func stage(
        _ draft: VolumeOperation, isTrusted: Bool, owner: String? = nil,
        next: (VolumeName) throws(CommandError) -> [UInt8]
    ) throws(CommandError) -> VolumeOperation {
        var (operation, sent) = (draft, Int64(0))
        operation.copy = Loop.wallClock.nanoseconds
        let task = VolumeTask(
            data: operation.data, copy: operation.copy, owner: owner ?? "",
            adaptsOwner: owner != nil)
        let call = try start(isTrusted ? .stageTrusted : .stage, task, on: operation.target)
        let bar = ProgressReporter(session, "unpacking", unit: .bytes) { (sent, nil, 0) }
        defer { bar.end() }
        for volume in operation.contents.outermostVolumes {
            while case let bytes = try next(volume), try call.write(Frames.encode(bytes)),
                !bytes.isEmpty
            {
                sent += Int64(bytes.count)
            }
        }
        try call.finish()
        return operation
    }
}
