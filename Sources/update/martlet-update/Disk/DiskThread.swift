import EventLoop

/// Runs disk work off the event loop, one job at a time, and keeps the latest state of the slots.
final class DiskThread {
    struct State {
        let disk: BootDisk
        /// Of the upload in progress.
        var sink: (any BundleSink)?
    }

    let disk: BootDisk
    private let worker: Worker<State>
    /// As of the last job.
    private(set) var snapshot: BootDisk.Snapshot

    init(_ disk: BootDisk, on loop: Loop) throws(UpdateError) {
        self.disk = disk
        snapshot = try disk.snapshot()
        worker = Worker(on: loop, name: "disk") { State(disk: disk) }
    }

    var pending: Int { worker.pending }

    func run<Value: Sendable>(
        _ job: @escaping @Sendable (inout State) throws(UpdateError) -> Value,
        then done: @escaping (Result<Value, UpdateError>) -> Void
    ) {
        worker.perform {
            state -> (Result<Value, UpdateError>, Result<BootDisk.Snapshot, UpdateError>) in
            let result = Result { () throws(UpdateError) in try job(&state) }
            return (result, Result { () throws(UpdateError) in try state.disk.snapshot() })
        } then: { [self] result, latest in
            if case .success(let latest) = latest { snapshot = latest }
            done(result.flatMap { value in latest.map { _ in value } })
        }
    }
}
