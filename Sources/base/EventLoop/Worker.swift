internal import CUV
internal import Synchronization

/// A thread of its own for work that blocks: it owns `State`, takes jobs in order, one at a time,
/// and the loop hears of each end in the same order.
///
/// Jobs are given from the loop's thread only. `State` is made by the thread and never leaves it.
package final class Worker<State> {
    private let loop: Loop
    private let bell: Wakeup
    private let queue: JobQueue
    private let state: Slot<State>
    private var thread: uv_thread_t
    private var waiting: [() -> Void] = []
    private var completed = 0
    private var isClosing = false
    private var onClosed: (() -> Void)?

    /// `name` is what tools show, at most 15 bytes of it.
    package init(on loop: Loop, name: String, _ make: @escaping @Sendable () -> State) {
        self.loop = loop
        let state = Slot<State>()
        let queue = JobQueue(
            name: name, begin: { state.value = make() }, end: { state.value = nil })
        (self.state, self.queue) = (state, queue)
        thread = uv_thread_t()
        let callback = LateCallback()
        bell = Wakeup(on: loop) { callback.run?() }
        bell.closesOnStop = false
        queue.done.withLock { $0.bell = bell.sender }
        let argument = unsafe Unmanaged.passRetained(queue).toOpaque()
        let status = unsafe uv_thread_create(
            &thread,
            { unsafe Unmanaged<JobQueue>.fromOpaque($0!).takeRetainedValue().work() }, argument)
        precondition(status == 0, "cannot start the thread '\(name)': \(status)")
        // Until it is closed the worker stays, as a handle does.
        callback.run = { self.runCompletions() }
        loop.onStop { [weak self] in self?.close() }
    }

    /// Holds a closure that can only be made once `self` is initialised.
    private final class LateCallback { var run: (() -> Void)? }

    /// Jobs given and not yet heard of.
    package var pending: Int { waiting.count - completed }

    /// `job` runs on the thread, later `then` on the loop with what it returned. After `close`
    /// neither happens.
    package func perform<Outcome: Sendable>(
        _ job: @escaping @Sendable (inout State) -> Outcome,
        then: @escaping (Outcome) -> Void
    ) {
        guard !isClosing else { return }
        precondition(pending < Limits.workerQueue, "a worker's queue is full")
        let slot = Slot<Outcome>()
        waiting.append { then(slot.value.take()!) }
        queue.add { [state] in slot.value = job(&state.value!) }
    }

    /// What was given is still done and heard of; then the thread ends and `closed` is called.
    package func close(_ closed: @escaping () -> Void = {}) {
        guard !isClosing else { return }
        isClosing = true
        onClosed = closed
        queue.close()
    }

    private func runCompletions() {
        let (count, ended) = queue.done.withLock { done in
            defer { done.count = 0 }
            return (done.count, done.ended)
        }
        for _ in 0..<count {
            let then = waiting[completed]
            waiting[completed] = {}
            completed += 1
            then()
        }
        if completed == waiting.count {
            waiting.removeAll(keepingCapacity: true)
            completed = 0
        }
        if ended { finish() }
    }

    private func finish() {
        guard !bell.isClosed else { return }
        unsafe uv_thread_join(&thread)
        bell.close()
        onClosed?()
        onClosed = nil
    }
}

/// The thread's state, or what a job left behind for the loop: the bell orders the two threads' use of that.
private final class Slot<Value>: @unchecked Sendable {
    var value: Value?
}

/// The queue between the loop and the thread: jobs go in, and counts of finished jobs come out. It
/// is not generic, which avoids a metadata lookup for each job.
@safe private final class JobQueue: @unchecked Sendable {
    typealias Job = @Sendable () -> Void

    struct Done: Sendable {
        var count = 0
        var ended = false
        var bell: Wakeup.Sender?
    }
    let done = Mutex(Done())
    private let name: String
    private let begin: Job
    private let end: Job
    private let lock: UnsafeMutablePointer<uv_mutex_t>
    private let arrived: UnsafeMutablePointer<uv_cond_t>
    private var jobs: [Job] = []
    private var isClosing = false

    init(name: String, begin: @escaping Job, end: @escaping Job) {
        self.name = name
        self.begin = begin
        self.end = end
        unsafe lock = .allocate(capacity: 1)
        unsafe arrived = .allocate(capacity: 1)
        unsafe uv_mutex_init(lock)
        unsafe uv_cond_init(arrived)
    }

    deinit {
        unsafe uv_cond_destroy(arrived)
        unsafe uv_mutex_destroy(lock)
        unsafe arrived.deallocate()
        unsafe lock.deallocate()
    }

    func add(_ job: @escaping Job) {
        unsafe uv_mutex_lock(lock)
        jobs.append(job)
        unsafe uv_mutex_unlock(lock)
        // Signalled after unlocking, so that the woken thread finds the lock free.
        unsafe uv_cond_signal(arrived)
    }

    func close() {
        unsafe uv_mutex_lock(lock)
        isClosing = true
        unsafe uv_cond_signal(arrived)
        unsafe uv_mutex_unlock(lock)
    }

    /// Waits for the next jobs. An empty batch means that the queue is closed.
    private func take(into batch: inout [Job]) {
        unsafe uv_mutex_lock(lock)
        while jobs.isEmpty && !isClosing { unsafe uv_cond_wait(arrived, lock) }
        swap(&jobs, &batch)
        unsafe uv_mutex_unlock(lock)
    }

    func work() {
        ThreadName.set(name)
        begin()
        serve()
        end()
        report { $0.ended = true }
    }

    private func serve() {
        var batch: [Job] = []
        while true {
            take(into: &batch)
            if batch.isEmpty { return }
            for job in batch {
                job()
                report { $0.count += 1 }
            }
            batch.removeAll(keepingCapacity: true)
        }
    }

    private func report(_ change: (inout Done) -> Void) {
        let bell = done.withLock { done in
            change(&done)
            return done.bell
        }
        bell?.ring()
    }
}
